using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace OrleansGeo.Localities;

/// <summary>
/// Sends one operation to the leaseholder of a range, and retries until there is a final answer or the deadline passes.
/// <para>
/// <b>Exactly once.</b> All attempts of a write carry one request id. A range executes a request at most once, and checks that when it
/// applies the log entry. An attempt is <i>open</i> when it got no answer or an ambiguous one: it may have been proposed, or may still
/// arrive. An open attempt never closes by itself. But a definite answer to any later attempt settles the request:
/// </para>
/// <list type="bullet">
/// <item>Written: the write is in the log under this id. An open attempt that arrives later finds the record and changes nothing.</item>
/// <item>Refused: definite when there was no earlier attempt. If an earlier attempt may have been received, this one said so (MayRepeat).
/// The range then recorded the refusal under the id before it answered, and an open attempt that arrives later finds it.</item>
/// <item>RequestMismatch: another body was recorded under the id, so no attempt with this body is ever executed.</item>
/// <item>Outdated: the range accepts only newer schema versions and has no record of the request. It rejects an open attempt too.</item>
/// </list>
/// <para>
/// Every other answer (not the leaseholder, no replica, moved, overloaded, locked, expired) says that <i>that</i> attempt was not executed,
/// and nothing about open ones. So at the deadline, an open attempt makes the outcome unknown (504). Without one, no attempt was or will be
/// executed, and the request was certainly not applied (503). MayRepeat is set as soon as any attempt may have reached a node, answered or
/// not, because the network may deliver an attempt twice. A client that sends an idempotency key may have sent the same request through
/// another node before. So with such a key every attempt sets MayRepeat, and a refusal is recorded like any other answer.
/// </para>
/// <para>
/// <b>Failing early.</b> Once a loss is known (see <see cref="RangeAvailability"/>) and no attempt is open, the 503 is returned at once. A
/// write is not even sent then: a leader that does not know yet that it has lost its quorum would accept the write and leave it open.
/// </para>
/// </summary>
internal sealed class RangeRequestSender
{
    /// <summary>The error code when no range holds a key any more.</summary>
    public const string TableDropped = "table-dropped";

    /// <summary>Test builds only: keys that were grouped before a split are sent again and again, if the call began after it.</summary>
    public const string BugKeepsOldGroup = "gateway.keeps-old-group";

    // While a range moves, its hints can form a circle. After this many hints without a pause, the call waits.
    private const int RedirectsMax = 4;

    private readonly GatewayServices _core;
    private readonly RequestState _scope;
    private readonly Key _route;
    private readonly bool _before;
    private readonly bool _isWrite;
    private readonly bool _isOnce;
    private RangeOperation _operation;
    private RangeDescriptor? _firstRange;
    private List<NodeId>? _tried;
    private NodeId _hint;
    private NodeId _lastHint;
    private NodeId _regionalReplica;
    private bool _triedRegionalReplica;
    private bool _mayBeReceived;
    private bool _hasOpenAttempt;
    private bool _anyAnswer;

    // The last attempt without an answer.
    private (NodeId Node, CallFailure Failure) _silent;
    private int _attempts;
    private int _redirects;
    private int _rounds;
    private int _timeouts;
    private int _answeredThisRound;
    private int _noQuorumThisRound;
    private int _noReplicaThisRound;

    public RangeRequestSender(GatewayServices core, RequestState scope, Key route, bool before, RangeOperation operation)
    {
        (_core, _scope, _route, _before, _operation) = (core, scope, route, before, operation);

        // A split has no request record. Executed twice, it would split the range twice under one new id. So an open attempt ends the call.
        _isOnce = operation is RangeOperation.Split;
        _isWrite = _isOnce || operation.IsWrite;
    }

    private IGatewayHost Host => _core.Host;

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<CallEnd> RunAsync()
    {
        if (TemporaryTables.HasKey(_route))
        {
            return await _core.Temporary.AskAsync(_scope, _route, _before, _operation);
        }

        while (true)
        {
            var range = _core.Router.Find(_core.View, _route, _before);
            if (_scope.IsOver || (_isOnce && _hasOpenAttempt))
            {
                return End(AtDeadline(range));
            }

            if (range is null)
            {
                if (await FindRangeAsync() is { } error)
                {
                    return End(new(null, error));
                }

                continue;
            }

            if (!_hasOpenAttempt && _isWrite && _core.Availability.KnownLoss(range) is { } loss)
            {
                return End(new(null, WithEffect(loss)));
            }

            var target = NextTarget(range);
            if (!target.IsSome)
            {
                if (await EndRoundAsync(range) is { } end)
                {
                    return End(end);
                }

                continue;
            }

            _firstRange ??= range;
            CallResult result;
            using (_scope.Whole.TimeCall(_operation, range.Id, target))
            {
                result = await SendAsync(range, target);
            }

            if (result.Outcome is null)
            {
                NoteNoAnswer(range, target, result.Failure);
            }
            else if (HandleAnswer(range, target, result) is { } end)
            {
                if (end.Outcome is not RangeOutcome.RowsLocked locked || _operation is not RangeOperation.Write write)
                {
                    return End(end);
                }

                if (await WriteTurn.AwaitAsync(_core, _scope, write.Writes, locked) is { } error)
                {
                    return End(_hasOpenAttempt ? AtDeadline(range) : new(null, error));
                }
            }
        }
    }

    private CallEnd End(CallEnd end)
    {
        (_operation is RangeOperation.Write ? _scope.Turn : null)?.End(end.Outcome is RangeOutcome.Written or RangeOutcome.RunDecided);
        return _scope.Ended(end);
    }

    private Task<CallResult> SendAsync(RangeDescriptor range, NodeId target)
    {
        if (_attempts++ > 0)
        {
            Host.Metrics?.Retried("again");
            PrepareRetry();
        }

        return _scope.Span is { } request ? CallFollowedAsync(range, target, request) : CallAsync(range, target);
    }

    private Task<CallResult> CallAsync(RangeDescriptor range, NodeId target) =>
        _scope.CallAsync(target, range, _scope.WithLocks(_operation.RoutedTo(range)), AttemptTimeout(range, target), isStale: false);

    // The span is ambient only for this call: an async method restores the ambient span of its caller.
    private async Task<CallResult> CallFollowedAsync(RangeDescriptor range, NodeId target, Activity request)
    {
        var span = NodeTraces.Begin($"ask {NodeTraces.NameOf(_operation)}", ActivityKind.Client, request.Context, Host).About(range.Id);
        if (span is not null && _core.View.Nodes.TryGetValue(target, out var node))
        {
            span.SetTag("orleansgeo.peer.node", node.Name).SetTag("orleansgeo.peer.region", node.Region)
                .SetTag("orleansgeo.attempt", _attempts);
        }

        Activity.Current = span ?? request;
        var result = await CallAsync(range, target);
        var (outcome, isError) = NodeTraces.Of(result.Outcome);
        span.End(
            Host.Time, outcome, isError, CausalPath.RoundTrips(result.Path) + CausalPath.RoundTrips(QuorumPathOf(result.Outcome)));
        return result;
    }

    private void PrepareRetry()
    {
        if (!_mayBeReceived || _operation is not RangeOperation.Write write)
        {
            return;
        }

        if (PlantedBug.Is("gateway.retry-with-new-request-id"))
        {
            var id = new byte[16];
            Host.Prng.Fill(id);
            _operation = write with { RequestId = [.. id] };
        }
        else if (!write.MayRepeat)
        {
            _operation = write with { MayRepeat = true };
        }
    }

    private void NoteNoAnswer(RangeDescriptor range, NodeId target, CallFailure failure)
    {
        if (target == _regionalReplica)
        {
            _core.ReadReplicas.NoteSilent(target);
        }

        _silent = (target, failure);
        if (failure is not (CallFailure.NotSent or CallFailure.TooLate))
        {
            _mayBeReceived = true;
            _hasOpenAttempt |= _isWrite;
            _timeouts++;
        }

        MarkTried(range, target);
    }

    // Null when the answer is not final and another attempt is needed.
    private CallEnd? HandleAnswer(RangeDescriptor range, NodeId target, in CallResult result)
    {
        _mayBeReceived = true;
        _anyAnswer = true;
        _scope.Cost.AddHops(result.Path);
        switch (result.Outcome)
        {
            case RangeOutcome.NotLeaseholder other:
                FollowHint(range, target, other);
                return null;
            case RangeOutcome.Moved moved:
                return HandleMove(range, target, moved);
            case RangeOutcome.NoReplica:
                _noReplicaThisRound++;
                MarkTried(range, target);
                return null;
            case RangeOutcome.Expired { LostRange.Value: not 0 } blocked when _core.Availability.KnownLoss(blocked.LostRange) is { } loss:
                return new(null, loss);
            case RangeOutcome.Expired expired:
                _hasOpenAttempt |= expired.Ambiguous && _isWrite;
                MarkTried(range, target);
                return null;
            case RangeOutcome.Overloaded overloaded:
                MarkTried(range, target);
                return _hasOpenAttempt ? null : new(null, GatewayServices.TooBusy(overloaded));
            case RangeOutcome.Outdated:
                return new(null, GatewayServices.Outdated);
            case RangeOutcome.Unsuitable when _hasOpenAttempt:
                MarkTried(range, target);
                return null;
            default:
                RecordServer(range, result);
                return new(result.Outcome, null, _hasOpenAttempt);
        }
    }

    private void RecordServer(RangeDescriptor range, in CallResult result)
    {
        if (result.ServedBy == _regionalReplica)
        {
            _scope.Cost.SetServer(result.ServedBy, Host.LeaderHint(range.Id));
        }
        else
        {
            _core.Router.NoteLeaseholder(range.Id, result.ServedBy);
            _scope.Cost.SetServer(result.ServedBy, result.ServedBy);
            if (_scope.Options.WantsRoute)
            {
                _scope.Cost.SetRoute(_scope.Whole.Host, _route, range, result.ServedBy);
            }
        }

        _scope.Cost.AddHops(QuorumPathOf(result.Outcome));
        _scope.AddRowsRead(range.Id, result.Outcome);
    }

    private static WanPath? QuorumPathOf(RangeOutcome? outcome) => outcome switch
    {
        RangeOutcome.Written written => written.QuorumPath,
        RangeOutcome.RunDecided run => run.QuorumPath,
        RangeOutcome.IntentsWritten intents => intents.QuorumPath,
        RangeOutcome.PipelineCommitted pipeline => pipeline.QuorumPath,
        RangeOutcome.CurrentRecord current => current.QuorumPath,
        _ => null,
    };

    private void FollowHint(RangeDescriptor range, NodeId target, RangeOutcome.NotLeaseholder other)
    {
        _hasOpenAttempt |= other.Ambiguous && _isWrite;
        _answeredThisRound++;
        _noQuorumThisRound += other.NoQuorum ? 1 : 0;
        _lastHint = other.Hint.IsSome && other.Hint != target ? other.Hint : _lastHint;
        MarkTried(range, target);
        if (other.Descriptor is { } descriptor)
        {
            _core.Router.Learn(_core.View, descriptor);
        }

        if (other.Hint.IsSome && other.Hint != target && _redirects < RedirectsMax && Host.IsLive(other.Hint))
        {
            _redirects++;
            _hint = other.Hint;
        }
    }

    private CallEnd? HandleMove(RangeDescriptor range, NodeId target, RangeOutcome.Moved moved)
    {
        var news = _core.Router.Learn(_core.View, moved);
        if (!news || _redirects++ >= RedirectsMax)
        {
            MarkTried(range, target);
        }

        _triedRegionalReplica &= !news;

        // Only the caller can group keys again that are no longer in one range. Return once the router has the new ranges, from any source.
        var isGroup = KeyGroups.MayBeDivided(_operation);
        news |= isGroup && _core.Router.Find(_core.View, _route) != _firstRange;

        // The caller may have grouped the keys before the router learned of a split. Then no news ever comes: the range is as it is known
        // here. Return only after a pause, because the caller forms the same group as long as the other half is unknown.
        var isOldGroup = _rounds > 0 && moved.Descriptors is [var asked, ..] && (asked.Id, asked.Generation) == (range.Id, range.Generation)
            && !PlantedBug.Is(BugKeepsOldGroup);
        return (news || isOldGroup) && isGroup ? new(moved, null, _hasOpenAttempt) : null;
    }

    private void MarkTried(RangeDescriptor range, NodeId target)
    {
        _core.Router.Forget(range.Id, target);
        (_tried ??= []).Add(target);
    }

    private NodeId NextTarget(RangeDescriptor range)
    {
        if (!_triedRegionalReplica && _operation.IsRead)
        {
            _triedRegionalReplica = true;
            _regionalReplica = _core.ReadReplicas.Of(range);
            if (_regionalReplica.IsSome)
            {
                return _regionalReplica;
            }
        }

        if (_hint.IsSome)
        {
            var hint = _hint;
            _hint = NodeId.None;
            return hint;
        }

        if (_core.Router.TryGetLeaseholder(range.Id, out var cached) && IsCandidate(cached))
        {
            return cached;
        }

        var known = Host.LeaderHint(range.Id);
        return known.IsSome && IsCandidate(known) ? known : LeaseholderGuess.Of(_core, range, _tried);
    }

    private bool IsCandidate(NodeId node) => (_tried is null || !_tried.Contains(node)) && Host.IsLive(node);

    // Three round trips plus half a second. For a write, also the round trips from the leaseholder to its voters, as estimated from here.
    // Doubled after each attempt without an answer. A request that may be sent only once gets all the time that is left.
    private TimeSpan AttemptTimeout(RangeDescriptor range, NodeId target)
    {
        var rtt = _core.RttMicros(target);
        if (_isWrite)
        {
            var farthest = 0L;
            foreach (var voter in range.Configuration.Voters)
            {
                farthest = Math.Max(farthest, _core.RttMicros(voter));
            }

            rtt += rtt + farthest;
        }

        // A replica aggregates for half of this time, and each further call may cross the wide-area network.
        var reduces = _operation is RangeOperation.Scan { Fragment.Reduces: true }
            or RangeOperation.TransactionalScan { Fragment.Reduces: true };
        var workMicros = reduces ? 2_000_000 : 500_000;
        var attempt = TimeSpan.FromMicroseconds(workMicros + (3 * rtt)) * (1 << Math.Min(_timeouts, 4));
        var remaining = _scope.Remaining;
        return attempt < remaining && !_isOnce ? attempt : remaining;
    }

    // All possible leaseholders were asked. Return the reason if it is known why none can serve; otherwise try again after a pause.
    private async Task<CallEnd?> EndRoundAsync(RangeDescriptor range)
    {
        if (!_hasOpenAttempt && LossAfterRound(range) is { } loss)
        {
            return new CallEnd(null, WithEffect(loss));
        }

        var gone = _noReplicaThisRound > 0 && _noReplicaThisRound >= (_tried?.Count ?? 0) && range.Id != SystemKeys.RangeId;
        _tried?.Clear();
        (_redirects, _answeredThisRound, _noQuorumThisRound, _noReplicaThisRound) = (0, 0, 0, 0);
        _lastHint = NodeId.None;
        if (gone && await _core.RefreshSystemAsync(_scope) is { } error && !_hasOpenAttempt)
        {
            return new CallEnd(null, error);
        }

        Host.Metrics?.Retried("backoff");
        await _core.BackOffAsync(_scope, _rounds++);
        return null;
    }

    private GeoError? LossAfterRound(RangeDescriptor range)
    {
        if (_core.Availability.KnownLoss(range) is { } loss)
        {
            return loss;
        }

        if (_answeredThisRound > 0 && _noQuorumThisRound == (_tried?.Count ?? 0))
        {
            return _core.Availability.NoQuorum(range);
        }

        // Reachable voters name a leaseholder that this node cannot reach. If they had lost it too, they would have replaced it by now.
        return _lastHint.IsSome && _core.Availability.IsLongLost(_lastHint)
            ? _core.Availability.Unreachable(range, "the leaseholder")
            : null;
    }

    // No range is known for the key: the table was dropped, or this node's directory is out of date. The system range knows which.
    private async Task<GeoError?> FindRangeAsync()
    {
        if (SystemKeys.Span.Contains(_route))
        {
            await _core.BackOffAsync(_scope, _rounds++);
            return null;
        }

        var error = await _core.RefreshSystemAsync(_scope);
        if (_core.Router.Find(_core.View, _route, _before) is not null)
        {
            return null;
        }

        if (_hasOpenAttempt || (error is null && _core.Router.KnowsTableOf(_core.View, _route)))
        {
            await _core.BackOffAsync(_scope, _rounds++);
            return null;
        }

        return error ?? MissingRanges.ErrorOfRemoved(_core, _scope);
    }

    private CallEnd AtDeadline(RangeDescriptor? range)
    {
        if (_hasOpenAttempt && !PlantedBug.Is("gateway.unknown-as-failure"))
        {
            return new(null, new(
                GeoErrorKind.OutcomeUnknown,
                "outcome-unknown",
                "the write was sent and its outcome is not known; retry with the same idempotency key to find out",
                Facts: range is null ? null : _core.View.FactsOf(range)),
                true);
        }

        if (range is null)
        {
            return new(null, GatewayServices.Deadline("the range was not found in time"));
        }

        if (_core.Availability.KnownLoss(range) is { } loss)
        {
            return new(null, WithEffect(loss));
        }

        if (_noQuorumThisRound > 0 && _noQuorumThisRound == _answeredThisRound)
        {
            return new(null, WithEffect(_core.Availability.NoQuorum(range)));
        }

        // A node whose heartbeats arrive may only be busy. Its silence does not show that it cannot be reached.
        if (!_anyAnswer && _silent.Node.IsSome && (_silent.Failure == CallFailure.NotSent || !Host.MayBeLive(_silent.Node)))
        {
            return new(null, WithEffect(_core.Availability.Unreachable(range, "the leaseholder")));
        }

        var late = GatewayServices.Deadline($"the deadline passed before {_core.View.Describe(range)} answered");
        return new(null, late with { Facts = _core.View.FactsOf(range) });
    }

    // Only for a write does it matter that nothing was written.
    private GeoError WithEffect(GeoError loss) => _isWrite ? loss with { Detail = $"{loss.Detail}; nothing was written" } : loss;
}
