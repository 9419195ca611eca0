using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Lets requests continue when the coordinator of a transaction announces its commit, instead of when its intents are resolved. Reads and
/// writes of keys take such an intent as a version. For requests that see only storage, the range resolves it early. See docs/adr/0049.
/// </summary>
internal sealed class AnnouncedCommits(Node node, RangeReplica replica)
{
    /// <summary>Test builds only: the clock of a leaseholder stays below the commits that are announced to it.</summary>
    public const string BugKeepsClock = "transactions.announced-keeps-clock";

    /// <summary>Test builds only: a cleanup waits together with its intents, also for the transaction that it would finish.</summary>
    public const string BugCleanupWaits = "transactions.cleanup-waits";

    /// <summary>Test builds only: an announced intent that no request waits for stays until its record is committed.</summary>
    public const string BugKeepsUnawaited = "transactions.keeps-unawaited-announced";

    private static readonly TimeSpan s_timeout = TimeSpan.FromMilliseconds(TransactionWatcher.WatchTimeoutMs);

    private bool _isResolving;
    private bool _isAwaited;

    /// <summary>Passes an announcement to the replicas of a node.</summary>
    public static void Receive(Node node, RangeOperation.AnnounceCommit commit)
    {
        foreach (var range in commit.Ranges)
        {
            if (node.Replicas.TryGetValue(range, out var replica) && replica is { Stopped: false, HasLeadership: true })
            {
                node.Enter(replica, commit, static (replica, commit) => replica.Announced.Note(commit.Id, commit.At));
            }
        }
    }

    /// <summary>Notes that a request waits for an intent of a transaction.</summary>
    public void NoteAwaited(TransactionId id)
    {
        _isAwaited |= replica.Data.Intents.IsCommitted(id);
        if (_isAwaited && !_isResolving)
        {
            _ = node.Supervisor.WatchAsync(replica, ResolveAsync());
        }
    }

    /// <summary>Notes that the cleanup of a transaction is late. Only this replica knows the announcement, and only in memory.</summary>
    public void NoteOverdue(TransactionId id)
    {
        if (!PlantedBug.Is(BugKeepsUnawaited))
        {
            NoteAwaited(id);
        }
    }

    /// <summary>Sends the cleanup of a request that must wait for a lock on its own. The lock may be one that it removes.</summary>
    public void DetachCleanup(LatchedRequest request)
    {
        if (request is PendingTransactionWrite { Cleanup: { } cleanup } write && !PlantedBug.Is(BugCleanupWaits))
        {
            write.Cleanup = null;
            _ = node.Supervisor.WatchAsync(replica, CallAsync(cleanup));
        }
    }

    private void Note(TransactionId id, HlcTimestamp at)
    {
        var intents = replica.Data.Intents;
        if (!intents.TryNoteCommitted(id, at))
        {
            return;
        }

        // The commit was acknowledged, so a strong read must not be below it.
        if (!PlantedBug.Is(BugKeepsClock))
        {
            node.Clock.Raise(at);
        }

        foreach (var key in intents.Of(id))
        {
            replica.Sequencer.NoteResolved(intents.Find(key, id)!, at);
        }

        replica.Sequencer.WakeUnlocked();
    }

    private async Task ResolveAsync()
    {
        _isResolving = true;
        while (_isAwaited && !node.IsStopped)
        {
            _isAwaited = false;
            var answer = await CallAsync(new RangeOperation.ResolveAnnounced());
            _isAwaited |= answer.Outcome is RangeOutcome.IntentsResolved { AreAnyLeft: true };
        }

        _isResolving = false;
    }

    // The caller is in the middle of another request of this replica.
    private async Task<CallResult> CallAsync(RangeOperation operation)
    {
        await Task.Yield();
        return await node.CallAsync(node.Id, replica.Id, operation, s_timeout, CancellationToken.None);
    }
}
