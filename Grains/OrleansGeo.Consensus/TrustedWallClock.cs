namespace OrleansGeo.Consensus;

/// <summary>
/// Decides how far a node may trust its wall clock. Timestamps never go back, and rows expire and are collected by them, so one reading of
/// a clock that is a year ahead would damage the cluster permanently.
/// <para>
/// The <i>agreed time</i> is the latest time that the wall clocks of a majority have reached. It is measured now and then, and continues on
/// the monotonic clock. The node uses its wall clock while that is within <see cref="ToleranceMs"/> of the agreed time. Otherwise it uses
/// the agreed time, and measures it again: all clocks may have been set.
/// </para>
/// <para>
/// Before the first measurement, the node uses its wall clock only up to a time that is known to have been reached: the time at which it
/// last ran, or the time of a peer. A time that is too early is safe, because nothing expires by it.
/// </para>
/// </summary>
/// <param name="reachedMillis">A time that the cluster had reached when this node last ran.</param>
/// <param name="start">The monotonic clock at the start of the node.</param>
internal sealed class TrustedWallClock(long reachedMillis, MonoTime start)
{
    /// <summary>Test builds only: a node trusts its wall clock, whatever the others show.</summary>
    public const string BugTrustsOwnClock = "clock.trusts-own-wall-clock";

    /// <summary>How far a wall clock may differ from the agreed time and still be used.</summary>
    public const long ToleranceMs = 10_000;

    // Times are kept as their distance from the monotonic clock.
    private readonly SortedDictionary<NodeId, long> _readings = [];
    private long _reachedOffset = Offset(reachedMillis, start);
    private long? _agreedOffset;

    /// <summary>True once the agreed time was measured.</summary>
    public bool IsMeasured => _agreedOffset is not null;

    /// <summary>Returns the time to use for a reading of the node's wall clock, in milliseconds.</summary>
    public long Read(long wallMillis, MonoTime now)
    {
        if (Math.Abs(AheadMs(wallMillis, now) ?? long.MaxValue) <= ToleranceMs || PlantedBug.Is(BugTrustsOwnClock))
        {
            return wallMillis;
        }

        var reached = Math.Min(Offset(wallMillis, now), _reachedOffset);
        return Math.Max(reached, _agreedOffset ?? reached) + (now.Micros / 1000);
    }

    /// <summary>How far a reading of the wall clock is ahead of the agreed time; null before that was measured.</summary>
    public long? AheadMs(long wallMillis, MonoTime now) => Offset(wallMillis, now) - _agreedOffset;

    /// <summary>Notes the time that a peer uses. It counts only as far as the wall clock agrees: an older build trusts any clock.</summary>
    public void NotePeerTime(long peerMillis, long wallMillis, MonoTime now) =>
        _reachedOffset = Math.Max(_reachedOffset, Offset(Math.Min(peerMillis, wallMillis), now));

    /// <summary>Begins a measurement. Readings of earlier ones do not count in it.</summary>
    public void BeginMeasurement() => _readings.Clear();

    /// <summary>Notes the wall clock of one of the voters. Sets the agreed time as soon as a majority has answered.</summary>
    public void NoteReading(NodeId voter, long wallMillis, int voters, MonoTime now)
    {
        _readings[voter] = Offset(wallMillis, now);
        if (_readings.Count > voters / 2)
        {
            _agreedOffset = _readings.Values.OrderDescending().ElementAt(voters / 2);
        }
    }

    private static long Offset(long millis, MonoTime now) => millis - (now.Micros / 1000);
}
