using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>
/// The coordinator of a transaction crashes at each step of the transaction. Within five seconds the transaction is committed or aborted,
/// with the same result for all nodes. A client that repeats the request with its idempotency key through another node learns the outcome.
/// </summary>
public sealed class CoordinatorCrashTests
{
    private const int Coordinator = 4;
    private const long EndsWithinMs = 5_000;
    private readonly TransactionStory _story = TransactionStory.WithZoneGoals(21);

    /// <summary>A step of a transaction.</summary>
    public enum Step
    {
        BeforeAnyIntent,
        AfterTheAnchorsIntent,
        AfterTheOtherIntents,
        AfterAllIntents,
        BeforeTheRecordIsCommitted,
        AfterTheRecordIsCommitted,
        AfterSomeIntentsAreResolved,
        AfterAllIntentsAreResolved,
    }

    public static TheoryData<Step, bool> Steps()
    {
        var steps = new TheoryData<Step, bool>();
        foreach (var step in Enum.GetValues<Step>())
        {
            steps.Add(step, true);
            if (step is Step.AfterTheAnchorsIntent or Step.AfterTheOtherIntents or Step.AfterAllIntents or Step.AfterSomeIntentsAreResolved)
            {
                steps.Add(step, false);
            }
        }

        return steps;
    }

    [Theory]
    [MemberData(nameof(Steps))]
    [ShowsPlantedBug("transactions.reads-ignore-intents", "Expected: [1, 1, 1] Actual: [0, 0, 0]", Step.AfterAllIntents, true)]
    [ShowsPlantedBug("transactions.recovery-aborts-staged", "Expected: [1, 1, 1] Actual: [0, 0, 0]", Step.AfterAllIntents, true)]
    [ShowsPlantedBug("transactions.resolves-early", "answered at another step", Step.AfterSomeIntentsAreResolved, true)]
    [ShowsPlantedBug("transactions.staged-is-complete", "Expected: [0, 0, 0] Actual: [1, 0, 0]", Step.AfterTheAnchorsIntent, true)]
    public void A_transaction_is_committed_or_aborted_for_all_when_its_coordinator_crashes(Step step, bool isMet)
    {
        var isMade = step >= Step.AfterAllIntents;
        var crashedAt = 0L;
        CrashAt(step, () =>
        {
            crashedAt = _story.Host.World.NowMicros;
            _story.Host.Crash([new(Coordinator)]);
        });
        var request = TransactionStory.AddOne("k", TransactionStory.Tables);
        var pending = _story.Begin(Coordinator, request, "once");
        _story.Host.RunUntil(() => crashedAt > 0, 2_000, "the step was not seen");

        // The crashed node answered that the transaction is committed, or that the outcome is unknown.
        Assert.True(
            step >= Step.BeforeTheRecordIsCommitted == pending.Answer is { IsOk: true }, "the client was answered at another step");
        Assert.True(pending.Answer is null or { IsOk: true } or { Error.Kind: GeoErrorKind.OutcomeUnknown }, $"{pending.Answer?.Error}");
        if (!isMet)
        {
            // No request reads these rows. The intents must be removed without one.
            _story.Host.RunUntil(() => _story.IntentsLeft() == 0, EndsWithinMs, "intents were left behind");
        }

        HlcTimestamp? made = null;
        foreach (var node in (int[])[1, 8, 5])
        {
            var (values, versions) = _story.Values(node);
            Assert.Equal(isMade ? [1, 1, 1] : [0, 0, 0], values);
            Assert.InRange(_story.Host.World.NowMicros - crashedAt, 0, EndsWithinMs * 1_000);
            made = isMade ? Assert.Single(versions.Distinct()) : null;
        }

        var again = _story.Transact(7, request, "once");
        Assert.True(again.IsOk, again.Error?.ToString());
        Assert.Equal(made ?? again.Value.CommitTimestamp, again.Value.CommitTimestamp);
        Assert.True(pending.Answer?.Value is not { } told || told.CommitTimestamp == made);

        // Requests that the first process left in progress find the transaction committed.
        _story.LoseNothing();
        _story.Host.Restart([new(Coordinator)]);
        _story.Host.RunFor(3_000);
        foreach (var node in (int[])[3, 9])
        {
            var (values, versions) = _story.Values(node);
            Assert.Equal([1, 1, 1], values);
            Assert.All(versions, version => Assert.Equal(again.Value.CommitTimestamp, version));
        }

        Assert.Equal(again.Value.CommitTimestamp, _story.Transact(2, request, "once").Value?.CommitTimestamp);
        _story.Host.RunUntil(() => _story.IntentsLeft() == 0, EndsWithinMs, "intents were left behind");
    }

    [Fact]
    public void Recovery_aborts_a_transaction_when_one_range_misses_an_intent()
    {
        var wide = _story.Host.RangeOf(TransactionStory.Wide).Id;
        _story.Lose(passing => passing.Range == wide && IsIts<RangeOperation.WriteIntents>(passing));
        _story.Lose(static passing => passing.Operation is RangeOperation.FindIntents);
        _story.Begin(Coordinator, TransactionStory.AddOne("k", TransactionStory.Near, TransactionStory.Wide, TransactionStory.Far));
        _story.Host.RunFor(300);
        _story.Host.Crash([new(Coordinator)]);
        var (put, ms) = _story.Host.Measure(() => _story.Put(1, TransactionStory.Near, "k", 7));
        Assert.True(put.IsOk, put.Error?.ToString());
        Assert.InRange(ms, 0, EndsWithinMs);
    }

    private void CrashAt(Step step, Action crash)
    {
        var wide = _story.Host.RangeOf(TransactionStory.Wide).Id;
        switch (step)
        {
            case Step.BeforeAnyIntent:
                _story.Lose(IsIts<RangeOperation.WriteIntents>);
                _story.Once(IsIts<RangeOperation.WriteIntents>, crash);
                break;
            case Step.AfterTheAnchorsIntent:
                _story.Lose(
                    static passing => passing is { Operation: RangeOperation.WriteIntents { Stage: null }, From.Value: Coordinator });
                _story.Once(static passing => passing.Operation is RangeOperation.WriteIntents { Stage: not null }, crash);
                break;
            case Step.AfterTheOtherIntents:
                var others = 1;
                _story.Lose(
                    static passing => passing is { Operation: RangeOperation.WriteIntents { Stage: not null }, From.Value: Coordinator });
                _story.Once(
                    passing => passing.Operation is RangeOperation.WriteIntents { Stage: null }
                        && ++others == TransactionStory.Tables.Count, crash);
                break;
            case Step.AfterAllIntents:
                var intents = 0;
                _story.Once(passing => IsIts<RangeOperation.WriteIntents>(passing) && ++intents == TransactionStory.Tables.Count, crash);
                break;
            case Step.BeforeTheRecordIsCommitted:
                _story.Lose(Commits);
                _story.Once(Commits, crash);
                break;
            case Step.AfterTheRecordIsCommitted:
                _story.Lose(Resolves);
                _story.Once(Resolves, crash);
                break;
            case Step.AfterSomeIntentsAreResolved:
                _story.Lose(passing => passing.Range == wide && Resolves(passing));
                _story.Once(Resolves, crash);
                break;
            default:
                _story.Lose(Forgets);
                _story.Once(Forgets, crash);
                break;
        }
    }

    private static bool Commits(TransactionStory.Passing passing) =>
        IsIts<RangeOperation.Finish>(passing) && passing.Operation is RangeOperation.Finish { Commits.Length: > 0 };

    private static bool Resolves(TransactionStory.Passing passing) =>
        IsIts<RangeOperation.Finish>(passing) && passing.Operation is RangeOperation.Finish { Resolutions.Length: > 0 };

    private static bool Forgets(TransactionStory.Passing passing) =>
        IsIts<RangeOperation.Finish>(passing) && passing.Operation is RangeOperation.Finish { Forgotten.Length: > 0 };

    private static bool IsIts<T>(TransactionStory.Passing passing) => passing.From == new NodeId(Coordinator) && passing.Operation is T;
}
