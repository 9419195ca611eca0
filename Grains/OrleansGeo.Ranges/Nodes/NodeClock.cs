using OrleansGeo.Consensus;

namespace OrleansGeo.Ranges;

/// <summary>
/// The three clocks of a node: monotonic, wall and hybrid. All are read through the <see cref="TimeProvider"/> that the node was given. The
/// hybrid clock follows the wall clock only as far as <see cref="TrustedWallClock"/> allows. The node and its gateway use it from their
/// two threads, so it can advance between any two calls.
/// </summary>
internal sealed class NodeClock(TimeProvider time, HlcTimestamp floor)
{
    // The stored limit is ahead of the time at which it was stored, by less than this.
    private const long LimitAheadMs = 5_000;

    private readonly Lock _gate = new();
    private readonly HlcClock _hlc = new(floor);
    private readonly TrustedWallClock _wall = new(Math.Max(0, floor.WallMillis - LimitAheadMs), default);
    private readonly double _ticksToMicros = 1e6 / time.TimestampFrequency;
    private readonly long _origin = time.GetTimestamp();

    public TimeProvider Time => time;

    /// <inheritdoc cref="TrustedWallClock.IsMeasured"/>
    public bool IsWallClockMeasured => WallClockAheadMs is not null;

    /// <inheritdoc cref="TrustedWallClock.AheadMs"/>
    public long? WallClockAheadMs
    {
        get
        {
            using var locked = _gate.EnterScope();
            return _wall.AheadMs(RawWallMillis(), Mono());
        }
    }

    /// <summary>True if the wall clock is near the time that a majority has agreed on.</summary>
    public bool IsWallClockTrusted => WallClockAheadMs is { } ms && Math.Abs(ms) <= TrustedWallClock.ToleranceMs;

    /// <summary>Microseconds since this clock was created.</summary>
    public MonoTime Mono() => new((long)((time.GetTimestamp() - _origin) * _ticksToMicros));

    /// <summary>A new hybrid timestamp, above every earlier one.</summary>
    public HlcTimestamp Now()
    {
        using var locked = _gate.EnterScope();
        return _hlc.Now(WallMillis(out var now), now);
    }

    /// <summary>The current hybrid time. Does not issue a timestamp.</summary>
    public HlcTimestamp Peek()
    {
        using var locked = _gate.EnterScope();
        return _hlc.Peek(WallMillis(out var now), now);
    }

    /// <summary>The wall time of this node. Hybrid timestamps may be ahead of it.</summary>
    public long PhysicalMillis()
    {
        using var locked = _gate.EnterScope();
        return _hlc.PhysicalMillis(WallMillis(out var now), now);
    }

    public bool TryObserve(HlcTimestamp remote)
    {
        using var locked = _gate.EnterScope();
        return remote <= _hlc.Last || _hlc.TryObserve(remote, WallMillis(out var now), now);
    }

    public void Raise(HlcTimestamp limit)
    {
        using var locked = _gate.EnterScope();
        if (limit > _hlc.Last)
        {
            _hlc.Raise(limit, WallMillis(out var now), now);
        }
    }

    /// <summary>
    /// The hybrid time so long ago: see <see cref="HlcClock.Ago"/>. Until the agreed time is measured, the hybrid clock may lack the time
    /// for which the node was down. Old data must not count as fresh because of that, so the wall clock applies too.
    /// </summary>
    public HlcTimestamp Ago(long millis)
    {
        using var locked = _gate.EnterScope();
        return HlcTimestamp.Later(
            _hlc.Ago(millis, WallMillis(out var now), now),
            _wall.IsMeasured ? HlcTimestamp.Zero : HlcTimestamp.FromMillis(RawWallMillis()).AddMillis(-millis));
    }

    /// <inheritdoc cref="TrustedWallClock.NotePeerTime"/>
    public void NotePeerTime(long peerMillis)
    {
        using var locked = _gate.EnterScope();
        _wall.NotePeerTime(peerMillis, RawWallMillis(), Mono());
    }

    /// <inheritdoc cref="TrustedWallClock.BeginMeasurement"/>
    public void BeginMeasurement()
    {
        using var locked = _gate.EnterScope();
        _wall.BeginMeasurement();
    }

    /// <inheritdoc cref="TrustedWallClock.NoteReading"/>
    public void NoteReading(NodeId voter, long wallMillis, int voters)
    {
        using var locked = _gate.EnterScope();
        _wall.NoteReading(voter, wallMillis, voters, Mono());
    }

    /// <summary>The reading of the wall clock, trusted or not.</summary>
    public long RawWallMillis() => time.GetUtcNow().ToUnixTimeMilliseconds();

    private long WallMillis(out MonoTime now)
    {
        var wallMillis = RawWallMillis();
        now = Mono();
        return _wall.Read(wallMillis, now);
    }
}
