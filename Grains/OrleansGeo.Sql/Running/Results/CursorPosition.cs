using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Running;

/// <summary>Consecutive rows of a cursor.</summary>
/// <param name="First">The index of the row that is returned first, from 0.</param>
/// <param name="Count">The number of rows.</param>
/// <param name="Step">1, or -1 for the reverse order.</param>
internal readonly record struct CursorRange(long First, long Count, int Step)
{
    public CursorRange Skip(long rows) => new(First + (rows * Step), Count - rows, Step);
}

/// <summary>The position of a cursor: on a row, before the first or after the last. Pure.</summary>
internal sealed class CursorPosition(long rows, bool canScroll)
{
    /// <summary>The number of the row. Rows count from 1, so 0 is before the first.</summary>
    public long At { get; private set; }

    private bool IsOnRow => At >= 1 && At <= rows;

    /// <summary>Moves, and returns the rows that the statement returns or counts.</summary>
    /// <exception cref="SqlException">The cursor cannot move backward.</exception>
    public CursorRange Move(SessionStatement.Fetch fetch) => fetch switch
    {
        { Direction: FetchDirection.Absolute, Count: >= 0 } => JumpTo(fetch.Count, isBackward: At > 0 && fetch.Count <= At),
        { Direction: FetchDirection.Absolute } => JumpTo(rows + 1 + fetch.Count, isBackward: true),
        { Count: 0 } => JumpTo(At, isBackward: !fetch.IsMove && (IsOnRow || fetch.Direction == FetchDirection.Backward)),
        { Direction: FetchDirection.Relative } => JumpTo(At + fetch.Count, isBackward: fetch.Count < 0),
        { Direction: FetchDirection.Backward, Count: SessionStatement.Fetch.All, IsMove: true } when At == 0 => default,
        _ => Pass(Math.Abs(fetch.Count), (fetch.Direction == FetchDirection.Forward ? 1 : -1) * Math.Sign(fetch.Count)),
    };

    private CursorRange JumpTo(long position, bool isBackward)
    {
        CheckDirection(isBackward);
        At = Math.Clamp(position, 0, rows + 1);
        return new(At - 1, IsOnRow ? 1 : 0, Step: 1);
    }

    private CursorRange Pass(long count, int step)
    {
        CheckDirection(isBackward: step < 0);
        var ahead = Math.Max(0, step > 0 ? rows - At : At - 1);
        var passed = new CursorRange(At - 1 + step, Math.Min(count, ahead), step);
        At = Math.Clamp(At + (step * Math.Min(count, ahead + 1)), 0, rows + 1);
        return passed;
    }

    private void CheckDirection(bool isBackward)
    {
        if (isBackward && !canScroll)
        {
            throw new SqlException(SqlStates.WrongObjectState, "cursor can only scan forward; declare it with SCROLL");
        }
    }
}
