using OrleansGeo.Expressions;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Localities;

/// <summary>
/// Computes the generated columns of a table. <see cref="RowConstraints"/> calls it for every write, after the other values have got their
/// types and before the checks. See docs/adr/0079. Pure, and any thread may use it.
/// </summary>
internal sealed class GeneratedColumns
{
    /// <summary>Test builds only: a merge or increment leaves generated columns as they were.</summary>
    public const string BugSkipsPatches = "generated.skips-patches";

    private readonly RowLayout _layout;
    private readonly (int Position, RowExpression Value)[] _all;

    private GeneratedColumns(RowLayout layout)
    {
        var table = layout.Table.Spec;
        _layout = layout;
        _all =
        [
            .. table.Columns.Index().Where(static one => one.Item.GeneratedAs is not null)
                .Select(one => (one.Index, new RowExpression(Bind(one.Item, table), table, CompiledCheck.WorkBytesMax))),
        ];
    }

    /// <inheritdoc cref="RowExpression.HasFixedCost"/>
    public bool HasFixedCost => Array.TrueForAll(_all, static one => one.Value.HasFixedCost);

    /// <summary>Returns null for a table without generated columns.</summary>
    public static GeneratedColumns? Of(RowLayout layout) =>
        layout.Table.Spec.Columns.Any(static column => column.GeneratedAs is not null) ? new(layout) : null;

    /// <summary>Binds the expression of a generated column.</summary>
    /// <exception cref="SqlException">It is not valid for the columns of the table.</exception>
    public static StoredExpression Bind(ColumnSpec column, TableSpec table) =>
        StoredExpression.OfGenerated(column.GeneratedAs!, RowLayout.TypeOf(column).Sql, table.Name, RowExpression.ColumnsOf(table));

    /// <summary>Binds an expression for a column, and reads its literals with the settings of a context.</summary>
    /// <exception cref="SqlException">It is not valid for the columns of the table.</exception>
    public static Expression Bind(ExpressionSyntax value, ColumnSpec column, TableSpec table, EvaluationContext context) =>
        SchemaExpressions.BindGenerated(
            value, table.Name, RowExpression.ColumnsOf(table), RowLayout.TypeOf(column).Sql, new(catalog: null, [], context));

    /// <summary>Returns the columns of a valid table that are computed from a column.</summary>
    public static IEnumerable<ColumnSpec> DependentsOf(TableSpec table, string input) =>
        table.Columns.Where(column => column.GeneratedAs is not null && Bind(column, table).Columns.Contains(input));

    /// <summary>Returns the error for an increment of a generated column.</summary>
    public static GeoError CannotIncrement(TableInfo table, string column) =>
        new GeoError(GeoErrorKind.Unprocessable, "generated-column", $"the column {column} is generated; add to its inputs instead", column)
            .WithState(SqlStates.GeneratedAlways, table, column);

    /// <summary>Returns the positions of the columns that are computed from the column at a position.</summary>
    public IEnumerable<int> DependentsOf(int input) =>
        _all.Where(one => one.Value.Positions.Contains(input)).Select(static one => one.Position);

    /// <summary>Sets the generated values of a whole row, which is given by position.</summary>
    /// <param name="row">The row.</param>
    /// <param name="spelledKey">Its key as reads will show it, such as 1.50 where the row has 1.5.</param>
    public RowViolation? Fill(Span<Datum> row, ImmutableArray<Datum> spelledKey)
    {
        var seen = _layout.SpelledKeyPositions.Length == 0 ? row : row.ToArray();
        foreach (var position in _layout.SpelledKeyPositions)
        {
            var spelled = spelledKey[Array.IndexOf(_layout.KeyPositions, position)];
            seen[position] = spelled.IsChangedByKey ? spelled : row[position];
        }

        return Compute(seen, row);
    }

    /// <summary>Sets the generated values in the result of a merge or increment.</summary>
    /// <param name="row">The result by position.</param>
    /// <param name="stored">The result as it will be stored.</param>
    public RowViolation? Refresh(Datum[] row, ref byte[]? stored)
    {
        if (Compute(row, row) is { } violation)
        {
            return violation;
        }

        var patches = Array.ConvertAll(_all, one => new ColumnPatch(
            _layout.Table.ColumnIds[one.Position], row[one.Position].IsNull ? PatchAction.Clear : PatchAction.Set, row[one.Position]));
        var isApplied = RowPatch.TryApply(stored, RowPatch.Encode(patches), out var refreshed);
        Invariant.Holds(isApplied);
        stored = refreshed;
        return refreshed.Length <= Protocol.RowLimit.BytesMax ? null : RowViolation.OfGenerated(
            _layout.Column(_all[^1].Position).Name,
            new(SqlStates.LimitExceeded, $"the row would have more than {Protocol.RowLimit.BytesMax} bytes"));
    }

    private RowViolation? Compute(ReadOnlySpan<Datum> from, Span<Datum> row)
    {
        var inputs = new CheckInputs(row.Length);
        foreach (var (position, value) in _all)
        {
            try
            {
                row[position] = _layout.Types[position].Store(value.Evaluate(from, inputs));
            }
            catch (SqlException error)
            {
                return RowViolation.OfGenerated(_layout.Column(position).Name, error);
            }

            if (row[position].IsNull && !_layout.AcceptsNull(position))
            {
                return RowViolation.OfGenerated(_layout.Column(position).Name, new(SqlStates.NotNullViolation, "it must not be null"));
            }
        }

        return null;
    }
}
