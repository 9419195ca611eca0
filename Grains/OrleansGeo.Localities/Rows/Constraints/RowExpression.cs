using OrleansGeo.Expressions;

namespace OrleansGeo.Localities;

/// <summary>An expression of the definition of a table, ready to be evaluated for stored rows. Any thread may use it.</summary>
internal sealed class RowExpression
{
    private const int SmallConstantBytes = 256;

    private readonly StoredType[] _types;
    private readonly long _workBytesMax;

    // An evaluator keeps state, so a thread takes it out while it uses it. Another thread compiles its own meanwhile.
    private Instance? _idle;

    /// <summary>Compiles an expression in which the id of each column is its position.</summary>
    /// <param name="expression">The expression.</param>
    /// <param name="table">The table.</param>
    /// <param name="workBytesMax">The work after which an evaluation is stopped.</param>
    public RowExpression(Expression expression, TableSpec table, long workBytesMax)
    {
        (Bound, Positions, _workBytesMax) = (expression, expression.ColumnIds(), workBytesMax);
        _types = [.. Positions.Select(position => RowLayout.TypeOf(table.Columns[position]))];
        (_idle, HasFixedCost) = (Compile(), !Bound.Contains(HasVariableCost));
    }

    /// <summary>The expression. The id of each column is its position.</summary>
    public Expression Bound { get; }

    /// <summary>The positions of the columns that it uses.</summary>
    public int[] Positions { get; }

    /// <summary>True if its work depends only on its length, and not on the values of a row.</summary>
    public bool HasFixedCost { get; }

    /// <summary>Returns the value for a row, which is given by position.</summary>
    /// <exception cref="SqlException">The expression fails for this row, or the row has needed too much work.</exception>
    public SqlValue Evaluate(ReadOnlySpan<Datum> row, CheckInputs inputs)
    {
        var instance = Interlocked.Exchange(ref _idle, null) ?? Compile();
        var (evaluate, values, context) = instance;
        context.Times = inputs.Times;
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = inputs.ValueOf(Positions[i], _types[i], row[Positions[i]], context);
        }

        // The first row compiles the constant patterns. It must not be refused for work that other rows do not need.
        (context.WorkBytes, context.SetupBytes) = (0, 0);
        var result = evaluate(values, context);
        inputs.Spend(context.WorkBytes - (instance.IsUsed ? 0 : context.SetupBytes));
        instance.IsUsed = true;

        // After an error the context may be in the middle of an evaluation, so it is kept only here.
        values.AsSpan().Clear();
        Volatile.Write(ref _idle, instance);
        return result;
    }

    private static bool HasVariableCost(Expression node) => node is Constant constant ? constant.Value.WorkBytes > SmallConstantBytes
        : node.Type.Kind == TypeKind.Numeric ? node is Call
        : node.Type.Kind is not (>= TypeKind.Boolean and <= TypeKind.Double or >= TypeKind.Uuid and <= TypeKind.Interval);

    private Instance Compile() => new(
        ExpressionCompiler.Compile(Bound, position => Array.IndexOf(Positions, position)), new SqlValue[Positions.Length],
        new() { EvaluationBytesMax = _workBytesMax });

    private sealed record Instance(Evaluator Evaluate, SqlValue[] Values, EvaluationContext Context)
    {
        public bool IsUsed { get; set; }
    }
}
