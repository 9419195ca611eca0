using OrleansGeo.Expressions;
using OrleansGeo.Sql.Planning.Binding;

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
    // A column that calls a function has no value here; CallingRules computes it.
    private readonly (int Position, Expression Tree, int[] Inputs, RowExpression? Value)[] _all;

    private GeneratedColumns(RowLayout layout)
    {
        var table = layout.Table.Spec;
        _layout = layout;
        _all =
        [
            .. from one in table.Columns.Index()
            where one.Item.GeneratedAs is not null
            let tree = Bind(one.Item, table)
            let value = CallingRules.IsGenerated(one.Item) ? null : new RowExpression(tree, table, CompiledCheck.WorkBytesMax)
            select (one.Index, tree, tree.ColumnIds(), value),
        ];
    }

    /// <inheritdoc cref="RowExpression.HasFixedCost"/>
    public bool HasFixedCost => Array.TrueForAll(_all, static one => one.Value is not { HasFixedCost: false });

    /// <summary>Returns null for a table without generated columns.</summary>
    public static GeneratedColumns? Of(RowLayout layout) =>
        layout.Table.Spec.Columns.Any(static column => column.GeneratedAs is not null) ? new(layout) : null;

    /// <summary>Returns the tree of a generated column, with the cast to its type.</summary>
    /// <exception cref="SqlException">It is not valid for the columns of the table.</exception>
    public static Expression Bind(ColumnSpec column, TableSpec table) =>
        SchemaExpressions.Assign(TableExpression.Of(column)!.Bind(table), RowLayout.TypeOf(column).Sql);

    /// <summary>Returns the violation of a row that gives null to a generated column with NOT NULL.</summary>
    public static RowViolation NullIn(ColumnSpec column) =>
        RowViolation.OfGenerated(column.Name, new(SqlStates.NotNullViolation, "it must not be null"));

    /// <summary>Returns the columns of a valid table that are computed from a column.</summary>
    public static IEnumerable<ColumnSpec> DependentsOf(TableSpec table, string input) =>
        table.Columns.Where(column => column.GeneratedAs is not null && TableExpression.Of(column)!.InputsIn(table).Contains(input));

    /// <summary>Returns the error for an increment of a generated column.</summary>
    public static GeoError CannotIncrement(TableDescriptor table, string column) =>
        new GeoError(GeoErrorKind.Unprocessable, "generated-column", $"the column {column} is generated; add to its inputs instead", column)
            .WithState(SqlStates.GeneratedAlways, table, column);

    /// <summary>Returns the tree of the generated column at a position, with the cast to its type.</summary>
    public Expression TreeAt(int position) => Array.Find(_all, one => one.Position == position).Tree;

    /// <summary>Returns the positions of the columns that are computed from the column at a position.</summary>
    public IEnumerable<int> DependentsOf(int input) =>
        _all.Where(one => one.Inputs.Contains(input)).Select(static one => one.Position);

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
        foreach (var (position, _, _, value) in _all)
        {
            if (value is null)
            {
                continue;
            }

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
                return NullIn(_layout.Column(position));
            }
        }

        return null;
    }
}
