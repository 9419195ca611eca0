using OrleansGeo.Expressions;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Protocol;

/// <summary>A check of a table, ready to test rows. Any thread may use it.</summary>
internal sealed class CompiledCheck
{
    /// <summary>The work of one check or default for one row. It may run on the node's thread, so it must take only milliseconds.</summary>
    public const long WorkBytesMax = 16L * GeoLimits.RowBytesMax;

    private readonly Expression _condition;
    private readonly StoredType[] _types;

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
        _idle = Compile();
    }

    public string Name { get; }

    /// <summary>The positions of the columns that it uses.</summary>
    public int[] Positions { get; }

    /// <summary>Binds a check to the columns of a table.</summary>
    /// <exception cref="SqlException">The check is not valid for these columns.</exception>
    public static StoredExpression Bind(CheckSpec check, TableSpec table) => StoredExpression.OfCheck(
        check.Expression, table.Name,
        [.. table.Columns.Select(static column => new SqlColumn(column.Name, RowLayout.TypeOf(column).Sql, IsNullable: true))]);

    /// <summary>Returns null if the check is true or null for a row, which is given by position.</summary>
    public RowViolation? Test(ReadOnlySpan<Datum> row)
    {
        var instance = Interlocked.Exchange(ref _idle, null) ?? Compile();
        var (evaluate, values, context) = instance;
        try
        {
            for (var i = 0; i < values.Length; i++)
            {
                values[i] = _types[i].ToSql(row[Positions[i]], context);
            }

            return evaluate(values, context) is { IsNull: false, IsTrue: false } ? new(SqlStates.CheckViolation, null, Name) : null;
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

    private Instance Compile() => new(
        ExpressionCompiler.Compile(_condition, position => Array.IndexOf(Positions, position)), new SqlValue[Positions.Length],
        new() { EvaluationBytesMax = WorkBytesMax });

    private sealed record Instance(Evaluator Evaluate, SqlValue[] Values, EvaluationContext Context);
}
