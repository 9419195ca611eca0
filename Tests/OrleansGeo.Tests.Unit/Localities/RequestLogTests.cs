using OrleansGeo.Protocol;
using OrleansGeo.Requests;
using static OrleansGeo.Tests.Unit.Localities.GatewaySetup;

namespace OrleansGeo.Tests.Unit.Localities;

/// <summary>The changes and slow requests that a gateway reports for the logs.</summary>
public sealed class RequestLogTests : IRequestLog
{
    private readonly List<ChangeEntry> _changes = [];
    private readonly List<SlowRequest> _slow = [];

    double IRequestLog.SlowMs => 100;

    void IRequestLog.Changed(ChangeEntry entry) => _changes.Add(entry);

    void IRequestLog.Slow(SlowRequest request) => _slow.Add(request);

    [Fact]
    public void Changes_are_logged_with_sender_and_outcome_but_reads_and_writes_of_rows_are_not()
    {
        var cluster = WithTable();
        cluster.Gateway.Log = this;
        var source = new RequestSource("admin", null, null, "request-1");
        var options = RequestOptions.Default with { Source = source };
        Assert.True(cluster.Run(store => store.DropTableAsync(Table, options, default)).IsOk);
        Assert.False(cluster.Run(store => store.DropTableAsync(Table, options, default)).IsOk);
        Assert.False(cluster.Write(Put("a", 1)).IsOk);
        Assert.Equal(
            [new("dropTable", "app/items", "ok", source), new("dropTable", "app/items", "table-not-found", source)], _changes);
    }

    [Fact]
    public void Slow_request_says_where_its_time_went()
    {
        var cluster = WithTable();
        var range = cluster.TableRange().Id;
        cluster.Leaders[range] = new(4);
        Assert.True(cluster.Write(Put("a", 1)).IsOk);
        cluster.Gateway.Log = this;
        cluster.Script = call => call.Operation is RangeOperation.Write && call.To == new NodeId(4)
            ? new FakeAnswer(cluster.Answer(call.To, call.Range, call.Operation), DelayMs: 300)
            : null;
        Assert.True(cluster.Read("a").IsOk);
        Assert.True(cluster.Write(Put("a", 2)).IsOk);
        var slow = Assert.Single(_slow);
        Assert.Equal(("write-row", "app/items", "ok"), (slow.Operation, slow.Table, slow.Outcome));
        Assert.Equal((1, $"write in range {range} on n4", 300, 0), (slow.Calls, slow.SlowestCall, slow.SlowestCallMs, slow.PausesMs));
        Assert.Equal((1, 300), (slow.Meta.RoundTrips, slow.Meta.ElapsedMs));
    }

    [Fact]
    public void Pauses_before_retries_are_added_up()
    {
        var cluster = WithTable();
        cluster.Gateway.Log = this;
        var range = cluster.TableRange().Id;
        var until = cluster.Loop.Time.Millis + 1_000;
        cluster.Script = call => call.Range == range && cluster.Loop.Time.Millis < until
            ? new RangeOutcome.NotLeaseholder(NodeId.None, false, false, null)
            : (FakeAnswer?)null;
        Assert.True(cluster.Write(Put("a", 1)).IsOk);
        var slow = Assert.Single(_slow);
        Assert.True(slow.Calls > 3);
        Assert.InRange(slow.PausesMs, slow.Meta.ElapsedMs / 2, slow.Meta.ElapsedMs);
    }
}
