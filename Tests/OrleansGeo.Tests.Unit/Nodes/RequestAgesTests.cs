using OrleansGeo.Protocol;
using OrleansGeo.Ranges;

namespace OrleansGeo.Tests.Unit.Nodes;

/// <summary>The age of a request is calculated from the clock of its sender, even if that clock is wrong.</summary>
public sealed class RequestAgesTests
{
    private static readonly NodeId s_peer = new(2);
    private static readonly HlcTimestamp s_now = HlcTimestamp.FromMillis(10_000_000);
    private readonly RequestAges _ages = new();

    [Theory]
    [InlineData(0, false)]
    [InlineData(RequestAges.AgeMsMax, false)]
    [InlineData(RequestAges.AgeMsMax + 1, true)]
    [InlineData(25L * 3_600_000 / 10, true)]
    public void Old_changes_are_rejected_and_old_reads_are_served(long ageMs, bool isTooOld)
    {
        _ages.Note(s_peer, s_now, s_now);
        Assert.Equal(isTooOld, _ages.IsTooOld(s_peer, Request(ageMs, Change), s_now));
        Assert.Equal(isTooOld, _ages.IsTooOld(s_peer, Request(ageMs, new RangeOperation.Versioned(1, Change)), s_now));
        Assert.False(_ages.IsTooOld(s_peer, Request(ageMs, new RangeOperation.Freshness()), s_now));
    }

    [Fact]
    public void A_peer_whose_clock_is_an_hour_behind_can_write()
    {
        Answer(behindMs: 3_600_000);
        Assert.False(_ages.IsTooOld(s_peer, Request(3_600_000, Change), s_now));

        // Before that answer, the clock of the peer may have been correct.
        Assert.True(_ages.IsTooOld(s_peer, Request(3_600_001, Change), s_now));
    }

    [Fact]
    public void A_peer_whose_clock_falls_behind_can_write()
    {
        Answer(behindMs: 0);
        Answer(behindMs: 660_000);
        Assert.False(_ages.IsTooOld(s_peer, Request(660_000, Change), s_now));
        Assert.True(_ages.IsTooOld(s_peer, Request(660_000, Change), s_now.AddMillis(RequestAges.AgeMsMax + 1)));

        // The clock of the peer is corrected.
        _ages.Note(s_peer, s_now, s_now);
        Assert.True(_ages.IsTooOld(s_peer, Request(660_000, Change), s_now));
    }

    [Fact]
    public void A_late_heartbeat_does_not_make_requests_look_younger()
    {
        _ages.Note(s_peer, s_now.AddMillis(-660_000), s_now);
        Assert.True(_ages.IsTooOld(s_peer, Request(660_000, Change), s_now));
    }

    [Fact]
    public void A_late_answer_does_not_make_requests_look_younger()
    {
        var then = s_now.AddMillis(-660_000);
        _ages.HeartbeatSent(new(1), then);
        _ages.Note(s_peer, then, s_now);
        _ages.HeartbeatAnswered(s_peer, new(1), then);
        Assert.True(_ages.IsTooOld(s_peer, Request(660_000, Change), s_now));
    }

    private void Answer(long behindMs)
    {
        var sentAt = new MonoTime(1 + behindMs);
        _ages.HeartbeatSent(sentAt, s_now);
        _ages.Note(s_peer, s_now.AddMillis(-behindMs), s_now);
        _ages.HeartbeatAnswered(s_peer, sentAt, s_now.AddMillis(-behindMs));
    }

    private static RangeOperation Change { get; } = new RangeOperation.Finish([], [], []);

    private static RangeRequest Request(long ageMs, RangeOperation operation) => new()
    {
        CallId = 1,
        Range = new(1),
        TimeoutMicros = 1,
        Observed = s_now.AddMillis(-ageMs),
        Operation = operation,
    };
}
