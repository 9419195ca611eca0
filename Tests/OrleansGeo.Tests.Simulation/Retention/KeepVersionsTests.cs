using OrleansGeo.Hosting;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Retention.RetentionStory;

namespace OrleansGeo.Tests.Simulation.Retention;

/// <summary>A table keeps its versions for its own time, and everything that needs older ones is told so.</summary>
public sealed class KeepVersionsTests
{
    private const string Setting = "the table hot keeps old versions for 10 minutes (keepVersions)";
    private static readonly TimeSpan s_later = Short + TimeSpan.FromMinutes(1);

    [Fact]
    public void Reads_index_scans_and_feeds_of_collected_versions_name_the_setting()
    {
        var test = new RetentionStory(1, new TableLocality.RegionalByRow("region"));
        var (other, first) = (test.Overwrite(ScenarioHost.Zonal), test.Overwrite(Hot));
        test.Skip(s_later);
        var read = test.AwaitCollected(Hot, first);
        Assert.Equal($"{Setting}; the oldest timestamp that can be read is {read.Facts!["oldest"]}", read.Detail);
        Assert.Equal(("hot", "600"), (read.Facts["table"], read.Facts["keepVersionsSeconds"]));

        var scan = new ScanRequest([], null, null, [], false, 10, null) { Index = "by-v" };
        GeoError?[] errors =
        [
            test.Story.Try((store, options) => store.ScanAsync(Hot, scan, new ReadBound.At(first), options, default)).Error,
            test.Story.Try((store, options) => store.CountRowsAsync(Hot, scan, new ReadBound.Exact(650_000), options, default)).Error,
            test.Story.Try((store, options) => store.CopyTableAsync(Hot, "copy", first, options, default)).Error,
            .. new[] { Hot.Table, null }.Select(table => test.Story.Try((store, options) =>
                store.ReadChangesAsync(new(Hot.Database, table, new ChangeStart.Since(first)), options, default)).Error),
        ];
        Assert.All(errors, static error => Assert.StartsWith(Setting, error?.Detail, StringComparison.Ordinal));
        test.AssertKept(ScenarioHost.Zonal, other);
    }

    // The size includes the index, the records of requests and the logs. It is flat after twice the time of the setting.
    [Fact]
    [Long]
    public void A_cluster_under_steady_overwrites_reaches_a_steady_size()
    {
        var test = new RetentionStory(11, tune: static options => options with { LogKeepBytes = 16 << 10 });
        var largest = new long[4];
        for (var second = 0; second < 80 * 60; second += 2)
        {
            Assert.True(test.Host.Write(1, Hot, $"k{second % 50}", $"{second}".PadLeft(500)).IsOk);
            test.Host.RunFor(2_000);
            var bytes = test.Host.Nodes.Sum(node => test.Host.NodeOf(node).Storage.EstimateBytes([0], [0xff]));
            largest[second / (20 * 60)] = Math.Max(largest[second / (20 * 60)], bytes);
        }

        Assert.InRange(largest[3], largest[1] * 0.8, largest[1] * 1.1);
    }

    [Fact]
    public void A_lowered_setting_applies_soon_and_raising_it_brings_nothing_back()
    {
        var test = new RetentionStory(2);
        var first = test.Overwrite(ScenarioHost.Zonal);
        test.Skip(s_later);
        test.Set(ScenarioHost.Zonal, Short);
        test.AwaitCollected(ScenarioHost.Zonal, first);

        test.Set(ScenarioHost.Zonal, null);
        Assert.StartsWith(
            "the table zonal keeps old versions for 25 hours (the default of keepVersions), but kept them for less before",
            test.ReadAt(ScenarioHost.Zonal, first).Error?.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void A_table_with_a_long_setting_is_copied_as_of_days_ago()
    {
        var test = new RetentionStory(3, tune: static options => options with { VersionRetentionMs = 60_000, SystemRetentionMsMin = 0 });
        test.Set(Hot, TimeSpan.FromDays(7));
        var (other, first) = (test.Overwrite(ScenarioHost.Zonal), test.Overwrite(Hot));
        test.Set(Hot, TimeSpan.FromDays(8));
        test.Skip(TimeSpan.FromDays(3));
        test.Host.RunFor(CollectedWithinMs);
        test.AwaitCollected(ScenarioHost.Zonal, other);

        test.Story.End(test.Story.Do((store, options) => store.CopyTableAsync(Hot, "copy", first, options, default)));
        Assert.Equal(["k=k v=old"], test.Story.Rows(Hot with { Table = "copy" }));
        Assert.Equal(TimeSpan.FromDays(7), test.SettingOf(Hot with { Table = "copy" }));
    }

    [Fact]
    [ShowsPlantedBug(ReplicaHost.BugTrustsOldCatalog, "Actual: timestamp-too-old")]
    public void A_region_that_is_cut_off_does_not_miss_a_raised_setting()
    {
        var test = new RetentionStory(4, new TableLocality.Regional(BackupStory.Europe));
        var first = test.Overwrite(Hot);

        // A region that is cut off does not trust a jump of its clocks, so the last minute passes in full.
        test.Skip(Short - TimeSpan.FromMinutes(1));
        test.Host.RunFor(5_000);
        test.Host.Cluster.Network.Partition(WanSide.Regions(BackupStory.Europe), CutDirection.Both);
        test.Host.RunFor(10_000);
        var raise = new TableAlteration.KeepVersions(TimeSpan.FromHours(1));
        test.Host.Ask(1, store => store.AlterTableAsync(Hot, raise, RequestOptions.Default, default));
        test.Host.RunFor(60_000 + CollectedWithinMs);
        test.Host.Cluster.Network.HealAll();
        test.Host.AwaitReady();
        Assert.Equal(raise.Time, test.SettingOf(Hot));
        test.AssertKept(Hot, first);
    }

    [Fact]
    [ShowsPlantedBug(VersionRetention.BugIgnoresOperations, "Actual: timestamp-too-old")]
    public void A_backup_holds_the_versions_of_its_moment_until_it_ends()
    {
        var test = new RetentionStory(5);
        var (story, first) = (test.Story, test.Overwrite(Hot));
        story.Main.Refusal = static (method, _) => method == "WriteAsync" ? new("it is busy", isPermanent: false) : null;
        var backup = story.Do((store, options) => store.BackUpAsync(BackupStory.Spec("slow") with { At = first }, options, default));
        test.Skip(s_later);
        test.Host.RunFor(CollectedWithinMs);
        test.AssertKept(Hot, first);

        story.Main.Refusal = static (_, _) => null;
        story.End(backup);
        test.AwaitCollected(Hot, first);
        story.End(story.BeginRestore("slow", "again"));
        Assert.Equal(["k=k v=old"], story.Rows(Hot with { Database = "again" }));
        Assert.Equal(Short, test.SettingOf(Hot with { Database = "again" }));
    }

    [Fact]
    public void An_incremental_backup_has_the_whole_table_whose_changes_are_collected()
    {
        var test = new RetentionStory(6);
        var story = test.Story;
        story.Write(Hot, BackupStory.Put("k", "gone"), BackupStory.Put("same", "x"));
        story.Write(ScenarioHost.Zonal, BackupStory.Put("same", "x"));
        var full = story.BackUp(BackupStory.Spec("full"));
        story.Write(Hot, BackupStory.Delete("k"));
        test.Skip(s_later);
        test.AwaitCollected(Hot, full.At);

        Assert.Single(story.BackUp(BackupStory.Spec("changes", based: "full")).Needs);
        story.End(story.BeginRestore("changes", "again"));
        Assert.Equal(["k=same v=x"], story.Rows(Hot with { Database = "again" }));
        Assert.Equal(["k=same v=x"], story.Rows(ScenarioHost.Zonal with { Database = "again" }));
    }

    [Fact]
    public void The_setting_survives_a_move_and_does_not_shorten_an_undrop()
    {
        var test = new RetentionStory(7);
        var (story, move) = (test.Story, new TableMove { Locality = new TableLocality.RegionalByRow("region") });
        test.Overwrite(Hot);
        story.End(story.Do((store, options) => store.MoveTableAsync(Hot, move, options, default)));
        story.Do((store, options) => store.DropTableAsync(Hot, options, default));
        test.Skip(TimeSpan.FromHours(2));
        test.Host.RunFor(10_000);
        Assert.Equal(Short, story.Do((store, options) => store.UndropTableAsync(Hot, null, options, default)).Spec.KeepVersions);
        Assert.Single(story.Rows(Hot));
    }

    [Fact]
    public void A_request_is_not_executed_again_after_its_versions_are_collected()
    {
        var test = new RetentionStory(8);
        var options = RequestOptions.Default with { IdempotencyKey = "once" };
        GeoResult<WriteResult> Put() => test.Host.Write(1, Hot, "k", "old", options);
        var first = Put().Value!.Version;
        test.Story.Write(Hot, BackupStory.Put("k", "new"));
        test.Skip(s_later);
        test.AwaitCollected(Hot, first);

        var again = Put();
        Assert.Equal($"{first}", again.Value?.Version.ToString() ?? again.Error!.Facts?["committedAt"]);
        Assert.Equal(["k=k v=new"], test.Story.Rows(Hot));
    }

    [Theory]
    [InlineData(TransactionIsolation.Serializable)]
    [InlineData(TransactionIsolation.Strict)]
    public void A_transaction_that_outlives_the_setting_fails_with_its_name(TransactionIsolation isolation)
    {
        var test = new RetentionStory(9);
        var (host, options) = (test.Host, RequestOptions.Default);
        var first = test.Overwrite(Hot);
        var begin = new TransactionBegin(isolation) { IdleTimeout = GeoLimits.IdleTimeoutMax };
        var id = host.Ask(1, store => store.BeginTransactionAsync(Hot.Database, begin, options, default)).Value!.Id;
        Assert.Null(Step(new TransactionStep.Scan(Hot.Table, new([], null, null, [], false, 10, null))));
        Assert.Null(Step(new TransactionStep.Write([new(Hot.Table, BackupStory.Put("other", "x"))])));
        test.Skip(s_later);
        test.AwaitCollected(Hot, first);

        var read = Step(new TransactionStep.Read([new(Hot.Table, ScenarioHost.Key("more"))]));
        Assert.Contains(Setting, read?.Detail, StringComparison.Ordinal);
        var error = Step(new TransactionStep.Commit());
        Assert.Contains(Setting, error?.Detail, StringComparison.Ordinal);
        Assert.True(error!.EndsTransaction, error.ToString());
        Assert.Single(test.Story.Rows(Hot));

        GeoError? Step(TransactionStep step) =>
            host.Ask(1, store => store.StepTransactionAsync(Hot.Database, id, step, options, default)).Error;
    }
}
