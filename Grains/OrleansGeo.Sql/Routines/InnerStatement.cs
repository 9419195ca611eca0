using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Procedures;

namespace OrleansGeo.Sql;

/// <summary>One execution of a statement in code. It has the parameters, and takes the rows.</summary>
/// <param name="caller">The call that executes it.</param>
/// <param name="statement">The statement.</param>
internal sealed class InnerStatement(CodeHost caller, CodeStatement statement) : IResultRows
{
    private readonly List<SqlValue[]> _rows = [];
    private PreparedQuery? _query;
    private long _bytes;

    public CodeHost Caller => caller;

    public SqlType[] Types { get; } = Array.ConvertAll(statement.Parameters, static one => one.Type);

    public SqlValue[] Values { get; } = Array.ConvertAll(statement.Parameters, static one => one.Value);

    public int Count { get; private set; }

    /// <summary>Begins a run of its plan.</summary>
    /// <exception cref="SqlException">Its caller may not run that plan.</exception>
    public void Begin(PartPlan plan)
    {
        caller.Admit(plan);
        _rows.Clear();
        (_query, _bytes, Count) = (plan.Queries[0], 0, 0);
    }

    /// <summary>The rows count for the code, and not as a result.</summary>
    public long Add(SqlValue[] row)
    {
        if (++Count <= statement.RowsMax)
        {
            caller.State.Check(_bytes += MemoryBudget.BytesOf(row));
            _rows.Add(row);
        }

        return 0;
    }

    public SqlResult ToResult() => new([], []);

    public CodeRows RowsOf(SqlResult result)
    {
        var shape = _query is not { ReturnsRows: true } ? null
            : new RecordShape([.. _query.Columns.Select(static column => new RecordField(column.Name, column.Type))]);
        return new(shape, _rows, shape is null ? result.RowCount : Count)
        {
            Bytes = _bytes,
            Procedure = result.Command == "CALL" ? _query!.Routines[^1] : null,
        };
    }
}
