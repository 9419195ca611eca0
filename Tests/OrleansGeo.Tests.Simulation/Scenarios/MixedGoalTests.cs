using OrleansGeo.Localities;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Simulation.Scenarios.TransactionStory;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>A transaction uses tables with both goals, and the home of the table with the zone goal is lost.</summary>
public sealed class MixedGoalTests
{
    private const string Europe = "europe-west1";
    private const string Waits = "the row with the region goal waits for Europe";
    private const int ListedKeysMax = 400;
    private readonly TransactionStory _story = new(31, static options =>
        options with { WorkLimits = options.WorkLimits with { ListedKeysMax = ListedKeysMax } });

    private int InEurope => ScenarioHost.NodesOf(Europe).First(node => node != _story.Host.LeaseholderOf(Far)).Value;

    [Theory]
    [InlineData(true, null, 0)]
    [InlineData(false, null, 0)]
    [InlineData(true, "key", 0)]
    [InlineData(false, "key", 0)]
    [InlineData(true, null, 300)]
    [InlineData(true, "key", 300)]
    [InlineData(true, null, ListedKeysMax)]
    [InlineData(true, "key", ListedKeysMax)]
    [ShowsPlantedBug(MixedGoals.BugNeedsZoneIntents, Waits, false, "key", 0)]
    [ShowsPlantedBug(MixedGoals.BugTrustsZoneRecord, Waits, true, "key", 0)]
    public void An_acknowledged_write_with_the_region_goal_survives_the_region(bool isZoneFirst, string? name, int otherRows)
    {
        var request = isZoneFirst ? AddOne("k", Far, Wide) : AddOne("k", Wide, Far);
        var others = Enumerable.Range(0, otherRows).Select(static i => new TransactionWrite(Wide.Table, PutOf($"other{i}", 1)));
        var pending = _story.Begin(InEurope, request with { Writes = [.. request.Writes, .. others] }, name, timeoutMs: 20_000);
        _story.Lose(passing => pending.Answer is not null && ScenarioHost.RegionOf(passing.From) == Europe);
        _story.Lose(static passing => passing.Operation is RangeOperation.AnnounceCommit);
        _story.Host.RunUntil(() => pending.Answer is not null, 20_000, "the transaction got no answer");
        Assert.True(pending.Answer!.IsOk, pending.Answer.Error?.ToString());

        LoseEurope();
        Assert.Equal(1, ReadAndWriteWide());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ShowsPlantedBug(MixedGoals.BugAnchorsInZone, Waits, false)]
    public void A_commit_under_way_leaves_no_row_with_the_region_goal_locked(bool onlyReadsWide)
    {
        var range = _story.Host.RangeOf(Wide).Id;
        _story.Once(passing => passing.Range == range && passing.Operation is RangeOperation.WriteIntents, () => _story.Host.World.After(
            40_000, "the intents have arrived", LoseEurope));
        _story.Begin(InEurope, onlyReadsWide
            ? new(TransactionIsolation.Strict, [new(Wide.Table, ScenarioHost.Key("k"))], [], [Add(Far, "k")])
            : AddOne("k", Far, Wide));
        _story.Host.RunUntil(() => _story.Host.StoreOf(ScenarioHost.NodesOf(Europe)[0]) is null, 5_000, "no intents were sent");
        _story.Host.RunFor(500);
        Assert.Equal(onlyReadsWide ? 0 : 1, ReadAndWriteWide());

        _story.Host.Restart(ScenarioHost.NodesOf(Europe));
        _story.Host.RunFor(10_000);
        Assert.Equal(1, _story.Values(1).Values[2]);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("key")]
    public void A_transaction_during_the_outage_is_known_to_have_failed_and_locks_nothing(string? name)
    {
        LoseEurope();
        Assert.Equal("deadline-exceeded", _story.Transact(1, AddOne("k", Far, Wide), name).Error?.Code);
        Assert.Equal(0, ReadAndWriteWide());
    }

    [Fact]
    public void A_repeated_request_is_not_told_that_nothing_was_written()
    {
        var request = AddOne("k", Wide, Far);
        Assert.True(_story.Transact(1, request, "key").IsOk);
        LoseEurope();
        Assert.Equal("outcome-unknown", _story.Transact(2, request, "key").Error?.Code);
        _story.Host.RunFor(10_000);
        Assert.True(TransactionRefusals.IsCommitted(_story.Transact(3, request, "key").Error));
        Assert.Equal("quorum-unavailable", _story.Transact(3, request, "other key").Error?.Code);
    }

    [Fact]
    [ShowsPlantedBug(MixedGoals.BugStagesBelowZone, "at >= intent.Timestamp")]
    public void A_recovery_commits_above_the_intents_that_it_does_not_look_for()
    {
        const int Coordinator = 4;
        var (far, readAt) = (_story.Host.StoreOf(_story.Host.LeaseholderOf(Far))!, (HlcTimestamp?)null);
        _story.Once(static passing => passing.Operation is RangeOperation.WriteIntents, () => _story.Host.World.After(
            50_000, "Europe reads before the intent arrives", () => _story.Host.Begin(ReadAsync)));
        _story.Lose(static passing => passing.From.Value == Coordinator
            && passing.Operation is RangeOperation.UpdateTransactionRecord or RangeOperation.Finish or RangeOperation.AnnounceCommit);
        _story.Begin(Coordinator, AddOne("k", Wide, Far));
        _story.Host.RunFor(1_000);
        _story.Host.Crash([new(Coordinator)]);

        var (values, versions) = _story.Values(1);
        Assert.Equal([0, 1, 1], values);
        Assert.True(versions[2] > readAt, "the transaction has committed below a read that did not see it");

        async Task ReadAsync()
        {
            var read = await far.ReadRowAsync(Far, ScenarioHost.Key("k"), ReadBound.Strong, RequestOptions.Default, CancellationToken.None);
            Assert.Equal(0, read.Value!.Row["v"].AsInt64());
            readAt = read.Meta.ReadTimestamp;
        }
    }

    private void LoseEurope() => _story.Host.Crash(ScenarioHost.NodesOf(Europe));

    // Returns the number that the row had.
    private long ReadAndWriteWide()
    {
        var read = _story.Host.Read(1, Wide, "k", options: new(TimeSpan.FromSeconds(20)));
        Assert.True(read.IsOk && _story.Transact(1, AddOne("k", Wide), timeoutMs: 20_000).IsOk, Waits);
        return read.Value!.Row["v"].AsInt64();
    }
}
