using OrleansGeo.Schema.Backups;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Backups.BackupStory;

namespace OrleansGeo.Tests.Simulation.Backups;

/// <summary>The guards that keep backups and restores from losing rows, misplacing them, or never ending.</summary>
public sealed class BackupGuardTests
{
    private const string Own = "own";
    private static readonly TableRef s_table = ScenarioHost.Zonal;
    private readonly BackupStory _story = new(31);

    [Fact]
    [ShowsPlantedBug(RebuiltRanges.BugIgnored, "State = Running")]
    public void Jobs_fail_when_a_range_with_their_rows_is_rebuilt()
    {
        var table = CreateOwn(new(Own, East, [East, West]));
        var before = _story.BackUp(new(new("main", "before"), new(Own)));
        var restore = new RestoreSpec(new("main", "before"), Own) { Tables = Pairs((table.Table, "restored")) };
        OperationInfo[] paused =
        [
            Steer(_story.Do((store, options) => store.BackUpAsync(new(new("main", "b"), new(Own)), options, default))),
            Steer(_story.Do((store, options) => store.RestoreBackupAsync(restore, options, default))),
        ];
        _story.Host.Crash(ScenarioHost.NodesOf(East));
        _story.Host.RunFor(5_000);
        Change(new DatabaseChange.Set(PrimaryRegion: West));
        Change(new DatabaseChange.DropRegion(East, Force: true));
        _story.Host.RunUntil(() => _story.Host.NodeOf(new(4)).System.QuorumRecoveries.Count == 2, 60_000, "the ranges are not rebuilt");

        var copy = _story.Do((store, options) => store.CopyTableAsync(table, "copy", before.At, options, default));
        Assert.All(
            paused.Select(operation => Steer(operation, OperationCommand.Resume)).Append(copy),
            operation => Assert.Contains("was rebuilt", _story.End(operation, OperationState.Failed).Failure, StringComparison.Ordinal));
        _story.BackUp(new(new("main", "after"), new(Own)));
    }

    [Fact]
    public void The_rows_in_the_location_of_a_region_are_no_backup_of_their_own()
    {
        _story.Write(s_table, Put("a", "x"));
        _story.BackUp(Spec("b") with { Source = new(Database) { RegionLocations = Pairs((East, "europe")) } });
        Assert.Empty(_story.Do((store, options) => store.ListBackupsAsync("europe", options, default)).Items);
        var refused = _story.Try((store, options) => store.DeleteBackupAsync(new("europe", "b"), options, default)).Error;
        Assert.Contains("use the backup in the location main", refused?.Detail, StringComparison.Ordinal);
        Assert.Equal(1, _story.End(_story.BeginVerify("b")).Examined);
    }

    [Fact]
    public void A_schedule_keeps_the_rows_that_its_location_holds_for_another()
    {
        _story.Write(s_table, Put("a", "x"));
        var schedule = new BackupSchedule("often", "* * * * *", "main", new(Database) { RegionLocations = Pairs((East, "europe")) }, 1);
        var first = _story.RunOnce(schedule);
        _story.RunOnce(schedule with { Location = "europe", Source = new(Database) }, first);
        _story.Host.RunFor(5_000);
        Assert.Equal(1, _story.End(_story.BeginVerify(first)).Examined);
    }

    [Fact]
    public void A_backup_cannot_be_used_while_its_operation_is_open()
    {
        _story.Main.Unconfirmed = "manifest.json";
        var begun = _story.Do((store, options) => store.BackUpAsync(Spec("b"), options, default));
        _story.Host.RunUntil(() => _story.List() is [{ IsComplete: true }], 30_000, "no manifest is written");
        Assert.Equal("backup-incomplete", Refusal((store, options) => store.BackUpAsync(Spec("next", based: "b"), options, default)));
        Assert.Equal(
            "backup-incomplete", Refusal((store, options) => store.RestoreBackupAsync(new(new("main", "b"), "copy"), options, default)));
        _story.Main.Unconfirmed = null;
        _story.End(begun);
        _story.BackUp(Spec("next", based: "b"));
    }

    [Fact]
    public void Rows_leave_their_region_in_a_restore_only_if_it_is_mapped()
    {
        var table = CreateOwn(new(Own, Europe, [Europe, East], Placement: PlacementPolicy.Restricted));
        _story.BackUp(new(new("main", "b"), new(Own) { RegionLocations = Pairs((Europe, "europe")) }));
        Assert.Equal(
            "rows-leave-region", Refusal((store, options) => store.RestoreBackupAsync(new(new("main", "b"), Database), options, default)));
        _story.End(_story.BeginRestore("b", Database, (Europe, Europe)));
        Assert.Equal(["k=a v=x"], _story.Rows(table with { Database = Database }));
    }

    [Fact]
    public void A_table_that_moved_is_written_in_full()
    {
        var table = CreateOwn(new(Own, Europe, [Europe, East], Placement: PlacementPolicy.Restricted));
        var source = new BackupSource(Own) { RegionLocations = Pairs((Europe, "europe"), (East, "main")) };
        _story.BackUp(new(new("main", "full"), source));
        _story.End(_story.Do((store, options) => store.MoveTableAsync(table, new(new TableLocality.Regional(East)), options, default)));
        _story.BackUp(new(new("main", "moved"), source) { Base = "full" });
        _story.InEurope.Files.Clear();
        _story.End(_story.BeginRestore("moved", "copy"));
        Assert.Equal(["k=a v=x"], _story.Rows(table with { Database = "copy" }));
    }

    [Fact]
    public void An_unfinished_table_is_closed_to_users_and_missing_from_feeds()
    {
        _story.Write(s_table, Put("a", "x"));
        var feed = new ChangeRequest(Database, null, ChangeStart.Now);
        ReadFeed();
        var begun = _story.Do((store, options) => store.CopyTableAsync(s_table, "copy", null, options, default));
        _story.Host.RunUntil(() => _story.Get(begun).Examined > 0, 30_000, "no rows are copied");
        Steer(begun);
        var table = new TableRef(Database, $"_restoring-{begun.Id}-1");
        string?[] refusals =
        [
            Refusal((store, options) => store.WriteRowAsync(table, Put("b", "y"), options, default)),
            Refusal((store, options) => store.ReadRowAsync(table, ScenarioHost.Key("a"), ReadBound.Strong, options, default)),
            Refusal((store, options) => store.AlterTableAsync(table, new TableAlteration.Rename("mine"), options, default)),
            Refusal((store, options) => store.ChangeTableAsync(table, new([new("more", DatumType.String)]), options, default)),
            Refusal((store, options) => store.MoveTableAsync(table, new(new TableLocality.Global()), options, default)),
            Refusal((store, options) => store.WorkOnIndexAsync(table, new IndexWork.Verify("by-v"), options, default)),
            Refusal((store, options) => store.SetExpiryAsync(table, new(null, TimeSpan.FromDays(1)), options, default)),
        ];
        Assert.All(refusals, static code => Assert.Equal("table-unfinished", code));
        _story.Do((store, options) => store.GetTableAsync(table, ReadBound.Strong, options, default));

        _story.Write(s_table, Put("last", "x"));
        var tables = new List<string>();
        _story.Host.RunUntil(() => ReadFeed(tables).Contains(s_table.Table), 30_000, "the feed has no change");
        Assert.Equal([s_table.Table], tables);

        // It is not kept after a drop, so it cannot be brought back.
        _story.Do((store, options) => store.DropTableAsync(table, options, default));
        _story.Host.RunUntil(() => _story.Host.NodeOf(_story.Runner).System.Dropped.IsEmpty, 30_000, "the table is kept");

        List<string> ReadFeed(List<string>? seen = null)
        {
            var page = _story.Do((store, options) => store.ReadChangesAsync(feed, options, default));
            feed = feed with { Start = new ChangeStart.After(page.Cursor) };
            (seen ??= []).AddRange(page.Changes.Select(static change => change.Table));
            return seen;
        }
    }

    [Fact]
    public void A_slow_restore_continues_within_a_file()
    {
        const int Rows = 9;
        for (var i = 0; i < Rows; i++)
        {
            _story.Write(s_table, Put($"k{i}", new((char)('a' + i), 270_000)));
        }

        var backup = _story.BackUp(Spec("b"));
        Assert.Single(_story.Main.RowFiles);

        // Preparing the writes of the file takes most of the time of the first task.
        _story.Main.BeforeCompute = _ => _story.Main.ComputeMs = _story.Main.RowFileReads == 1 ? 9_000 : 1;
        var restore = _story.BeginRestore("b", "copy");
        _story.Host.RunUntil(() => _story.Get(restore).Examined > 0, 60_000, "no rows are restored");
        Assert.InRange(_story.Get(restore).Examined, 1, Rows - 1);
        Assert.Equal(Rows, _story.End(restore).Examined);
        _story.AssertRestored(s_table, backup.At, s_table with { Database = "copy" });
    }

    [Fact]
    public void A_deletion_leaves_files_of_others()
    {
        _story.Write(s_table, Put("a", "x"));
        _story.BackUp(Spec("b"));
        var file = _story.Main.RowFiles.Single();
        string[] others = [$"{file[..file.LastIndexOf('/')]}/notes.txt", "b/abcdef0123456789abcdef/manifest.json"];
        Array.ForEach([.. others, $"{file}.{Guid.Empty:N}.partial"], path => _story.Main.Files[path] = []);
        _story.End(_story.Do((store, options) => store.DeleteBackupAsync(new("main", "b"), options, default)));
        Assert.Equal(others, _story.Main.Files.Keys);
    }

    [Fact]
    public void A_schedule_makes_a_full_backup_when_its_location_lists_slowly()
    {
        _story.Main.ExtraDelayMs = static path => path.Length == 0 ? 30_000 : 0;
        var name = _story.RunOnce(new("often", "* * * * *", "main", new(Database), Keep: 1, FullEvery: 2));
        _story.End(_story.BeginVerify(name));
    }

    [Fact]
    public void A_copy_loses_a_default_region_that_was_dropped()
    {
        _story.Do((store, options) => store.CreateDatabaseAsync(new(Own, East, [East, Europe]), options, default));
        ColumnSpec[] columns =
            [new("k", DatumType.String), new("v", DatumType.String), new("region", DatumType.String, Default: Datum.FromString(Europe))];
        var spec = new TableSpec("users", [.. columns], ["k"], new TableLocality.RegionalByRow("region"));
        _story.Do((store, options) => store.CreateTableAsync(Own, spec, options, default));
        _story.Write(new(Own, "users"), Put("a", "x", East));
        _story.End(Change(new DatabaseChange.DropRegion(Europe)));
        _story.End(_story.Do((store, options) => store.CopyTableAsync(new(Own, "users"), "copy", null, options, default)));
        Assert.Equal([$"k=a v=x region={East}"], _story.Rows(new(Own, "copy")));
    }

    private TableRef CreateOwn(DatabaseSpec database)
    {
        _story.Do((store, options) => store.CreateDatabaseAsync(database, options, default));
        var table = _story.Create("people", new TableLocality.Regional(), database: Own);
        _story.Write(table, Put("a", "x"));
        return table;
    }

    private OperationInfo Change(DatabaseChange change) =>
        _story.Do((store, options) => store.ChangeDatabaseAsync(Own, change, options, default));

    private OperationInfo Steer(OperationInfo operation, OperationCommand command = OperationCommand.Pause) =>
        _story.Do((store, options) => store.SteerOperationAsync(operation.Id, command, options, default));

    private string? Refusal<T>(Func<IGeoStore, RequestOptions, Task<GeoResult<T>>> ask)
        where T : class => _story.Try(ask).Error?.Code;
}
