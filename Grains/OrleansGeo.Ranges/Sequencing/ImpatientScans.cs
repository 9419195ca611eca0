using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Pushes the transactions that keep a scan waiting while they wait for a lock in another range. Otherwise a scan would wait for the
/// slowest of all that it meets. They continue, and commit above the scan. One that has written all its intents is left to finish.
/// </summary>
internal sealed class ImpatientScans(IReplicaHost host, RangeData data, WaitingReads reads, IRequestRunner runner)
{
    /// <summary>Test builds only: a scan waits for a transaction for as long as it takes.</summary>
    public const string BugWaitsForBlocked = "scans.wait-for-blocked-transactions";

    // Longer than an intent takes to reach another continent.
    private const long HeldMsMin = 150;
    private const long CheckMs = 50;

    // The work of one check is limited. Transactions that it misses are found when these have ended.
    private const int IntentsMax = 1_000;

    private bool _isScheduled;

    /// <summary>Notes that a read has begun to wait.</summary>
    public void NoteWaiting(PendingRead read)
    {
        if (!_isScheduled && IsScan(read) && !PlantedBug.Is(BugWaitsForBlocked))
        {
            _isScheduled = true;
            host.At(host.Clock.Mono().AddMicros(CheckMs * 1_000), Check);
        }
    }

    // Feeds and backups can wait.
    private static bool IsScan(PendingRead read) => read.Operation
        is RangeOperation.Scan { ChangesAfter: null, IsBulk: false } or RangeOperation.LatestTimestamp or RangeOperation.TransactionalScan;

    private void Check()
    {
        _isScheduled = false;
        var scans = reads.All.Where(IsScan).Take(IntentsMax).ToArray();
        var overdue = scans.SelectMany(read => data.Intents.In(read.Start!.Spans[0]).Select(intent => (read, intent))).Take(IntentsMax)
            .Where(one => IsInTheWay(one.intent, ReadOperations.AwaitedBy(one.read.Operation, one.read.Start!)))
            .Select(static one => one.intent).DistinctBy(static intent => intent.By.Id).Where(IsOverdue).ToArray();
        foreach (var intent in overdue)
        {
            runner.Push(intent.By);
        }

        if (scans.Length > 0)
        {
            NoteWaiting(scans[0]);
        }
    }

    private bool IsInTheWay(Intent intent, HlcTimestamp at) => intent.Timestamp <= at && data.Intents.CommitsAbove(intent.By.Id) < at;

    private bool IsOverdue(Intent intent)
    {
        var now = host.Clock.Mono();
        return data.Intents.MayBePushed(intent.By.Id) && now.MicrosSince(data.Intents.Since(intent.By.Id, now)) / 1_000 > HeldMsMin;
    }
}
