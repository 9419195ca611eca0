using System.Runtime.ExceptionServices;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Procedures;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// A cursor in code. Its query runs to its end at once, because a statement cannot wait while later ones change its transaction. The
/// error of a row waits until the code reaches that row. See docs/adr/0080.
/// </summary>
internal sealed class CodeCursor : ICodeCursor
{
    // A FOR of PostgreSQL computes so many rows at once.
    private const int FirstRows = 10;
    private const int LaterRows = 50;

    private readonly CallStack _stack;
    private CursorPosition? _position;
    private ExceptionDispatchInfo? _failure;

    public CodeCursor(GatewayServices core, CallStack stack)
    {
        (_stack, Rows, Work) = (stack, new(core, stack.Code), new(stack.Code));
        stack.Cursors.Add(this);
    }

    /// <summary>False if its FOR takes one row at a time, as in code that could end its transaction in PostgreSQL.</summary>
    public bool Prefetches { get; init; }

    /// <summary>True for a statement that writes. All its work belongs to its first row.</summary>
    public bool IsWhole { get; init; }

    public CursorRows Rows { get; }

    public EarlyWork Work { get; }

    public RecordShape Shape { get; private set; } = new([]);

    /// <summary>Begins a run of its query.</summary>
    public void Restart()
    {
        Rows.Dispose();
        Work.Restart();
    }

    public void Add(SqlValue[] row)
    {
        Rows.Add(row);
        if (!IsWhole)
        {
            Work.EndRow();
        }
    }

    /// <summary>Ends its query.</summary>
    /// <param name="query">That query.</param>
    /// <param name="scrolls">See <see cref="ICodeHost.OpenAsync"/>.</param>
    /// <param name="failure">The error after its last row, or null.</param>
    public void Open(InnerStatement query, bool? scrolls, Exception? failure)
    {
        var plan = query.Plan;
        Shape = query.Shape ?? throw CodeRows.NoColumns();
        Work.End(plan!, hasFailed: failure is not null);
        _failure = failure is null ? null : ExceptionDispatchInfo.Capture(failure);
        if (scrolls == true && plan!.LocksRows)
        {
            throw SqlException.Unsupported("a lock of rows in a cursor with SCROLL");
        }

        _position = new(Rows.Count, scrolls ?? !plan!.LocksRows);
    }

    public (long Count, SqlValue[]? Row) Move(SessionStatement.Fetch fetch)
    {
        var passed = _position!.Move(fetch);
        Reach(fetch is { Direction: FetchDirection.Absolute, Count: < 0 } ? Rows.Count + 1 : _position.At);
        return (passed.Count, fetch.IsMove || passed.Count == 0 ? null : Rows.Read(passed.First));
    }

    public void Prefetch()
    {
        if (Prefetches && _position!.At >= Work.Reached)
        {
            Reach(Work.Reached + (Work.Reached == 0 ? FirstRows : LaterRows));
        }
    }

    public void RequireNoEffectsAhead() => Work.RequireNoEffectsAhead();

    public void Dispose()
    {
        _stack.Cursors.Remove(this);
        Rows.Dispose();
    }

    private void Reach(long rows)
    {
        Work.Reach(rows);
        (rows > Rows.Count ? _failure : null)?.Throw();
    }
}
