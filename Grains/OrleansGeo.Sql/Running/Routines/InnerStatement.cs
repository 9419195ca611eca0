using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Procedures;

namespace OrleansGeo.Sql.Running;

/// <summary>One execution of a statement in code. It has the parameters, and takes the rows.</summary>
/// <param name="caller">The call that executes it.</param>
/// <param name="statement">The statement.</param>
internal sealed class InnerStatement(CodeHost caller, CodeStatement statement) : IResultRows
{
    private readonly List<SqlValue[]> _rows = [];
    private readonly SessionMark _session = caller.Site.Stack.Session.Mark;
    private long _bytes;

    public CodeHost Caller => caller;

    public SqlType[] Types { get; } = Array.ConvertAll(statement.Parameters, static one => one.Type);

    public SqlValue[] Values { get; } = Array.ConvertAll(statement.Parameters, static one => one.Value);

    public int Count { get; private set; }

    /// <summary>Null unless it is the query of a cursor, which then takes the rows.</summary>
    public CodeCursor? Cursor { get; init; }

    /// <summary>Null until a run of a query or write has begun.</summary>
    public PartPlan? Plan { get; private set; }

    public bool HasChangedSettings => caller.Site.Stack.Session.Mark.Changes != _session.Changes;

    /// <summary>Its columns; null if it returns no rows.</summary>
    public RecordShape? Shape => Plan?.Queries[0] is not { ReturnsRows: true } query ? null
        : new([.. query.Columns.Select(static column => new RecordField(column.Name, column.Type))]);

    /// <summary>Begins a run of its plan.</summary>
    /// <exception cref="SqlException">Its caller may not run that plan.</exception>
    public void Begin(PartPlan plan)
    {
        caller.Admit(plan, Cursor);
        caller.Site.Stack.Session.ReturnTo(_session);
        Cursor?.Restart();
        _rows.Clear();
        (Plan, _bytes, Count) = (plan, 0, 0);
    }

    /// <summary>The rows count for the code, and not as a result.</summary>
    public long Add(SqlValue[] row)
    {
        Cursor?.Add(row);
        if (++Count <= statement.RowsMax && Cursor is null)
        {
            caller.State.Check(_bytes += MemoryBudget.BytesOf(row));
            _rows.Add(row);
        }

        return 0;
    }

    public SqlResult ToResult() => new([], []);

    public CodeRows RowsOf(SqlResult result)
    {
        var shape = Shape;
        return new(shape, _rows, shape is null ? result.RowCount : Count)
        {
            Procedure = result.Command == "CALL" ? Plan!.Queries[0].Routines[^1] : null,
        };
    }
}
