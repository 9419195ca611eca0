using OrleansGeo.Localities;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Transactions;
using static OrleansGeo.Simulation.Scenarios.TransactionStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Requests that meet intents whose commit was announced, while the record of their transaction is only staged.</summary>
public sealed class AnnouncedCommitTests
{
    private const int Coordinator = 4;

    // A round trip to Europe and a round of consensus there. The cleanup of records would take seconds.
    private const int PromptMs = 100;

    private readonly TransactionStory _story = new(24);

    private ScenarioHost Host => _story.Host;

    [Theory]
    [InlineData("write")]
    [InlineData("transaction")]
    [InlineData("scan")]
    [ShowsPlantedBug(RowApplier.BugLeavesNoReceipt, "Expected: [1, 0, 7] Actual: [0, 0, 7]", "write")]
    [ShowsPlantedBug(RangeData.BugReplacesAnnounced, "Expected: [1, 0, 2] Actual: [0, 0, 2]", "transaction")]
    public void Recovery_commits_a_transaction_whose_intent_was_resolved_early(string next)
    {
        // The range of the record must not resolve its own intent early too, or nothing would need the recovery.
        var near = Host.LeaseholderOf(Near);
        _story.Lose(passing => passing.To == near && passing.Operation is RangeOperation.AnnounceCommit);
        var at = CommitWithoutCleanup();
        var other = new TransactionRequest(TransactionIsolation.Serializable, [], [], [new(Near.Table, PutOf("x", 1)), Add(Far, "k")]);
        var (expected, ms) = Host.Measure(long[] () => next switch
        {
            "write" when Ok(_story.Put(1, Far, "k", 7)).Version > at => [1, 0, 7],
            "transaction" when Ok(_story.Transact(1, other)).CommitTimestamp > at => [1, 0, 2],
            "scan" when ScanFar() == 1 => [1, 0, 1],
            _ => [],
        });
        Assert.InRange(ms, 0, PromptMs);

        // The receipt must outlast the memory of the range, and the version of the transaction.
        Host.Crash([new NodeId(Coordinator), Host.LeaseholderOf(Far)]);
        Host.RunUntil(() => _story.IntentsLeft() == 0, 20_000, "intents were left behind");
        Assert.Equal(expected, _story.Values(1).Values);
        Assert.Equal(1, Ok(Host.Read(1, Far, "k", new ReadBound.At(at))).Row["v"].AsInt64());
    }

    [Fact]
    [ShowsPlantedBug(RowApplier.BugReplaysBesideReceipt, "An item with the same key has already been added")]
    public void A_replica_applies_intents_again_after_it_has_stored_their_receipts()
    {
        _story.Lose(static passing => passing.Operation is RangeOperation.Finish);
        var request = AddOne("k", Near);
        var puts = Enumerable.Range(0, 40).Select(static i => new TransactionWrite(Far.Table, PutOf($"a{i}", 1)));
        Ok(_story.Transact(Coordinator, request with { Writes = [.. request.Writes, .. puts] }));
        Host.RunFor(PromptMs);
        Assert.Equal(1, ScanFar());

        // The sync of this write makes the receipts durable, but not the index up to which the log is applied.
        Ok(_story.Put(1, Far, "k", 7));
        Host.Crash(ScenarioHost.NodesOf("europe-west1"));
        Host.Restart(ScenarioHost.NodesOf("europe-west1"));
        _story.LoseNothing();

        Host.RunUntil(() => _story.IntentsLeft() == 0, 20_000, "intents were left behind");
        Host.RunFor(3_000);
        Assert.Equal([1, 0, 7], _story.Values(1).Values);
        Assert.Equal(1, ScanFar());
    }

    [Fact]
    public void Reads_of_keys_see_an_announced_commit_without_a_log_entry()
    {
        var at = CommitWithoutCleanup();
        var entries = Host.LogEndOf(Far);

        var ((values, versions), ms) = Host.Measure(() => _story.Values(1));

        Assert.Equal([1, 0, 1], values);
        Assert.Equal((at, at), (versions[0], versions[2]));
        Assert.InRange(ms, 0, 2 * PromptMs);
        Assert.Equal(at, Ok(Host.Read(1, Far, "k")).Version);
        Assert.Equal(0, Ok(Host.Read(1, Far, "k", new ReadBound.At(at.Previous))).Row["v"].AsInt64());
        Assert.Equal(entries, Host.LogEndOf(Far));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(AnnouncedCommits.BugKeepsUnawaited, "a committed row is closed again")]
    public void An_announced_commit_outlasts_its_leaseholder_while_its_record_is_unavailable()
    {
        CommitWithoutCleanup();
        Host.Crash(Host.RangeOf(Near).Configuration.Voters.Take(2));
        Host.RunFor(2_500);
        Host.Crash([Host.LeaseholderOf(Far)]);
        Host.RunFor(3_000);

        var read = Host.Read(Coordinator, Far, "k");

        Assert.True(read.IsOk, "a committed row is closed again");
        Assert.Equal(1, read.Value.Row["v"].AsInt64());
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(RangeData.BugAllPassAnnounced, "Expected: 1 Actual: 0")]
    public void A_read_of_many_keys_sees_an_announced_commit()
    {
        CommitWithoutCleanup();
        var keys = Enumerable.Range(0, 999).Select(static i => $"a{i}").Append("k").Select(ScenarioHost.Key).ToImmutableArray();

        var rows = Ok(Host.Ask(1, store => store.ReadRowsAsync(Far, keys, ReadBound.Strong, RequestOptions.Default, default)));

        Assert.Equal(1, rows.Items[^1]!.Row["v"].AsInt64());
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(AnnouncedCommits.BugKeepsClock, "a strong read is below the commit")]
    public void A_strong_read_sees_a_commit_that_is_ahead_of_its_range()
    {
        var range = new RangeCalls(Host, Near);
        Announce(range, DeleteOf(range), aheadMs: 400);

        var found = Assert.IsType<RangeOutcome.Found>(range.Call(new RangeOperation.Get([range.KeyOf("k")], null)));

        Assert.True(found.Values[0].Value is null, "a strong read is below the commit");
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(ReadEvaluator.BugRefreshPassesAnnounced, "Expected: [True, False, True] Actual: [True, True, True]")]
    public void A_refresh_fails_only_if_it_crosses_an_announced_commit()
    {
        var range = new RangeCalls(Host, Near);
        var at = Announce(range, DeleteOf(range), aheadMs: 5);
        var before = at.AddMillis(-100);

        Assert.Equal([true, false, true], [Holds(before, at.Previous), Holds(before, at), Holds(at, at.Next)]);

        bool Holds(HlcTimestamp from, HlcTimestamp to) =>
            range.Call(new RangeOperation.Refresh([range.KeyOf("k")], [], from, to, false, null))
                is RangeOutcome.ConditionChecked { Holds: true };
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(IntentTable.BugPassesCarried, "applies a request twice")]
    public void An_announced_intent_keeps_off_the_request_that_it_carries()
    {
        var range = new RangeCalls(Host, Near);
        var name = new RequestName([1, 2, 3], RowWrites.EmptyBodyHash, 60_000);
        var intents = DeleteOf(range) with { Requests = [name] };
        var at = Announce(range, intents, aheadMs: 0);

        var again = range.Send(new RangeOperation.Write(intents.Writes, name.Id, name.BodyHash, name.RetainMs, true));
        Host.RunFor(100);
        range.Call(RangeOperation.Finish.Resolve(intents.Transaction.Id, [range.KeyOf("k")], at));

        Assert.True(again() is RangeOutcome.Written { Replayed: true }, "the range applies a request twice");
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(AnnouncedCommits.BugCleanupWaits, "the intents wait for their own cleanup")]
    public void A_cleanup_does_not_wait_with_the_intents_that_carry_it()
    {
        var range = new RangeCalls(Host, Near);
        var first = DeleteOf(range);
        var at = Assert.IsType<RangeOutcome.IntentsWritten>(range.Call(first)).Timestamp;
        var cleanup = RangeOperation.Finish.Resolve(first.Transaction.Id, [range.KeyOf("k")], at);

        var second = range.Call(DeleteOf(range) with { Cleanup = cleanup });

        Assert.True(second is RangeOutcome.IntentsWritten { Cleaned: null }, "the intents wait for their own cleanup");
    }

    [Fact]
    [Long]
    public void Transactions_are_finished_although_the_writes_that_carry_their_cleanup_are_refused()
    {
        var refused = AddOne("k", Near, Far) with { Conditions = [Is(Near, "k", -1), Is(Far, "k", -1)] };
        Ok(_story.Transact(Coordinator, AddOne("k", Near, Far)));
        Assert.Equal(GeoErrorKind.PreconditionFailed, _story.Transact(Coordinator, refused).Error?.Kind);

        Host.RunUntil(() => _story.IntentsLeft() == 0, 900, "the coordinator has lost the cleanup");
        Assert.Equal([1, 0, 1], _story.Values(1).Values);
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(IntentResolver.BugWaitsForCarrier, "the cleanup has waited for its carrier")]
    public void A_transaction_does_not_wait_for_a_cleanup_that_its_other_part_has_not_delivered()
    {
        // The first part waits for the intent in Far. The second carries the commit of the record, and is refused.
        _story.Lose(static passing => passing.Operation is RangeOperation.AnnounceCommit);
        Ok(_story.Transact(Coordinator, AddOne("k", Near, Far)));
        var second = AddOne("k", Far) with { Conditions = [Is(Near, "x", -1)] };

        var (answer, ms) = Host.Measure(() => _story.Transact(Coordinator, second with { Writes = [.. second.Writes, Add(Near, "x")] }));

        Assert.True(ms < 1_000, "the cleanup has waited for its carrier");
        Assert.Equal(GeoErrorKind.PreconditionFailed, answer.Error?.Kind);
    }

    private static RangeOperation.WriteIntents DeleteOf(RangeCalls range) =>
        range.IntentsOf(range.Begin(range.KeyOf("k")), range.KeyOf("k"));

    private HlcTimestamp Announce(RangeCalls range, RangeOperation.WriteIntents intents, int aheadMs)
    {
        var at = Assert.IsType<RangeOutcome.IntentsWritten>(range.Call(intents)).Timestamp.AddMillis(aheadMs);
        range.Call(new RangeOperation.AnnounceCommit(intents.Transaction.Id, at, [Host.RangeOf(Near).Id]));
        return at;
    }

    // Adds 1 to the row "k" of Near, which has the record, and of Far.
    private HlcTimestamp CommitWithoutCleanup()
    {
        _story.Lose(static passing => passing is { From.Value: Coordinator, Operation: RangeOperation.Finish });
        var at = Ok(_story.Transact(Coordinator, AddOne("k", Near, Far))).CommitTimestamp;
        Host.RunFor(PromptMs);
        return at;
    }

    private long ScanFar() => Ok(Host.Ask(1, store => store.ScanAsync(
        Far, new([], null, null, [], false, 10, null), ReadBound.Strong, RequestOptions.Default, default))).Rows[0].Row["v"].AsInt64();
}
