using System.Diagnostics;
using OrleansGeo.Consensus;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>The requests that this leader has proposed. Each holds its latches until its entry is applied.</summary>
internal sealed class Proposals(Node node, RangeReplica replica)
{
    private readonly Dictionary<long, LatchedRequest> _proposed = [];
    private readonly Dictionary<Key, HlcTimestamp> _inFlight = [];

    public int Count => _proposed.Count;

    /// <summary>The timestamp of the undecided write of a key; null if there is none.</summary>
    public HlcTimestamp? UndecidedOn(Key key) => _inFlight.TryGetValue(key, out var at) ? at : null;

    /// <summary>The highest timestamp below every write in flight.</summary>
    public HlcTimestamp ClosedLimit() => EarliestInFlight().Previous;

    /// <summary>The size of the keys and values of a transaction's intents that are proposed but not yet applied.</summary>
    public long BytesOf(TransactionId id) => _proposed.Values.OfType<PendingIntentWrite>()
        .Where(pending => pending.Operation.Transaction.Id == id)
        .Sum(static pending => pending.Writes.Sum(static write => write.Key.Length)
            + pending.Result.Values.Sum(static value => value?.Length ?? 0));

    /// <summary>The keys of all writes, intents and shared locks that are proposed but not yet applied.</summary>
    public IEnumerable<Key> KeysInFlight(TransactionId besides) => _proposed.Values.OfType<PendingChange>()
        .Where(pending => (pending as PendingIntentWrite)?.Transaction.Id != besides)
        .SelectMany(static pending => pending.Writes, static (_, write) => write.Key);

    /// <summary>False if the proposal was refused. The caller then has its answer.</summary>
    public bool TryPropose(LatchedRequest request, byte[] command, params ReadOnlySpan<byte[]> further)
    {
        (request as PendingWrite)?.ProposedAt = node.Clock.Mono();

        // Followers apply a merge at once, to redirect requests.
        var mayLag = replica.Log.MayLag && request is not PendingMerge;
        var proposed = replica.Log.Propose(command, out var index, mayLag);
        if (proposed != ProposeOutcome.Accepted)
        {
            replica.Sequencer.Finish(request, proposed == ProposeOutcome.TooMuchInFlight
                ? new RangeOutcome.Overloaded("bytes in flight of the range")
                : replica.Lease.NotLeaseholder());
            return false;
        }

        foreach (var next in further)
        {
            index = replica.Core.ProposeFurther(next, mayLag);
        }

        node.Counters.Proposals++;
        Add(request, index);
        if (request is PendingWrite write)
        {
            if (write.Caller.Span is { } span)
            {
                write.Replication = NodeTraces.Begin("replicate", ActivityKind.Internal, span.Context, node).About(replica.Id);
            }

            MarkUndecided(write, write.Proposed);
        }
        else if (request is PendingChange change)
        {
            MarkUndecided(change, change.Writes.Length);
        }

        return true;
    }

    /// <summary>Adds a request whose command the log has accepted at an index.</summary>
    public void Add(LatchedRequest request, LogIndex index)
    {
        request.Term = replica.Core.Term;
        _proposed.Add(index.Value, request);
    }

    // An entry was applied at an index, so the request that was proposed there is decided.
    public void Decide(in LogEntry entry, WanPath? path, MonoTime now, GroupCommitBatch turn)
    {
        if (!_proposed.Remove(entry.Index.Value, out var request))
        {
            return;
        }

        if (request is PendingChange change)
        {
            foreach (var write in change.Writes)
            {
                if (!write.IsSharedLock || write.IsSwitchLock)
                {
                    _inFlight.Remove(write.Key);
                }
            }

            if (change is PendingIntentWrite { LocksSwitch: true })
            {
                replica.Data.Prepared.ProposedLock = null;
            }
        }

        switch (request)
        {
            case PendingWrite write:
                var isOwnEntry = write.Term == entry.Term;
                write.Replication.End(node.Time, isOwnEntry ? "applied" : "lost", !isOwnEntry, CausalPath.RoundTrips(path));
                if (isOwnEntry)
                {
                    node.Counters.Commits++;
                    node.Metrics?.Committed(now.MicrosSince(write.ProposedAt));
                }

                turn.AfterWrite(replica, write, isOwnEntry ? Made(write, entry.Index, path) : replica.Lease.NotLeaseholder());
                break;
            case PendingIntentWrite intentWrite:
                var operation = intentWrite.Operation;
                if (!intentWrite.Staged && (operation.Stage?.Keys ?? operation.UnstagedKeys) is [_, ..] keys)
                {
                    replica.Data.Intents.NoteUnstaged(operation.Transaction.Id, keys);
                }

                turn.AfterWrite(
                    replica, intentWrite, intentWrite.Term == entry.Term ? intentWrite.Outcome(path) : replica.Lease.NotLeaseholder());
                break;
            case PendingPipeline pipeline:
                turn.AfterWrite(
                    replica, pipeline,
                    pipeline.Term == entry.Term ? pipeline.Outcome(path) : replica.Lease.NotLeaseholder(ambiguous: true));
                break;
            default:
                turn.AfterWrite(replica, request, request.Term == entry.Term
                    ? ((PendingCommand)request).Outcome!(path)
                    : replica.Lease.NotLeaseholder());
                break;
        }
    }

    /// <summary>Answers all requests as ambiguous: the next leader may still commit them.</summary>
    public void Abandon()
    {
        var proposed = _proposed.OrderBy(pair => pair.Key).Select(pair => pair.Value).ToArray();
        _proposed.Clear();
        _inFlight.Clear();
        replica.Data.Prepared.ProposedLock = null;
        foreach (var request in proposed)
        {
            (request as PendingWrite)?.Replication.End(node.Time, "abandoned", true);
            node.Reply(request.Caller, replica.Lease.NotLeaseholder(ambiguous: !PlantedBug.Is("engine.ambiguous-as-failed")));
            replica.Sequencer.Latches.TryRelease(request);
        }
    }

    // Until the write is decided, reads at or above its timestamp wait. Reads below it do not.
    private void MarkUndecided(PendingChange pending, int writes)
    {
        for (var i = 0; i < writes; i++)
        {
            if (!pending.Writes[i].IsSharedLock || pending.Writes[i].IsSwitchLock)
            {
                _inFlight[pending.Writes[i].Key] = pending.Timestamp;
            }
        }

        if (pending is PendingIntentWrite { LocksSwitch: true })
        {
            replica.Data.Prepared.ProposedLock = pending.Timestamp;
        }

        replica.Sequencer.Latches.AssignTimestamp(pending);
    }

    private static RangeOutcome Made(PendingWrite write, LogIndex index, WanPath? path)
    {
        if (write.Refusal is not null)
        {
            return write.Refusal;
        }

        return write.RunResult is { } run
            ? new RangeOutcome.RunDecided(run, path)
            : new RangeOutcome.Written(write.Timestamp, write.Result.Written(), false, index, path) { Checked = write.Result.Checked };
    }

    private HlcTimestamp EarliestInFlight()
    {
        var earliest = HlcTimestamp.Max;
        foreach (var timestamp in _inFlight.Values)
        {
            earliest = HlcTimestamp.Earlier(earliest, timestamp);
        }

        return earliest;
    }
}
