using OrleansGeo.Hosting;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Records of requests and of aborted transactions expire. Messages that arrive afterwards must not count as new.</summary>
public sealed class ExpiredRecordTests
{
    private const int Coordinator = 4;
    private readonly TransactionStory _story = new(800_031);

    [Theory]
    [InlineData(1_000)]
    [InlineData(660_000)]
    [ShowsPlantedBug("transactions.trusts-missing-record", "Expected: Aborted Actual: Committed", 660_000L)]
    public void A_commit_after_an_abort_is_answered_as_aborted(long lateMs)
    {
        var near = _story.Host.RangeOf(TransactionStory.Near).Id;
        RangeOperation.WriteIntents? intents = null;
        _story.Lose(passing =>
        {
            var isIts = passing.From.Value == Coordinator && passing.Range == near && passing.Operation is RangeOperation.WriteIntents;
            intents ??= isIts ? (RangeOperation.WriteIntents?)passing.Operation : null;
            return isIts;
        });
        _story.Transact(Coordinator, TransactionStory.AddOne("k", TransactionStory.Near, TransactionStory.Far), null, 1_000);
        _story.LoseNothing();
        _story.Host.RunFor(15_000);

        // This attempt belongs to a coordinator that sleeps. Another transaction finds its intent and aborts it.
        var attempt = intents!.Transaction with { Id = new(1, 2) };
        var written = Assert.IsType<RangeOutcome.IntentsWritten>(
            _story.Deliver(TransactionStory.Near, intents with { Transaction = attempt, Stage = null }));
        Assert.Equal(TransactionStatus.Aborted, UpdateRecord(TransactionVerdict.AbortAbsent, HlcTimestamp.Zero));
        _story.Host.RunFor(lateMs);
        Assert.Equal(TransactionStatus.Aborted, UpdateRecord(TransactionVerdict.Commit, written.Timestamp));
        Assert.Equal(TransactionStatus.Aborted, UpdateRecord(TransactionVerdict.StageLater, written.Timestamp));
        Assert.Equal([0L, 0L, 0L], _story.Values(1).Values);

        TransactionStatus? UpdateRecord(TransactionVerdict verdict, HlcTimestamp at) => (_story.Deliver(
            TransactionStory.Near,
            new RangeOperation.UpdateTransactionRecord(
                attempt, verdict, at, intents.Stage!.Keys, RequestName.None)) as RangeOutcome.CurrentRecord)?.Record?.Status;
    }

    [Fact]
    [Long]
    [ShowsPlantedBug("engine.serves-old-requests", "Expected: [1, 0, 0] Actual: [2, 0, 0]")]
    public void A_write_that_is_delivered_after_its_record_expired_is_executed_once()
    {
        const long HeldMs = 480_000;
        var host = _story.Host;
        var leader = host.LeaseholderOf(TransactionStory.Near);
        var other = host.RangeOf(TransactionStory.Near).Configuration.Voters.First(node => node != leader);
        host.Cluster.Network.Clog(
            WanSide.Nodes(new NodeId(Coordinator)), WanSide.Nodes(leader), new(host.World.NowMicros + (HeldMs * 1_000)));
        GeoResult<WriteResult>? answer = null;
        host.Begin(async () => answer = await host.StoreOf(new(Coordinator))!.WriteRowAsync(
            TransactionStory.Near, TransactionStory.Add(TransactionStory.Near, "k").Write, new(TimeSpan.FromSeconds(30)), default));

        // The network delays the first attempt. The second one reaches the next leaseholder.
        host.RunFor(300);
        Transfer(other);
        host.RunUntil(() => answer is not null, 30_000, "no answer");
        Assert.True(answer!.IsOk, answer.Error?.ToString());
        Transfer(leader);
        host.RunFor(HeldMs);
        Assert.Equal(leader, host.LeaseholderOf(TransactionStory.Near));
        Assert.Equal([1L, 0L, 0L], _story.Values(1).Values);

        void Transfer(NodeId to) => Assert.True(host.Ask(1, store => store.TransferLeaderAsync(
            host.RangeOf(TransactionStory.Near).Id.Value, $"{to}", new(TimeSpan.FromSeconds(10)), default)).IsOk);
    }
}
