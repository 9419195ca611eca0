using OrleansGeo.Expressions;

namespace OrleansGeo.Localities;

/// <summary>
/// The generated columns and the checks of a table that only the runner of SQL can evaluate, because they call a user's function or read
/// the session or the clock. The plan of a statement has them as its own expressions. Every other write takes the way of a write with
/// triggers, and calls <c>CompleteAsync</c> after these. Pure. See docs/adr/0093.
/// </summary>
/// <param name="layout">The table.</param>
/// <param name="checks">The checks, with those that read such a generated column.</param>
internal sealed class CallingRules(RowLayout layout, ImmutableArray<BoundCheck> checks)
{
    /// <summary>Test builds only: a write that does not come from a plan skips these checks.</summary>
    public const string BugSkipsChecks = "checks.skips-calls";

    private readonly (int Position, Expression Value)[] _generated =
    [
        .. layout.Table.Spec.Columns.Index().Where(static one => IsGenerated(one.Item))
            .Select(one => (one.Index, GeneratedColumns.Bind(one.Item, layout.Table.Spec))),
    ];

    public ImmutableArray<BoundCheck> Checks => checks;

    /// <summary>The calls of users' functions in all of them.</summary>
    public IEnumerable<FunctionCall> Calls => checks.Select(static one => one.Condition).Concat(_generated.Select(static one => one.Value))
        .SelectMany(DefinitionTrees.Nodes).OfType<FunctionCall>();

    /// <summary>True if a table has such rules. It binds nothing.</summary>
    public static bool AreIn(TableSpec table) =>
        table.Checks.Any(static check => check.Tree is { NeedsSql: true }) || table.Columns.Any(IsGenerated);

    /// <summary>True for a generated column that calls a function.</summary>
    public static bool IsGenerated(ColumnSpec column) => column is { GeneratedAs: not null, Tree.NeedsSql: true };

    /// <summary>True if one of the checks reads the column at a position.</summary>
    public bool Tests(int position) => checks.Any(check => check.Condition.ColumnIds().Contains(position));

    /// <summary>Computes the generated columns of a whole row, which is given by position, and then tests it.</summary>
    /// <exception cref="SqlException">An expression fails.</exception>
    public ValueTask<RowViolation?> CompleteAsync(Datum[] row, TreeEvaluation sql) => CompleteAsync(row, sql, static _ => false, checks);

    /// <summary>Does the same with only some of the rules.</summary>
    /// <param name="row">The row.</param>
    /// <param name="sql">Evaluates the trees.</param>
    /// <param name="hasValue">Tells the positions of the columns that keep the values which the row has.</param>
    /// <param name="only">The checks to make.</param>
    /// <exception cref="SqlException">An expression fails.</exception>
    public async ValueTask<RowViolation?> CompleteAsync(
        Datum[] row, TreeEvaluation sql, Predicate<int> hasValue, ImmutableArray<BoundCheck> only)
    {
        foreach (var (position, value) in _generated)
        {
            if (hasValue(position))
            {
                continue;
            }

            row[position] = layout.Types[position].Store(await sql.EvaluateAsync(value, layout, row));
            if (row[position].IsNull && !layout.AcceptsNull(position))
            {
                return GeneratedColumns.NullIn(layout.Column(position));
            }
        }

        if (layout.Constraints.Generated?.Fill(row, layout.KeyOf(row)) is { } failure)
        {
            return failure;
        }

        foreach (var check in PlantedBug.Is(BugSkipsChecks) ? [] : only)
        {
            if ((await sql.EvaluateAsync(check.Condition, layout, row)).IsFalse)
            {
                return check.Violation;
            }
        }

        return null;
    }
}
