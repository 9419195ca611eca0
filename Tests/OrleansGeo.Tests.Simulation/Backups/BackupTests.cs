using System.Text;
using OrleansGeo.Schema.Backups;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Backups.BackupStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Backups;

/// <summary>Writing, verifying and deleting backups, by hand and by schedule.</summary>
public sealed class BackupTests
{
    private static readonly TableRef s_table = ScenarioHost.Zonal;

    [Fact]
    [ShowsPlantedBug(BackupCatalog.BugTrustsClock, "the backup is older than the write")]
    public void A_backup_includes_a_write_of_a_node_whose_clock_is_ahead()
    {
        var story = new BackupStory(11);
        var table = story.Create("far", new TableLocality.Regional(story.FarRegion));
        story.Host.RunFor(2_000);
        var leader = story.Host.LeaseholderOf(table);
        story.Main.DelayMsMax = 1;
        story.Host.Cluster.JumpClock(leader, 500);
        var version = Ok(story.Host.Write(leader.Value, table, "a", "x")).Version;
        story.End(Ok(story.Host.Ask(story.Runner.Value, store => store.BackUpAsync(Spec("now"), RequestOptions.Default, default))));
        Assert.True(story.List()[0].At >= version, "the backup is older than the write");
    }

    [Fact]
    public void A_backup_reads_no_rows_from_the_leader()
    {
        var story = new BackupStory(12);
        story.Write(s_table, Put("a", "x"));
        var (leader, range, scans) = (story.Host.LeaseholderOf(s_table), story.Host.RangeOf(s_table).Id, 0);
        story.Host.Cluster.Net.Observer = envelope => scans += envelope.To != leader ? 0
            : envelope.Messages.OfType<RangeRequest>().Count(request => request.Range == range && request.Operation is RangeOperation.Scan);
        for (var i = 0; i < 3; i++)
        {
            Assert.Equal(1, story.BackUp(Spec($"b{i}") with { Source = new(Database) { Tables = [s_table.Table] } }).Rows);
        }

        Assert.Equal(0, scans);
        Assert.DoesNotContain($"{leader}", story.Main.NodesWithRows);
    }

    [Fact]
    [ShowsPlantedBug(TaskSender.BugIgnoresHome, "messages took rows out of their region")]
    public void Rows_that_must_stay_in_a_region_never_leave_it()
    {
        var story = new BackupStory(13);
        var (home, other) = (story.FarRegion, ScenarioHost.RegionOf(story.Runner));
        var database = new DatabaseSpec("bound", other, [other, home], Placement: PlacementPolicy.Restricted);
        story.Do((store, options) => store.CreateDatabaseAsync(database, options, default));
        var table = story.Create("people", new TableLocality.Regional(home), database: "bound");
        story.Write(table, Put("secret-key", "secret-value"));
        var spec = new BackupSpec(new("main", "people"), new("bound"));
        Assert.Equal("region-location-needed", story.Try((store, options) => store.BackUpAsync(spec, options, default)).Error!.Code);

        story.Host.RunFor(2_000);
        var leaks = 0;
        story.Host.Cluster.Net.Observer = envelope =>
            leaks += ScenarioHost.RegionOf(envelope.To) != home && HasSecret(EnvelopeCodec.Standard.Encode(envelope)) ? 1 : 0;
        var backup = story.BackUp(spec with { Source = new("bound") { RegionLocations = Pairs((home, "europe")) } });
        story.End(story.BeginVerify("people"));
        story.End(story.BeginRestore("people", "copy"));
        story.End(story.Do((store, options) => store.CopyTableAsync(table, "again", null, options, default)));
        story.Host.Cluster.Net.Observer = null;
        Assert.True(leaks == 0, $"{leaks} messages took rows out of their region");
        Assert.DoesNotContain(story.Main.Files.Values, HasSecret);
        Assert.Contains(story.InEurope.Files.Values, HasSecret);
        Assert.Subset(ScenarioHost.NodesOf(home).Select(static node => $"{node}").ToHashSet(), story.InEurope.NodesWithRows);
        story.AssertRestored(table, backup.At, table with { Database = "copy" });

        story.End(story.Do((store, options) => store.DeleteBackupAsync(spec.Backup, options, default)));
        Assert.Empty(story.Main.Files.Concat(story.InEurope.Files));

        static bool HasSecret(byte[] bytes) => bytes.AsSpan().IndexOf("secret-"u8) >= 0;
    }

    [Fact]
    [ShowsPlantedBug(BackupFolder.BugTrustsFiles, "State = Done")]
    public void Damaged_and_missing_files_fail_verify_and_restore()
    {
        var story = new BackupStory(14);
        story.Write(s_table, Put("a", "value"));
        story.BackUp(Spec("b"));
        Assert.Equal(1, story.End(story.BeginVerify("b")).Examined);
        var file = story.Main.RowFiles.Single();
        story.Main.Files[file][^1] ^= 1;
        Assert.Contains($"{file} is damaged", story.End(story.BeginVerify("b"), OperationState.Failed).Failure, StringComparison.Ordinal);
        story.End(story.BeginRestore("b", "copy"), OperationState.Failed);
        Assert.Equal("database-not-found", story.Try((store, options) => store.GetDatabaseAsync("copy", options, default)).Error!.Code);

        story.Main.Files.Remove(file);
        Assert.Contains($"{file} is missing", story.End(story.BeginVerify("b"), OperationState.Failed).Failure, StringComparison.Ordinal);
        var manifest = story.Main.Files.Keys.Single(static path => path.EndsWith("manifest.json", StringComparison.Ordinal));
        story.Main.Files[manifest] = Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(story.Main.Files[manifest]).Replace("zonal", "other"));
        Assert.Equal(
            "backup-incomplete", story.Try((store, options) => store.VerifyBackupAsync(new("main", "b"), options, default)).Error!.Code);
        Assert.False(story.List()[0].IsComplete);
    }

    [Fact]
    public void A_backup_fails_when_nodes_do_not_share_its_location()
    {
        var story = new BackupStory(15);
        var begun = story.Do((store, options) => store.BackUpAsync(new(new("unshared", "b"), new(Database)), options, default));
        Assert.Contains("must share its storage", story.End(begun, OperationState.Failed).Failure, StringComparison.Ordinal);
    }

    [Fact]
    public void A_cancelled_backup_leaves_no_files_and_frees_its_name()
    {
        var story = new BackupStory(16);
        story.Write(s_table, Put("a", "x"));
        story.Main.DelayMsMax = 1_000;
        var begun = story.Do((store, options) => store.BackUpAsync(Spec("b"), options, default));
        Assert.Equal("backup-exists", story.Try((store, options) => store.BackUpAsync(Spec("b"), options, default)).Error!.Code);
        story.Host.RunUntil(() => story.Main.RowFiles.Any(), 60_000, "no rows are written");
        story.Do((store, options) => store.SteerOperationAsync(begun.Id, OperationCommand.Cancel, options, default));
        story.End(begun, OperationState.Cancelled);
        Assert.Empty(story.Main.Files);
        Assert.Equal(1, story.BackUp(Spec("b")).Rows);
    }

    [Fact]
    public void An_incremental_backup_has_the_last_change_of_each_row()
    {
        var story = new BackupStory(17);
        story.Write(s_table, Put("gone", "x"), Put("hot", "x"), Put("last", "x"), Put("same", "x"));
        story.BackUp(Spec("full"));
        story.Write(s_table, [Delete("gone"), .. Enumerable.Range(0, 8).Select(i => Put("hot", $"v{i}")), Put("last", "y")]);
        var added = story.Create("added", new TableLocality.Regional());
        story.Write(added, Put("a", "x"));
        var changes = story.BackUp(Spec("changes", based: "full"));
        Assert.Equal(4, changes.Rows);
        story.End(story.BeginRestore("changes", "copy"));
        Assert.All([s_table, added], table => story.AssertRestored(table, changes.At, table with { Database = "copy" }));
        var refused = story.Try((store, options) => store.DeleteBackupAsync(new("main", "full"), options, default)).Error!;
        Assert.Equal(("backup-in-use", true), (refused.Code, refused.Detail.Contains("changes is based on it", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_table_is_written_in_full_when_its_changes_are_collected()
    {
        var story = new BackupStory(18, static options => options with { VersionRetentionMs = 15_000, CollectMicros = 1_000_000 });
        story.Write(s_table, Put("gone", "x"), Put("same", "x"));
        var full = story.BackUp(Spec("full"));
        story.Write(s_table, Delete("gone"));
        story.Host.RunUntil(
            () => story.Host.Read(1, s_table, "gone", new ReadBound.At(full.At)).Error?.Kind == GeoErrorKind.TooOld,
                120_000, "nothing is collected");
        story.Host.RunFor(2_000);
        var copy = story.Try((store, options) => store.CopyTableAsync(s_table, "old", full.At, options, default));
        Assert.Equal("timestamp-too-old", copy.Error!.Code);
        story.BackUp(Spec("changes", based: "full"));
        story.End(story.BeginRestore("changes", "copy"));
        Assert.Equal(["k=same v=x"], story.Rows(s_table with { Database = "copy" }));
    }

    // A schedule names its tables, and must continue after one of them is renamed.
    [Fact]
    public void Backups_and_copies_find_a_table_by_its_former_name()
    {
        var story = new BackupStory(20);
        story.Write(s_table, Put("a", "x"));
        story.Do((store, options) => store.AlterTableAsync(s_table, new TableAlteration.Rename("renamed"), options, default));
        var backup = story.BackUp(Spec("former") with { Source = new(Database) { Tables = [s_table.Table] } });
        Assert.Equal(("renamed", 1), (Assert.Single(backup.Tables), backup.Rows));
        story.End(story.Do((store, options) => store.CopyTableAsync(s_table, "again", null, options, default)));
        Assert.Single(story.Rows(s_table with { Table = "again" }));
    }

    [Fact]
    public void A_schedule_keeps_its_newest_backups_and_those_that_they_need()
    {
        var story = new BackupStory(19);
        story.BackUp(Spec("by-hand"));
        var schedule = new BackupSchedule("often", "* * * * *", "main", new(Database), Keep: 1, FullEvery: 2);
        story.Do((store, options) => store.SetBackupScheduleAsync(schedule, options, default));
        var names = new List<string?> { null };
        for (var round = 0; round < 4; round++)
        {
            story.Write(s_table, Put($"k{round}", "x"));
            var waitMs = State().Next.WallMillis - ((IGatewayHost)story.Host.NodeOf(story.Runner)).WallTime.WallMillis;
            Assert.All(story.Host.Nodes, node => story.Host.Cluster.JumpClock(node, Math.Max(0, waitMs)));
            story.Host.RunUntil(() => State().LastBackup != names[^1], 50_000, "no backup is made: ", () => $"{State()}");
            names.Add(State().LastBackup);
            string?[] kept = round % 2 == 0 ? [names[^1], "by-hand"] : [names[^1], names[^2], "by-hand"];
            story.Host.RunFor(5_000);
            Assert.Equal(kept, story.List().Select(static backup => backup.Name));
        }

        story.Do((store, options) => store.DropBackupScheduleAsync("often", options, default));
        story.End(story.BeginRestore(names[^1]!, "copy"));
        Assert.Equal(4, story.Rows(s_table with { Database = "copy" }).Count);

        BackupScheduleInfo State() => story.Do((store, options) => store.ListBackupSchedulesAsync(options, default)).Items[0];
    }
}
