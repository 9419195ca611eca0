using OrleansGeo.Expressions;

namespace OrleansGeo.Localities;

/// <summary>A check of a table, or of the domain of a column.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Condition">Its tree. The id of each column is its position.</param>
internal sealed record BoundCheck(string Name, Expression Condition)
{
    /// <summary>The result for a row that fails it.</summary>
    public RowViolation Violation { get; init; } = new(SqlStates.CheckViolation, null, Name);

    /// <summary>Reads a stored check.</summary>
    /// <exception cref="SqlException">The check is not valid for the columns of the table.</exception>
    public static BoundCheck Of(CheckSpec check, TableSpec table) => new(check.Name, TableExpression.Of(check).Bind(table));
}

/// <summary>A check of a table, ready to test rows. Any thread may use it.</summary>
internal sealed class CompiledCheck
{
    /// <summary>
    /// The work of all checks, or of one default, for one row. A single row is tested on the node's thread, so it must take only
    /// milliseconds.
    /// </summary>
    public const long WorkBytesMax = 16L << 20;

    private readonly RowExpression _condition;
    private readonly TimeUse _uses;
    private readonly BoundCheck _check;

    /// <summary>Compiles a check that needs nothing but its row.</summary>
    /// <exception cref="SqlException">It is too complex.</exception>
    public CompiledCheck(BoundCheck check, TableSpec table) =>
        (_check, _condition, _uses) = (check, new(check.Condition, table, WorkBytesMax), UsesOf(check.Condition));

    /// <inheritdoc cref="RowExpression.Positions"/>
    public int[] Positions => _condition.Positions;

    /// <inheritdoc cref="RowExpression.HasFixedCost"/>
    public bool HasFixedCost => _condition.HasFixedCost;

    /// <summary>Tells if the check may have another result with the settings of a session than with the defaults.</summary>
    public bool DependsOn(TimeSettings times) => (_uses & times.Changed) != TimeUse.None;

    /// <summary>Returns null if the check is true or null for a row, which is given by position.</summary>
    public RowViolation? Test(ReadOnlySpan<Datum> row, CheckInputs inputs)
    {
        try
        {
            return _condition.Evaluate(row, inputs) is { IsNull: false, IsTrue: false } ? _check.Violation : null;
        }
        catch (SqlException error)
        {
            return new(error.State, null, _check.Name) { Message = error.Message };
        }
    }

    private static TimeUse UsesOf(Expression node) => node.Children.Aggregate(TimeUses.Of(node), static (all, one) => all | UsesOf(one));
}
