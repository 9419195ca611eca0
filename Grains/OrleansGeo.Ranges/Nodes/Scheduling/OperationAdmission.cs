namespace OrleansGeo.Ranges;

/// <summary>
/// Decides when an operation enters its range: at once, or as a piece of bulk work if it would make the running piece long. To the caller,
/// that is a delay like one of the network.
/// </summary>
internal sealed class OperationAdmission(Node node, NodeScheduler scheduler)
{
    /// <summary>Test builds only: every operation enters its range at once.</summary>
    public const string BugAdmitsAll = "scheduler.admits-all-operations";

    /// <summary>Test builds only: all reads that have waited for one write are evaluated in one piece.</summary>
    public const string BugRunsAllWoken = "scheduler.runs-all-woken-reads";

    // Large writes wait for the disk. Heartbeats share their syncs, and a node whose sync takes too long counts as dead.
    private const long UnsyncedBytesMax = 4 << 20;

    // The operations that the running piece has brought. Those for a few keys count only in bulk work.
    private PieceWeight _admitted;

    // The reads that it has evaluated.
    private PieceWeight _read;

    /// <summary>Passes an operation to <see cref="IncomingRequests.Handle"/>, now or later.</summary>
    /// <param name="sender">The node that has sent the request, also if this node has passed it on.</param>
    /// <param name="range">The range.</param>
    /// <param name="caller">The receiver of the answer.</param>
    /// <param name="operation">The operation.</param>
    public void Admit(NodeId sender, RangeId range, Caller caller, RangeOperation operation)
    {
        var weight = OperationWeights.Of(operation.Unwrapped);
        var isCounted = weight >= (scheduler.BulkCaller is null ? OperationWeights.ScanStart : 1);
        if (isCounted && _admitted.Add(scheduler.Piece, weight) > OperationWeights.LightMax && !PlantedBug.Is(BugAdmitsAll))
        {
            var isLargeWrite = weight > OperationWeights.LightMax
                && operation.Unwrapped is not ({ IsRead: true } or RangeOperation.LatestTimestamps);
            Postpone(new(scheduler.BulkCaller ?? sender, range, caller, operation, isLargeWrite));
        }
        else
        {
            node.IncomingRequests.Handle(range, caller, operation);
        }
    }

    /// <summary>
    /// Postpones a read that has got its latches, if the running piece has read enough. One write that ends can wake many reads.
    /// </summary>
    public bool TryPostpone(RangeReplica replica, PendingRead read)
    {
        var weight = OperationWeights.Of(read.Operation);
        if (weight < OperationWeights.ScanStart || _read.Add(scheduler.Piece, weight) - weight <= OperationWeights.LightMax
            || PlantedBug.Is(BugRunsAllWoken))
        {
            return false;
        }

        if (read.Start is null)
        {
            // Writes would wait for its latches.
            Postpone(new(read.Caller.From, replica.Id, read.Caller, read.Operation, IsLargeWrite: false));
            replica.Sequencer.Release(read);
            return true;
        }

        // It has waited for intents, and must keep its timestamp. Its latches delay no write above that.
        var term = replica.Core.Term;
        scheduler.PostBulkStep(read.Caller.From, _ => node.Enter(replica, 0, (_, _) => Continue(replica, read, term)), null);
        return true;
    }

    private static void Continue(RangeReplica replica, PendingRead read, Term term)
    {
        if (replica.Stopped || replica.Core.Term != term)
        {
            replica.Sequencer.Finish(read, replica.Lease.NotLeaseholder());
        }
        else
        {
            ((IRequestRunner)replica.Requests).Run(read);
        }
    }

    private void Postpone(Postponed postponed) => scheduler.PostBulkStep(postponed.Owner, _ => node.Guard(postponed, Run), null);

    private void Run(Node _, Postponed postponed)
    {
        if (node.IsStopped)
        {
            return;
        }

        if (node.Clock.Mono() > postponed.Caller.Deadline)
        {
            node.Reply(postponed.Caller, new RangeOutcome.Expired(false));
        }
        else if (postponed.IsLargeWrite && node.Turns.UnsyncedBytes > UnsyncedBytesMax)
        {
            node.Turns.AfterSync(() => Postpone(postponed));
        }
        else
        {
            node.IncomingRequests.Handle(postponed.Range, postponed.Caller, postponed.Operation);
        }
    }

    private sealed record Postponed(object Owner, RangeId Range, Caller Caller, RangeOperation Operation, bool IsLargeWrite);

    private struct PieceWeight
    {
        private long _piece;
        private int _weight;

        // Returns the sum for the piece.
        public int Add(long piece, int weight)
        {
            (_weight, _piece) = (piece == _piece ? _weight + weight : weight, piece);
            return _weight;
        }
    }
}
