using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Requests that wait in the queue of a locked row, and duplicates of them.</summary>
public sealed class LockStoryTests
{
    private const int Coordinator = 4;

    private const int WaitersMax = 50;

    private readonly TransactionStory _story = new(22, static options => options with { LatchWaitersMax = WaitersMax });

    [Fact]
    public void An_older_transaction_does_not_wait_for_a_younger_one()
    {
        // The older transaction has locked the wide row and arrives late at the near row. The younger one has locked the near row and waits
        // for the wide row.
        var near = _story.Host.RangeOf(TransactionStory.Near).Id;
        RangeOperation.WriteIntents? late = null;
        _story.Lose(passing =>
        {
            var isIts = passing.From.Value == Coordinator && passing.Range == near && passing.Operation is RangeOperation.WriteIntents;
            late ??= isIts ? (RangeOperation.WriteIntents?)passing.Operation : null;
            return isIts;
        });
        var request = TransactionStory.AddOne("k", TransactionStory.Near, TransactionStory.Wide);
        var older = _story.Begin(Coordinator, request, null, 20_000);
        _story.Host.RunFor(100);
        var younger = _story.Begin(_story.Host.LeaseholderOf(TransactionStory.Near).Value, request, null, 20_000);
        _story.Host.RunFor(500);
        var (written, ms) = _story.Host.Measure(() => _story.Deliver(TransactionStory.Near, late!));
        Assert.IsType<RangeOutcome.IntentsWritten>(written);
        Assert.InRange(ms, 0, 20);
        _story.LoseNothing();
        _story.Host.RunUntil(() => older.Answer is not null && younger.Answer is not null, 20_000, "they wait for each other");
        Assert.True(older.Answer!.IsOk && younger.Answer!.IsOk, $"{older.Answer.Error} {younger.Answer!.Error}");
        Assert.Equal([2, 2, 0], _story.Values(1).Values);
    }

    [Fact]
    public void Reads_of_a_locked_row_are_rejected_when_too_many_wait()
    {
        _story.LockNear(Coordinator);
        var key = TableKeys.Row(
            _story.Host.RangeOf(TransactionStory.Near).PartitionId, TableKeys.PrimaryIndex, Datum.FromString("k"));
        RangeOperation read = new RangeOperation.Get([key], null);
        Assert.IsType<RangeOutcome.Overloaded>(_story.Deliver(TransactionStory.Near, [.. Enumerable.Repeat(read, WaitersMax + 1)]));

        // Expired requests free space for others. The next read must end before the lock is recovered, after 5 s.
        _story.Host.RunFor(500);
        Assert.Null(_story.Deliver(TransactionStory.Near, read));
        _story.LoseNothing();
        _story.Host.RunFor(10_000);
        Assert.IsType<RangeOutcome.Found>(_story.Deliver(TransactionStory.Near, read));
    }

    [Fact]
    public void A_queued_request_does_not_answer_another_request_with_its_idempotency_key()
    {
        _story.LockNear(Coordinator);
        var writes = new GeoResult<WriteResult>?[2];
        for (var i = 0; i < writes.Length; i++)
        {
            var (at, store) = (i, _story.Host.StoreOf(new(i + 1))!);
            _story.Host.Begin(async () => writes[at] = await store.WriteRowAsync(
                TransactionStory.Near, TransactionStory.PutOf("k", 5 + at), new(TimeSpan.FromSeconds(20), "once"), CancellationToken.None));
            _story.Host.RunFor(100);
        }

        _story.LoseNothing();
        _story.Host.RunUntil(() => Array.TrueForAll(writes, static write => write is not null), 20_000, "no answer");
        Assert.True(writes[0]!.IsOk, writes[0]!.Error?.ToString());
        Assert.Equal(GeoErrorKind.IdempotencyMismatch, writes[1]!.Error?.Kind);
        Assert.Equal([5, 0, 1], _story.Values(1).Values);
    }

    [Fact]
    public void A_refusal_is_final_when_an_earlier_copy_was_queued()
    {
        // The first copy of the request did not know that it was repeated, and one of the later copies is delayed.
        _story.LockNear(Coordinator);
        var leader = _story.Host.LeaseholderOf(TransactionStory.Near);
        RangeOperation.Write? late = null;
        _story.Lose(passing =>
        {
            var isLate = late is null && passing.To == leader && passing.Operation is RangeOperation.Write { MayRepeat: true };
            late ??= isLate ? (RangeOperation.Write?)passing.Operation : null;
            return isLate;
        });
        GeoResult<WriteResult>? answer = null;
        var insert = TransactionStory.PutOf("k", 5) with { Kind = WriteKind.Insert };
        var node = ScenarioHost.NodesOf(ScenarioHost.Home).First(home => home != leader);
        _story.Host.Begin(async () => answer = await _story.Host.StoreOf(node)!.WriteRowAsync(
            TransactionStory.Near, insert, new(TimeSpan.FromSeconds(20)), CancellationToken.None));
        _story.Host.RunUntil(() => late is not null, 5_000, "the request was not repeated");
        _story.Host.RunFor(1_500);
        _story.LoseNothing();
        _story.Host.RunUntil(() => answer is not null, 20_000, "no answer");
        Assert.Equal(GeoErrorKind.AlreadyExists, answer!.Error?.Kind);
        Assert.True(_story.Host.Ask(1, store => store.WriteRowAsync(
            TransactionStory.Near, new(WriteKind.Delete, ScenarioHost.Key("k"), [], Precondition.None), RequestOptions.Default,
            CancellationToken.None)).IsOk);
        Assert.IsType<RangeOutcome.Refused>(_story.Deliver(TransactionStory.Near, late!));
        Assert.Equal(GeoErrorKind.NotFound, _story.Host.Read(1, TransactionStory.Near, "k").Error?.Kind);
    }
}
