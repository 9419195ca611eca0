namespace OrleansGeo.Ranges;

/// <summary>
/// The state of a replica's garbage collection for one kind of garbage, in memory: whether there may be some, how much the current round
/// has found, and when the next round begins.
/// </summary>
internal sealed class GarbageCollectionState
{
    private const int DoublingsMax = 6;

    // If less than one item in this many was garbage, the next round waits twice as long.
    private const int WorthwhileShare = 4;

    // No item is older than this. Zero if that is not known.
    private HlcTimestamp _first = HlcTimestamp.Zero;
    private HlcTimestamp _firstMeanwhile = HlcTimestamp.Max;
    private MonoTime _notBefore = MonoTime.Never;
    private MonoTime _notAtAllBefore = MonoTime.Never;
    private long _visited;
    private long _found;
    private long _left;
    private long _added;
    private int _doublings;

    public bool IsRunning { get; private set; }

    /// <summary>The newest timestamp that the round has seen.</summary>
    public HlcTimestamp Newest { get; private set; }

    /// <summary>True if there may be items from the given time or before, and the next round is due.</summary>
    public bool IsDue(HlcTimestamp upTo, MonoTime now) =>
        _first <= upTo && (now >= _notBefore || (_added > _left && now >= _notAtAllBefore));

    /// <summary>Notes a new item with its timestamp.</summary>
    public void Note(HlcTimestamp at)
    {
        Keep(at);
        _added++;
    }

    /// <summary>Notes an item that was found and stays.</summary>
    public void Keep(HlcTimestamp at)
    {
        _first = HlcTimestamp.Earlier(_first, at);
        _firstMeanwhile = HlcTimestamp.Earlier(_firstMeanwhile, at);
    }

    public void Begin()
    {
        (IsRunning, _firstMeanwhile, Newest) = (true, HlcTimestamp.Max, HlcTimestamp.Zero);
        (_visited, _found, _added) = (0, 0, 0);
    }

    public void Count(int visited, int found, HlcTimestamp newest)
    {
        (_visited, _found) = (_visited + visited, _found + found);
        Newest = HlcTimestamp.Later(Newest, newest);
    }

    /// <summary>Ends a round that has checked everything.</summary>
    /// <param name="left">A time that is not later than the earliest item that was there when the round began, and stays.</param>
    /// <param name="now">The end of the round.</param>
    /// <param name="intervalMicros">The shortest time until the next round. It applies if this round has found enough.</param>
    public void End(HlcTimestamp left, MonoTime now, long intervalMicros)
    {
        IsRunning = false;
        _first = HlcTimestamp.Earlier(left, _firstMeanwhile);
        _doublings = _found * WorthwhileShare >= _visited ? 0 : Math.Min(DoublingsMax, _doublings + 1);
        _left = _visited - _found;
        _notBefore = now.AddMicros(intervalMicros << _doublings);
        _notAtAllBefore = now.AddMicros(intervalMicros);
    }

    /// <summary>Ends the round without a result.</summary>
    public void Abandon() => IsRunning = false;

    public void PutOff(MonoTime until) => _notBefore = _notAtAllBefore = until;

    /// <summary>Notes that the content of the replica is unknown.</summary>
    public void Forget()
    {
        IsRunning = false;
        _first = HlcTimestamp.Zero;
    }
}
