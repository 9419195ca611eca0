using OrleansGeo.Schema.Backups;
using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Backups.BackupStory;

namespace OrleansGeo.Tests.Simulation.Backups;

/// <summary>The storage of backups loses files, refuses calls, or is slow.</summary>
public sealed class BackupStorageFaultTests
{
    private static readonly TableRef s_table = ScenarioHost.Zonal;
    private static readonly BackupSchedule s_schedule = new("often", "* * * * *", "main", new(Database), Keep: 1);
    private readonly BackupStory _story = new(61);

    public BackupStorageFaultTests() => _story.Write(s_table, Put("a", "x"));

    [Fact]
    public void A_backup_whose_base_is_gone_is_incomplete_and_no_base()
    {
        _story.BackUp(Spec("sunday"));
        _story.BackUp(Spec("monday", based: "sunday"));
        var running = _story.Do((store, options) => store.BackUpAsync(Spec("tuesday", based: "monday"), options, default));
        var file = _story.Main.RowFiles.Single();
        _story.Main.Files.Remove(file);
        Assert.Contains($"{file} is missing", _story.End(running, OperationState.Failed).Failure, StringComparison.Ordinal);
        Assert.Contains($"{file} is missing", Refusal(Spec("tuesday", based: "monday"))?.Detail, StringComparison.Ordinal);

        Assert.All(FilesOf("sunday"), path => _story.Main.Files.Remove(path));
        Assert.False(Assert.Single(_story.List()).IsComplete);
        Assert.Contains("it needs sunday", Refusal(Spec("tuesday", based: "monday"))?.Detail, StringComparison.Ordinal);
        _story.End(_story.BeginVerify("monday"), OperationState.Failed);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_unreadable_backup_blocks_only_the_deletion_of_older_ones(bool isPermanent)
    {
        foreach (var name in new[] { "first", "second", "third" })
        {
            _story.BackUp(Spec(name));
            _story.Host.RunFor(1_000);
        }

        _story.Main.Refusal = (method, path) => method == "ReadAsync" && path.StartsWith("second/", StringComparison.Ordinal)
            ? new("it is archived", isPermanent) : null;
        Assert.Equal(
            [("third", true), ("second", false), ("first", true)], _story.List().Select(static backup => (backup.Name, backup.IsComplete)));
        Assert.Contains("second cannot be read", Delete("first").Error?.Detail, StringComparison.Ordinal);
        Assert.All(["third", "second", "first"], name => _story.End(Delete(name).Value!));
        Assert.Empty(_story.Main.Files);
    }

    [Fact]
    public void A_backup_whose_folder_cannot_be_listed_protects_its_base()
    {
        _story.BackUp(Spec("sunday"));
        _story.BackUp(Spec("monday", based: "sunday"));
        _story.Main.Files["lost+found/1"] = [];
        _story.Main.Refusal = static (method, path) =>
            method == "ListAsync" && path is "monday" or "lost+found" ? new("access is denied", isPermanent: true) : null;
        Assert.Contains("monday cannot be read", Delete("sunday").Error?.Detail, StringComparison.Ordinal);
        Assert.Equal([("sunday", true), ("monday", false)], _story.List().Select(static backup => (backup.Name, backup.IsComplete)));
        Assert.Equal("location-unusable", Delete("monday").Error?.Code);
    }

    [Fact]
    public void One_wrong_answer_to_each_call_fails_no_operation()
    {
        var seen = new HashSet<(string Method, string Path)>();
        _story.Main.Refusal = (method, path) => seen.Add((method, path)) ? new("a passing refusal", isPermanent: true) : null;
        _story.Main.InTransit = (path, content) => content is not null && seen.Add(("damaged", path)) ? content[..^2] : content;
        _story.BackUp(Spec("b"));
        _story.End(_story.BeginVerify("b"));
        _story.End(Delete("b").Value!);
        Assert.Empty(_story.Main.Files);
    }

    [Fact]
    public void Operations_advance_when_one_file_takes_longer_than_a_task_may()
    {
        _story.Main.ExtraDelayMs = static path => path.EndsWith(".rows", StringComparison.Ordinal) ? 25_000 : 0;
        _story.BackUp(Spec("b"));
        var (verify, restore) = (_story.BeginVerify("b"), _story.BeginRestore("b", "copy"));
        var cancelled = _story.Do((store, options) => store.BackUpAsync(Spec("cancelled"), options, default));
        _story.Host.RunFor(3_000);
        _story.Do((store, options) => store.SteerOperationAsync(cancelled.Id, OperationCommand.Cancel, options, default));
        Assert.Equal((1, 1), (_story.End(verify).Examined, _story.End(restore).Examined));
        Assert.Equal(2, _story.Main.RowFileReads);

        _story.End(cancelled, OperationState.Cancelled);
        _story.Host.RunFor(3_000);
        Assert.Empty(FilesOf("cancelled"));
    }

    [Fact]
    public void A_backup_fails_when_it_has_waited_longer_than_versions_are_kept()
    {
        var story = new BackupStory(62, static options => options with { VersionRetentionMs = 15_000 });
        story.Main.Refusal = static (method, _) => method == "WriteAsync" ? new("it is busy", isPermanent: false) : null;
        story.MakeDue(s_schedule);
        story.Host.RunUntil(() => story.Schedule().Failure?.Contains("it is busy") == true, 10_000, "the schedule hides the delay");
        var backup = Assert.Single(story.Do((store, options) => store.ListOperationsAsync(options, default)).Items);
        Assert.Contains("it is busy", story.End(backup, OperationState.Failed).Failure, StringComparison.Ordinal);
        story.Host.RunUntil(() => Measure(story).Schedules is [{ HasBackupFailed: true, Age: null }], 5_000, "no metric shows the failure");
        Assert.Contains(new("backup", 1), Measure(story).RecentFailures);
    }

    [Fact]
    public void A_schedule_reports_an_undeletable_backup_and_deletes_the_others()
    {
        var first = _story.RunOnce(s_schedule with { Keep = 2 });
        var locked = _story.RunOnce(s_schedule with { Keep = 2 }, first);
        _story.Main.Refusal = (method, path) =>
            method == "DeleteAsync" && path.StartsWith(locked, StringComparison.Ordinal) ? new("it is locked", isPermanent: true) : null;
        var third = _story.RunOnce(s_schedule, locked);
        _story.Host.RunUntil(() => _story.Schedule().Failure?.Contains("it is locked") == true, 15_000, "the schedule hides the failure");
        Assert.Equal([third, locked], _story.List().Select(static backup => backup.Name));
        Assert.True(Measure(_story).Schedules is [{ HasBackupFailed: false, HasDeletionFailed: true, Overdue.Ticks: 0, Age: not null }]);

        _story.Main.Refusal = static (_, _) => null;
        _story.RunOnce(s_schedule, third);
        _story.Host.RunUntil(() => _story.Schedule().Failure is null && _story.List().Length == 1, 15_000, "the failure stays");
    }

    [Fact]
    public void A_schedule_deletes_old_backups_although_their_listing_is_slow()
    {
        var first = _story.RunOnce(s_schedule);
        _story.Main.ExtraDelayMs = static path => path.Length == 0 ? 25_000 : 0;
        _story.Host.RunUntil(() => FilesOf(first).Length == 0, 300_000, "the old backup stays: ", () => $"{_story.Schedule()}");
    }

    [Fact]
    public void A_schedule_writes_a_full_backup_if_its_base_is_not_checked_in_time()
    {
        var schedule = s_schedule with { Keep = 5, FullEvery = 5 };
        var first = _story.RunOnce(schedule);
        _story.Host.RunFor(3_000);

        // The listing of all backups reads the folder once; the plan reads it again.
        var reads = 0;
        _story.Main.ExtraDelayMs = path => path == first && reads++ % 2 == 1 ? 25_000 : 0;
        _story.RunOnce(schedule, first);
    }

    private static BackupStatistics Measure(BackupStory story)
    {
        var node = story.Host.NodeOf(story.Runner);
        return BackupHealth.Of(node.System, ((IGatewayHost)node).WallTime);
    }

    private string[] FilesOf(string backup) =>
        [.. _story.Main.Files.Keys.Where(path => path.StartsWith($"{backup}/", StringComparison.Ordinal))];

    private GeoError? Refusal(BackupSpec spec) => _story.Try((store, options) => store.BackUpAsync(spec, options, default)).Error;

    private GeoResult<OperationInfo> Delete(string backup) =>
        _story.Try((store, options) => store.DeleteBackupAsync(new("main", backup), options, default));
}
