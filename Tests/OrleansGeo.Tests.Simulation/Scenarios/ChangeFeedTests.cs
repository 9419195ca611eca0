using OrleansGeo.Localities;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Changes;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>The rules of change feeds, one by one. The scenario <c>changes</c> reads feeds under random faults.</summary>
public sealed class ChangeFeedTests
{
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));
    private static readonly TableRef s_table = ScenarioHost.Zonal;
    private ScenarioHost _host = null!;

    [Fact]
    public void No_change_is_lost_in_a_split_a_move_or_a_lost_region() =>
        Assert.Null(new ManyChanges(new SimWorld(1), 7_000).Execute());

    [Fact]
    public void A_feed_that_starts_now_has_exactly_the_later_writes_although_clocks_differ()
    {
        Start();
        _host.Cluster.JumpClock(new(7), -5_000);
        Ok(_host.Write(1, s_table, "a", "before"));
        var cursor = Begin(7, ChangeStart.Now);
        Ok(_host.Write(2, s_table, "a", "after"));
        Assert.Equal(["Update a after"], CatchUp(7, ref cursor).Select(Describe));
    }

    [Fact]
    public void A_feed_is_served_in_its_own_region_within_a_second()
    {
        Start();
        var cursor = Begin(7, ChangeStart.Now);
        CatchUp(7, ref cursor);
        Ok(_host.Write(1, s_table, "a", "1"));
        var (page, ms) = _host.Measure(() =>
        {
            GeoResult<ChangePage> read;
            do
            {
                read = Read(7, new ChangeStart.After(cursor));
                cursor = Ok(read).Cursor;
                Assert.Equal(0, read.Meta.RoundTrips);
            }
            while (read.Value!.Changes.IsEmpty);
            return read;
        });
        Assert.InRange(ms, 500, 1_000);
        Assert.Equal("europe-west1", page.Meta.ServedByRegion);
    }

    [Fact]
    public void Readers_that_started_apart_come_to_share_their_pages()
    {
        Start();
        var cursors = new List<string>();
        for (var i = 0; i < 3; i++)
        {
            cursors.Add(Begin(2, ChangeStart.Now));
            _host.RunFor(70);
        }

        GeoResult<ChangePage>[] pages = [];
        for (var round = 0; round < 10; round++)
        {
            pages = _host.Ask(2, store => Task.WhenAll(cursors.Select(
                async cursor => await store.ReadChangesAsync(new("geo", "zonal", new ChangeStart.After(cursor)), s_patient, default))));
            cursors = [.. pages.Select(page => Ok(page).Cursor)];
        }

        Assert.All(pages, page => Assert.Same(pages[0].Value, page.Value));
    }

    [Fact]
    public void A_reader_that_is_a_little_behind_joins_the_shared_pages()
    {
        Start();
        var late = Begin(2, ChangeStart.Now);
        _host.RunFor(70);
        var cursor = Begin(2, ChangeStart.Now);
        Ok(_host.Write(1, s_table, "a", "early"));
        CatchUp(2, ref cursor);
        Ok(_host.Write(1, s_table, "b", "shared"));
        var shared = Assert.Single(CatchUp(2, ref cursor));
        Assert.Same(shared, CatchUp(2, ref late)[1]);
    }

    [Fact]
    public void Many_readers_of_their_own_pages_let_other_requests_pass()
    {
        Start();
        var cursors = new List<string>();
        for (var i = 0; i < 50; i++)
        {
            cursors.Add(Begin(2, ChangeStart.Now));
            _host.RunFor(2);
        }

        _host.RunFor(2_000);
        var node = _host.Cluster.Cluster.Nodes[new(2)];
        Assert.InRange(_host.World.RunTask(node.Scheduler!, MostPagesInOneRoundAsync, 30_000_000), 1, 2);

        // Each yield goes to the end of the node's queue, like a step of a write.
        async Task<int> MostPagesInOneRoundAsync()
        {
            var (finished, most) = (0, 0);
            Task[] pages = [.. cursors.Select(async cursor =>
            {
                Ok(await node.Store!.ReadChangesAsync(new("geo", "zonal", new ChangeStart.After(cursor)), s_patient, default));
                finished++;
            })];
            for (var round = 0; round < 500; round++)
            {
                var before = finished;
                await Task.Yield();
                most = Math.Max(most, finished - before);
            }

            await Task.WhenAll(pages);
            return most;
        }
    }

    [Fact]
    [ShowsPlantedBug(RecentWrites.BugIgnoresFloor, "Expected: 1200 Actual: 600")]
    public void A_reader_that_is_far_behind_gets_everything_while_another_is_up_to_date()
    {
        Start();
        var slow = Begin(1, ChangeStart.Now);
        var fast = slow;
        CatchUp(1, ref fast);

        // The keys are so long that those of the first batch are dropped from memory.
        for (var batch = 0; batch < 2; batch++)
        {
            WriteAll(Enumerable.Range(0, 600).Select(i => $"{batch}{i:D3}".PadRight(4_000)));
            Assert.Equal(600, CatchUp(1, ref fast).Count);
        }

        // After this time, the pages of the other reader are no longer shared.
        _host.RunFor(3_000);
        Assert.Equal(1_200, CatchUp(1, ref slow).Count);
    }

    [Fact]
    public void Feeds_follow_a_table_that_is_altered_renamed_and_dropped()
    {
        Start();
        var cursor = Begin(4, ChangeStart.Now);
        Alter(new TableAlteration.RenameColumn("v", "value"));
        Alter(new TableAlteration.Rename("renamed"));
        _host.RunFor(3_000);
        var whole = new ChangeRequest("geo", null, ChangeStart.Now);
        var all = Ok(_host.Ask(7, store => store.ReadChangesAsync(whole, s_patient, default))).Cursor;
        Ok(_host.Write(1, s_table, "a", "last"));
        Ok(_host.Ask(1, store => store.DropTableAsync(new("geo", "renamed"), s_patient, default)));
        _host.RunFor(4_000);
        var last = Ok(Read(4, new ChangeStart.After(cursor)));
        Assert.Equal(["Insert a last"], last.Changes.Select(Describe));
        Assert.Equal("last", last.Changes[0].Row!["value"].AsString());
        Assert.Equal("table-not-found", Read(4, new ChangeStart.After(last.Cursor)).Error?.Code);
        var page = Ok(_host.Ask(7, store => store.ReadChangesAsync(whole with { Start = new ChangeStart.After(all) }, s_patient, default)));
        Assert.Equal("renamed", Assert.Single(page.Changes).Table);

        void Alter(TableAlteration change) => Ok(_host.Ask(1, store => store.AlterTableAsync(s_table, change, s_patient, default)));
    }

    [Fact]
    public void A_cursor_from_the_future_waits_or_is_refused()
    {
        Start();
        var cursor = ChangeCursor.Parse(Begin(1, ChangeStart.Rows))!.Value;
        var soon = (cursor with { UpTo = cursor.UpTo.AddMillis(30_000) }).Format(new());
        var (page, ms) = _host.Measure(() => Ok(Read(1, new ChangeStart.After(soon))));
        Assert.Equal((soon, true), (page.Cursor, ms >= 200));
        var never = ChangeCursor.At(cursor.Feed, HlcTimestamp.Max).Format(new());
        Assert.Equal("cursor-ahead", Read(1, new ChangeStart.After(never)).Error?.Code);
    }

    [Fact]
    [ShowsPlantedBug(ChangeScans.BugKeepsRecentWrites, "Expected: 100 Actual: 0")]
    public void A_replica_that_caught_up_by_a_snapshot_serves_the_changes_in_it()
    {
        Start(options => options with { LogKeepBytes = 1 << 10 });
        var node = _host.RangeOf(s_table).Configuration.Members().First(member => ScenarioHost.RegionOf(member) == "europe-west1");
        var cursor = Begin(node.Value, ChangeStart.Now);
        CatchUp(node.Value, ref cursor);
        _host.Cluster.Network.Partition(Hosting.WanSide.Regions("europe-west1"), Hosting.CutDirection.Both);
        _host.RunFor(3_000);
        for (var i = 0; i < 100; i++)
        {
            Ok(_host.Write(1, s_table, $"k{i}", new('x', 200)));
        }

        _host.RunFor(3_000);
        var snapshots = _host.NodeOf(node).Counters.SnapshotsApplied;
        _host.Cluster.Network.HealAll();
        _host.RunUntil(() => _host.NodeOf(node).Counters.SnapshotsApplied > snapshots, 30_000, "no snapshot was sent");
        _host.RunFor(3_000);
        Assert.Equal(100, CatchUp(node.Value, ref cursor).Count);
    }

    [Fact]
    [ShowsPlantedBug(ReadEvaluator.BugChangesBelowThreshold, "Expected: Tuple (TooOld,")]
    public void Collected_changes_are_refused_with_the_oldest_timestamp()
    {
        Start(options => options with { VersionRetentionMs = 2_000 });
        var cursor = Begin(1, ChangeStart.Now);
        var first = Ok(_host.Write(1, s_table, "a", "1")).Version;
        var second = Ok(_host.Write(1, s_table, "a", "2")).Version;
        _host.RunUntil(
            () => _host.Read(1, s_table, "a", new ReadBound.At(first)).Error?.Kind == GeoErrorKind.TooOld, 60_000, "not collected");
        var refused = Read(1, new ChangeStart.After(cursor)).Error;
        Assert.Equal((GeoErrorKind.TooOld, "timestamp-too-old"), (refused?.Kind, refused?.Code));
        Assert.True(HlcTimestamp.TryParse(refused!.Facts!["oldest"], out var oldest) && oldest >= second);
        Assert.Equal(GeoErrorKind.TooOld, Read(1, new ChangeStart.Since(first)).Error?.Kind);
        Ok(Read(1, new ChangeStart.Since(oldest)));
    }

    [Fact]
    [ShowsPlantedBug(TableChanges.BugIgnoresSlowPartition, "Expected: List<HlcTimestamp>")]
    public void A_row_with_more_versions_than_a_page_stays_in_order_while_it_moves()
    {
        Start();
        var table = new TableRef("geo", "users");
        _host.CreateTable(table, SurvivalGoal.Zone, new TableLocality.RegionalByRow("home"));
        var cursor = Begin(4, ChangeStart.Now, table.Table);
        var versions = new List<HlcTimestamp>();
        for (var i = 0; i < 14; i++)
        {
            var home = Datum.FromString(i is 6 or 7 ? "us-west1" : "us-east1");
            var write = ScenarioHost.Put("a", new('x', 300_000));
            write = write with { Values = write.Values.Add(new("home", home)) };
            versions.Add(Ok(_host.Ask(1, store => store.WriteRowAsync(table, write, s_patient, default))).Version);
        }

        Ok(_host.Write(4, table, "b", "1"));
        _host.RunFor(2_000);
        var changes = CatchUp(4, ref cursor, table.Table).Where(static change => change.Key[0].AsString() == "a").ToList();
        Assert.Equal(versions, changes.Select(static change => change.Version));
        Assert.All(changes.Skip(1), static change => Assert.Equal(ChangeKind.Update, change.Kind));
        Assert.Equal(("us-east1", "us-west1"), (changes[6].Before!["home"].AsString(), changes[6].Row!["home"].AsString()));
    }

    [Fact]
    [ShowsPlantedBug(ChangeFeeds.BugOldCatalog, "an old catalog was used")]
    public void A_database_feed_includes_tables_that_its_node_does_not_know()
    {
        _host = new(19, syncMicros: 200);
        var alone = new DatabaseSpec("alone", ScenarioHost.Home, [ScenarioHost.Home]);
        Ok(_host.Ask(1, store => store.CreateDatabaseAsync(alone, s_patient, default)));
        var cursor = Ok(_host.Ask(7, store => store.ReadChangesAsync(new("alone", null, ChangeStart.Now), s_patient, default))).Cursor;
        _host.Cluster.Network.Partition(Hosting.WanSide.Regions("europe-west1"), Hosting.CutDirection.Both);
        _host.RunFor(5_000);
        _host.CreateTable(new("alone", "new"), SurvivalGoal.Zone);
        var version = Ok(_host.Write(1, new("alone", "new"), "a", "1")).Version;
        _host.RunFor(2_000);
        var request = new ChangeRequest("alone", null, new ChangeStart.After(cursor));
        Assert.False(_host.Ask(7, store => store.ReadChangesAsync(request, s_patient, default)).IsOk, "an old catalog was used");
        var page = Ok(_host.Ask(1, store => store.ReadChangesAsync(request, s_patient, default)));
        Assert.Equal(("new", version), (Assert.Single(page.Changes).Table, page.Changes[0].Version));
    }

    [Fact]
    public void A_table_that_is_larger_than_one_search_is_read_whole()
    {
        Start();
        for (var batch = 0; batch < 5; batch++)
        {
            WriteAll(Enumerable.Range(0, 1_000).Select(i => $"{batch}{i:D3}"));
        }

        var cursor = Begin(1, ChangeStart.Rows);
        Ok(_host.Write(1, s_table, "4999", "last"));
        var changes = CatchUp(1, ref cursor);
        Assert.Equal(5_000, changes.Count(static change => change.Kind == ChangeKind.Initial));
        Assert.Equal("Update 4999 last", Describe(Assert.Single(changes.Skip(5_000))));
        Ok(_host.Write(1, s_table, "4998", "later"));
        Assert.Equal(["Update 4998 later"], CatchUp(1, ref cursor).Select(Describe));
    }

    [Fact]
    public void A_node_stops_when_a_feed_reads_damaged_rows_beside_its_scheduler()
    {
        Start();
        var node = ScenarioHost.NodesOf(ScenarioHost.Home).First(home => home != _host.LeaseholderOf(s_table));
        var cursor = Begin(node.Value, ChangeStart.Now);
        CatchUp(node.Value, ref cursor);
        WriteAll(Enumerable.Range(0, 900).Select(i => $"{i:D3}"));
        _host.RunFor(2_000);
        for (var i = 0; i < 30; i++)
        {
            _host.Cluster.FlipBit(node);
        }

        var request = new ChangeRequest("geo", s_table.Table, new ChangeStart.After(cursor));
        _host.Begin(() => _host.StoreOf(node)!.ReadChangesAsync(request, s_patient, default));
        _host.RunUntil(() => _host.NodeOf(node).IsStopped, 400, "the node continues with damaged rows");
        _host.Crash([node]);
        Assert.Equal(900, CatchUp(7, ref cursor).Count);
    }

    private static string Describe(CommittedChange change) => $"{change.Kind} {change.Key[0].AsString()} {change.Row?["v"].AsString()}";

    private void Start(Func<NodeOptions, NodeOptions>? tune = null) => _host = new(19, tune, syncMicros: 200);

    private void WriteAll(IEnumerable<string> keys)
    {
        var transaction = new TransactionRequest(
            TransactionIsolation.Serializable, [], [],
            [.. keys.Select(key => new TransactionWrite(s_table.Table, ScenarioHost.Put(key, "")))]);
        Ok(_host.Ask(1, store => store.TransactAsync("geo", transaction, s_patient, default)));
    }

    private GeoResult<ChangePage> Read(int node, ChangeStart start, string? table = null) => _host.Ask(
        node, store => store.ReadChangesAsync(new("geo", table ?? s_table.Table, start, WithBefore: true), s_patient, default));

    private string Begin(int node, ChangeStart start, string? table = null) => Ok(Read(node, start, table)).Cursor;

    // Reads until everything that was acknowledged before is resolved.
    private List<CommittedChange> CatchUp(int node, ref string cursor, string? table = null)
    {
        var (changes, end) = (new List<CommittedChange>(), Ok(Read(node, ChangeStart.Now, table)).Resolved);
        for (var pages = 0; pages < 200; pages++)
        {
            var page = Ok(Read(node, new ChangeStart.After(cursor), table));
            changes.AddRange(page.Changes);
            cursor = page.Cursor;
            if (page.Resolved >= end)
            {
                return changes;
            }
        }

        throw new InvalidOperationException($"the feed does not reach {end}");
    }
}
