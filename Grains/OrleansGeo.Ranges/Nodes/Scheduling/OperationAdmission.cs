namespace OrleansGeo.Ranges;

/// <summary>
/// Decides when an operation enters its range: at once, or as a piece of bulk work if it would make the running piece long.
/// <see cref="LargeWrites"/> may delay it further.
/// </summary>
internal sealed class OperationAdmission(Node node, NodeScheduler scheduler)
{
    /// <summary>Test builds only: every operation enters its range at once.</summary>
    public const string BugAdmitsAll = "scheduler.admits-all-operations";

    /// <summary>Test builds only: all reads that have waited for one write are evaluated in one piece.</summary>
    public const string BugRunsAllWoken = "scheduler.runs-all-woken-reads";

    /// <summary>Test builds only: scans of large rows enter their range at once.</summary>
    public const string BugAdmitsLargeRows = "scheduler.admits-scans-of-large-rows";

    private const long LargeStartBytes = 1 << 20;
    private const long LargeRowsMicros = 1_000_000;

    private readonly LargeWrites _largeWrites = new(node, scheduler);

    // The ranges in which a scan has just begun with a large row, and until when their scans count as bulk work.
    private readonly Dictionary<RangeId, MonoTime> _largeRowsUntil = [];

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
        var isLargeWrite = operation.Unwrapped is RangeOperation.Write { Run: not null }
            || (weight > OperationWeights.LightMax && operation.Unwrapped is RangeOperation.Write or RangeOperation.WriteIntents);
        var isPieceLong = isCounted && _admitted.Add(scheduler.Piece, weight) > OperationWeights.LightMax && !PlantedBug.Is(BugAdmitsAll);
        if (isLargeWrite && (isPieceLong || !_largeWrites.HasRoom(range)))
        {
            _largeWrites.Add(new(scheduler.BulkCaller ?? sender, range, caller, operation));
        }
        else if (isPieceLong || (_largeRowsUntil.Count > 0 && ScansLargeRows(range, operation)))
        {
            Postpone(new(scheduler.BulkCaller ?? sender, range, caller, operation));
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
            Postpone(new(read.Caller.From, replica.Id, read.Caller, read.Operation));
            replica.Sequencer.Release(read);
            return true;
        }

        // It has waited for intents, and must keep its timestamp. Its latches delay no write above that.
        ContinueLater(replica, read, replica.Core.Term);
        return true;
    }

    /// <summary>
    /// Notes what the first piece of a read has found. A scan reads at least one row on the node's thread, however large that is.
    /// </summary>
    public void NoteStart(LongRead read)
    {
        if (read is { Scan: not null, Bytes: >= LargeStartBytes } && !PlantedBug.Is(BugAdmitsLargeRows))
        {
            var now = node.Clock.Mono();
            _largeRowsUntil.Where(one => one.Value <= now).ToList().ForEach(ended => _largeRowsUntil.Remove(ended.Key));
            _largeRowsUntil[read.Range] = now.AddMicros(LargeRowsMicros);
        }
    }

    private bool ScansLargeRows(RangeId range, RangeOperation operation) =>
        operation.Unwrapped is RangeOperation.Scan or RangeOperation.TransactionalScan
        && _largeRowsUntil.TryGetValue(range, out var until) && node.Clock.Mono() < until;

    private void ContinueLater(RangeReplica replica, PendingRead read, Term term) =>
        scheduler.PostBulkStep(read.Caller.From, _ => node.Enter(replica, 0, (_, _) => Continue(replica, read, term)), null);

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

    private void Postpone(PostponedOperation postponed) =>
        scheduler.PostBulkStep(postponed.Owner, _ => node.Guard(postponed, static (node, postponed) => postponed.Enter(node)), null);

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
