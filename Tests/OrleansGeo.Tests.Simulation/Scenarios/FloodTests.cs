using OrleansGeo.Localities;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>One caller sends much large work at once. Heartbeats and the requests of other callers do not wait for all of it.</summary>
public sealed class FloodTests
{
    private const int Rows = 1_000;
    private static readonly TableRef s_table = ScenarioHost.Zonal;
    private static readonly RequestOptions s_flood = new(TimeSpan.FromSeconds(30)) { Source = new("flood", null, null, null) };
    private static readonly RequestOptions s_other = s_flood with { Source = new("other", null, null, null) };
    private static readonly ScanRequest s_all = new([], null, null, [], false, Rows, null);

    private readonly ScenarioHost _host = new(74, syncMicros: 200);
    private readonly NodeId _leader;
    private int _running;

    public FloodTests() => _leader = _host.LeaseholderOf(s_table);

    // Each scan of a transaction is a piece of a few milliseconds at the leaseholder.
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [ShowsPlantedBug(OperationAdmission.BugRunsAllWoken, "waited", true)]
    public void Puts_of_other_callers_go_before_many_scans(bool isSentToLeaseholder)
    {
        Ok(_host.Ask(1, store => WriteAsync(store, 0)));
        var flooded = isSentToLeaseholder ? _leader : ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != _leader);
        string[] transactions = [.. Enumerable.Range(0, 60).Select(_ =>
            Ok(_host.Ask(flooded.Value, store => store.BeginTransactionAsync("geo", new(), s_flood, default))).Id)];
        Flood(flooded, transactions.Length, (store, i) =>
            store.StepTransactionAsync("geo", transactions[i], new TransactionStep.Scan(s_table.Table, s_all), s_flood, default));
        Assert.True(SlowestPutMs() is var ms && ms < 50, $"a put waited {ms} ms");
    }

    [Fact]
    [ShowsPlantedBug(WorkQueues.BugInOrderOfArrival, "waited")]
    public void Callers_of_bulk_requests_take_turns()
    {
        Ok(_host.Ask(1, store => WriteAsync(store, 0)));
        var id = Ok(_host.Ask(_leader.Value, store => store.BeginTransactionAsync("geo", new(), s_other, default))).Id;
        var page = s_all with { Limit = 101 };
        Flood(_leader, 1_000, (store, _) => store.ScanAsync(s_table, page, ReadBound.Strong, s_flood, default));
        var step = new TransactionStep.Scan(s_table.Table, s_all);
        Ok(_host.Ask(_leader.Value, store => store.StepTransactionAsync("geo", id, step, s_other, default)));
        Assert.True(_running > 900, $"the scan waited until only {_running} others were left");
    }

    [Fact]
    public void The_wait_of_a_bulk_request_counts_toward_its_timeout()
    {
        _host.Cluster.Pause(_leader, 300_000);
        var late = _host.Ask(_leader.Value, store =>
            store.ScanAsync(s_table, s_all, ReadBound.Strong, new(TimeSpan.FromMilliseconds(200)), default));
        Assert.Equal(GeoErrorKind.DeadlineExceeded, late.Error?.Kind);
        Assert.InRange(late.Meta.ElapsedMs, 290, 320);
    }

    // The requests arrive together, because the leaseholder is paused.
    [Fact]
    [ShowsPlantedBug(OperationAdmission.BugAdmitsAll, "went before the put")]
    public void A_put_passes_the_large_writes_of_another_node()
    {
        var gateway = ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != _leader);
        var versions = new List<HlcTimestamp>();
        _host.Cluster.Pause(_leader, 100_000);
        Flood(gateway, 10, async (store, i) =>
        {
            var written = await WriteAsync(store, i * 101, 101);
            versions.Add(Ok(written).CommitTimestamp);
            return written;
        });
        _host.RunFor(50);
        var put = Ok(_host.Write(gateway.Value, s_table, "other", "v", s_other)).Version;
        _host.RunUntil(() => _running == 0, 5_000, "the writes did not end");
        Assert.True(versions.Count(version => version < put) is var before && before <= 2, $"{before} writes went before the put");
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(OperationAdmission.BugAdmitsLargeRows, "went before the put")]
    public void A_put_passes_scans_of_large_rows()
    {
        Ok(_host.Ask(1, store => WriteAsync(store, 0, rows: 2, bytes: 1_200_000)));
        _host.RunFor(1_000);
        var gateway = ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != _leader);
        var times = new List<HlcTimestamp?>();
        _host.Cluster.Pause(_leader, 100_000);
        Flood(gateway, 10, async (store, _) =>
        {
            var page = await store.ScanAsync(s_table, s_all with { Limit = 2 }, ReadBound.Strong, s_flood, default);
            times.Add(page.Meta.ReadTimestamp);
            return page;
        });
        _host.RunFor(50);
        var put = Ok(_host.Write(gateway.Value, s_table, "other", "v", s_other)).Version;
        _host.RunUntil(() => _running == 0, 5_000, "the scans did not end");
        Assert.True(times.Count(time => time < put) is var before && before <= 2, $"{before} scans went before the put");
    }

    // The entries are committed together, because the leader's disk is slow and the other follower is paused.
    [Fact]
    [ShowsPlantedBug(ApplyPacer.BugAppliesAll, "in one piece")]
    public void A_turn_applies_only_some_of_many_large_entries()
    {
        var follower = ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != _leader);
        var replica = _host.NodeOf(follower).Replicas[_host.RangeOf(s_table).Id];
        const int Entries = 8;
        Flood(_leader, Entries, static (store, i) => WriteAsync(store, i * 100, 100, 2_000));
        _host.Cluster.DiskOf(_leader).SyncLatency = static () => TimeSpan.FromMilliseconds(100);
        _host.Cluster.Pause(ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != _leader && node != follower), 500_000);
        var (last, end, most) = (replica.Applied.Value, replica.Applied.Value + Entries, 0L);
        Assert.True(_host.World.RunUntil(
            () =>
            {
                (most, last) = (Math.Max(most, replica.Applied.Value - last), replica.Applied.Value);
                return last >= end;
            },
            _host.World.NowMicros + 5_000_000));
        Assert.True(most <= 2, $"{most} entries were applied in one piece");
    }

    [Fact]
    [ShowsPlantedBug(LargePlan.BugWritesWhole, "bytes in one piece")]
    [ShowsPlantedBug(ResolutionParts.BugResolvesWhole, "bytes in one piece")]
    public void A_large_transaction_is_stored_in_small_pieces()
    {
        const int Large = 300;
        var most = MostStoredInOnePiece(static (store, _) => WriteAsync(store, 0, Large, 16_000));
        Assert.True(most < 2_000_000, $"a node stored {most} bytes in one piece");
        var data = _host.NodeOf(_leader).Replicas[_host.RangeOf(s_table).Id].Data;
        Assert.Equal((0, 0, 0), (_running, data.Intents.Count, data.Records.Count));
        var count = Ok(_host.Ask(1, store => store.CountRowsAsync(s_table, s_all, ReadBound.Strong, s_other, default)));
        Assert.Equal(Large, count.Rows);
    }

    [Fact]
    public void A_transaction_of_many_small_rows_is_evaluated_in_parts()
    {
        var before = _host.LogEndOf(s_table);
        var written = Ok(_host.Ask(1, store => WriteAsync(store, 0)));
        Assert.InRange(_host.LogEndOf(s_table).Value - before.Value, 10, 12);
        var rows = Ok(_host.Ask(1, store => store.ScanAsync(s_table, s_all, ReadBound.Strong, s_other, default))).Rows;
        Assert.Equal(Rows, rows.Count(row => row.Version == written.CommitTimestamp));
    }

    [Fact]
    [ShowsPlantedBug(KeyWriteEvaluator.BugReadsAll, "bytes in one piece")]
    public void Small_patches_of_large_rows_are_stored_in_small_pieces()
    {
        const int Large = 60;
        var table = s_table with { Table = "wide" };
        ImmutableArray<ColumnSpec> columns = [new("k", DatumType.String), new("v", DatumType.String), new("n", DatumType.Int64)];
        var spec = new TableSpec(table.Table, columns, ["k"], new TableLocality.Regional());
        Ok(_host.Ask(1, store => store.CreateTableAsync("geo", spec, s_other, default)));
        var patches = new List<TransactionWrite>();
        for (var key = 0; key < Large; key++)
        {
            Ok(_host.Write(1, table, $"{key}", new('v', 200_000)));
            RowWrite patch = new(WriteKind.Merge, ScenarioHost.Key($"{key}"), [new("n", Datum.FromInt64(1))], Precondition.None);
            patches.Add(new(table.Table, patch));
        }

        var most = MostStoredInOnePiece((store, _) =>
            store.TransactAsync("geo", new(TransactionIsolation.Serializable, [], [], [.. patches]), s_flood, default));
        Assert.True(most < 5_000_000, $"a node stored {most} bytes in one piece");
        var rows = Enumerable.Range(0, Large).Select(key => Ok(_host.Read(1, table, $"{key}"))).ToList();
        Assert.All(rows, row => Assert.Equal(
            (1, 200_000, rows[0].Version), (row.Row["n"].AsInt64(), row.Row["v"].AsString().Length, row.Version)));
    }

    [Fact]
    [ShowsPlantedBug(LargeWrites.BugIgnoresFollowers, "on their way")]
    public void Large_writes_wait_for_slow_followers()
    {
        var core = _host.NodeOf(_leader).Replicas[_host.RangeOf(s_table).Id].Core;
        foreach (var follower in ScenarioHost.NodesOf(ScenarioHost.Home).Where(node => node != _leader))
        {
            _host.Cluster.Pause(follower, 300_000);
        }

        Flood(_leader, 10, static (store, i) => WriteAsync(store, i * 100, 100, 5_000));
        _host.RunFor(250);
        Assert.True(core.UncommittedBytes < 2_000_000, $"{core.UncommittedBytes} bytes are on their way");
        _host.RunUntil(() => _running == 0, 5_000, "the writes did not end");
    }

    [Fact]
    [ShowsPlantedBug(LargeWrites.BugIgnoresBacklog, "did not wait")]
    public void Only_large_writes_wait_while_storage_is_behind()
    {
        _host.Cluster.DiskOf(_leader).IsBehind = true;
        Flood(_leader, 1, static (store, _) => WriteAsync(store, 0, 96, 16_000));
        Ok(_host.Write(_leader.Value, s_table, "other", "v", s_other));
        _host.RunFor(3_000);
        Assert.True(_running == 1, "the large write did not wait");
        _host.Cluster.DiskOf(_leader).IsBehind = false;
        _host.RunUntil(() => _running == 0, 5_000, "the write did not end");
    }

    private static Task<GeoResult<TransactionResult>> WriteAsync(IGeoStore store, int from, int rows = Rows, int bytes = 1)
    {
        var writes = Enumerable.Range(from, rows)
            .Select(key => new TransactionWrite(s_table.Table, ScenarioHost.Put($"{key}", new('v', bytes))));
        return store.TransactAsync("geo", new(TransactionIsolation.Serializable, [], [], [.. writes]), s_flood, default);
    }

    private void Flood<T>(NodeId node, int requests, Func<IGeoStore, int, Task<GeoResult<T>>> send)
        where T : class
    {
        _running = requests;
        _host.Begin(() => Task.WhenAll(Enumerable.Range(0, requests).Select(async i =>
        {
            Ok(await send(_host.StoreOf(node)!, i));
            _running--;
        })));
    }

    private long MostStoredInOnePiece(Func<IGeoStore, int, Task<GeoResult<TransactionResult>>> send)
    {
        var counters = ScenarioHost.NodesOf(ScenarioHost.Home).Select(node => _host.NodeOf(node).Counters).ToList();
        var (last, most) = (counters.Sum(static one => one.StorageBytesWritten), 0L);
        Flood(_leader, 1, send);
        _host.World.RunUntil(
            () =>
            {
                var written = counters.Sum(static one => one.StorageBytesWritten);
                (most, last) = (Math.Max(most, written - last), written);
                return false;
            },
            _host.World.NowMicros + 2_000_000);
        return most;
    }

    private double SlowestPutMs()
    {
        var slowest = 0.0;
        while (_running > 0)
        {
            slowest = Math.Max(slowest, _host.Measure(() => Ok(_host.Write(_leader.Value, s_table, "other", "v", s_other))).Ms);
        }

        return slowest;
    }
}
