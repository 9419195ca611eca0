using System.Diagnostics;
using System.Runtime.CompilerServices;
using OrleansGeo.Localities;
using OrleansGeo.Requests;
using OrleansGeo.Schema;
using OrleansGeo.Schema.Cluster;
using OrleansGeo.Schema.Services;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Sessions;
using OrleansGeo.Wire;

namespace OrleansGeo.Hosting;

/// <summary>
/// Executes client requests by sending operations to ranges. It runs on one scheduler and holds no locks. The leaseholders and
/// descriptors that it caches are only hints. The guarantees are explained at <see cref="RangeRequestSender"/> (writes),
/// <see cref="RowReads"/>, <see cref="FixedTimestampReads"/>, <see cref="TableScans"/>, <see cref="CatalogCommit"/> and
/// <see cref="RangeAvailability"/>.
/// </summary>
internal sealed class Gateway : INodeGateway, IForwardingStore
{
    private static readonly TimeSpan s_timeoutMax = TimeSpan.FromSeconds(60);

    private readonly IGatewayHost _host;
    private readonly GatewayServices _core;
    private readonly RequestHandlers _handlers;
    private readonly RowServices _rows;
    private readonly OperationServices _operations;
    private readonly ClusterServices _cluster;
    private readonly RowRequestUse _rowUse;
    private readonly RunningRequests _running;

    public Gateway(IGatewayHost host, NodeMemory? memory = null)
    {
        (_host, _core) = (host, new(host, memory));
        _handlers = _core.Handlers;
        _rows = new(_core, _handlers);
        var catalog = new CatalogServices(_core, _rows.Catalog, _handlers);
        var own = new OwnStore(this);
        _operations = new(_core, _rows, catalog, own, _handlers);
        _cluster = new(_core, _rows, catalog, _operations, _handlers);
        (_rowUse, _running) = (new(_core), new(_core.Memory));
        new SessionServices(_core, _rows, own, () => Log).AddTo(_handlers);
    }

    /// <summary>Receives changes and slow requests, or null.</summary>
    internal IRequestLog? Log
    {
        get => _core.Log;
        set => (_core.Log, _cluster.SlowRequests.SlowMs) = (value, value is { SlowMs: < double.PositiveInfinity } ? value.SlowMs : null);
    }

    /// <summary>The time for which the request that begins next was queued. It is part of its timeout.</summary>
    public TimeSpan Waited { get; set; }

    public static ITransactionRecovery RecoveryOf(IGatewayHost host) => new TransactionRecovery(new(host));

    /// <summary>
    /// Adds a node to the cluster and returns its id. The joining node calls this through any member. A repeated request with the same
    /// token gets the same answer.
    /// </summary>
    public ValueTask<GeoResult<JoinAnswer>> JoinAsync(JoinRequest join, RequestOptions options, CancellationToken cancellation)
    {
        var answer = RunAsync<JoinRequest, JoinAnswer>(
            "join", join, (scope, request) => new(_cluster.Joins.JoinAsync(scope, request)), options, use: null, cancellation);
        return AuditAsync(answer, new("joinNode", join.Name), options.Source);
    }

    /// <summary>Executes the request of a client. The caller must await the result exactly once.</summary>
    public ValueTask<GeoResult<T>> AskAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
        where T : class => AskAsync(request, options, _rowUse, cancellation);

    /// <summary>Returns a table that this node knows, or null. Can be called from any thread, because the view is immutable.</summary>
    public TableInfo? FindTable(TableRef table) => _host.System.FindTable(table)?.Info.ToInfo();

    /// <summary>True if a request that may be bulk work has been small on this node. Can be called from any thread.</summary>
    public bool IsKnownAsSmall(object request) => request is ExecuteSql sql && _core.SmallStatements.Contains(sql);

    /// <inheritdoc cref="LookupRun.TryCreate"/>
    public LookupRun? TryCreateLookup(ExecuteSqlBatch request, RequestOptions options) => LookupRun.TryCreate(_host, request, options);

    /// <summary>Returns the replicas that this node has found to differ, and that were not replaced or found equal since.</summary>
    public IReadOnlyList<ReplicaPlace> DifferingReplicas() => _operations.Differences.All();

    public void RunJobs() => _operations.Runner.RunOnLeader();

    public void RunLocalJobs() => _operations.Runner.RunOnEveryNode();

    /// <summary>Admits and executes a request. It is retried if it has used an outdated schema, unless another node does that.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<GeoResult<T>> ExecuteAsync<TRequest, T>(
        RequestState scope, TRequest request, Func<RequestState, TRequest, ValueTask<GeoResult<T>>> execute)
        where TRequest : notnull
        where T : class
    {
        using var permit = _running.Admit(scope, request);
        if (permit.Refusal is { } refusal)
        {
            return scope.Fail<T>(refusal);
        }

        using var listed = _core.Requests.Add(scope, request);
        scope.Whole.Answers.BeginChargingFor(request, _core.Memory);
        try
        {
            GeoResult<T> result;
            do
            {
                result = await execute(scope, request);
                if (scope.Whole.RowsToRemove is not null)
                {
                    result = await _rows.Removal.RemoveBeforeAnswerAsync(scope, result);
                }
            }
            while (scope.ForwardedAs is null && await _core.FollowSchemaAsync(scope, result.Error));
            return result;
        }
        catch (OutOfMemoryException) when (permit.Count is not null)
        {
            return scope.Fail<T>(RunningRequests.OutOfMemory);
        }
        finally
        {
            scope.Whole.Answers.Release();
        }
    }

    async Task<bool> INodeGateway.RefreshSystemAsync() =>
        await _core.RefreshSystemAsync(new(_host, RequestOptions.Default, HlcTimestamp.Zero, CancellationToken.None)) is null;

    Task<RangeOutcome> INodeGateway.AnswerAsync(RangeId home, RangeOperation operation, Activity? span) => operation switch
    {
        RangeOperation.Forward forward => new ForwardedRequest(this, _core, forward, span).RunAsync(home),
        RangeOperation.AskGateway ask => AnswerEncodedAsync(ask.Request, AnswerPeerAsync),
        RangeOperation.BackupWork work => AnswerEncodedAsync(work.Request, _operations.Backups.Worker.AnswerAsync),
        RangeOperation.FindLockOwners owners => Task.FromResult<RangeOutcome>(_core.Locks.Find(owners)),
        RangeOperation.FindTableUsers users => Task.FromResult<RangeOutcome>(_core.TableUsers.FindHere(users)),
        RangeOperation.TakeSequenceValues or RangeOperation.ReturnSequenceValues => _core.Sequences.AnswerAsync(operation),
        RangeOperation.UseTemporaryTable use => _core.Temporary.AnswerAsync(use),
        RangeOperation.TakeAdvisoryLock or RangeOperation.ReleaseAdvisoryLocks or RangeOperation.CallAdvisorySession =>
            _core.Advisory.AnswerAsync(operation),
        _ => throw new UnreachableException($"A gateway does not execute {operation.GetType().Name}."),
    };

    void INodeGateway.AddStatistics(NodeStatistics ofNode, Action<NodeStatistics> publish) => publish(ofNode with
    {
        Backups = _operations.Backups.Measure(),
        Sessions = new LockReports(_core).Measure(),
        Differences = [.. DifferingReplicas().Select(place => (place.Range, _core.View.NameOf(place.Node)))],
    });

    Task<GeoResult<T>> IForwardingStore.AskAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(request, options, cancellation).AsTask();

    // The encoded request has its own timeout.
    private static async Task<RangeOutcome> AnswerEncodedAsync(
        ImmutableArray<byte> request, Func<ImmutableArray<byte>, Task<byte[]>> answer)
    {
        try
        {
            return new RangeOutcome.GatewayAnswered([.. await answer(request)]);
        }
        catch (CodecException unreadable)
        {
            return new RangeOutcome.Unsuitable(unreadable.Message);
        }
    }

    private Task<byte[]> AnswerPeerAsync(ImmutableArray<byte> request) =>
        StoreWire.ReadRequest(null, request.AsSpan(), CancellationToken.None, isFromNode: true).AnswerAsync(this);

    private ValueTask<GeoResult<T>> AskAsync<T>(
        StoreRequest<T> request, RequestOptions options, RowRequestUse? use, CancellationToken cancellation)
        where T : class
    {
        var handler = _handlers.Of(request);
        var answer = RunAsync(handler.Name, request, handler.ExecuteAsync, options, use, cancellation);
        return request.Audited is { } name ? AuditAsync(answer, name, options.Source) : answer;
    }

    private async ValueTask<GeoResult<T>> AuditAsync<T>(ValueTask<GeoResult<T>> answer, AuditName name, RequestSource? source)
        where T : class
    {
        var result = await answer;
        Log?.Changed(new(name.Operation, name.Target, result.Error?.Code ?? ChangeEntry.Ok, source));
        return result;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<GeoResult<T>> RunAsync<TRequest, T>(
        string operation, TRequest request, Func<RequestState, TRequest, ValueTask<GeoResult<T>>> execute, RequestOptions options,
        RowRequestUse? use, CancellationToken cancellation)
        where TRequest : notnull
        where T : class
    {
        var isLong = options.Timeout > s_timeoutMax && request is ExecuteSql
            && options.Timeout.TotalMilliseconds <= ExecuteSql.TimeoutMsMax;
        if (Begin(operation, isLong ? options with { Timeout = s_timeoutMax } : options, cancellation, out var scope) is { } invalid)
        {
            return Answered(operation, scope, scope.Fail<T>(invalid));
        }

        if (isLong)
        {
            scope.Deadline.AllowProlonging(options.Timeout);
        }

        var result = await ExecuteAsync(scope, request, execute);

        // A read that finds no row has cost the same.
        if (result.Error is null or { Kind: GeoErrorKind.NotFound })
        {
            use?.Add(request, result.Meta.RoundTrips);
        }

        // The whole request needs the error of a part as it is, to know whether that part has changed anything.
        return Answered(operation, scope, scope.Whole.IsCancelled && !options.Origin.IsSome ? SessionErrors.OfCancelled(result) : result);
    }

    private GeoResult<T> Answered<T>(string operation, RequestState scope, GeoResult<T> result)
        where T : class
    {
        scope.Whole.EndTurns();
        var outcome = NodeMetrics.OutcomeOf(result.Error);
        _host.Metrics?.Answered(operation, outcome, result.Meta);
        if (Log is { } log && result.Meta.ElapsedMs >= log.SlowMs)
        {
            var entry = scope.Whole.Statistics.Describe(operation, outcome, result.Meta, scope.Options, scope.Whole.Host.System);
            var slow = SessionServices.WithApplication(entry, result.Value);
            log.Slow(slow);
            _cluster.SlowRequests.Add(slow);
        }

        scope.Span.End(_host.Time, outcome, result.Error is { Kind: >= GeoErrorKind.Overloaded }, result.Meta.RoundTrips);
        return result;
    }

    private bool HasNodesIn(string region) => _host.System.Nodes.Values.Any(node => node.Region == region);

    // The session's timestamp raises this node's clock. The node sends its clock with every call, so every leaseholder reads and writes
    // above the timestamp.
    private GeoError? Begin(string operation, RequestOptions options, CancellationToken cancellation, out RequestState scope)
    {
        var session = HlcTimestamp.Zero;
        GeoError? error = null;
        if (options.Timeout <= TimeSpan.Zero || options.Timeout > s_timeoutMax)
        {
            error = new(
                GeoErrorKind.Invalid, "bad-timeout", "the timeout must be above 0 and at most 60,000 ms, or 12 hours for SQL",
                "Geo-Timeout-Ms");
        }
        else if (options.IdempotencyKey is { Length: 0 or > GeoLimits.IdempotencyKeyCharsMax })
        {
            error = new(
                GeoErrorKind.Invalid, "bad-idempotency-key",
                $"an idempotency key must have 1 to {GeoLimits.IdempotencyKeyCharsMax} characters", "Idempotency-Key");
        }
        else if (options.Session is { } text && !TokenKeys.TryOpenSession(_host, text, out session))
        {
            error = TokenKeys.IsBoundKeyUnknown(_host.System)
                ? TokenKeys.NotKnownYet
                : new(GeoErrorKind.Invalid, "bad-session", "the session token is not from this cluster, or was changed", "Geo-Session");
        }
        else if (session > _host.Clock && !_host.TryObserve(session))
        {
            error = FutureTimestamps.OfSession(_host, session);
        }
        else if (options.Region is { } region && !HasNodesIn(region))
        {
            error = _host.System.IsEmpty
                ? GatewayServices.Deadline("this node has just joined and does not know the regions yet; nothing was done")
                : new(GeoErrorKind.Invalid, "unknown-region", $"no node is in the region {DatumText.Quote(region)}", "Geo-Region");
        }

        var caller = options.Trace ?? NodeTraces.Ambient;
        var span = caller is null ? null : NodeTraces.Begin(operation, ActivityKind.Internal, caller.Value, _host);
        (scope, Waited) = (new(_host, options, session, cancellation, Waited) { Span = span }, TimeSpan.Zero);
        return error;
    }

    // The store of jobs and of changes of the schema. Their reads and writes say nothing about where the application needs a table.
    private sealed class OwnStore(Gateway gateway) : IForwardingStore
    {
        public Task<GeoResult<T>> AskAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
            where T : class => gateway.AskAsync(request, options, use: null, cancellation).AsTask();
    }
}
