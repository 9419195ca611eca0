using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Transactions;
using static OrleansGeo.Simulation.Scenarios.TransactionStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>
/// Commits whose records list spans. Here they write two rows at a time to another region, so a few hundred rows take over ten seconds.
/// </summary>
public sealed class LongCommitTests
{
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));

    private readonly TransactionStory _story = new(92, static options =>
        options with { WorkLimits = options.WorkLimits with { TransactionPartBytes = 1, ListedKeysMax = 2 } });

    private readonly NodeId _leader;
    private readonly NodeId _coordinator;

    public LongCommitTests()
    {
        _leader = Host.LeaseholderOf(Near);
        _coordinator = ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != _leader);
    }

    private ScenarioHost Host => _story.Host;

    [Fact]
    [ShowsPlantedBug(ProgressReports.BugIgnoresProgress, "the reader has aborted the commit")]
    public void A_reader_waits_for_a_long_commit_that_makes_progress()
    {
        Begin(rows: 400);
        Host.RunFor(500);
        var (_, ms) = Host.Measure(() => Ok(Host.Read(_leader.Value, Near, "k", options: s_patient)));
        Assert.True(ms > 12_000 && _story.Attempts.Count == 1, $"the reader has aborted the commit after {ms} ms");
        Assert.Equal(400, CountFar());
        Assert.Equal(1, Ok(Host.Read(_leader.Value, Near, "k")).Row["v"].AsInt64());
    }

    [Fact]
    [ShowsPlantedBug(ProgressReports.BugTrustsOldProgress, "the row stays locked")]
    public void A_commit_that_is_cut_off_from_a_range_is_aborted()
    {
        var far = Host.RangeOf(Far).Id;
        Begin(rows: 300);
        Host.RunFor(3_000);
        _story.Lose(passing => passing.Operation is RangeOperation.WriteIntents && passing.Range == far);
        var read = Host.Read(_leader.Value, Near, "k", options: s_patient);
        Assert.True(read.IsOk, "the row stays locked");
        Assert.Equal(0, Ok(read).Row["v"].AsInt64());
    }

    [Fact]
    [ShowsPlantedBug(RecordEvaluator.BugForgetsSpans, "the record was removed before")]
    [ShowsPlantedBug(TransactionRecovery.BugResolvesFirstRange, "the record was removed before")]
    public void The_record_stays_until_all_parts_of_a_split_span_are_resolved()
    {
        var commits = 0;
        _story.Lose(passing => passing.Operation is RangeOperation.CommitSpans && ++commits > 0);
        var pending = Begin(rows: 20);
        Host.RunUntil(() => commits > 0, 5_000, "the intents were not written");
        Ok(Host.Ask(1, store => store.SplitRangeAsync(Host.RangeOf(Far).Id.Value, ScenarioHost.Key("010"), s_patient, default)));
        _story.LoseNothing();

        var anchor = Host.NodeOf(_leader).Replicas[Host.RangeOf(Near).Id].Data;
        Host.RunUntil(() => anchor.Intents.Count == 0 && anchor.Records.Count == 0, 10_000, "the record was not removed");
        var left = Host.Nodes.SelectMany(node => Host.NodeOf(node).Replicas.Values).Where(static replica => replica.HasLeadership)
            .Sum(static replica => replica.Data.Intents.Count);
        Assert.True(left == 0, $"the record was removed before {left} intents");
        Assert.Equal(20, CountFar());
        Ok(pending.Answer!);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_ranges_finish_the_commit_of_a_dead_coordinator(bool isCommitted)
    {
        var lost = 0;
        _story.Lose(
            passing => (isCommitted ? passing.Operation is RangeOperation.ResolveIntents : passing.Operation is RangeOperation.CommitSpans)
            && ++lost > 0);
        Begin(rows: 20);
        Host.RunUntil(() => lost > 0, 5_000, "the intents were not written");
        Host.Crash([_coordinator]);
        _story.LoseNothing();

        var anchor = Host.NodeOf(_leader).Replicas[Host.RangeOf(Near).Id].Data;
        Host.RunFor(12_000);
        Assert.Equal((0, false), (_story.IntentsLeft(), anchor.Records.HasUnfinished));
        Assert.Equal(isCommitted ? (1, 20) : (0, 0), (Ok(Host.Read(_leader.Value, Near, "k")).Row["v"].AsInt64(), CountFar()));
    }

    private Pending Begin(int rows)
    {
        var puts = Enumerable.Range(0, rows).Select(static key => new TransactionWrite(Far.Table, PutOf($"{key:000}", 1)));
        return _story.Begin(
            _coordinator.Value, new(TransactionIsolation.Serializable, [], [], [Add(Near, "k"), .. puts]), timeoutMs: 60_000);
    }

    // The table had one row before.
    private long CountFar() => Ok(Host.Ask(_leader.Value, store =>
        store.CountRowsAsync(Far, new([], null, null, [], false, 1_000, null), ReadBound.Strong, s_patient, default))).Rows - 1;
}
