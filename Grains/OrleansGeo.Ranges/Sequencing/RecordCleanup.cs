using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Cleans up after coordinators: staged and committed records are finished, and aborted ones are removed after their time.
/// </summary>
internal sealed class RecordCleanup(Node node, RangeReplica replica)
{
    private const long RecordAgeMs = 5_000;
    private const int FinishingMax = 16;

    private readonly HashSet<TransactionId> _finishing = [];

    public bool HasWork() => replica.Data.Records.HasWork(node.Clock.Peek()) || replica.Evaluators.Records.HasRemovals;

    public void Run()
    {
        var now = node.Clock.Peek();
        if (!replica.Evaluators.Records.HasRemovals && !replica.Data.Records.HasWork(now))
        {
            return;
        }

        var removals = new TransactCommand();
        replica.Evaluators.Records.AddRecordRemovals(removals);
        removals.Records.AddRange(
            replica.Data.Records.AbortedUntil(now).Take(RecordEvaluator.ForgetMax)
                .Select(record => new RecordChange(record.Tag.Anchor, record.Tag.Id, null)));
        if (!removals.IsEmpty)
        {
            replica.Log.TryPropose(removals.Encode(node.Rows.Scratch), out _, replica.Log.MayLag);
        }

        var left = replica.Evaluators.Schema.IsDropped ? HlcTimestamp.Max : now.AddMillis(-RecordAgeMs);
        TransactionRecord[] old = [.. replica.Data.Records.UnfinishedBefore(left).Take(2 * FinishingMax)];
        foreach (var record in old)
        {
            if (_finishing.Count < FinishingMax && !IsBeingWritten(record) && _finishing.Add(record.Tag.Id))
            {
                _ = node.Supervisor.WatchAsync(replica, FinishAsync(record));
            }
        }
    }

    private bool IsBeingWritten(TransactionRecord record) =>
        record.Status == TransactionStatus.Staging && replica.Evaluators.Records.Progress.HasRecent(record.Tag.Id, node.Clock.Mono());

    private async Task FinishAsync(TransactionRecord record)
    {
        try
        {
            await node.Recovery.FinishAsync(record.Tag, TimeSpan.FromMilliseconds(TransactionWatcher.WatchTimeoutMs));
        }
        finally
        {
            _finishing.Remove(record.Tag.Id);
        }
    }
}
