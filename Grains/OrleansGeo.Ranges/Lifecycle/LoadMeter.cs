using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>Charges the work of a leader to its range and its node, and tells <see cref="RangeLoad"/> the keys that it samples.</summary>
internal static class LoadMeter
{
    /// <summary>Test builds only: a node gives a lease away to save the work for the keys and rows of its own reads.</summary>
    public const string BugSendsRowsForFree = "placing.sends-rows-for-free";

    public static void CountRequest(Node node, RangeReplica leader, Caller caller, RangeOperation operation)
    {
        var micros = PlantedBug.Is(NodeLoad.BugCountsRequests) ? RangeCosts.ReadMicros : RangeCosts.OfRequest(operation);
        node.Load.Add(micros);
        if (leader.Load.Count(micros, caller.From == node.Id, operation.IsWrite))
        {
            leader.Load.Sample(KeysOf(operation, (int)(leader.Load.SumsAt(0).Requests % int.MaxValue)));
        }
    }

    /// <summary>Call it directly after the evaluation of a read. Only then are the rows and the keys of a scan known.</summary>
    public static void CountAnswer(Node node, RangeReplica replica, Caller caller, RangeOperation read, RangeOutcome answer)
    {
        Add(node, replica, RangeCosts.OfScan(read, answer, node.Rows.Limits), replica.Load.LastScanned);
        AddSendCost(node, replica, caller, RangeCosts.OfSending(read, answer));
    }

    /// <summary>Counts the answer of a long read, whose pieces were counted before.</summary>
    public static void CountLongAnswer(Node node, RangeId range, Caller caller, RangeOutcome answer)
    {
        if (node.Replicas.TryGetValue(range, out var replica))
        {
            AddSendCost(node, replica, caller, RangeCosts.OfReceiving(answer));
        }
    }

    /// <summary>Counts a piece of a long scan, or of a part of one. A split divides its work, so the piece stands for itself.</summary>
    public static void CountPiece(Node node, RangeId range, RowScan scan, long work)
    {
        if (node.Replicas.TryGetValue(range, out var replica))
        {
            var keys = scan.IsDone ? scan.Read : KeySpan.Of(scan.IsReverse ? scan.Rest.End : scan.Rest.Start);
            Add(node, replica, RangeCosts.OfPiece(work), keys);
        }
    }

    private static void Add(Node node, RangeReplica replica, long micros, KeySpan? keys)
    {
        if (micros > 0 && replica.Leads && !PlantedBug.Is(NodeLoad.BugCountsRequests))
        {
            node.Load.Add(micros);
            if (replica.Load.Add(micros))
            {
                replica.Load.Sample(keys);
            }
        }
    }

    private static void AddSendCost(Node node, RangeReplica replica, Caller caller, long micros)
    {
        if (caller.From == node.Id && replica.Leads && !PlantedBug.Is(BugSendsRowsForFree))
        {
            replica.Load.AddSendCost(micros);
        }
    }

    // Several intents in one request may belong to several transactions, so each of them stands for itself.
    private static KeySpan? KeysOf(RangeOperation operation, int pick) => operation switch
    {
        RangeOperation.Get get => Around(get.Keys),
        RangeOperation.TransactionalGet get => Around(get.Keys),
        RangeOperation.LockRows rows => Around(rows.Keys),
        RangeOperation.Write write =>
            Around([.. write.Writes.Select(static one => one.Key), .. write.Checks.Select(static one => one.Key)]),
        RangeOperation.WriteIntents { Writes: { Length: > 0 } writes } => KeySpan.Of(writes[pick % writes.Length].Key),
        RangeOperation.CommitPipeline pipeline => KeySpan.Of(pipeline.Key),
        _ => null,
    };

    private static KeySpan? Around(ImmutableArray<Key> keys) => keys.IsEmpty ? null : new(keys.Min(), keys.Max().Successor);
}
