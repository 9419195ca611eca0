using OrleansGeo.Expressions;
using OrleansGeo.Sql.Planning.Binding;

namespace OrleansGeo.Localities;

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

    /// <summary>Binds and compiles a check.</summary>
    /// <exception cref="SqlException">The check is not valid for these columns.</exception>
    public CompiledCheck(CheckSpec check, TableSpec table)
    {
        (Name, _condition) = (check.Name, new(Bind(check, table), table, WorkBytesMax));
        _uses = UsesOf(_condition.Bound);
    }

    public string Name { get; }

    /// <summary>The result for a row that fails it; null for the violation of a check with its name.</summary>
    public RowViolation? Violation { get; init; }

    /// <inheritdoc cref="RowExpression.Positions"/>
    public int[] Positions => _condition.Positions;

    /// <inheritdoc cref="RowExpression.HasFixedCost"/>
    public bool HasFixedCost => _condition.HasFixedCost;

    /// <summary>Binds a check to the columns of a table.</summary>
    /// <exception cref="SqlException">The check is not valid for these columns.</exception>
    public static StoredExpression Bind(CheckSpec check, TableSpec table) =>
        StoredExpression.OfCheck(check.Expression, table.Name, RowExpression.ColumnsOf(table));

    /// <summary>Tells if the check may have another result with the settings of a session than with the defaults.</summary>
    public bool DependsOn(TimeSettings times) => (_uses & times.Changed) != TimeUse.None;

    /// <summary>Returns null if the check is true or null for a row, which is given by position.</summary>
    public RowViolation? Test(ReadOnlySpan<Datum> row, CheckInputs inputs)
    {
        try
        {
            return _condition.Evaluate(row, inputs) is { IsNull: false, IsTrue: false }
                ? Violation ?? new(SqlStates.CheckViolation, null, Name)
                : null;
        }
        catch (SqlException error)
        {
            return new(error.State, null, Name) { Message = error.Message };
        }
    }

    private static TimeUse UsesOf(Expression node) => node.Children.Aggregate(TimeUses.Of(node), static (all, one) => all | UsesOf(one));
}
