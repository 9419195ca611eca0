using OrleansGeo.Consensus;
using OrleansGeo.Localities;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.MergeStory;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Which ranges are merged, and what requests see of a merge.</summary>
public sealed class MergeTests
{
    [Fact]
    public void Cold_ranges_become_one_and_keep_their_rows()
    {
        var story = new MergeStory(static options => options with { MergeAfterMicros = 10_000_000 });
        string[] keys = [.. "lkjihgfedcb".Select(static key => $"{key}")];
        foreach (var key in keys)
        {
            story.Write(key, key);
            story.Split(story.Left, key);
        }

        story.RunUntil(() => story.Ranges.Length == 13, "the ranges are not listed");
        story.Settle();
        Assert.Single(story.Ranges);
        Assert.Equal(keys, keys.Select(key => story.Read(key, 7)));
    }

    [Theory]
    [InlineData("off")]
    [InlineData("large")]
    [InlineData("busy")]
    public void A_range_stays_if_it_is_large_or_busy_or_merges_are_off(string reason)
    {
        var story = new MergeStory(options => options with
        {
            MergeAfterMicros = reason == "off" ? 0 : options.MergeAfterMicros,
            MergeBytes = 10_000,
        });
        story.Write("y", new('x', reason == "large" ? 11_000 : 1));
        for (var i = 0; i < 200; i++)
        {
            story.Read(reason == "busy" ? "z" : "a");
            story.Host.RunFor(50);
        }

        Assert.Equal([null, null], story.Ranges.Select(static range => range.Merge));
    }

    [Theory]
    [InlineData(SurvivalGoal.Zone, 50)]
    [InlineData(SurvivalGoal.Region, 500)]
    public void A_merge_delays_reads_of_the_right_range_only_briefly(SurvivalGoal goal, int delayMsMax)
    {
        var host = new ScenarioHost(
            72, static options => options with { MergeAfterMicros = 2_000_000, MergeRequestsPerSecond = 1_000 }, syncMicros: 200);
        var table = goal == SurvivalGoal.Zone ? ScenarioHost.Zonal : ScenarioHost.Regional;
        var range = host.RangeOf(table).Id.Value;
        Answers.Ok(host.Ask(1, store => store.SplitRangeAsync(range, ScenarioHost.Key("m"), Patient, CancellationToken.None)));
        Answers.Ok(host.Write(1, table, "z", "1"));
        var longestMs = 0.0;
        for (var i = 0; i < 3_000; i++)
        {
            longestMs = Math.Max(longestMs, host.Measure(() => Answers.Ok(host.Read(1, table, "z"))).Ms);
            host.RunFor(2);
        }

        TestContext.Current.TestOutputHelper?.WriteLine($"the slowest read took {longestMs} ms");
        Assert.NotEqual(0, host.RangeOf(table).MergeGeneration);
        Assert.InRange(longestMs, 0, delayMsMax);
    }

    [Fact]
    [ShowsPlantedBug(MergeOffers.BugServesFrozen, "Expected: new Actual: old")]
    public void A_write_to_a_frozen_range_waits_for_the_merge()
    {
        var story = new MergeStory();
        story.Freeze(1_000_000);
        story.Write("z", "new");
        story.Settle();
        Assert.Equal("new", story.Read("z"));
    }

    [Fact]
    [ShowsPlantedBug(RangeMerges.BugMergesCancelled, "is not merged with its neighbours")]
    public void Data_of_a_cancelled_merge_does_not_replace_later_writes()
    {
        var story = new MergeStory();
        story.Freeze(1_800_000);
        story.MoveNonVoter(LeftLeader, story.Left, story.LeftRange.Configuration.NonVoters[0]);
        story.Write("z", "new");
        Assert.Equal(0, story.LeftRange.MergeGeneration);
        story.Settle();
        Assert.Equal("new", story.Read("z"));
    }

    [Fact]
    [ShowsPlantedBug(ClosedTimestamps.BugClosesFrozen, "a frozen range closed later time")]
    public void A_frozen_range_serves_only_timestamps_from_before_its_freeze()
    {
        var story = new MergeStory();
        story.Freeze(Forever);
        var frozenAt = story.Host.NodeOf(RightLeader).Clock.Peek();
        story.Host.RunFor(2_000);
        Assert.True(story.Host.Read(1, Table, "z", new ReadBound.At(frozenAt.AddMillis(-1_000), LocalOnly: true)).IsOk);
        var later = story.Host.Read(1, Table, "z", new ReadBound.At(frozenAt.AddMillis(100), LocalOnly: true));
        Assert.False(later.IsOk, "a frozen range closed later time");
    }

    [Fact]
    [ShowsPlantedBug(RangeMerges.BugMergeForgetsThreshold, "Expected: timestamp-too-old Actual: row-not-found")]
    public void Collected_versions_of_the_right_range_stay_unreadable()
    {
        var story = new MergeStory(static options => options with { VersionRetentionMs = 1_000, MergeAfterMicros = 5_000_000 });
        var collected = new ReadBound.At(story.Write("z", "collected"));
        story.Write("z", "new");
        story.Host.RunUntil(() => !story.Host.Read(1, Table, "z", collected).IsOk, 4_000, "the version is not collected");
        var refusal = story.Host.Read(1, Table, "z", collected).Error!.Code;
        story.Merge();
        Assert.Equal(refusal, story.Host.Read(1, Table, "z", collected).Error?.Code);
    }

    [Fact]
    [ShowsPlantedBug(RangeMerges.BugMergeForgetsReads, "the commit is below an earlier read")]
    public void A_late_intent_is_written_above_reads_of_the_absorbed_range()
    {
        // Timestamps are closed late, so that only the timestamp cache protects the read.
        var story = new MergeStory(static options => options with { ClosedTargetMs = 60_000 });
        story.Delay(Forever, message => IntentsOf(message, story.Right) is not null);
        var commit = Transact(story, 1, "a", "z");
        story.Host.RunFor(1_200);
        var readAt = story.Host.Read(1, Table, "z").Meta.ReadTimestamp;
        story.RunUntil(() => commit.Answer is not null, "the transaction does not end");
        Assert.True(Answers.Ok(commit.Answer!).CommitTimestamp > readAt, "the commit is below an earlier read");
    }

    [Fact]
    [ShowsPlantedBug(RangeMerges.BugMergesAboveBound, "the bound is below a served read")]
    public void A_merge_waits_until_later_leaders_would_start_above_its_timestamp()
    {
        var story = new MergeStory();
        story.RunUntil(() => story.Host.NodeOf(RightLeader).Replicas[story.Right].MergeState.IsFrozen, "the range is not frozen");
        story.Delay(300_000, static message => message is LivenessMessage);
        OlderBuild.JumpClock(story.Host, RightLeader, 20_000);
        var served = story.Host.NodeOf(RightLeader).Clock.Peek();
        story.RunUntil(() => story.LeftRange.MergeGeneration > 0, "the ranges are not merged");
        Assert.True(story.Host.NodeOf(LeftLeader).Replicas[story.Left].Core.Bound >= served, "the bound is below a served read");
    }

    [Fact]
    [ShowsPlantedBug(MergeOffers.BugFreezesIntents, "Expected: new Actual: old")]
    public void A_range_is_merged_only_after_its_intents_are_resolved()
    {
        var story = new MergeStory();
        story.Delay(Forever, static message => message is RangeRequest { Operation: RangeOperation.Finish });
        var commit = Transact(story, 1, "a", "z");
        story.Host.RunFor(4_500);
        Answers.Ok(commit.Answer!);
        story.Settle();
        Assert.Equal("new", story.Read("z"));
    }

    [Fact]
    [ShowsPlantedBug(RequestRouter.BugAcceptsOldRoutes, "Actual: typeof(OrleansGeo.Protocol.RangeOutcome+Written)")]
    public void A_write_that_was_rejected_after_a_split_stays_rejected()
    {
        var story = new MergeStory();
        ImmutableArray<byte> id = [.. new byte[16]];
        var both = new RangeOperation.Write(
            [KeyWrite.Nothing(story.KeyOf("a")), KeyWrite.Nothing(story.KeyOf("z"))], id, id, 60_000, false);
        Assert.IsType<RangeOutcome.Moved>(story.Call(LeftLeader, story.Left, both));
        story.Merge();
        Assert.IsType<RangeOutcome.Moved>(story.Call(LeftLeader, story.Left, both));
        Assert.IsType<RangeOutcome.Written>(story.Call(LeftLeader, story.Left, both.RoutedTo(story.LeftRange)));
    }

    [Fact]
    [ShowsPlantedBug(KeysByRange.BugJoinsGroups, "Code = row-not-found")]
    public void A_transaction_writes_all_rows_when_its_ranges_split_and_merge()
    {
        // The gateway does not learn of changes from the directory or from its own replica. Its intents on "a" and "b" are
        // written, but it gets no answer. Then "y" joins their range. The range of "z" is too large for a merge.
        var story = new MergeStory(static options => options with { MergeBytes = 10_000 });
        story.Write("zz", new('x', 11_000));
        var gateway = new NodeId(1);
        story.Delay(Forever, message => (message is Message sent && sent.To == gateway)
            || (message is RangeReply { Outcome: RangeOutcome.IntentsWritten } && story.LeftRange.MergeGeneration == 0));
        story.Call(RightLeader, story.Right, new RangeOperation.Split(story.KeyOf("z"), new(9_000)));
        story.RunUntil(() => story.Host.NodeOf(RightLeader).Replicas[story.Right].Descriptor!.Merge is not null, "no merge is offered");
        var commit = Transact(story, gateway.Value, "a", "b", "y", "z");
        story.RunUntil(() => commit.Answer is not null, "the transaction does not end");
        Answers.Ok(commit.Answer!);
        Assert.All(["a", "b", "y", "z"], key => Assert.Equal("new", story.Read(key)));
    }

    [Fact]
    [ShowsPlantedBug(KeysByRange.BugForgetsOpenAttempt, "Expected: new Actual: old")]
    public void A_transaction_whose_answer_was_lost_before_a_split_succeeds()
    {
        // All intents are written. The new range of the long key then has too many bytes of intents, and rejects the repeated request.
        var story = new MergeStory(static options => options with { MergeAfterMicros = 0, IntentBytesMax = 1_000 });
        story.Delay(Forever, static message => message is RangeReply { Outcome: RangeOutcome.IntentsWritten });
        var commit = Transact(story, 1, "a", new('c', 2_000), "z");
        story.Host.RunFor(20);
        story.DelayNothing();
        story.Split(story.Left, "b");
        story.RunUntil(() => commit.Answer is not null, "the transaction does not end");
        Assert.Equal("new", story.Read("a"));
        Answers.Ok(commit.Answer!);
    }

    [Fact]
    [ShowsPlantedBug(ReadEvaluator.BugReadKeepsStart, "Item not found in collection")]
    public void A_scan_that_waits_during_a_merge_sees_all_absorbed_rows()
    {
        // The scan waits for the intent on "a", whose coordinator fails after the merge. It cannot find out that the other is missing.
        var story = new MergeStory();
        story.Delay(Forever, message => IntentsOf(message, story.Right) is not null
            || (message is RangeRequest { Operation: RangeOperation.FindIntents } find && find.Range == story.Right));
        Transact(story, 1, "a", "z");
        story.Host.RunFor(20);
        RangeOutcome? answer = null;
        var scan = new RangeOperation.Scan(TableKeys.Span(story.LeftRange.PartitionId), null, false, 10, 10_000);
        story.Host.Begin(async () =>
            answer = (await story.Host.Cluster.CallAsync(LeftLeader, story.Left, scan, TimeSpan.FromMinutes(1))).Outcome);
        story.Host.RunFor(1_500);
        story.Write("y", "new");
        story.Merge();
        story.Host.Crash([new(1)]);
        story.RunUntil(() => answer is not null, "the scan does not end");
        Assert.Contains(story.KeyOf("y"), Assert.IsType<RangeOutcome.Scanned>(answer).Rows.Select(static row => row.Key));
    }

    [Fact]
    [ShowsPlantedBug("merges.scan-ignores-new-keys", "Expected: 3 Actual: 2")]
    public void An_open_transaction_scans_the_newest_rows_of_an_absorbed_range()
    {
        var story = new MergeStory();
        story.Host.RunFor(1_500);
        story.Delay(Forever, static message => message is Message { To.Value: 1 });
        var id = Answers.Ok(story.Host.Ask(1, store => store.BeginTransactionAsync("geo", new(), Patient, CancellationToken.None))).Id;
        Step(new TransactionStep.Read([new(Table.Table, ScenarioHost.Key("a"))]));

        // The transaction may ignore versions of the left range above its leader's clock. The new row must lie above that clock too.
        var clock = story.Host.World.Observe(story.Host.NodeOf(MergeStory.LeftLeader).Clock.Peek);
        while (story.Write("z", "new", 2).WallMillis <= clock.WallMillis)
        {
            story.Host.RunFor(50);
        }

        story.Write("y", "new", 2);
        story.RunUntil(() => story.LeftRange.MergeGeneration > 0, "the ranges are not merged");
        var page = Step(new TransactionStep.Scan(Table.Table, new([], null, null, [], false, 100, null)));
        Assert.Equal(3, Assert.IsType<TransactionAnswer.Page>(page).Content.Rows.Length);

        TransactionAnswer Step(TransactionStep step) =>
            Answers.Ok(story.Host.Ask(1, store => store.StepTransactionAsync("geo", id, step, Patient, CancellationToken.None)));
    }

    private static RangeOperation.WriteIntents? IntentsOf(object message, RangeId range) =>
        message is RangeRequest request && request.Range == range ? request.Operation.Unwrapped as RangeOperation.WriteIntents : null;

    private static TransactionStory.Pending Transact(MergeStory story, int node, params string[] keys)
    {
        var pending = new TransactionStory.Pending();
        var request = new TransactionRequest(
            TransactionIsolation.Serializable, [], [],
            [.. keys.Select(static key => new TransactionWrite(Table.Table, ScenarioHost.Put(key, "new")))]);
        story.Host.Begin(async () =>
            pending.Answer = await story.Host.StoreOf(new(node))!.TransactAsync(Table.Database, request, Patient, CancellationToken.None));
        return pending;
    }
}
