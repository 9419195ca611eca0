using OrleansGeo.Consensus;

namespace OrleansGeo.Ranges;

/// <summary>
/// Measures the agreed time of <see cref="TrustedWallClock"/>, by asking the voters of the system range for their wall clocks. It does so
/// only while there is a doubt: after the start, while the own wall clock differs, and when a peer's timestamp was too far ahead.
/// </summary>
internal sealed class ClockMeasurement(Node node)
{
    private const int BackoffMax = 4;
    private const long ReportMicros = 60_000_000;

    // Unique over all incarnations of the node.
    private long _measurement = node.Incarnation.Value << 40;
    private ImmutableArray<NodeId> _voters = [];
    private MonoTime _measureAt = MonoTime.Never;
    private MonoTime _reportAt = MonoTime.Never;
    private int _attempts;
    private int _answers;
    private bool _isPeerAhead;

    /// <summary>Begins a measurement if there is a doubt. Call it with every heartbeat.</summary>
    public void Run()
    {
        var now = node.Clock.Mono();
        if (node.Clock.IsWallClockTrusted && !_isPeerAhead)
        {
            Hurry();
        }
        else if (now >= _measureAt && node.Replicas.GetValueOrDefault(SystemKeys.RangeId)?.Core.Configuration is { } system)
        {
            ReportWrongClock(now);
            (_voters, _answers, _isPeerAhead) = (system.Voters, 0, false);
            _measureAt = now.AddMicros((node.Options.HeartbeatMicros / 2) << Math.Min(_attempts++, BackoffMax));
            Measure();
        }
    }

    /// <summary>Ends the pause between measurements, because more voters may answer now.</summary>
    public void Hurry() => (_measureAt, _attempts) = (MonoTime.Never, 0);

    /// <summary>Notes that the timestamp of a peer was rejected. The clocks of the majority may have been set.</summary>
    public void NotePeerAhead() => _isPeerAhead = true;

    /// <summary>Handles a query or an answer.</summary>
    public void Receive(NodeId from, ClockReport report)
    {
        if (report.WallMillis is not { } millis)
        {
            node.Messages.SendAlone(from, new ClockReport { Measurement = report.Measurement, WallMillis = node.Clock.RawWallMillis() });
        }
        else if (report.Measurement == _measurement && _voters.Contains(from))
        {
            NoteReading(from, millis);
        }
    }

    private void Measure()
    {
        _measurement++;
        node.Clock.BeginMeasurement();
        foreach (var voter in _voters)
        {
            if (voter == node.Id)
            {
                NoteReading(voter, node.Clock.RawWallMillis());
            }
            else
            {
                node.Messages.SendAlone(voter, new ClockReport { Measurement = _measurement, WallMillis = null });
            }
        }
    }

    private void NoteReading(NodeId voter, long millis)
    {
        _answers++;
        node.Clock.NoteReading(voter, millis, _voters.Length);
    }

    // Only after a complete measurement that the difference has outlasted: it is no fault while all clocks are being set.
    private void ReportWrongClock(MonoTime now)
    {
        if (_attempts > 1 && _answers > _voters.Length / 2 && now >= _reportAt && !node.Clock.IsWallClockTrusted
            && node.Clock.WallClockAheadMs is { } aheadMs)
        {
            _reportAt = now.AddMicros(ReportMicros);
            node.Events.ClockIgnored(node, TimeSpan.FromMilliseconds(aheadMs));
        }
    }
}
