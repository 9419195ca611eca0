using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Tests.Unit.Schema;

public sealed class JobRunnerTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_next_step_starts_only_after_the_previous_one_has_ended(bool fails)
    {
        var step = new TaskCompletionSource();
        var (slow, idle) = (new CountedTask(() => step.Task), new CountedTask(() => Task.CompletedTask));
        var runner = new JobRunner([slow, idle]);
        runner.RunOnLeader();
        runner.RunOnLeader();
        Assert.Equal((1, 2), (slow.Starts, idle.Starts));

        Assert.True(fails ? step.TrySetCanceled(TestContext.Current.CancellationToken) : step.TrySetResult());
        runner.RunOnLeader();
        Assert.Equal(2, slow.Starts);
    }

    [Fact]
    public void A_step_that_calls_the_runner_is_not_started_twice()
    {
        var (runner, calls) = (default(JobRunner), 0);
        var task = new CountedTask(() =>
        {
            if (calls++ == 0)
            {
                runner!.RunOnLeader();
            }

            return Task.CompletedTask;
        });
        (runner = new([task])).RunOnLeader();
        Assert.Equal(1, task.Starts);
    }

    [Fact]
    public void A_task_runs_either_on_the_leader_or_on_every_node()
    {
        var leader = new CountedTask(() => Task.CompletedTask);
        var local = new CountedTask(() => Task.CompletedTask) { RunsOnEveryNode = true };
        var runner = new JobRunner([leader, local]);
        runner.RunOnEveryNode();
        Assert.Equal((0, 1), (leader.Starts, local.Starts));
        runner.RunOnLeader();
        Assert.Equal((1, 1), (leader.Starts, local.Starts));
    }

    private sealed class CountedTask(Func<Task> start) : IPeriodicTask
    {
        public int Starts { get; private set; }

        public bool RunsOnEveryNode { get; init; }

        public Task StartStep()
        {
            Starts++;
            return start();
        }
    }
}
