using OrleansGeo.Schema.Backups;

namespace OrleansGeo.Tests.Simulation.Backups;

/// <summary>The rules for backups that wait for hours.</summary>
public sealed class BackupDeadlineTests
{
    [Fact]
    public void A_task_fails_when_its_location_has_failed_for_an_hour()
    {
        var time = new HandTime();
        var (tasks, failure) = (new DelayedTasks(time), new TaskResult(new(), TaskProblem.Delayed, "a bad sector") { IsOfLocation = true });
        for (var minutes = 0; minutes <= 60; minutes += 10)
        {
            Assert.Equal(minutes < 60 ? TaskProblem.Delayed : TaskProblem.Failed, tasks.Record("read", new(1), failure).Problem);
            Assert.Equal(TaskProblem.Delayed, tasks.Record("no quorum", new(1), failure with { IsOfLocation = false }).Problem);
            time.Advance(TimeSpan.FromMinutes(10));
        }
    }

    [Theory]
    [InlineData("0 * * * *", 59, 0)]
    [InlineData("0 * * * *", 70, 10)]
    [InlineData("0 0 * * *", 370, 10)]
    public void A_backup_is_overdue_at_the_next_time_or_after_six_hours(string cron, int minutes, int overdueMinutes)
    {
        var due = HlcTimestamp.FromMillis(86_400_000);
        var record = new ScheduleRecord(new(new("s", cron, "main", new("geo"), 1), HlcTimestamp.Max, null, null)) { Due = due };
        Assert.Equal(overdueMinutes, BackupHealth.Of(record, due.AddMillis(minutes * 60_000)).Overdue.TotalMinutes);
    }
}
