using OrleansGeo.Hosting;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Expiry.ExpiryStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Expiry;

/// <summary>An expired row is missing for every request, whether it is still stored or not.</summary>
public sealed class ExpiryTests
{
    private static readonly TransactionStep s_readOld = new TransactionStep.Read([new(Table.Table, ScenarioHost.Key("old"))]);

    [Theory]
    [InlineData("regional", false)]
    [InlineData("regional", true)]
    [InlineData("by-row", false)]
    [InlineData("by-row", true)]
    [InlineData("global", false)]
    [InlineData("global", true)]
    [ShowsPlantedBug("expiry.writes-expired", "Expected: row-not-found Actual: null", "regional", false)]
    public void An_expired_row_is_missing_for_every_request(string locality, bool isIndexed)
    {
        var story = new ExpiryStory(locality, isIndexed, AtUntil);
        Ok(story.Write(Row("alive", "y", null)));
        foreach (var check in Reads(story, isIndexed).Concat(Writes(story, isIndexed)).Concat(Transactions(story, isIndexed)))
        {
            // A put leaves a row of a regional-by-row table in its region. After a delete, it is in that of the first node again.
            story.Write(new(WriteKind.Delete, ScenarioHost.Key("old"), [], Precondition.None));
            story.Write(new(WriteKind.Delete, ScenarioHost.Key("new"), [], Precondition.None));
            check(Ok(story.Write(Row("old", "x", story.NowMs - 1_000))).Version);
        }

        story.Write(new(WriteKind.Delete, ScenarioHost.Key("new"), [], Precondition.None));
        Ok(story.Write(Row("old", "x", story.NowMs)));
        story.Host.RunUntil(() => story.CountStored() == (isIndexed ? 2 : 1), 30_000, "the expired row or an entry is still stored");
    }

    [Fact]
    public void A_row_with_an_age_lives_from_its_last_write()
    {
        var story = new ExpiryStory("regional", isIndexed: false, TableExpiry.AfterLastWrite(TimeSpan.FromSeconds(2)));
        Ok(story.Write(Row("a", "x", null)));
        story.Host.RunFor(1_500);
        var end = Ok(story.Write(Number(WriteKind.Merge, "a"))).Version.AddMillis(2_000);
        story.Host.RunFor(1_500);
        Ok(story.Read("a"));
        story.Host.RunUntil(() => story.CountStored() == 0, 30_000, "the row is still stored");
        Ok(story.Read("a", 4, new ReadBound.At(end.Previous)));
        Assert.Equal("row-not-found", story.Read("a", 4, new ReadBound.At(end)).Error?.Code);
    }

    [Fact]
    public void A_small_page_skips_many_expired_rows_in_few_calls()
    {
        var story = new ExpiryStory("regional", isIndexed: false, AtUntil);
        story.WriteAll(Enumerable.Range(0, 501).Select(i => Row($"r{i:D3}", "x", i < 500 ? story.NowMs : null)));
        var (caller, scans) = (ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != story.Host.LeaseholderOf(Table)), 0);
        story.Host.Cluster.Net.Observer = envelope => scans += envelope.From != caller ? 0
            : envelope.Messages.Count(static message => message is RangeRequest { Operation.Unwrapped: RangeOperation.Scan });
        var page = story.Host.Ask(
            caller.Value, store => store.ScanAsync(Table, All with { Limit = 1 }, ReadBound.Strong, Patient, default));
        Assert.Equal(["r500"], KeysOf(Ok(page)));
        Assert.InRange(scans, 2, 12);
        Assert.Equal(501, story.CountStored());
    }

    [Fact]
    [Long]
    public void Many_expired_rows_are_removed_without_leaving_their_region()
    {
        var story = new ExpiryStory("by-row", isIndexed: true, expiry: null);
        story.WriteAll(Enumerable.Range(0, 1_500).Select(i => Row($"r{i:D4}", $"v{i}", i % 10 > 0 ? story.NowMs : null)), 7);
        story.SetExpiry(AtUntil);
        var crossing = 0;
        story.Host.Cluster.Net.Loses = (envelope, message) =>
        {
            var isFar = ScenarioHost.RegionOf(envelope.From) != ScenarioHost.RegionOf(envelope.To);
            crossing += isFar
                && message is RangeRequest { Operation.Unwrapped: var operation } request && request.Range != SystemKeys.RangeId
                && (operation.IsRead || operation is RangeOperation.Write or RangeOperation.WriteIntents) ? 1 : 0;
            return false;
        };
        story.Host.RunFor(13_000);
        Assert.Equal((0, 300), (crossing, story.CountStored()));
    }

    [Theory]
    [InlineData("regional")]
    [InlineData("by-row")]
    [InlineData("global")]
    [ShowsPlantedBug("expiry.reads-behind", "the expired row is back", "regional")]
    [ShowsPlantedBug("expiry.leaves-global", "the expired row is back", "global")]
    public void A_row_that_was_seen_expired_stays_missing_for_slower_clocks(string locality)
    {
        var story = new ExpiryStory(locality, isIndexed: false, AtUntil);
        Func<bool>[] reads =
        [
            () => story.Read("old", 7).IsOk,
            () => Ok(story.Transact(Transaction("old"), 7)).Reads[0] is not null,
            () => Ok(story.Begin(7)(s_readOld)) is TransactionAnswer.Rows { Items: [not null] },
            () => Ok(story.Begin(7)(new TransactionStep.Scan(Table.Table, All))) is TransactionAnswer.Page { Content.Rows.Length: > 0 },
        ];
        foreach (var isFound in reads)
        {
            var leader = story.Host.LeaseholderOf(Table);
            var until = Ok(story.Write(Row("old", "x", null))).Version.WallMillis + 3_000;
            Ok(story.Write(Row("old", "x", until)));
            story.Host.RunFor(until - 150 - ((IGatewayHost)story.Host.NodeOf(leader)).WallTime.WallMillis);
            story.Host.Cluster.JumpClock(leader, 160);
            Assert.Equal("row-not-found", story.Read("old", leader.Value).Error?.Code);
            Assert.False(isFound(), "the expired row is back");
            story.Host.RunFor(1_000);
            foreach (var other in story.Host.Nodes.Where(node => node != leader))
            {
                story.Host.Cluster.JumpClock(other, 160);
            }
        }
    }

    [Theory]
    [InlineData("old")]
    [InlineData("other")]
    [ShowsPlantedBug("expiry.commits-expired", "Expected: transaction-conflict Actual: null", "old")]
    public void A_transaction_fails_when_a_row_expires_before_its_commit(string written)
    {
        var story = new ExpiryStory("by-row", isIndexed: false, AtUntil);
        Ok(story.Write(Row("old", "x", story.NowMs + 1_500)));
        var step = story.Begin();
        Assert.True(Ok(step(s_readOld)) is TransactionAnswer.Rows { Items: [not null] });
        Ok(step(new TransactionStep.Write([new(Table.Table, Row(written, "x", null))])));
        story.Host.RunFor(1_500);
        var error = step(new TransactionStep.Commit()).Error;
        Assert.Equal("transaction-conflict", error?.Code);
        Assert.Contains("has expired", error!.Detail, StringComparison.Ordinal);
        Assert.Equal((Table.Table, "old"), (error.Facts?["table"], error.Facts?["key"]));
        Assert.Empty(story.Scan(All));
    }

    [Fact]
    [ShowsPlantedBug("expiry.removes-changed", "Code = row-not-found")]
    public void A_row_that_is_written_during_its_removal_stays()
    {
        // The read in another region removes the row. Each round writes it a little later.
        var story = new ExpiryStory("global", isIndexed: false, AtUntil);
        for (var delayMs = 0; delayMs < 200; delayMs += 20)
        {
            Ok(story.Write(Row("a", "x", story.NowMs - 1_000)));
            story.Host.RunFor(600);
            story.Host.Begin(
                () => story.Host.StoreOf(new(7))!.ReadRowAsync(Table, ScenarioHost.Key("a"), ReadBound.Strong, Patient, default));
            story.Host.RunFor(delayMs);
            Ok(story.Write(Row("a", "x", null)));
            story.Host.RunFor(600);
            Ok(story.Read("a"));
        }
    }

    [Theory]
    [Long]
    [InlineData("regional")]
    [InlineData("by-row")]
    [InlineData("global")]
    public void Truncate_leaves_no_expired_rows_that_a_later_rule_could_show(string locality)
    {
        var story = new ExpiryStory(locality, isIndexed: true, expiry: null);
        story.WriteAll(Enumerable.Range(0, 450).Select(i => Row($"r{i:D4}", $"v{i}", i % 10 > 0 ? story.NowMs + 1_500 : null)));
        story.SetExpiry(AtUntil);
        story.Host.RunUntil(() => story.Read("r0449").Error is not null, 5_000, "the rows do not expire");
        var session = new SqlClientSession(story.Host, 1);
        Assert.Equal(("BEGIN; TRUNCATE TABLE", "COMMIT"), (session.Run("BEGIN; TRUNCATE items"), session.Run("COMMIT")));
        story.SetExpiry(null);
        Assert.Empty(story.Scan(All));
    }

    [Fact]
    public void A_changed_rule_applies_to_all_stored_rows_on_every_node()
    {
        var story = new ExpiryStory("regional", isIndexed: false, expiry: null);
        Ok(story.Write(Row("a", "x", story.NowMs)));
        story.SetExpiry(AtUntil);
        Assert.Empty(story.Scan(All, 7));
        story.SetExpiry(TableExpiry.At("until", TimeSpan.FromHours(1)));
        Assert.Equal(["a"], story.Scan(All, 7));

        // This node does not learn that rows no longer expire. It must not report the row as missing.
        story.SetExpiry(AtUntil);
        var system = story.Host.Nodes.First(node => story.Host.NodeOf(node).LocalReplica(SystemKeys.RangeId) is { HasLease: true });
        var outdated = new NodeId(8);
        story.Host.Cluster.Network.Cut(WanSide.Nodes(system), WanSide.Nodes(outdated));
        story.Host.Cluster.Network.Cut(WanSide.Nodes(outdated), WanSide.Nodes(system));
        story.Host.RunFor(3_000);
        Ok(story.Write(Row("a", "x", story.NowMs)));
        story.SetExpiry(null);
        Assert.NotEqual("row-not-found", story.Host.Read(outdated.Value, Table, "a").Error?.Code);
        story.Host.RunFor(12_000);
        Assert.Equal(["a"], story.Scan(All));
    }

    [Fact]
    public void The_expiry_column_can_be_renamed_but_not_dropped()
    {
        var story = new ExpiryStory("regional", isIndexed: false, AtUntil);
        Ok(story.Write(Row("a", "x", story.NowMs)));
        Ok(Alter(new TableAlteration.DropColumn("n")));
        Assert.Equal(TableExpiry.At("ends"), Ok(Alter(new TableAlteration.RenameColumn("until", "ends"))).Spec.Expiry);
        Assert.Equal("column-in-use", Alter(new TableAlteration.DropColumn("ends")).Error?.Code);
        Assert.Empty(story.Scan(All));

        GeoResult<TableInfo> Alter(TableAlteration change) =>
            story.Host.Ask(1, store => store.AlterTableAsync(Table, change, Patient, default));
    }

    [Fact]
    public void A_unique_index_is_added_although_expired_rows_have_equal_values()
    {
        var story = new ExpiryStory("by-row", isIndexed: false, AtUntil);
        Ok(story.Write(Row("a", "x", story.NowMs)));
        Ok(story.Write(Row("b", "x", null)));
        Assert.Equal(OperationState.Done, story.Work(new IndexWork.Add(ByValue)).State);
        Assert.Equal(["b"], story.Scan(All with { Index = ByValue.Name }));
        Assert.Equal("unique-violation", story.Write(Row("c", "x", null), 4).Error?.Code);
    }

    private static IEnumerable<Action<HlcTimestamp>> Reads(ExpiryStory story, bool isIndexed)
    {
        yield return _ => Assert.Equal("row-not-found", story.Read("old").Error?.Code);
        yield return _ => Assert.Equal("row-not-found", story.Read("old", 4).Error?.Code);
        yield return version => Assert.Equal("row-not-found", story.Read("old", 1, new ReadBound.At(version)).Error?.Code);
        yield return _ => Assert.Equal([true, false], Ok(story.Host.Ask(4, store => store.ReadRowsAsync(
            Table, [ScenarioHost.Key("alive"), ScenarioHost.Key("old")], ReadBound.Strong, Patient, default)))
            .Items.Select(row => row is not null));
        yield return _ => Assert.Equal(["alive"], story.Scan(All, 4));
        yield return _ => Assert.Equal(
            1, Ok(story.Host.Ask(4, store => store.CountRowsAsync(Table, All, ReadBound.Strong, Patient, default))).Rows);
        yield return version => Assert.Equal(
            ["alive"], story.Scan(All with { Descending = true, Limit = 1 }, 1, new ReadBound.At(version)));
        if (isIndexed)
        {
            yield return _ => Assert.Equal(["alive"], story.Scan(All with { Index = ByValue.Name, Columns = ["k", "v"] }, 4));
        }
    }

    private static IEnumerable<Action<HlcTimestamp>> Writes(ExpiryStory story, bool isIndexed)
    {
        foreach (var node in new[] { 1, 4 })
        {
            yield return _ => Assert.Equal("row-not-found", story.Write(Number(WriteKind.Merge, "old"), node).Error?.Code);
            yield return _ => Assert.True(Ok(story.Write(Row("old", "z", null, WriteKind.Insert), node)).Created);
            yield return _ => Assert.True(Ok(story.Write(Row("old", "x", null), node)).Created);
        }

        yield return _ => Assert.Equal("row-not-found", story.Write(Number(WriteKind.Increment, "old")).Error?.Code);
        yield return _ => Assert.Equal("row-not-found", story.Write(Number(WriteKind.Delete, "old") with { Values = [] }).Error?.Code);
        yield return _ => Ok(story.Write(Row("old", "z", null) with { Precondition = Precondition.Absent }));
        yield return version => Assert.Equal(
            "precondition-failed", story.Write(Row("old", "z", null) with { Precondition = Precondition.VersionIs(version) }).Error?.Code);
        if (isIndexed)
        {
            yield return _ => Ok(story.Write(Row("new", "x", null, WriteKind.Insert), 4));
            yield return _ => Assert.Equal("unique-violation", story.Write(Row("new", "y", null), 4).Error?.Code);
        }
    }

    private static IEnumerable<Action<HlcTimestamp>> Transactions(ExpiryStory story, bool isIndexed)
    {
        var exists = new TransactionCondition.Existence(Table.Table, ScenarioHost.Key("old"), Exists: true);
        yield return _ => Assert.Null(Ok(story.Transact(Transaction("old"), 4)).Reads[0]);
        yield return _ => Assert.Equal(
            GeoErrorKind.PreconditionFailed, story.Transact(Transaction(null, exists, Row("new", "z", null)), 4).Error?.Kind);
        yield return _ => Assert.True(
            Ok(story.Transact(Transaction("old", exists with { Exists = false }, Row("old", "z", null, WriteKind.Insert)), 4))
                is { Reads: [null], Writes: [{ Created: true }] });
        yield return _ => Assert.True(Ok(story.Begin(4)(s_readOld)) is TransactionAnswer.Rows { Items: [null] });
        yield return _ => Assert.Equal(["alive"], KeysOf(Assert.IsType<TransactionAnswer.Page>(
            Ok(story.Begin(4)(new TransactionStep.Scan(Table.Table, All with { Index = isIndexed ? ByValue.Name : null })))).Content));
        yield return _ => Assert.Equal(
            "row-not-found", story.Begin(4)(new TransactionStep.Write([new(Table.Table, Number(WriteKind.Merge, "old"))])).Error?.Code);
        yield return _ => Commit(Row("old", "z", null, WriteKind.Insert));
        yield return _ => Commit(Row("new", "x", null));

        void Commit(RowWrite write)
        {
            var step = story.Begin(4);
            Ok(step(new TransactionStep.Write([new(Table.Table, write)])));
            var written = Assert.Single(Assert.IsType<TransactionAnswer.Committed>(Ok(step(new TransactionStep.Commit()))).Result.Writes);
            Assert.Equal((write.Key[0], true), (written.Key[0], written.Created));
        }
    }
}
