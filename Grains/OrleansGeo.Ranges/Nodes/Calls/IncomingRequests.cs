using System.Diagnostics;
using System.Runtime.ExceptionServices;

namespace OrleansGeo.Ranges;

/// <summary>Passes the requests that this node receives to its replicas or its gateway, and sends their answers.</summary>
internal sealed class IncomingRequests(Node node, NodeScheduler scheduler)
{
    /// <summary>Test builds only: the locks of global parents are among those of the ranges.</summary>
    public const string BugMixesLocks = "locks.mixes-locks-of-parents";

    private readonly LongReads _longReads = new(node, scheduler);

    public ColumnLoader ColumnLoader { get; } = new(node, scheduler);

    public RequestAges Ages { get; } = new();

    public OperationAdmission Operations { get; } = new(node, scheduler);

    public RowLocks RowLocks { get; } = new(node, scheduler);

    /// <summary>The locks of <see cref="RangeOperation.LockRows.IsForNode"/>. They stop no write, and follow no lease.</summary>
    public RowLocks ParentLocks { get; } = new(node, scheduler);

    public int LockCount => RowLocks.Count + ParentLocks.Count;

    public void Receive(NodeId from, RangeRequest request)
    {
        if (!TryAccept(from, request))
        {
            Reply(new(from, request.CallId, request.Path, node.Clock.Mono()), new RangeOutcome.Expired(false));
            return;
        }

        var deadline = node.Clock.Mono().AddMicros(request.TimeoutMicros);
        var span = BeginSpan(request.Range, request.Operation, request.Trace?.ToContext());
        Operations.Admit(from, request.Range, new(from, request.CallId, request.Path, deadline, span), request.Operation);
    }

    /// <summary>
    /// Accepts a request of another node, and takes note of the node's clock. False if it is too late, or from an excluded node.
    /// </summary>
    public bool TryAccept(NodeId from, RangeRequest request)
    {
        if (node.Exclusion.Excludes(from) || Ages.IsTooOld(from, request, node.Clock.Peek()))
        {
            return false;
        }

        node.Clock.TryObserve(request.Observed);
        return true;
    }

    // Background work has no parent and gets no spans.
    public Activity? BeginSpan(RangeId range, RangeOperation operation, ActivityContext? context) => context is { } parent
        ? NodeTraces.Begin($"serve {NodeTraces.NameOf(operation)}", ActivityKind.Server, parent, node).About(range)
        : null;

    public void Handle(RangeId range, Caller caller, RangeOperation operation)
    {
        (caller, operation) = Unwrap(caller, operation);
        if (node.IsWaiting)
        {
            Reply(caller, new RangeOutcome.NoReplica());
        }
        else if (operation is RangeOperation.MeasuredRtts)
        {
            Reply(caller, new RangeOutcome.Rtts([.. node.Peers.Where(peer => node.RttMicros(peer) is not null)
                .Select(peer => KeyValuePair.Create(peer, node.RttMicros(peer)!.Value))]));
        }
        else if (operation is RangeOperation.FindSurvivors find)
        {
            Reply(caller, new RangeOutcome.Survivors([.. node.QuorumRecoveries.SurvivorsOf(find.Spans)]));
        }
        else if (operation is RangeOperation.ReadLeftBehind left)
        {
            Reply(caller, node.QuorumRecoveries.ReadLeftBehind(left));
        }
        else if (operation is RangeOperation.CheckErased erased)
        {
            Reply(caller, node.Erasures.Answer(erased));
        }
        else if (operation is RangeOperation.LatestTimestamps latest)
        {
            _ = NodeTimestamps.AnswerAsync(node, caller, latest.Parts);
        }
        else if (operation is RangeOperation.ConfirmLeases leases)
        {
            Reply(caller, NodeTimestamps.Confirm(node, leases));
        }
        else if (operation is RangeOperation.LockRows { IsForNode: true } or RangeOperation.UnlockRows or RangeOperation.AdoptLocks
            or RangeOperation.OfferLock)
        {
            HandleLocks(range, caller, operation);
        }
        else if (operation is RangeOperation.AnnounceCommit commit)
        {
            AnnouncedCommits.Receive(node, commit);
            Reply(caller, new RangeOutcome.ConditionChecked(true));
        }
        else if (IsForGateway(operation))
        {
            _ = AskGatewayAsync(range, caller, operation);
        }
        else if (node.Replicas.TryGetValue(range, out var replica) && !replica.Stopped)
        {
            node.Enter(replica, (caller, operation), static (replica, call) => replica.Requests.Handle(call.caller, call.operation));
        }
        else
        {
            Reply(caller, AnswerWithoutReplica(range));
        }
    }

    /// <summary>Answers a request: a local one immediately, others with the next envelope.</summary>
    public void Reply(Caller caller, RangeOutcome outcome)
    {
        if (outcome.Rest is { } read)
        {
            Operations.NoteStart(read);
            _ = _longReads.ContinueAsync(caller, read);
            return;
        }

        caller.Turn?.Settle(outcome);
        if (outcome is RangeOutcome.Overloaded overloaded)
        {
            node.Metrics?.Refused(overloaded.Queue);
        }

        if (caller.Span is { } span)
        {
            var (name, isError) = NodeTraces.Of(outcome);
            span.End(node.Time, name, isError);
        }

        if (caller.Grant is { } grant && outcome is RangeOutcome.TransactionalRows rows)
        {
            outcome = rows with { Grant = grant };
        }

        Deliver(caller.From, caller.CallId, caller.Path, outcome);
    }

    /// <summary>Sends an answer that <see cref="Reply"/> has already counted.</summary>
    public void Deliver(NodeId to, long call, WanPath? path, RangeOutcome outcome)
    {
        if (to == node.Id)
        {
            node.Calls.Complete(call, new(outcome, node.Id, path, CallFailure.None));
        }
        else
        {
            node.Send(to, MessageOf(call, path, outcome));
        }
    }

    public RangeReply MessageOf(long call, WanPath? path, RangeOutcome outcome) => new()
    {
        CallId = call,
        ServedBy = node.Id,
        Clock = node.Clock.Peek(),
        Outcome = outcome,
        Path = path,
    };

    private static bool IsForGateway(RangeOperation operation) => operation is RangeOperation.Forward or RangeOperation.AskGateway
        or RangeOperation.BackupWork or RangeOperation.FindLockOwners or RangeOperation.FindTableUsers or RangeOperation.TakeSequenceValues
        or RangeOperation.ReturnSequenceValues or RangeOperation.TakeAdvisoryLock or RangeOperation.ReleaseAdvisoryLocks
        or RangeOperation.CallAdvisorySession or RangeOperation.UseTemporaryTable;

    private static (Caller Caller, RangeOperation Operation) Unwrap(Caller caller, RangeOperation operation) => operation switch
    {
        RangeOperation.Versioned versioned => Unwrap(caller with { SchemaVersion = versioned.SchemaVersion }, versioned.Operation),
        RangeOperation.Holding holding => Unwrap(caller with { Holding = holding }, holding.Operation),
        RangeOperation.Routed routed => Unwrap(caller with { Generation = routed.Generation }, routed.Operation),
        _ => (caller, operation),
    };

    private void HandleLocks(RangeId range, Caller caller, RangeOperation operation)
    {
        if (operation is RangeOperation.LockRows rows)
        {
            (PlantedBug.Is(BugMixesLocks) ? RowLocks : ParentLocks).LockForNode(range, caller, rows);
            return;
        }

        RowLocks.Receive(operation);
        if (operation is RangeOperation.UnlockRows)
        {
            ParentLocks.Receive(operation);
        }

        Reply(caller, new RangeOutcome.ConditionChecked(true));
    }

    // After an exception the request may have been executed, so it gets no answer. The scheduler reports the exception.
    private async Task AskGatewayAsync(RangeId range, Caller caller, RangeOperation operation)
    {
        try
        {
            if (node.Gateway?.AnswerAsync(range, operation, caller.Span) is { } answer)
            {
                Reply(caller, await answer);
            }
            else
            {
                Reply(caller, new RangeOutcome.NoReplica());
            }
        }
        catch (Exception bug)
        {
            scheduler.Post(static bug => ExceptionDispatchInfo.Throw((Exception)bug!), bug);
        }
    }

    // Tells the caller of a merge before the directory does. A region that is cut off cannot update the directory.
    private RangeOutcome AnswerWithoutReplica(RangeId range) =>
        node.Removal.IsRemoved(range)
        && node.Replicas.Values.FirstOrDefault(replica => replica.Descriptor?.Merge?.Absorbed?.Id == range) is { Stopped: false } left
            ? new RangeOutcome.NotLeaseholder(left.Core.Leader, false, false, left.Descriptor)
            : new RangeOutcome.NoReplica();
}
