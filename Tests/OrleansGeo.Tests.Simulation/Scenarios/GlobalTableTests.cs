using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Costs of requests to global tables in virtual time, and the effect of losing a regional read replica.</summary>
public sealed class GlobalTableTests(ITestOutputHelper output)
{
    private const long SyncMicros = 200;

    // F(h): from us-east1 to us-west1. europe-west1 is 64 ms away.
    private const double FarthestMs = 66;
    private const double OneWayMs = 33;
    private static readonly TableRef s_zonal = new("geo", "rates");
    private static readonly TableRef s_regional = new("geo", "prices");

    // Nodes in the region of the leaseholder and in every other region, with and without the regional read replica. RTT(c,h) in
    // milliseconds.
    private static readonly (int Node, double RttMs)[] s_callers =
        [(1, 0), (2, 0), (3, 0), (4, 66), (5, 66), (6, 66), (7, 64), (8, 64), (9, 64)];

    private readonly ScenarioHost _host = Make();

    public static TheoryData<string> Tables => [s_zonal.Table, s_regional.Table];

    [Theory]
    [MemberData(nameof(Tables))]
    public void A_strong_read_costs_no_round_trip_while_other_rows_are_written(string name)
    {
        TableRef table = new("geo", name);
        Accept(_host.Write(1, table, "k", "v"));
        _host.RunFor(200);
        var isWriting = true;
        _host.Begin(async () =>
        {
            for (var i = 0; isWriting; i++)
            {
                Accept(await _host.StoreOf(new(1))!.WriteRowAsync(
                    table, ScenarioHost.Put($"other{i % 7}", $"{i}"), RequestOptions.Default, CancellationToken.None));
            }
        });
        for (var round = 0; round < 20; round++)
        {
            foreach (var (node, _) in s_callers)
            {
                var (read, ms) = _host.Measure(() => _host.Read(node, table, "k"));
                Accept(read);
                Assert.Equal("v", read.Value!.Row["v"].AsString());
                Paid(read.Meta, ms, 0, []);
                Assert.Equal(ScenarioHost.RegionOf(new(node)), read.Meta.ServedByRegion);
            }

            _host.RunFor(37);
        }

        isWriting = false;
        _host.RunFor(500);
    }

    [Fact]
    public async Task A_read_waits_for_a_concurrent_write_of_its_row()
    {
        var longest = 0.0;
        for (var i = 0; i < 30; i++)
        {
            var write = _host.StoreOf(new(1))!.WriteRowAsync(
                s_zonal, ScenarioHost.Put("hot", $"{i}"), RequestOptions.Default, CancellationToken.None);
            _host.RunFor(i * 4);
            var isAcknowledged = write.IsCompleted;
            var (read, ms) = _host.Measure(() => _host.Read(7, s_zonal, "hot"));
            longest = Math.Max(longest, ms);
            Assert.True(!isAcknowledged || read.Value?.Row["v"].AsString() == $"{i}");
            _host.RunFor(300);
            Assert.True(write.IsCompleted);
            Accept(await write);
        }

        output.WriteLine($"longest wait {longest} ms");
        Assert.InRange(longest, OneWayMs, FarthestMs + OneWayMs + 3);
    }

    [Fact]
    public void A_write_costs_the_trip_home_and_to_the_farthest_region()
    {
        foreach (var table in (TableRef[])[s_zonal, s_regional])
        {
            foreach (var (node, rttMs) in s_callers)
            {
                _host.Write(node, table, "warm", "v");
                var (write, ms) = Enumerable.Range(0, 5)
                    .Select(i => _host.Measure(() => _host.Write(node, table, "k", $"{node}-{i}"))).OrderBy(one => one.Item2).ElementAt(2);
                Accept(write);
                var farthest = $"{ScenarioHost.Home}>us-west1";
                string[] toHome = rttMs == 0 ? [] : [$"{ScenarioHost.RegionOf(new(node))}>{ScenarioHost.Home}"];
                Paid(write.Meta, ms, rttMs + FarthestMs, [.. toHome, farthest]);
            }
        }
    }

    [Fact]
    public void A_scan_costs_no_round_trip_from_any_node()
    {
        foreach (var i in Enumerable.Range(0, 5))
        {
            Accept(_host.Write(1, s_zonal, $"k{i}", "v"));
        }

        _host.RunFor(600);
        foreach (var (node, _) in s_callers)
        {
            var all = new ScanRequest([], null, null, [], false, 100, null);
            var (page, ms) = _host.Measure(() => _host.Ask(
                node, store => store.ScanAsync(s_zonal, all, ReadBound.Strong, RequestOptions.Default, CancellationToken.None)));
            Accept(page);
            Assert.Equal(5, page.Value!.Rows.Length);
            Paid(page.Meta, ms, 0, []);
        }
    }

    [Fact]
    public void A_transaction_reads_locally_and_writes_with_one_long_round_trip()
    {
        TableRef[] global = [s_zonal, s_regional];
        TableRef[] written = [s_regional, ScenarioHost.Regional];
        foreach (var (node, rttMs) in s_callers)
        {
            foreach (var table in global)
            {
                Accept(_host.Write(node, table, "seen", "v"));
            }

            _host.RunFor(600);
            AssertMs(MedianOf(node, global, []), 0);
            AssertMs(MedianOf(node, global, [ScenarioHost.Zonal]), rttMs);
            AssertMs(MedianOf(node, [], written), rttMs + FarthestMs);

            // Rows that are only read cost their own trip first.
            AssertMs(MedianOf(node, [ScenarioHost.Zonal], written), rttMs + rttMs + FarthestMs);
        }
    }

    private static void AssertMs((GeoResult<TransactionResult> Result, double Ms) run, double formulaMs) =>
        Assert.True(
            run.Ms >= formulaMs && run.Ms <= (formulaMs * 1.15) + 5,
            $"{run.Ms} ms over {string.Join(' ', run.Result.Meta.WanPath)}, {formulaMs} expected");

    private (GeoResult<TransactionResult> Result, double Ms) MedianOf(int node, TableRef[] read, TableRef[] written)
    {
        var runs = new List<(GeoResult<TransactionResult> Result, double Ms)>();
        for (var i = 0; i < 5; i++)
        {
            var request = new TransactionRequest(
                TransactionIsolation.Serializable,
                [.. read.Select(table => new TransactionRead(table.Table, ScenarioHost.Key("seen")))],
                [],
                [.. written.Select(table => new TransactionWrite(table.Table, ScenarioHost.Put($"{node}-{i}", "v")))]);
            runs.Add(_host.Measure(() => _host.Ask(
                node, store => store.TransactAsync("geo", request, RequestOptions.Default, CancellationToken.None))));
            Accept(runs[^1].Result);
            _host.RunFor(400);
        }

        return runs.OrderBy(run => run.Ms).ElementAt(2);
    }

    [Fact]
    public void A_crashed_regional_read_replica_delays_writes_only_once()
    {
        Accept(_host.Write(1, s_zonal, "k", "v"));
        _host.RunFor(600);
        var lost = _host.RangeOf(s_zonal).Configuration.NonVoters.Single(node => ScenarioHost.RegionOf(node) == "us-west1");
        _host.Crash([lost]);
        var (first, firstMs) = _host.Measure(() => _host.Write(1, s_zonal, "k", "v1"));
        var (second, secondMs) = _host.Measure(() => _host.Write(1, s_zonal, "k", "v2"));
        Accept(first);
        Accept(second);
        output.WriteLine($"{firstMs} ms, then {secondMs} ms");
        Assert.InRange(firstMs, FarthestMs, 1_500);
        Assert.InRange(secondMs, 0, (FarthestMs * 1.15) + 3);

        // A region without a regional read replica reads from the leaseholder.
        var reader = ScenarioHost.NodesOf("us-west1").First(node => node != lost).Value;
        _host.Read(reader, s_zonal, "k");
        var (read, readMs) = _host.Measure(() => _host.Read(reader, s_zonal, "k"));
        Assert.Equal("v2", read.Value?.Row["v"].AsString());
        Paid(read.Meta, readMs, 66, ["us-west1>us-east1"]);
    }

    [Fact]
    public void Another_replica_serves_reads_when_the_regional_read_replica_drains_or_crashes()
    {
        Accept(_host.Write(1, s_regional, "k", "v"));
        _host.RunFor(600);
        var members = _host.RangeOf(s_regional).Configuration.Members()
            .Where(node => ScenarioHost.RegionOf(node) == "europe-west1").ToArray();
        Assert.Equal(2, members.Length);
        var (first, second) = (members[0], members[1]);
        var reader = ScenarioHost.NodesOf("europe-west1").Except(members).Single().Value;
        Accept(_host.Ask(1, store => store.ChangeNodeAsync(
            first.ToString(), NodeLifecycleAction.Drain, true, RequestOptions.Default, CancellationToken.None)));
        AwaitReadReplica(second);

        // Only the draining node is left.
        _host.Crash([second]);
        AwaitReadReplica(first);

        void AwaitReadReplica(NodeId node) => _host.RunUntil(
            () => _host.NodeOf(node).LocalReplica(_host.RangeOf(s_regional).Id) is { ServesGlobalReads: true }
                && _host.Read(reader, s_regional, "k").Meta.WanPath.IsEmpty,
            4_000, $"{node} does not serve reads for europe-west1");
    }

    [Fact]
    public void A_region_excluded_from_global_reads_delays_no_write()
    {
        Accept(_host.Write(1, s_zonal, "k", "v"));
        _host.RunFor(600);
        Except("us-west1");

        // The last read lease ends within D.
        _host.RunFor(1_500);
        var (write, writeMs) = _host.Measure(() => _host.Write(1, s_zonal, "k", "v1"));
        Accept(write);
        Paid(write.Meta, writeMs, 64, ["us-east1>europe-west1"]);
        _host.Read(4, s_zonal, "k");
        var (read, readMs) = _host.Measure(() => _host.Read(4, s_zonal, "k"));
        Assert.Equal("v1", read.Value?.Row["v"].AsString());
        Paid(read.Meta, readMs, 66, ["us-west1>us-east1"]);

        // The loss of that region does not affect writes.
        _host.Crash(ScenarioHost.NodesOf("us-west1"));
        (write, writeMs) = _host.Measure(() => _host.Write(1, s_zonal, "k", "v2"));
        Accept(write);
        Paid(write.Meta, writeMs, 64, ["us-east1>europe-west1"]);
        _host.Restart(ScenarioHost.NodesOf("us-west1"));
        _host.AwaitReady();
        Except();
        _host.RunUntil(() => _host.Read(4, s_zonal, "k").Meta.WanPath.IsEmpty, 4_000, "us-west1 does not serve its own reads again");
        Assert.Equal("v2", _host.Read(4, s_zonal, "k").Value?.Row["v"].AsString());

        void Except(params string[] regions) => Accept(_host.Ask(1, store => store.MoveTableAsync(
            s_zonal, new(new TableLocality.Global { Except = [.. regions] }), new(TimeSpan.FromSeconds(30)), CancellationToken.None)));
    }

    [Fact]
    public void Earlier_global_reads_stay_valid_when_the_table_becomes_regional()
    {
        Accept(_host.Write(1, s_zonal, "k", "v"));
        var (range, leader) = (_host.RangeOf(s_zonal), _host.LeaseholderOf(s_zonal));
        var readReplica = range.Configuration.NonVoters.Single(node => ScenarioHost.RegionOf(node) == "us-west1");
        _host.RunFor(1_000);
        var isReading = true;
        _host.Begin(async () =>
        {
            while (isReading)
            {
                await _host.StoreOf(readReplica)!.ReadRowAsync(
                    s_zonal, ScenarioHost.Key("k"), ReadBound.Strong, RequestOptions.Default, CancellationToken.None);
                await Task.Delay(TimeSpan.FromMilliseconds(3), _host.Time);
            }
        });
        var last = _host.LogEndOf(s_zonal);
        Accept(_host.Ask(1, store => store.MoveTableAsync(
            s_zonal, new(new TableLocality.Regional()), new(TimeSpan.FromSeconds(30)), CancellationToken.None)));
        while (_host.LogEndOf(s_zonal) == last)
        {
            _host.RunFor(2);
        }

        // While the entry is replicated, the clock of the regional read replica jumps ahead. No other node knows of that when the entry is
        // applied.
        _host.Cluster.JumpClock(readReplica, 200);
        while (_host.NodeOf(leader).LocalReplica(range.Id)!.Descriptor.IsGlobal)
        {
            _host.RunFor(2);
        }

        // The regional read replica would fail if this write had a timestamp below its reads.
        Accept(_host.Write(leader.Value, s_zonal, "k", "w"));
        _host.RunFor(1_000);
        isReading = false;
        Assert.Equal("w", _host.Read(4, s_zonal, "k").Value?.Row["v"].AsString());
    }

    private static ScenarioHost Make()
    {
        var host = new ScenarioHost(7, syncMicros: SyncMicros);
        host.CreateTable(s_zonal, SurvivalGoal.Zone, new TableLocality.Global());
        host.CreateTable(s_regional, SurvivalGoal.Region, new TableLocality.Global());
        host.RunFor(2_000);
        return host;
    }

    private static void Accept<T>(GeoResult<T> result)
        where T : class => Assert.True(result.IsOk, result.Error?.ToString());

    private static void Paid(ResponseMeta meta, double ms, double formulaMs, string[] legs)
    {
        Assert.Equal(legs, meta.WanPath);
        Assert.InRange(ms, formulaMs, (formulaMs * 1.15) + 3);
    }
}
