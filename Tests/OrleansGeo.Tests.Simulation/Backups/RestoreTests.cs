using System.Text;
using OrleansGeo.Schema.Backups;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Backups.BackupStory;

namespace OrleansGeo.Tests.Simulation.Backups;

/// <summary>Restores of backups, and copies of tables as of a moment.</summary>
public sealed class RestoreTests
{
    private readonly BackupStory _story = new(21);

    [Fact]
    [ShowsPlantedBug(RestoreJob.BugWritesLate, "Expected: k=a v=new Actual: k=a v=old")]
    public void A_task_that_runs_late_does_not_overwrite_newer_rows()
    {
        var table = _story.Create("far", new TableLocality.Regional(_story.FarRegion));
        _story.Write(table, Put("a", "old"));
        _story.BackUp(Spec("b"));
        var delayed = 0;
        _story.Host.Cluster.Net.Delays = message => IsLoad(message) && delayed++ == 0 ? 35_000_000 : 0;
        var (_, tookMs) = _story.Host.Measure(() => _story.End(_story.BeginRestore("b", "copy")));
        Assert.InRange(tookMs, 20_000, 33_000);
        _story.Write(table with { Database = "copy" }, Put("a", "new"));
        _story.Host.RunFor(20_000);
        Assert.Equal(["k=a v=new"], _story.Rows(table with { Database = "copy" }));
    }

    // The task of the former leader ends first, so it records the step.
    [Fact]
    public void A_former_leader_begins_no_further_task()
    {
        _story.Write(_story.Create("far", new TableLocality.Regional(_story.FarRegion)), Put("a", "1"));
        _story.BackUp(Spec("b"));
        var (former, loads, fromFormer) = (_story.Runner, 0, 0);
        _story.Host.Cluster.Net.Delays = message => !IsLoad(message) ? 0 : loads++ == 0 ? 1_000_000 : 5_000_000;
        var restore = _story.BeginRestore("b", "copy");
        _story.Host.RunUntil(() => loads > 0, 20_000, "no task is sent");

        MoveLease(SystemKeys.RangeId, ScenarioHost.NodesOf(ScenarioHost.RegionOf(former)).First(node => node != former));
        _story.Host.Cluster.Net.Loses = (envelope, message) =>
        {
            fromFormer += envelope.From == former && message is RangeRequest { Operation: RangeOperation.BackupWork } ? 1 : 0;
            return false;
        };
        _story.End(restore);

        Assert.Equal(0, fromFormer);
    }

    [Fact]
    public void The_lease_of_the_system_range_is_not_balanced_while_a_job_runs()
    {
        _story.Write(_story.Create("far", new TableLocality.Regional(_story.FarRegion)), Put("a", "1"));
        _story.BackUp(Spec("b"));
        _story.Host.Cluster.Net.Loses = static (_, message) => IsLoad(message);
        _story.BeginRestore("b", "copy");
        var (runner, near) = (_story.Runner, new TableLocality.Regional(ScenarioHost.RegionOf(_story.Runner)));
        RangeId[] ranges = [.. Enumerable.Range(0, 8).Select(i => _story.Host.RangeOf(_story.Create($"t{i}", near)).Id)];
        _story.Host.RunFor(20_000);
        Array.ForEach(ranges, range => MoveLease(range, runner));

        _story.Host.RunFor(25_000);

        Assert.Contains(ranges, range => _story.Host.NodeOf(runner).LocalReplica(range) is { HasLease: false });
        Assert.Equal(runner, _story.Runner);
    }

    [Fact]
    [ShowsPlantedBug(RestorePlanner.BugMixesDeletions, "a row that moved is missing")]
    public void Rows_that_moved_survive_when_their_regions_become_one()
    {
        var table = _story.Create("users", new TableLocality.RegionalByRow("region"), isUnique: true);
        _story.Write(table, Put("a", "1", East), Put("b", "2", Europe), Put("c", "3", West));
        _story.BackUp(Spec("full"));
        _story.Write(table, Put("a", "1", Europe), Put("b", "2", East));
        _story.BackUp(Spec("moved", based: "full"));
        _story.End(_story.BeginRestore("moved", "copy", (East, West), (Europe, West)));
        var copy = table with { Database = "copy" };
        string[] rows = [$"k=a v=1 region={West}", $"k=b v=2 region={West}", $"k=c v=3 region={West}"];
        Assert.True(_story.Rows(copy).Count == rows.Length, "a row that moved is missing");
        Assert.Equal(rows, _story.Rows(copy));
        Assert.Equal(rows, _story.Rows(copy, index: "by-v"));
        Assert.Equal([West], _story.Do((store, options) => store.GetDatabaseAsync("copy", options, default)).Spec.Regions);
        Assert.Equal(
            "unique-violation", _story.Try((store, options) => store.WriteRowAsync(copy, Put("d", "1"), options, default)).Error!.Code);
    }

    [Fact]
    public void A_region_in_the_key_is_mapped_but_never_merged()
    {
        TableSpec spec = new(
            "keyed", [new("region", DatumType.String), new("k", DatumType.String)], ["region", "k"],
                new TableLocality.RegionalByRow("region"));
        _story.Do((store, options) => store.CreateTableAsync(Database, spec, options, default));
        _story.Write(new(Database, "keyed"), Row(East, "a"), Row(Europe, "a"), Row(Europe, "b"));
        _story.BackUp(Spec("b"));
        var merged = new RestoreSpec(new("main", "b"), Database) { Tables = Pairs(("keyed", "swapped")), Regions = Pairs((Europe, East)) };
        Assert.Equal("region-in-key", _story.Try((store, options) => store.RestoreBackupAsync(merged, options, default)).Error!.Code);
        var swapped = merged with { Regions = Pairs((Europe, East), (East, Europe)) };
        _story.End(_story.Do((store, options) => store.RestoreBackupAsync(swapped, options, default)));
        Assert.Equal([$"region={Europe} k=a", $"region={East} k=a", $"region={East} k=b"], _story.Rows(new(Database, "swapped")));
        _story.Do((store, options) => store.ReadRowAsync(new(Database, "swapped"), Row(East, "b").Key, ReadBound.Strong, options, default));

        static RowWrite Row(string region, string key) =>
            new(WriteKind.Put, [Datum.FromString(region), Datum.FromString(key)], [], Precondition.None);
    }

    [Fact]
    public void Unfinished_tables_have_no_name_and_a_cancellation_removes_them()
    {
        _story.Write(ScenarioHost.Zonal, Put("a", "x"));
        _story.BackUp(Spec("b"));
        var spec = new RestoreSpec(new("main", "b"), Database) { Tables = Pairs(("zonal", "again")) };
        var begun = _story.Do((store, options) => store.RestoreBackupAsync(spec, options, default));
        _story.Host.RunUntil(() => _story.Get(begun).Examined > 0, 30_000, "no rows are restored");
        Assert.Equal([$"_restoring-{begun.Id}-1", "regional", "zonal"], Tables());

        // The name is taken before the restore ends.
        _story.Create("again", new TableLocality.Regional());
        _story.Host.RunUntil(() => _story.Get(begun).Waits?.Contains("named again") == true, 30_000, "the restore does not wait");
        Assert.Equal("backup-in-use", _story.Try((store, options) => store.DeleteBackupAsync(spec.Backup, options, default)).Error!.Code);
        Assert.Equal(["again", "regional", "zonal"], _story.BackUp(Spec("meanwhile")).Tables);
        _story.Do((store, options) => store.SteerOperationAsync(begun.Id, OperationCommand.Cancel, options, default));
        _story.End(begun, OperationState.Cancelled);
        Assert.Equal(["again", "regional", "zonal"], Tables());
        _story.Host.RunUntil(() => _story.Host.NodeOf(_story.Runner).System.Dropped.IsEmpty, 30_000, "the ranges stay");

        ImmutableArray<string> Tables() => _story.Do((store, options) => store.GetDatabaseAsync(Database, options, default)).Tables;
    }

    [Fact]
    public void A_copy_shows_a_table_as_it_was_before_a_mistake()
    {
        var table = _story.Create("users", new TableLocality.RegionalByRow("region"));
        _story.Write(table, Enumerable.Range(0, 30).Select(i => Put($"k{i}", $"v{i % 7}", i % 2 == 0 ? East : Europe)));
        var added = new TableChange([new("plan", DatumType.String, Default: Datum.FromString("free"))]);
        _story.Do((store, options) => store.ChangeTableAsync(table, added, options, default));
        var before = _story.Do((store, options) => store.WriteRowAsync(table, Put("last", "x"), options, default)).Version;
        _story.Write(table, Enumerable.Range(0, 30).Select(i => i % 3 == 0 ? Delete($"k{i}") : Put($"k{i}", "mistake", West)));
        Assert.Equal(
            31, _story.End(_story.Do((store, options) => store.CopyTableAsync(table, "before", before, options, default))).Examined);
        _story.AssertRestored(table, before, table with { Table = "before" });
        Assert.Contains($"k=k0 v=v0 region={East} plan=free", _story.Rows(table with { Table = "before" }));

        // The ranges of the copy refuse requests without a schema version.
        Assert.Equal(31, _story.BackUp(Spec("b") with { Source = new(Database) { Tables = ["before"] } }).Rows);
    }

    [Fact]
    public void A_dropped_table_is_copied_by_its_name_with_id()
    {
        var table = _story.Create("users", new TableLocality.RegionalByRow("region"));
        var before = _story.Do((store, options) => store.WriteRowAsync(table, Put("a", "x", East), options, default)).Version;
        _story.Write(table, Put("b", "y", Europe));
        var (early, late) = (_story.Rows(table, before), _story.Rows(table));
        var id = _story.Do((store, options) => store.DropTableAsync(table, options, default)).Id;
        _story.Write(_story.Create("users", new TableLocality.Regional()), Put("c", "another table"));

        var dropped = table with { Table = $"users@{id}" };
        _story.End(_story.Do((store, options) => store.CopyTableAsync(dropped, "early", before, options, default)));
        _story.End(_story.Do((store, options) => store.CopyTableAsync(dropped, "late", null, options, default)));
        Assert.Equal(early, _story.Rows(table with { Table = "early" }));
        Assert.Equal(late, _story.Rows(table with { Table = "late" }, index: "by-v"));

        _story.Do((store, options) => store.PurgeTableAsync(dropped, options, default));
        Assert.Equal(
            "table-not-found", _story.Try((store, options) => store.CopyTableAsync(dropped, "none", null, options, default)).Error?.Code);
    }

    [Fact]
    public void A_backup_stays_right_across_changes_of_columns_and_names()
    {
        var table = _story.Create("old", new TableLocality.Regional());
        _story.Write(table, Put("a", "x"));
        _story.BackUp(Spec("full"));
        TableAlteration[] changes =
            [new TableAlteration.DropColumn("big"), new TableAlteration.RenameColumn("v", "w"), new TableAlteration.Rename("new")];
        Array.ForEach(changes, change => _story.Do((store, options) => store.AlterTableAsync(table, change, options, default)));
        table = table with { Table = "new" };
        _story.Write(table, Put("b", "y"));
        var backup = _story.BackUp(Spec("changes", based: "full"));
        _story.End(_story.BeginRestore("changes", "copy"));
        Assert.Equal(1, backup.Rows);
        _story.AssertRestored(table, backup.At, table with { Database = "copy" });
    }

    [Fact]
    public void An_expired_row_does_not_come_back_and_the_expiry_stays()
    {
        var (table, expiry) = (new TableRef(Database, "sessions"), new TableExpiry(null, TimeSpan.FromSeconds(8)));
        TableSpec spec = new(table.Table, [new("k", DatumType.String), new("v", DatumType.String)], ["k"], new TableLocality.Regional());
        _story.Do((store, options) => store.CreateTableAsync(Database, spec with { Expiry = expiry }, options, default));
        _story.Write(table, Put("old", "x"));
        _story.Host.RunFor(8_100);
        _story.Write(table, Put("young", "x"));
        Assert.Equal(2, _story.BackUp(Spec("b")).Rows);
        _story.End(_story.BeginRestore("b", "copy"));
        Assert.Equal(["k=young v=x"], _story.Rows(table with { Database = "copy" }));
        _story.Host.RunFor(8_000);
        Assert.Empty(_story.Rows(table with { Database = "copy" }));
    }

    [Fact]
    public void A_restore_splits_its_range_for_a_large_part()
    {
        var table = _story.Create("large", new TableLocality.Regional());
        for (var i = 0; i < 8; i++)
        {
            _story.Write(table, Large($"key-{i}", 700_000, i));
        }

        var (backup, restored) = (_story.BackUp(Spec("b")), table with { Database = "copy" });
        _story.End(_story.BeginRestore("b", "copy"));
        Assert.Equal(2, _story.Do((store, options) => store.ListRangesAsync(restored, options, default)).Items.Length);
        _story.AssertRestored(table, backup.At, restored);
    }

    [Fact]
    public void A_copy_that_takes_several_tasks_has_every_row_once()
    {
        var table = _story.Create("many", new TableLocality.Regional(), isUnique: true);
        foreach (var keys in Enumerable.Range(0, 4_400).Chunk(400))
        {
            _story.Write(table, keys.Select(i => Put($"key-{i:D4}", $"v{i}")));
        }

        _story.Host.Cluster.Net.Delays = static message => message is RangeRequest { Operation: RangeOperation.Versioned } ? 450_000 : 0;
        Assert.All(_story.Host.Nodes, node => _story.Host.Cluster.DiskOf(node).SyncLatency = static () => TimeSpan.FromMilliseconds(300));
        var copy = _story.Do((store, options) => store.CopyTableAsync(table, "copy", null, options, default));
        _story.Host.RunUntil(() => _story.Get(copy).Examined > 0, 60_000, "no rows are copied");
        Assert.InRange(_story.Get(copy).Examined, 1, 4_399);
        Assert.Equal(4_400, _story.End(copy).Examined);
        Assert.Equal(_story.Rows(table, index: "by-v"), _story.Rows(table with { Table = "copy" }, index: "by-v"));
    }

    private static bool IsLoad(object message) => message is RangeRequest { Operation: RangeOperation.BackupWork work }
        && Encoding.UTF8.GetString(work.Request.AsSpan()).Contains("\"load\"", StringComparison.Ordinal);

    private void MoveLease(RangeId range, NodeId to) =>
        _story.Do((store, options) => store.TransferLeaderAsync(range.Value, $"{to}", options, default));
}
