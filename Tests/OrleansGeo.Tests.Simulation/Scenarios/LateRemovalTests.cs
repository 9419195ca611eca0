using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Tests the removals that a leader proposes without a latch, so that they can follow a split in its log.</summary>
public sealed class LateRemovalTests
{
    private const int Coordinator = 4;
    private const string Violation = "the left half has removed a record of the right one";

    private readonly TransactionStory _story = TransactionStory.WithZoneGoals(22);

    private ScenarioHost Host => _story.Host;

    [Fact]
    [Long]
    [ShowsPlantedBug(RowApplier.BugRemovesBeyondSpan, Violation)]
    public void A_removal_that_follows_a_split_leaves_the_records_of_the_right_half()
    {
        Answers.Ok(_story.Put(Coordinator, TransactionStory.Near, "m", 1));
        _story.Lose(static passing => passing.From.Value == Coordinator
            && passing.Operation is RangeOperation.UpdateTransactionRecord or RangeOperation.Finish or RangeOperation.AnnounceCommit);
        Answers.Ok(_story.Transact(Coordinator, TransactionStory.AddOne("k", TransactionStory.Tables), "staged"));
        var (range, node) = (Host.RangeOf(TransactionStory.Near), Host.NodeOf(Host.LeaseholderOf(TransactionStory.Near)));
        var (left, requests) = (node.Replicas[range.Id], KeysIn(node, RequestRecordKey.SpanBounds(range.Span)));
        var (record, last) = (Assert.Single(left.Data.Records.All).Tag, left.Core.LastIndex);

        var options = new RequestOptions(TimeSpan.FromSeconds(10));
        Host.Begin(() => Host.StoreOf(node.Id)!.SplitRangeAsync(range.Id.Value, ScenarioHost.Key("j"), options, default));
        Assert.True(Host.World.RunUntil(() => left.Core.LastIndex > last, Host.World.NowMicros + 2_000_000));
        var removal = new TransactCommand { Records = { new(record.Anchor, record.Id, null) } };
        Assert.True(left.Log.TryPropose(removal.Encode(new()), out _));
        Assert.True(left.Log.TryPropose(RangeCommand.Collect(requests), out var index));
        Host.RunUntil(() => left.Applied >= index, 2_000, "the removals are not applied");
        Host.RunFor(100);

        Assert.NotEqual(range.Span, left.Descriptor!.Span);
        Assert.True(KeysIn(node, TransactionRecordKey.SpanBounds(range.Span)).Count == 1, Violation);
        Assert.True(requests.Count > 0 && KeysIn(node, RequestRecordKey.SpanBounds(range.Span)).Count == requests.Count, Violation);
    }

    private static List<byte[]> KeysIn(Node node, StorageBounds bounds)
    {
        var keys = new List<byte[]>();
        using var cursor = node.Storage.OpenCursor(bounds.Start, bounds.End);
        for (cursor.SeekAtOrAfter(bounds.Start); cursor.IsValid; cursor.MoveNext())
        {
            keys.Add(cursor.Key.ToArray());
        }

        return keys;
    }
}
