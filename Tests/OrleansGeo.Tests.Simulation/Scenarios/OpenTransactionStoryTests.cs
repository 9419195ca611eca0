using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Interactive transactions in virtual time: conflicts, lost nodes and costs.</summary>
public sealed class OpenTransactionStoryTests
{
    private const int West = 4;
    private readonly TransactionStory _story = new(31, options => options with { HousekeepingMicros = 600_000_000 });

    private string Begin(int node, TransactionBegin? begin = null) => Expect(_story.Host.Ask(
        node, store => store.BeginTransactionAsync("geo", begin ?? new(), RequestOptions.Default, CancellationToken.None))).Id;

    private GeoResult<TransactionAnswer> Step(int node, string id, TransactionStep step, int timeoutMs = 5_000) => _story.Host.Ask(
        node,
        store => store.StepTransactionAsync("geo", id, step, new(TimeSpan.FromMilliseconds(timeoutMs)), CancellationToken.None));

    private static TransactionStep.Read Read(params TableRef[] tables) =>
        new([.. tables.Select(table => new TransactionRead(table.Table, ScenarioHost.Key("k")))]);

    private static TransactionStep.Write Add(params TableRef[] tables) =>
        new([.. tables.Select(table => TransactionStory.Add(table, "k"))]);

    private static TransactionStep.Scan Scan(TableRef table) => new(table.Table, new([], null, null, [], false, 100, null));

    private static long[] Values(GeoResult<TransactionAnswer> answer) =>
        [.. ((TransactionAnswer.Rows)Expect(answer)).Items.Select(row => row!.Row["v"].AsInt64())];

    private static T Expect<T>(GeoResult<T> result)
        where T : class
    {
        Assert.True(result.IsOk, result.Error?.ToString());
        return result.Value;
    }

    [Fact]
    public void A_transaction_can_be_continued_through_any_node()
    {
        var id = Begin(West);
        Assert.Equal([0, 0], Values(Step(1, id, Read(TransactionStory.Near, TransactionStory.Far))));
        Expect(Step(7, id, Add(TransactionStory.Near, TransactionStory.Far, TransactionStory.Wide)));
        Assert.Equal([1, 1], Values(Step(2, id, Read(TransactionStory.Near, TransactionStory.Far))));
        var done = Assert.IsType<TransactionAnswer.Committed>(Expect(Step(8, id, new TransactionStep.Commit())));
        Assert.Equal(3, done.Result.Writes.Length);
        Assert.Equal([1, 1, 1], _story.Values(3).Values);
        var again = Assert.IsType<TransactionAnswer.Committed>(Expect(Step(1, id, new TransactionStep.Commit())));
        Assert.Equal(done.Result.CommitTimestamp, again.Result.CommitTimestamp);
    }

    [Fact]
    public void A_draining_node_opens_new_transactions_on_another_node()
    {
        var before = Begin(West);
        _story.Host.Cluster.Cluster.Nodes[new(West)].Scheduler!.Post(
            static state => ((Node)state!).Drain(), _story.Host.NodeOf(new(West)));
        _story.Host.RunFor(1_000);
        var begun = Expect(_story.Host.Ask(
            West, store => store.BeginTransactionAsync("geo", new(), RequestOptions.Default, CancellationToken.None)));
        Assert.Contains(begun.Node, (string[])["n5", "n6"]);
        Expect(Step(West, begun.Id, Add(TransactionStory.Near, TransactionStory.Far)));

        // Transactions that began earlier continue as long as the node runs.
        Assert.Equal([0], Values(Step(1, before, Read(TransactionStory.Near))));
        _story.Host.Crash([new(West)]);
        Assert.IsType<TransactionAnswer.Committed>(Expect(Step(1, begun.Id, new TransactionStep.Commit())));
    }

    [Fact]
    public void A_node_at_its_memory_limit_accepts_only_steps_that_end_transactions()
    {
        var story = new TransactionStory(32, static options => options with { OpenTransactionBytesMax = 1_250 });
        GeoResult<TransactionAnswer> Step(string id, TransactionStep step) => story.Host.Ask(
            West, store => store.StepTransactionAsync("geo", id, step, RequestOptions.Default, CancellationToken.None));
        GeoResult<TransactionBegun> Begin() => story.Host.Ask(
            West, store => store.BeginTransactionAsync("geo", new(), RequestOptions.Default, CancellationToken.None));

        var (one, two) = (Expect(Begin()).Id, Expect(Begin()).Id);
        Expect(Step(one, Add(TransactionStory.Near)));
        Assert.Equal(GeoErrorKind.Overloaded, Begin().Error?.Kind);
        Assert.Equal(GeoErrorKind.Overloaded, Step(one, Add(TransactionStory.Far)).Error?.Kind);
        Assert.Equal(GeoErrorKind.Overloaded, Step(two, Read(TransactionStory.Far)).Error?.Kind);
        Expect(Step(one, new TransactionStep.Savepoint("here")));
        Assert.IsType<TransactionAnswer.Committed>(Expect(Step(one, new TransactionStep.Commit())));
        Expect(Step(two, Read(TransactionStory.Far)));
        Expect(Step(two, new TransactionStep.Rollback()));
        Expect(Begin());
    }

    [Fact]
    public void Transactions_of_a_crashed_node_are_lost_and_leave_no_intents()
    {
        var (id, other) = (Begin(West), Begin(West));
        Expect(Step(1, id, Add(TransactionStory.Near, TransactionStory.Far)));
        Expect(Step(1, other, Add(TransactionStory.Near, TransactionStory.Far)));
        _story.Host.Crash([new(West)]);
        var unsettled = Step(1, id, Read(TransactionStory.Near), timeoutMs: 500);
        Assert.Equal(GeoErrorKind.DeadlineExceeded, unsettled.Error?.Kind);
        _story.Host.RunFor(3_000);
        foreach (var step in (TransactionStep[])[Read(TransactionStory.Near), new TransactionStep.Commit(), new TransactionStep.Rollback()])
        {
            var lost = Step(1, id, step);
            Assert.Equal((GeoErrorKind.Conflict, "transaction-lost"), (lost.Error!.Kind, lost.Error.Code));
            Assert.Equal("n4", lost.Error.Facts!["node"]);
        }

        // No lock is left, and the restarted node does not know the transactions.
        Assert.True(_story.Transact(1, TransactionStory.AddOne("k", TransactionStory.Tables)).IsOk);
        _story.Host.Restart([new(West)]);
        _story.Host.AwaitReady();
        foreach (var node in (int[])[1, West])
        {
            Assert.Equal("transaction-lost", Step(node, other, new TransactionStep.Commit()).Error?.Code);
        }

        Assert.Equal([1, 1, 1], _story.Values(West).Values);
    }

    [Fact]
    public void A_commit_with_an_unknown_outcome_is_executed_once_when_repeated()
    {
        // Every answer to the intent writes is lost until the client has given up.
        var id = Begin(West);
        Expect(Step(West, id, Add(TransactionStory.Near, TransactionStory.Far)));
        _story.Lose(passing => passing.To.Value == West && passing.Outcome is RangeOutcome.IntentsWritten or RangeOutcome.CurrentRecord);
        var unknown = Step(West, id, new TransactionStep.Commit(), timeoutMs: 1_000);
        Assert.Equal(GeoErrorKind.OutcomeUnknown, unknown.Error?.Kind);
        Assert.Equal("transaction-in-doubt", Step(West, id, new TransactionStep.Rollback()).Error?.Code);
        Assert.Equal("transaction-in-doubt", Step(1, id, Read(TransactionStory.Near)).Error?.Code);
        _story.LoseNothing();
        var done = Assert.IsType<TransactionAnswer.Committed>(Expect(Step(1, id, new TransactionStep.Commit(), timeoutMs: 10_000)));
        var (values, versions) = _story.Values(1);
        Assert.Equal([1, 0, 1], values);
        Assert.Equal(done.Result.CommitTimestamp, versions[0]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_commit_that_is_repeated_after_a_table_changed_gets_its_true_outcome(bool isCommitted)
    {
        var id = Begin(West);
        Expect(Step(West, id, Scan(TransactionStory.Near)));
        Expect(Step(West, id, new TransactionStep.Write([new("far", TransactionStory.PutOf("other", 1))])));
        _story.Host.RunFor(1_000);
        _story.Lose(passing => passing.To.Value == West && passing.Outcome is RangeOutcome.IntentsWritten or RangeOutcome.CurrentRecord
            || (!isCommitted && passing.Operation is RangeOperation.Versioned { Operation: RangeOperation.WriteIntents }));
        Assert.Equal(GeoErrorKind.OutcomeUnknown, Step(West, id, new TransactionStep.Commit(), timeoutMs: 1_000).Error?.Kind);
        _story.LoseNothing();
        var change = new TableChange([new("note", DatumType.String)]);
        Expect(_story.Host.Ask(1, store => store.ChangeTableAsync(TransactionStory.Near, change, RequestOptions.Default, default)));
        Assert.Equal(isCommitted ? null : "transaction-conflict", Step(West, id, new TransactionStep.Commit()).Error?.Code);
        Assert.Equal(isCommitted, _story.Host.Read(1, TransactionStory.Far, "other").IsOk);
    }

    [Fact]
    public void A_commit_stays_in_doubt_when_its_repetition_fails()
    {
        var id = Begin(West);
        Expect(Step(West, id, Scan(TransactionStory.Near)));
        Expect(Step(West, id, new TransactionStep.Write([new("far", TransactionStory.PutOf("other", 1))])));
        _story.Host.RunFor(1_000);
        _story.Lose(passing => passing.To.Value == West && passing.Outcome is RangeOutcome.IntentsWritten or RangeOutcome.CurrentRecord);
        Assert.Equal(GeoErrorKind.OutcomeUnknown, Step(West, id, new TransactionStep.Commit(), timeoutMs: 1_000).Error?.Kind);
        _story.Lose(passing => passing.From.Value == West);
        Assert.Equal(GeoErrorKind.DeadlineExceeded, Step(West, id, new TransactionStep.Commit(), timeoutMs: 1_000).Error?.Kind);
        Assert.Equal("transaction-in-doubt", Step(West, id, new TransactionStep.Rollback()).Error?.Code);
    }

    [Fact]
    public void A_strict_commit_after_a_scan_is_found_when_repeated()
    {
        // This commit stages no record. Its request id is found only when it would commit again.
        var id = Begin(West, new(TransactionIsolation.Strict));
        Expect(Step(West, id, Scan(TransactionStory.Near)));
        Expect(Step(West, id, new TransactionStep.Write([new("far", TransactionStory.PutOf("other", 1))])));
        _story.Lose(passing => passing.To.Value == West && passing.Outcome is RangeOutcome.CurrentRecord);
        Assert.Equal(GeoErrorKind.OutcomeUnknown, Step(West, id, new TransactionStep.Commit(), timeoutMs: 1_500).Error?.Kind);
        _story.LoseNothing();
        var version = _story.Host.Read(1, TransactionStory.Far, "other").Value!.Version;
        var done = Assert.IsType<TransactionAnswer.Committed>(Expect(Step(1, id, new TransactionStep.Commit())));
        Assert.Equal(version, done.Result.CommitTimestamp);
        Assert.Equal(version, _story.Host.Read(1, TransactionStory.Far, "other").Value!.Version);
    }

    [Fact]
    public void A_strict_commit_is_reported_although_its_first_answer_was_lost()
    {
        var id = Begin(West, new(TransactionIsolation.Strict));
        Expect(Step(West, id, Scan(TransactionStory.Near)));
        Expect(Step(West, id, new TransactionStep.Write([new("far", TransactionStory.PutOf("other", 1))])));
        var lost = 0;
        _story.Lose(passing => passing.To.Value == West && passing.Outcome is RangeOutcome.CurrentRecord && lost++ == 0);
        var done = Assert.IsType<TransactionAnswer.Committed>(Expect(Step(West, id, new TransactionStep.Commit())));
        Assert.Equal(done.Result.CommitTimestamp, _story.Host.Read(1, TransactionStory.Far, "other").Value!.Version);
        Assert.True(lost > 0);
    }

    [Fact]
    public void A_commit_at_a_read_timestamp_is_found_without_its_record()
    {
        // The commit timestamp is the time of the read, and the attempt began later.
        var id = Begin(West);
        Expect(Step(West, id, Read(TransactionStory.Near)));
        Expect(Step(West, id, new TransactionStep.Write([new("far", TransactionStory.PutOf("other", 1))])));
        _story.Host.RunFor(50);
        RangeOperation.WriteIntents? intents = null;
        _story.Lose(passing =>
        {
            intents ??= (passing.Operation as RangeOperation.Versioned)?.Operation as RangeOperation.WriteIntents;
            return false;
        });
        Expect(Step(West, id, new TransactionStep.Commit()));
        _story.Host.RunFor(1_000);
        var ask = new RangeOperation.UpdateTransactionRecord(
            intents!.Transaction, TransactionVerdict.AbortAbsent, HlcTimestamp.Zero, [], RequestName.None);
        var current = Assert.IsType<RangeOutcome.CurrentRecord>(_story.Deliver(TransactionStory.Far, ask));
        Assert.Equal(TransactionStatus.Committed, current.Record?.Status);
    }

    [Fact]
    [ShowsPlantedBug("transactions.intents-are-news", "Expected: [1] Actual: [0]")]
    public void An_acknowledged_commit_is_visible_in_a_range_with_an_unresolved_intent()
    {
        // The commit timestamp comes from a clock that is ahead, and the range that is read has only the intent. The reader first reads
        // another row of this range. That earlier read must not hide the commit.
        Assert.True(_story.Put(1, TransactionStory.Near, "x", 0).IsOk);
        _story.CommitAhead(i =>
        {
            var id = Begin(1);
            Expect(Step(1, id, Read(TransactionStory.Near)));
            Assert.Equal([i], Values(Step(1, id, new TransactionStep.Read([new("near", ScenarioHost.Key("x"))]))));
        });
    }

    [Fact]
    [ShowsPlantedBug("transactions.trusts-clocks", "Expected: [7] Actual: [0]")]
    public void An_acknowledged_write_is_visible_despite_clock_skew()
    {
        // The clock of the far leaseholder is seconds ahead, and no node in the home region has received a message from it since.
        _story.Host.Cluster.JumpClock(_story.Host.LeaseholderOf(TransactionStory.Far), 5_000);
        _story.Lose(passing => passing.Message is not RangeRequest and not RangeReply);
        Assert.True(_story.Put(7, TransactionStory.Far, "k", 7).IsOk);
        var id = Begin(1);
        Assert.Equal([0], Values(Step(1, id, Read(TransactionStory.Near))));
        Assert.Equal([7], Values(Step(1, id, Read(TransactionStory.Far))));
        Assert.Equal([0, 7], Values(Step(1, id, Read(TransactionStory.Near, TransactionStory.Far))));
        Expect(Step(1, id, new TransactionStep.Commit()));
    }

    [Fact]
    [ShowsPlantedBug("transactions.moves-unseen", "Expected: transaction-conflict Actual: null")]
    public void A_transaction_conflicts_instead_of_reading_an_inconsistent_pair_of_rows()
    {
        var id = Begin(1);
        Assert.Equal([0], Values(Step(1, id, Read(TransactionStory.Near))));
        Assert.True(_story.Transact(1, TransactionStory.AddOne("k", TransactionStory.Near, TransactionStory.Far)).IsOk);

        // The transaction has not read the far range before. The row there was written together with a row that the transaction read
        // earlier.
        Assert.Equal("transaction-conflict", Step(1, id, Read(TransactionStory.Far)).Error?.Code);
        Assert.Equal("transaction-conflict", Step(2, id, new TransactionStep.Commit()).Error?.Code);
        Expect(Step(3, id, new TransactionStep.Rollback()));
    }

    [Fact]
    public void A_read_only_transaction_is_not_disturbed_when_its_clock_is_ahead()
    {
        // The next writes get timestamps between the clock of the leaseholder that answered and the clock of the reader.
        _story.Host.Cluster.JumpClock(new(West), 1_000);
        var id = Begin(West, new(ReadOnly: true));
        Assert.Equal([0], Values(Step(West, id, Read(TransactionStory.Near))));
        Assert.Single(((TransactionAnswer.Page)Expect(Step(West, id, Scan(TransactionStory.Wide)))).Content.Rows);
        foreach (var table in new[] { TransactionStory.Near, TransactionStory.Wide })
        {
            Assert.True(_story.Put(1, table, "k", 1).IsOk);
        }

        Assert.Equal([0, 0], Values(Step(West, id, Read(TransactionStory.Near, TransactionStory.Wide))));
        Expect(Step(West, id, new TransactionStep.Commit()));
    }

    [Fact]
    public void A_read_only_transaction_reads_the_same_rows_during_concurrent_writes()
    {
        var id = Begin(1, new(ReadOnly: true));
        Assert.Equal([0, 0], Values(Step(1, id, Read(TransactionStory.Near, TransactionStory.Wide))));
        for (var round = 1; round < 4; round++)
        {
            _story.Host.RunFor(700);
            Assert.True(_story.Transact(1, TransactionStory.AddOne("k", TransactionStory.Near, TransactionStory.Wide)).IsOk);
            Assert.True(_story.Put(1, TransactionStory.Near, $"new{round}", 1).IsOk);
            Assert.Equal([0, 0], Values(Step(1, id, Read(TransactionStory.Near, TransactionStory.Wide))));
            Assert.Single(((TransactionAnswer.Page)Expect(Step(1, id, Scan(TransactionStory.Near)))).Content.Rows);
        }

        Expect(Step(1, id, new TransactionStep.Commit()));
    }

    [Fact]
    [ShowsPlantedBug("transactions.no-spans", "Expected: transaction-conflict Actual: null")]
    public void Two_transactions_that_count_and_insert_rows_do_not_both_commit()
    {
        var (one, two) = (Begin(1), Begin(West));
        foreach (var (node, id) in ((int, string)[])[(1, one), (West, two)])
        {
            Assert.Single(((TransactionAnswer.Page)Expect(Step(node, id, Scan(TransactionStory.Near)))).Content.Rows);
            Expect(Step(node, id, new TransactionStep.Write([new("near", TransactionStory.PutOf($"of {node}", 1))])));
        }

        Expect(Step(West, two, new TransactionStep.Commit()));
        Assert.Equal("transaction-conflict", Step(1, one, new TransactionStep.Commit()).Error?.Code);
    }

    [Fact]
    public void An_idle_transaction_expires()
    {
        var id = Begin(2, new(IdleTimeout: TimeSpan.FromSeconds(2)));
        Assert.Equal([0], Values(Step(2, id, Read(TransactionStory.Near))));
        _story.Host.RunFor(1_900);
        Assert.Equal([0], Values(Step(1, id, Read(TransactionStory.Near))));
        _story.Host.RunFor(4_000);
        Assert.Equal("transaction-not-found", Step(2, id, Read(TransactionStory.Near)).Error?.Code);
        Assert.Equal("transaction-not-found", Step(1, id, new TransactionStep.Commit()).Error?.Code);
    }

    [Theory]
    [InlineData(false, false, "k")]
    [InlineData(false, true, "k")]
    [InlineData(true, false, "k")]
    [InlineData(true, false, "new")]
    [InlineData(true, true, "new")]
    public void A_conflict_names_the_row_that_was_changed(bool isScanned, bool isAtCommit, string changed)
    {
        var id = Begin(West);
        Expect(Step(West, id, isScanned ? Scan(TransactionStory.Far) : Read(TransactionStory.Far)));
        if (isAtCommit)
        {
            Expect(Step(West, id, Add(TransactionStory.Near)));
        }

        Expect(_story.Put(1, TransactionStory.Far, changed, 5));
        Expect(_story.Put(1, TransactionStory.Wide, "k", 5));
        var error = Step(West, id, isAtCommit ? new TransactionStep.Commit() : Read(TransactionStory.Wide)).Error;
        Assert.Equal("transaction-conflict", error?.Code);
        Assert.StartsWith($"the row {changed} of {TransactionStory.Far.Table} was changed", error!.Detail, StringComparison.Ordinal);
        Assert.Equal((TransactionStory.Far.Table, changed), (error.Facts?["table"], error.Facts?["key"]));
    }

    [Fact]
    public void A_repeated_commit_names_no_row_when_more_rows_were_read()
    {
        var (id, isRefusing) = (Begin(West), false);
        Expect(Step(West, id, Add(TransactionStory.Near, TransactionStory.Far)));
        Expect(_story.Put(1, TransactionStory.Far, "k", 5));
        _story.Lose(passing =>
        {
            isRefusing |= passing.Operation is RangeOperation.Versioned { Operation: RangeOperation.RefuseRequest };
            return isRefusing && passing.To.Value == West && passing.Outcome is not null;
        });
        Assert.Equal(GeoErrorKind.DeadlineExceeded, Step(West, id, new TransactionStep.Commit()).Error?.Kind);
        _story.LoseNothing();

        // The row of this table sorts between the others.
        Expect(Step(West, id, Read(TransactionStory.Wide)));
        var refused = Step(West, id, new TransactionStep.Commit()).Error!;
        Assert.Equal("transaction-conflict", refused.Code);
        Assert.StartsWith("rows that the transaction has read were changed by others", refused.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void Steps_and_commits_cost_the_expected_round_trips()
    {
        // A transaction that reads in the home region and commits there soon pays only for its writes. A slower one checks its reads once
        // more.
        foreach (var (node, pauseMs, written, trips) in ((int, int, TableRef[], int)[])
        [
            (1, 0, [TransactionStory.Near], 0), (1, 0, [TransactionStory.Near, TransactionStory.Far], 1),
            (1, 1_000, [TransactionStory.Near, TransactionStory.Far], 1), (West, 0, [TransactionStory.Near], 1),
            (West, 1_000, [TransactionStory.Near, TransactionStory.Far], 2),
        ])
        {
            _story.Host.RunFor(1_000);
            var id = Begin(node);
            Assert.Equal(node == 1 ? 0 : 1, Step(node, id, Read(TransactionStory.Near, TransactionStory.Wide)).Meta.RoundTrips);
            Assert.Equal(
                0, Step(node, id, new TransactionStep.Write([.. written.Select(table =>
                    new TransactionWrite(table.Table, TransactionStory.PutOf("other", 1)))])).Meta.RoundTrips);
            _story.Host.RunFor(pauseMs);
            var commit = Step(node, id, new TransactionStep.Commit());
            Expect(commit);
            Assert.True(trips == commit.Meta.RoundTrips, $"n{node} after {pauseMs} ms, {written.Length} tables: {commit.Meta.RoundTrips}");
        }

        // Rows that were read and are also written cost nothing more. The rest of a scanned span is checked again.
        var rows = Read(TransactionStory.Wide, TransactionStory.Near);
        foreach (var (node, first, trips) in ((int, TransactionStep, int)[])
        [
            (1, rows, 1), (1, Scan(TransactionStory.Wide), 1), (West, rows, 3), (West, Scan(TransactionStory.Wide), 4),
        ])
        {
            _story.Host.RunFor(1_000);
            var id = Begin(node);
            Expect(Step(node, id, first));
            Expect(Step(node, id, Add(TransactionStory.Wide, TransactionStory.Near)));
            var commit = Step(node, id, new TransactionStep.Commit());
            Expect(commit);
            Assert.True(trips == commit.Meta.RoundTrips, $"n{node}, {first.GetType().Name}: {commit.Meta.RoundTrips}");
        }

        // Through a node of another region, the round trip to the node that runs the transaction is added.
        var away = Begin(1);
        Assert.Equal(1, Step(West, away, Read(TransactionStory.Near)).Meta.RoundTrips);
    }
}
