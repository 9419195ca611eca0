using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Transactions;
using static OrleansGeo.Tests.Simulation.Sql.Pipelines.PipelineStory;

namespace OrleansGeo.Tests.Simulation.Sql.Pipelines;

/// <summary>The range of the row decides which transactions of a pipeline commit.</summary>
public sealed class PipelineRangeTests
{
    private readonly PipelineStory _story = new();

    [Theory]
    [InlineData("version")]
    [InlineData("abort")]
    [InlineData("age")]
    [InlineData("lock")]
    [ShowsPlantedBug(PipelineEvaluator.BugIgnoresVersion, "Collection was not empty", "version")]
    [ShowsPlantedBug(PipelineEvaluator.BugCommitsAborted, "Collection was not empty", "abort")]
    [ShowsPlantedBug(PipelineEvaluator.BugCommitsOld, "Collection was not empty", "age")]
    [ShowsPlantedBug(PipelineEvaluator.BugIgnoresLocks, "Collection was not empty", "lock")]
    public void A_commit_is_refused_for_one_reason(string reason)
    {
        var (operation, commit) = LosePipeline();
        var only = operation.Commits[0];
        if (reason == "abort")
        {
            Call(new RangeOperation.UpdateTransactionRecord(
                only.Transaction, TransactionVerdict.AbortAbsent, HlcTimestamp.Zero, [], RequestName.None));
        }

        Assert.Empty(CommitsOf(reason switch
        {
            "version" => operation with { Version = operation.Version.Previous },
            "age" => operation with { Commits = [only with { At = only.At.AddMillis(-RecordEvaluator.AbortedKeptMs) }] },
            "lock" => operation with { Commits = [only with { LockOwner = new(7, 7) }] },
            _ => operation,
        }));

        _story.LosesPipeline = false;
        Assert.Equal(("ok", "2; 5; 0; 0"), (_story.Outcomes(commit), _story.Locks.Values()));
    }

    [Fact]
    public void A_late_copy_gets_the_same_answer_and_writes_nothing()
    {
        var (operation, commit) = LosePipeline();
        var at = Assert.Single(CommitsOf(operation));
        _story.LosesPipeline = false;
        Assert.Equal("ok", _story.Outcomes(commit));
        Assert.Equal("3", _story.Host.Query(1, $"{Increment} RETURNING n").Text());
        _story.Host.RunFor(1_000);

        Assert.Equal((at, "3; 5; 0; 0"), (Assert.Single(CommitsOf(operation)), _story.Locks.Values()));
    }

    // The first waits for a shared lock of the other, which waits for an intent of the second, which waits for the first.
    [Fact]
    [ShowsPlantedBug(PipelinedAttempt.BugKeepsAge, "Value is null")]
    public void A_follower_gives_way_to_a_transaction_that_delays_its_pipeline()
    {
        var second = _story.Begin("UPDATE items SET n = 5 WHERE id = 2");
        _story.Host.RunFor(1_000);
        var other = _story.Range.Begin(_story.KeyOf(1));
        _story.Host.RunFor(1_000);
        var first = _story.Begin(Increment);
        Assert.IsType<RangeOutcome.IntentsWritten>(Share(other, id: 1));
        _ = _story.Follow(first, second);
        _story.HeldRows.Clear();
        _ = _story.Locks.StartWaiting(second, "COMMIT");

        Assert.IsType<RangeOutcome.IntentsWritten>(Share(other, id: 2));
    }

    private RangeOutcome? Share(TransactionTag tag, int id) =>
        Call(_story.Range.IntentsOf(tag) with { Writes = [KeyWrite.SharedLock(_story.KeyOf(id))] });

    private RangeOutcome? Call(RangeOperation operation) => _story.Range.Call(new RangeOperation.Versioned(1_000, operation));

    private ImmutableArray<HlcTimestamp> CommitsOf(RangeOperation.CommitPipeline operation) =>
        Assert.IsType<RangeOutcome.PipelineCommitted>(Call(operation)).CommittedAt;

    // The first transaction commits, and the call for the second is lost.
    private (RangeOperation.CommitPipeline Operation, Task<SimSqlAnswer> Commit) LosePipeline()
    {
        var second = _story.Begin("UPDATE items SET n = 5 WHERE id = 2");
        _ = _story.Follow(_story.Begin(Increment), second);
        var commit = _story.Locks.Start(second, "COMMIT");
        _story.LosesPipeline = true;
        _story.HeldRows.Clear();
        _story.Host.RunUntil(() => _story.Lost is not null, 5_000, "no pipeline was sent");
        return (_story.Lost!, commit);
    }
}
