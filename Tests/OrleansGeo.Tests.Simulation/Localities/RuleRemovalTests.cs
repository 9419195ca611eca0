using OrleansGeo.Consensus;
using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Localities;

/// <summary>A table loses the rule that computes the region of its rows, while a node still looks for rows by that rule.</summary>
public sealed class RuleRemovalTests
{
    private static readonly TableRef s_rides = new("geo", "rides");
    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(10));

    private readonly ScenarioHost _host = new(73);

    private OperationState State => Assert.Single(_host.NodeOf(new(1)).System.Operations.Values).State;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ShowsPlantedBug(FormerRegionRule.BugEndsAtOnce, "Expected: null Actual: row-not-found", false)]
    public void A_node_that_knows_the_removed_rule_misses_no_row(bool becomesRegional)
    {
        TableLocality next = becomesRegional ? new TableLocality.Regional() : new TableLocality.RegionalByRow("region");

        // The leader of the system range would reach a range in its own region without a message.
        var far = ScenarioHost.RegionOf(_host.NodeOf(new(1)).LeaderHint(SystemKeys.RangeId)) == "us-west1" ? "europe-west1" : "us-west1";
        RegionRule rule = new(
            [new(far, [new("city", [Datum.FromString("paris"), Datum.FromString("rome")])]), new(ScenarioHost.Home, [])]);
        var spec = new TableSpec(
            s_rides.Table, [new("city", DatumType.String), new("note", DatumType.String)], ["city"],
            new TableLocality.RegionalByRow("region", rule));
        Ok(_host.Ask(1, store => store.CreateTableAsync("geo", spec, s_options, default)));
        _host.RunFor(5_000);
        Ok(Put("oslo"));

        // The node does not learn of the change, and the range in its region does not either.
        var behind = ScenarioHost.NodesOf(far)[^1];
        _host.Cluster.Net.Delays = sent => sent is Message message && message.Range == SystemKeys.RangeId && message.To == behind
            ? 90_000_000
            : 0;
        _host.Cluster.Net.Loses = static (_, message) => message is RangeRequest { Operation.Unwrapped: RangeOperation.Fence };
        Assert.Equal("outcome-unknown", _host.Ask(1, store => store.MoveTableAsync(s_rides, new(next), s_options, default)).Error?.Code);
        var put = Put("paris");
        Assert.Equal(put.IsOk ? null : "row-not-found", _host.Read(behind.Value, s_rides, "paris").Error?.Code);
        Assert.Equal("schema-changed", put.Error?.Code);
        Assert.Null(Merge("note").Error?.Code);
        Assert.Equal("schema-changed", Merge("region").Error?.Code);
        Assert.Equal(OperationState.Running, State);

        // A write waits for the end of the rule. Then the node must not answer by it, even if it leaves no region to ask.
        _host.Cluster.Net.Loses = null;
        Ok(Put("rome", ScenarioHost.Home));
        var scan = new ScanRequest(ScenarioHost.Key("rome"), null, null, [], false, 10, null) { Region = ScenarioHost.Home };
        var page = _host.Ask(behind.Value, store => store.ScanAsync(s_rides, scan, ReadBound.Strong, s_options, default));
        Assert.NotEqual(0, page.Value?.Rows.Length);

        _host.Cluster.Net.Delays = null;
        _host.RunUntil(() => State == OperationState.Done, 120_000, "the change does not end");
        _host.RunUntil(() => _host.NodeOf(behind).System.Applied == _host.NodeOf(new(1)).System.Applied, 120_000, "the node stays behind");
        Assert.All((string[])["oslo", "rome"], city => Ok(_host.Read(behind.Value, s_rides, city)));
    }

    private GeoResult<WriteResult> Put(string city, string? region = null) =>
        Write(WriteKind.Put, city, region is null ? [] : [new("region", Datum.FromString(region))]);

    private GeoResult<WriteResult> Merge(string column) => Write(WriteKind.Merge, "oslo", [new(column, Datum.FromString("us-west1"))]);

    private GeoResult<WriteResult> Write(WriteKind kind, string city, ImmutableArray<KeyValuePair<string, Datum>> values) =>
        _host.Ask(
            1, store => store.WriteRowAsync(s_rides, new(kind, ScenarioHost.Key(city), values, Precondition.None), s_options, default));
}
