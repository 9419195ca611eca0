using OrleansGeo.Hosting;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Transactions that conflict with each other, or run during a recovery, an election, a stale read or a split.</summary>
public sealed class TransactionStoryTests
{
    private const int Coordinator = 4;

    // Twice the time before a waiting transaction checks for a deadlock, plus round trips for reading, deciding and retrying. It is far
    // below the time after which a waiting transaction aborts another one regardless of age.
    private const long DeadlockEndsWithinMs = 1_500;

    private readonly TransactionStory _story = TransactionStory.WithZoneGoals(22);

    [Fact]
    [ShowsPlantedBug("transactions.nobody-gives-way", "Code = outcome-unknown")]
    public void Two_transactions_that_lock_rows_in_opposite_order_both_commit()
    {
        // Each transaction locks its local row immediately, and finds the other's intent across the ocean.
        var begin = _story.Host.World.NowMicros;
        var request = TransactionStory.AddOne("k", TransactionStory.Near, TransactionStory.Far);
        var near = _story.Begin(_story.Host.LeaseholderOf(TransactionStory.Near).Value, request);
        var far = _story.Begin(_story.Host.LeaseholderOf(TransactionStory.Far).Value, request);
        _story.Host.RunUntil(() => near.Answer is not null && far.Answer is not null, 10_000, "the transactions wait for each other");
        Assert.True(near.Answer!.IsOk, near.Answer.Error?.ToString());
        Assert.True(far.Answer!.IsOk, far.Answer.Error?.ToString());
        AssertValues([2, 0, 2], null);
        Assert.True(_story.Attempts.Count > 2, "the transactions did not conflict");
        Assert.InRange((Math.Max(near.EndedMicros, far.EndedMicros) - begin) / 1_000, 0, DeadlockEndsWithinMs);
    }

    [Fact]
    [ShowsPlantedBug("transactions.not-strict", "[0, 2]")]
    public void A_strict_read_sees_acknowledged_writes_in_order()
    {
        // The clock of the reader is ahead. It reads the local row immediately and the remote row later. Two writes happen in between, one
        // after the other.
        _story.Host.Cluster.JumpClock(new(Coordinator), 800);
        var read = _story.Begin(Coordinator, new(
            TransactionIsolation.Strict,
            [new(TransactionStory.Near.Table, ScenarioHost.Key("k")), new(TransactionStory.Far.Table, ScenarioHost.Key("k"))],
            [],
            []));
        _story.Host.RunFor(40);
        Assert.True(_story.Put(_story.Host.LeaseholderOf(TransactionStory.Near).Value, TransactionStory.Near, "k", 1).IsOk);
        Assert.True(_story.Put(_story.Host.LeaseholderOf(TransactionStory.Far).Value, TransactionStory.Far, "k", 2).IsOk);
        _story.Host.RunUntil(() => read.Answer is not null, 10_000, "the reader waits");
        Assert.Equal([1L, 2L], read.Answer!.Value!.Reads.Select(row => row!.Row["v"].AsInt64()));
    }

    [Fact]
    public void Recovery_commits_a_staged_transaction_when_it_finds_all_intents()
    {
        // The coordinator sleeps after it has sent all intents.
        PauseAfterIntents(4_000);
        var pending = _story.Begin(Coordinator, TransactionStory.AddOne("k", TransactionStory.Tables), "once", 15_000);
        _story.Host.RunFor(500);
        var other = _story.Transact(1, TransactionStory.AddOne("k", TransactionStory.Tables), timeoutMs: 10_000);
        Assert.True(other.IsOk, other.Error?.ToString());
        Assert.Null(pending.Answer);
        _story.Host.RunUntil(() => pending.Answer is not null, 10_000, "the coordinator did not answer");
        Assert.True(pending.Answer!.IsOk, pending.Answer.Error?.ToString());
        Assert.True(pending.Answer.Value.CommitTimestamp < other.Value.CommitTimestamp);
        AssertValues([2, 2, 2], other.Value.CommitTimestamp);
        Assert.Equal(2, _story.Attempts.Count);
    }

    [Fact]
    public void A_strong_scan_sees_commits_with_timestamps_ahead_of_its_ranges()
    {
        // The commit timestamp comes from a clock that is ahead, near the coordinator and an ocean away from the other range that the
        // transaction writes. That range does not learn the timestamp.
        var host = _story.Host;
        Assert.True(_story.Put(1, TransactionStory.Near, "x", 0).IsOk);
        Assert.True(host.Ask(1, store => store.SplitRangeAsync(
            host.RangeOf(TransactionStory.Near).Id.Value, ScenarioHost.Key("m"), RequestOptions.Default, CancellationToken.None)).IsOk);
        _story.CommitAhead(i =>
        {
            var page = host.Ask(1, store => store.ScanAsync(
                TransactionStory.Near, new([], null, null, [], false, 10, null), ReadBound.Strong, RequestOptions.Default,
                CancellationToken.None));
            Assert.Equal([0L, i], page.Value!.Rows.Select(row => row.Row["v"].AsInt64()));
        });
    }

    [Theory]
    [InlineData("far", false)]
    [InlineData("far", true)]
    [InlineData("near", false)]
    [InlineData("near", true)]
    [ShowsPlantedBug("transactions.stages-aborted", "Expected: [2, 2, 2] Actual: [2, 1, 1]", "near", true)]
    public void A_transaction_is_retried_when_recovery_misses_one_of_its_intents(string table, bool knowsOtherIntents)
    {
        // Recovery finds the staged record and refutes it, or it finds no record and aborts the transaction before the staged record
        // arrives. A coordinator that is paused before the other ranges have answered sends all intents again.
        var late = _story.Host.RangeOf(new("geo", table)).Id;
        if (!knowsOtherIntents)
        {
            PauseAfterIntents(4_000);
        }

        _story.Lose(
            passing => passing.From.Value == Coordinator && passing.Range == late && passing.Operation is RangeOperation.WriteIntents);
        var pending = _story.Begin(Coordinator, TransactionStory.AddOne("k", TransactionStory.Tables), "once", 20_000);
        _story.Host.RunFor(500);
        _story.Host.Cluster.Pause(new(Coordinator), 3_500_000);
        var other = _story.Transact(1, TransactionStory.AddOne("k", TransactionStory.Tables), timeoutMs: 10_000);
        Assert.True(other.IsOk, other.Error?.ToString());
        _story.LoseNothing();
        _story.Host.RunUntil(() => pending.Answer is not null, 15_000, "the coordinator did not answer");
        Assert.True(pending.Answer!.IsOk, pending.Answer.Error?.ToString());
        Assert.True(pending.Answer.Value.CommitTimestamp > other.Value.CommitTimestamp);
        AssertValues([2, 2, 2], pending.Answer.Value.CommitTimestamp);
        Assert.Equal(3, _story.Attempts.Count);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(7)]
    [ShowsPlantedBug("transactions.no-refresh", "Expected: PreconditionFailed Actual: null", 7)]
    [ShowsPlantedBug("transactions.stages-moved", "Expected: PreconditionFailed Actual: null", 7)]
    public void A_transaction_checks_its_condition_again_when_the_row_was_overwritten(long overtaking)
    {
        // After the condition was read and before the intents arrive, its row is written, and another row that the transaction writes is
        // read. Therefore the intents get later timestamps than requested.
        _story.Once(Looked, () => _story.Host.Begin(async () =>
        {
            await _story.Host.StoreOf(new(1))!.WriteRowAsync(
                TransactionStory.Near, TransactionStory.PutOf("c", overtaking), RequestOptions.Default, CancellationToken.None);
            await _story.Host.StoreOf(new(1))!.ReadRowAsync(
                TransactionStory.Wide, ScenarioHost.Key("k"), ReadBound.Strong, RequestOptions.Default, CancellationToken.None);
        }));
        Assert.True(_story.Put(1, TransactionStory.Near, "c", 0).IsOk);
        var request = TransactionStory.AddOne("k", TransactionStory.Wide, TransactionStory.Far) with
        {
            Conditions = [TransactionStory.Is(TransactionStory.Near, "c", 0)],
        };
        var result = _story.Transact(Coordinator, request);
        if (overtaking == 0)
        {
            Assert.True(result.IsOk, result.Error?.ToString());
            AssertValues([0, 1, 1], null);
            Assert.Equal(2, _story.Attempts.Count);
        }
        else
        {
            Assert.Equal(GeoErrorKind.PreconditionFailed, result.Error?.Kind);
            AssertValues([0, 0, 0], null);
        }
    }

    [Fact]
    public void A_transaction_with_a_failed_condition_stays_refused_when_repeated()
    {
        // The range of the first row records the request, while another range refuses.
        var request = TransactionStory.AddOne("k", TransactionStory.Near, TransactionStory.Far) with
        {
            Conditions = [TransactionStory.Is(TransactionStory.Far, "k", 7)],
        };
        Assert.Equal(GeoErrorKind.PreconditionFailed, _story.Transact(Coordinator, request, "once").Error?.Kind);
        Assert.Single(_story.Attempts);
        Assert.True(_story.Put(1, TransactionStory.Far, "k", 7).IsOk);
        Assert.Equal(GeoErrorKind.PreconditionFailed, _story.Transact(1, request, "once").Error?.Kind);
        AssertValues([0, 0, 7], null);
    }

    private static bool Looked(TransactionStory.Passing passing) =>
        passing.To.Value == Coordinator && passing.Outcome is RangeOutcome.TransactionalRows;

    [Fact]
    public void A_new_leader_knows_a_staged_transaction_of_its_crashed_predecessor()
    {
        var near = _story.Host.LeaseholderOf(TransactionStory.Near);
        _story.Lose(passing => passing.From == near && passing.Outcome is RangeOutcome.IntentsWritten);
        _story.Once(passing => passing.From == near && passing.Outcome is RangeOutcome.IntentsWritten, () => _story.Host.Crash([near]));
        var (result, ms) = _story.Host.Measure(
            () => _story.Transact(Coordinator, TransactionStory.AddOne("k", TransactionStory.Tables), timeoutMs: 10_000));
        Assert.True(result.IsOk, result.Error?.ToString());
        Assert.InRange(ms, 0, 5_000);
        Assert.NotEqual(near, _story.Host.LeaseholderOf(TransactionStory.Near));
        AssertValues([1, 1, 1], result.Value.CommitTimestamp);
        Assert.Single(_story.Attempts);
    }

    [Fact]
    [ShowsPlantedBug("transactions.new-leader-forgets-reads", "the write is below an earlier read")]
    public void A_new_leader_writes_no_intent_below_reads_of_its_predecessor()
    {
        // The intent has the old timestamp of its transaction when it reaches a new leader that has served no reads. Timestamps are closed
        // late.
        var story = new TransactionStory(25, static options => options with { ClosedTargetMs = 60_000 });
        var near = story.Host.RangeOf(TransactionStory.Near).Id;
        var old = story.Host.LeaseholderOf(TransactionStory.Near);
        RangeOperation? intents = null;
        story.Lose(passing =>
        {
            var isIts = passing.From.Value == Coordinator && passing.Range == near && passing.Operation is RangeOperation.WriteIntents;
            intents ??= isIts ? passing.Operation : null;
            return isIts;
        });
        var pending = story.Begin(
            Coordinator, TransactionStory.AddOne("k", TransactionStory.Near, TransactionStory.Far), null, 20_000);
        story.Host.RunFor(300);
        var node = ScenarioHost.NodesOf(ScenarioHost.Home).First(home => home != old).Value;
        var read = story.Host.Read(node, TransactionStory.Near, "k");
        Assert.Equal(0, read.Value?.Row["v"].AsInt64());
        story.Host.Crash([old]);
        story.Host.RunUntil(
            () => story.Host.LeaseholderOf(TransactionStory.Near) is { IsSome: true } now && now != old, 10_000, "no leader was elected");
        story.Deliver(TransactionStory.Near, intents!);
        story.LoseNothing();
        story.Host.RunUntil(() => pending.Answer is not null, 20_000, "no answer");
        Assert.True(pending.Answer!.IsOk, pending.Answer.Error?.ToString());
        Assert.True(pending.Answer.Value.CommitTimestamp > read.Meta.ReadTimestamp, "the write is below an earlier read");
    }

    [Fact]
    [ShowsPlantedBug("transactions.no-fence", "Expected: [1, 1, 1] Actual: [0, 0, 0]")]
    public void An_intent_that_recovery_did_not_find_cannot_be_written_later()
    {
        // Timestamps are closed so late that only the effect of the recovery keeps the late intent above the timestamp at which recovery
        // looked for it.
        var story = TransactionStory.WithZoneGoals(24, static options => options with { ClosedTargetMs = 60_000 });
        var near = story.Host.RangeOf(TransactionStory.Near).Id;
        RangeOperation.WriteIntents? intents = null;
        var looked = false;
        story.Lose(passing =>
        {
            var isIts = passing.From.Value == Coordinator && passing.Range == near && passing.Operation is RangeOperation.WriteIntents;
            intents ??= isIts ? (RangeOperation.WriteIntents?)passing.Operation : null;
            return isIts && !looked;
        });
        story.Lose(static passing => passing.From.Value == Coordinator
            && passing.Operation is RangeOperation.UpdateTransactionRecord or RangeOperation.Finish or RangeOperation.AnnounceCommit);
        var pending = story.Begin(
            Coordinator, TransactionStory.AddOne("k", TransactionStory.Far, TransactionStory.Wide, TransactionStory.Near), null, 40_000);
        story.Host.RunFor(300);

        // Recovery looks for the intent and does not find it. Then the intent arrives, and after it the result of the recovery.
        story.Deliver(TransactionStory.Near, new RangeOperation.FindIntents([intents!.Writes[0].Key], intents.Transaction.Id, intents.At));
        looked = true;
        var steps = 0;
        story.Host.RunUntil(() => pending.Answer is not null || ++steps > 60, 10_000, "the wait did not end");
        var refute = new RangeOperation.UpdateTransactionRecord(
            intents.Transaction, TransactionVerdict.RefuteStaged, intents.At, [], RequestName.None);
        story.Deliver(TransactionStory.Far, refute);
        story.LoseNothing();
        story.Host.RunUntil(() => pending.Answer is not null, 30_000, "no answer");
        Assert.True(pending.Answer!.IsOk, pending.Answer.Error?.ToString());
        Assert.Equal([1, 1, 1], story.Values(1).Values);
    }

    [Fact]
    [ShowsPlantedBug("transactions.lays-twice", "known.Timestamp <= at")]
    public void Late_duplicates_of_all_messages_of_a_transaction_change_nothing()
    {
        var late = new List<(RangeId Range, RangeOperation Operation)>();
        _story.Lose(passing =>
        {
            if (passing.From.Value == Coordinator
                && passing.Operation is RangeOperation.WriteIntents or RangeOperation.UpdateTransactionRecord or RangeOperation.Finish)
            {
                late.Add((passing.Range!.Value, passing.Operation));
            }

            return false;
        });
        var made = _story.Transact(Coordinator, TransactionStory.AddOne("k", TransactionStory.Tables));
        Assert.True(made.IsOk, made.Error?.ToString());
        _story.Host.RunFor(3_000);
        Assert.Equal(0, _story.IntentsLeft());
        Assert.True(late.Count >= 5, $"{late.Count} messages");
        for (var times = 0; times < 2; times++)
        {
            foreach (var (range, operation) in late.ToArray())
            {
                _story.Deliver(TransactionStory.Tables.Single(table => _story.Host.RangeOf(table).Id == range), operation);
            }

            late.Reverse();
        }

        _story.Host.RunFor(3_000);
        AssertValues([1, 1, 1], made.Value.CommitTimestamp);
        Assert.Equal(0, _story.IntentsLeft());
    }

    [Fact]
    public void An_intent_does_not_block_stale_reads_in_another_region()
    {
        // The transaction is undecided for seconds: its coordinator sleeps, and no node that could decide reaches the range of its other
        // intents.
        PauseAfterIntents(10_000);
        _story.Begin(Coordinator, TransactionStory.AddOne("k", TransactionStory.Tables));
        _story.Host.RunFor(200);
        _story.Host.Cluster.Network.Partition(WanSide.Regions("europe-west1"), CutDirection.Both);
        var (served, fresh) = (0, 0);
        for (var i = 0; i < 40; i++)
        {
            foreach (var table in TransactionStory.Tables)
            {
                foreach (var node in (int[])[7, 8, 2])
                {
                    var (read, ms) = _story.Host.Measure(
                        () => _story.Host.Read(node, table, "k", new ReadBound.Exact(600, LocalOnly: true)));
                    Assert.InRange(ms, 0, 20);
                    Assert.True(read.IsOk || read.Error.Code == "too-fresh", read.Error?.ToString());
                    Assert.True(!read.IsOk || read.Value.Row["v"].AsInt64() == 0 || read.Meta.ReadTimestamp >= read.Value.Version);
                    served += read.IsOk ? 1 : 0;
                    fresh += read.IsOk ? 0 : 1;
                }
            }

            foreach (var node in (int[])[1, 2, 3, 8])
            {
                // With a longer bound, a node with a replica returns the version below the intent.
                var bound = new ReadBound.Bounded(20_000, LocalOnly: true);
                var (older, ms) = _story.Host.Measure(() => _story.Host.Read(node, TransactionStory.Wide, "k", bound));
                Assert.True(older.IsOk, older.Error?.ToString());
                Assert.InRange(ms, 0, 20);
            }

            _story.Host.RunFor(100);
        }

        // Timestamps that were resolved before the intents stay readable as long as the bound allows them.
        Assert.True(served > 0 && fresh > 0, $"{served} served, {fresh} too fresh");
        var bounded = _story.Host.Read(7, TransactionStory.Wide, "k", new ReadBound.Bounded(20_000, LocalOnly: true));
        var replicas = ((int[])[7, 8, 9]).Select(
            node => $"n{node}: {_story.Host.NodeOf(new(node)).LocalReplica(_story.Host.RangeOf(TransactionStory.Wide).Id)}");
        Assert.True(bounded.IsOk, $"{bounded.Error} {string.Join("; ", replicas)}, {served} served, {fresh} too fresh");
    }

    [Fact]
    [ShowsPlantedBug("transactions.forgotten-on-split", "Expected: [1, 1, 1] Actual: [0, 0, 0]")]
    public void A_split_moves_the_record_and_intents_of_a_staged_transaction()
    {
        // The anchor row is in the right half, so the record and the intents of the transaction belong there too.
        var near = _story.Host.RangeOf(TransactionStory.Near).Id;
        _story.Lose(static passing => passing.From.Value == Coordinator
            && passing.Operation is RangeOperation.UpdateTransactionRecord or RangeOperation.Finish or RangeOperation.AnnounceCommit);
        var request = TransactionStory.AddOne("k", TransactionStory.Tables);
        var made = _story.Transact(Coordinator, request, "once");
        Assert.True(made.IsOk, made.Error?.ToString());
        Assert.True(_story.IntentsLeft() > 0);
        Split(near.Value, "j");
        Assert.NotEqual(0, _story.IntentsLeft());
        _story.LoseNothing();
        AssertValues([1, 1, 1], made.Value.CommitTimestamp);
        Assert.Equal(made.Value.CommitTimestamp, _story.Transact(7, request, "once").Value?.CommitTimestamp);
        _story.Host.RunUntil(() => _story.IntentsLeft() == 0, 10_000, "intents were left behind");
        AssertValues([1, 1, 1], made.Value.CommitTimestamp);
    }

    [Fact]
    public void A_repeated_transaction_is_executed_once_after_a_split()
    {
        var request = TransactionStory.AddOne("k", TransactionStory.Tables);
        var made = _story.Transact(Coordinator, request, "once");
        Assert.True(made.IsOk, made.Error?.ToString());
        _story.Host.RunFor(2_000);
        Split(_story.Host.RangeOf(TransactionStory.Near).Id.Value, "j");
        var again = _story.Transact(8, request, "once");
        Assert.Equal(made.Value.CommitTimestamp, again.Value?.CommitTimestamp);
        Assert.Equal(made.Value.Writes.Select(write => write.Created), again.Value!.Writes.Select(write => write.Created));
        AssertValues([1, 1, 1], made.Value.CommitTimestamp);
        Assert.Equal(
            GeoErrorKind.IdempotencyMismatch,
            _story.Transact(5, TransactionStory.AddOne("k", TransactionStory.Near, TransactionStory.Far), "once").Error?.Kind);
    }

    [Fact]
    public void An_acknowledged_transaction_is_visible_after_its_anchor_table_was_dropped()
    {
        _story.LockNear(Coordinator);
        var dropped = _story.Host.Ask(
            1, store => store.PurgeTableAsync(TransactionStory.Near, new(TimeSpan.FromSeconds(10)), CancellationToken.None));
        Assert.True(dropped.IsOk, dropped.Error?.ToString());
        _story.LoseNothing();
        _story.Host.RunFor(15_000);
        var read = _story.Host.Read(7, TransactionStory.Far, "k", options: new(TimeSpan.FromSeconds(20)));
        Assert.True(read.IsOk, read.Error?.ToString());
        Assert.Equal(1, read.Value.Row["v"].AsInt64());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [ShowsPlantedBug("dropping.goes-unfinished", "Expected: 1 Actual: 0", false)]
    public void A_transaction_ends_when_its_anchor_table_and_its_coordinator_are_gone(bool isCrashedFirst)
    {
        _story.LockNear(Coordinator);
        _story.Lose(static passing => passing.Operation is RangeOperation.Finish);

        // The other range cannot ask for the outcome either.
        var (near, far) = (_story.Host.RangeOf(TransactionStory.Near).Id, _story.Host.LeaseholderOf(TransactionStory.Far));
        _story.Lose(passing => passing.From == far && passing.Range == near && passing.Operation is not RangeOperation.Fence);
        if (isCrashedFirst)
        {
            _story.Host.Crash([new(Coordinator)]);
        }

        var dropped = _story.Host.Ask(
            1, store => store.PurgeTableAsync(TransactionStory.Near, new(TimeSpan.FromSeconds(10)), CancellationToken.None));
        Assert.True(dropped.IsOk, dropped.Error?.ToString());
        if (!isCrashedFirst)
        {
            _story.Host.Crash([new(Coordinator)]);
        }

        // The ranges of the table could be removed before their transactions are finished.
        _story.Host.RunFor(RemovedTable.GraceMs + 5_000);
        _story.LoseNothing();

        // The transaction was acknowledged, so its write must be visible.
        var read = _story.Host.Read(7, TransactionStory.Far, "k", options: new(TimeSpan.FromSeconds(10)));
        Assert.True(read.IsOk, read.Error?.ToString());
        Assert.Equal(1, read.Value.Row["v"].AsInt64());
    }

    [Fact]
    public void A_dropped_table_keeps_its_transaction_records_while_it_is_unreachable()
    {
        _story.LockNear(Coordinator);
        _story.Lose(
            static passing => passing.Operation is RangeOperation.Fence or RangeOperation.UpdateTransactionRecord or RangeOperation.Finish);
        _story.Host.Crash([new(Coordinator)]);
        var near = _story.Host.RangeOf(TransactionStory.Near).Id.Value;
        var next = $"{ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != _story.Host.LeaseholderOf(TransactionStory.Near))}";
        var options = new RequestOptions(TimeSpan.FromSeconds(10));
        Assert.True(_story.Host.Ask(1, store => store.TransferLeaderAsync(near, next, options, CancellationToken.None)).IsOk);
        Assert.True(_story.Host.Ask(1, store => store.PurgeTableAsync(TransactionStory.Near, options, CancellationToken.None)).IsOk);
        _story.Host.RunFor(400_000);
        _story.LoseNothing();
        var read = _story.Host.Read(7, TransactionStory.Far, "k", options: options);
        Assert.True(read.IsOk, read.Error?.ToString());
        Assert.Equal(1, read.Value.Row["v"].AsInt64());
    }

    [Fact]
    public void A_transaction_without_coordinator_ends_after_a_written_table_was_dropped()
    {
        _story.LockNear(Coordinator);
        _story.Host.Crash([new(Coordinator)]);
        var dropped = _story.Host.Ask(
            1, store => store.PurgeTableAsync(TransactionStory.Far, new(TimeSpan.FromSeconds(10)), CancellationToken.None));
        Assert.True(dropped.IsOk, dropped.Error?.ToString());
        _story.Host.RunFor(15_000);
        var read = _story.Host.Read(7, TransactionStory.Near, "k", options: new(TimeSpan.FromSeconds(20)));
        Assert.True(read.IsOk, read.Error?.ToString());
        Assert.Equal(1, read.Value.Row["v"].AsInt64());
        var near = _story.Host.NodeOf(_story.Host.LeaseholderOf(TransactionStory.Near))
            .Replicas[_story.Host.RangeOf(TransactionStory.Near).Id];
        Assert.Equal((0, 0, true), (near.Data.Intents.Count, near.Data.Records.Count, near.Sequencer.IsIdle));
    }

    private void PauseAfterIntents(int ms)
    {
        var intents = 0;
        _story.Once(
            passing =>
                passing is { Operation: RangeOperation.WriteIntents, From.Value: Coordinator }
                && ++intents == TransactionStory.Tables.Count,
            () => _story.Host.Cluster.Pause(new(Coordinator), ms * 1_000L));
    }

    private void Split(long range, string at)
    {
        var split = _story.Host.Ask(1, store => store.SplitRangeAsync(
            range, ScenarioHost.Key(at), new(TimeSpan.FromSeconds(10)), CancellationToken.None));
        Assert.True(split.IsOk, split.Error?.ToString());
    }

    private void AssertValues(long[] expected, HlcTimestamp? version)
    {
        foreach (var node in (int[])[1, 6, 9])
        {
            var (values, versions) = _story.Values(node);
            Assert.Equal(expected, values);
            Assert.True(version is null || versions.All(found => found == version), $"{version} and {string.Join(' ', versions)}");
        }
    }
}
