using OrleansGeo.Expressions;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Protocol;

/// <summary>A check of a table, ready to test rows. Any thread may use it.</summary>
internal sealed class CompiledCheck
{
    /// <summary>
    /// The work of all checks, or of one default, for one row. A single row is tested on the node's thread, so it must take only
    /// milliseconds.
    /// </summary>
    public const long WorkBytesMax = 16L * GeoLimits.RowBytesMax;

    private const int SmallConstantBytes = 256;

    private readonly Expression _condition;
    private readonly StoredType[] _types;
    private readonly TimeUse _uses;

    // An evaluator keeps state, so a thread takes it out while it uses it. Another thread compiles its own meanwhile.
    private Instance? _idle;

    /// <summary>Binds and compiles a check.</summary>
    /// <exception cref="SqlException">The check is not valid for these columns.</exception>
    public CompiledCheck(CheckSpec check, TableSpec table)
    {
        var expression = Bind(check, table);
        (Name, _condition) = (check.Name, expression.Bound);
        Positions = [.. expression.Columns.Select(name => table.Columns.Index().First(column => column.Item.Name == name).Index)];
        _types = [.. Positions.Select(position => RowLayout.TypeOf(table.Columns[position]))];
        (_idle, _uses) = (Compile(), UsesOf(_condition));
        HasFixedCost = !_condition.Contains(HasVariableCost);
    }

    public string Name { get; }

    /// <summary>The positions of the columns that it uses.</summary>
    public int[] Positions { get; }

    /// <summary>True if its work depends only on its length, and not on the values of a row.</summary>
    public bool HasFixedCost { get; }

    /// <summary>Binds a check to the columns of a table.</summary>
    /// <exception cref="SqlException">The check is not valid for these columns.</exception>
    public static StoredExpression Bind(CheckSpec check, TableSpec table) => StoredExpression.OfCheck(
        check.Expression, table.Name,
        [.. table.Columns.Select(static column => new SqlColumn(column.Name, RowLayout.TypeOf(column).Sql, IsNullable: true))]);

    /// <summary>Tells if the check may have another result with the settings of a session than with the defaults.</summary>
    public bool DependsOn(TimeSettings times) => (_uses & times.Changed) != TimeUse.None;

    /// <summary>Returns null if the check is true or null for a row, which is given by position.</summary>
    public RowViolation? Test(ReadOnlySpan<Datum> row, CheckInputs inputs)
    {
        var instance = Interlocked.Exchange(ref _idle, null) ?? Compile();
        var (evaluate, values, context) = instance;
        context.Times = inputs.Times;
        try
        {
            for (var i = 0; i < values.Length; i++)
            {
                values[i] = inputs.ValueOf(Positions[i], _types[i], row[Positions[i]], context);
            }

            // The first row compiles the constant patterns. It must not be refused for work that other rows do not need.
            (context.WorkBytes, context.SetupBytes) = (0, 0);
            var result = evaluate(values, context);
            inputs.Spend(context.WorkBytes - (instance.IsUsed ? 0 : context.SetupBytes));
            instance.IsUsed = true;
            return result is { IsNull: false, IsTrue: false } ? new(SqlStates.CheckViolation, null, Name) : null;
        }
        catch (SqlException error)
        {
            // The context may be in the middle of an evaluation.
            instance = null;
            return new(error.State, null, Name) { Message = error.Message };
        }
        finally
        {
            values.AsSpan().Clear();
            Volatile.Write(ref _idle, instance);
        }
    }

    private static TimeUse UsesOf(Expression node) => node.Children.Aggregate(TimeUses.Of(node), static (all, one) => all | UsesOf(one));

    private static bool HasVariableCost(Expression node) => node is Constant constant ? constant.Value.WorkBytes > SmallConstantBytes
        : node.Type.Kind == TypeKind.Numeric ? node is Call
        : node.Type.Kind is not (>= TypeKind.Boolean and <= TypeKind.Double or >= TypeKind.Uuid and <= TypeKind.Interval);

    private Instance Compile() => new(
        ExpressionCompiler.Compile(_condition, position => Array.IndexOf(Positions, position)), new SqlValue[Positions.Length],
        new() { EvaluationBytesMax = WorkBytesMax });

    private sealed record Instance(Evaluator Evaluate, SqlValue[] Values, EvaluationContext Context)
    {
        public bool IsUsed { get; set; }
    }
}
