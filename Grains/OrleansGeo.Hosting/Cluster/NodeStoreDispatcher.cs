using System.Diagnostics;
using System.Runtime.ExceptionServices;
using OrleansGeo.Ranges;
using OrleansGeo.Requests;
using OrleansGeo.Schema.Cluster;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Sessions;
using OrleansGeo.Wire;

namespace OrleansGeo.Hosting;

/// <summary>
/// The store of a node for callers on any thread. It posts each request to the gateway's scheduler and returns the answer. If the node
/// stops before it answers, the caller gets an unknown outcome.
/// </summary>
internal sealed class NodeStoreDispatcher(Gateway gateway, NodeScheduler scheduler) : IForwardingStore, ILocalCatalog
{
    private static readonly GeoError s_stopped = new(
        GeoErrorKind.OutcomeUnknown, "node-stopped", "The node stopped while it handled the request; the request may have been executed.");

    private static readonly Action<object?> s_start = static request => ((Pending)request!).Start();

    private readonly HashSet<Pending> _outstanding = [];
    private readonly Lock _lock = new();
    private TaskCompletionSource? _quiet;
    private BatchSender? _sendBatch;
    private long _lastOrder;
    private bool _stopped;

    /// <summary>Answers all current and future requests with an unknown outcome.</summary>
    public void Stop()
    {
        Pending[] outstanding;
        lock (_lock)
        {
            _stopped = true;
            outstanding = [.. _outstanding];
            _outstanding.Clear();
            _quiet?.TrySetResult();
        }

        foreach (var pending in outstanding.OrderBy(pending => pending.Order))
        {
            pending.Abandon();
        }
    }

    /// <summary>Completes as soon as no request is in progress.</summary>
    public Task QuietAsync()
    {
        lock (_lock)
        {
            return _outstanding.Count == 0
                ? Task.CompletedTask
                : (_quiet ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    public Task<GeoResult<JoinAnswer>> JoinAsync(JoinRequest join, RequestOptions options, CancellationToken cancellation) =>
        PostAsync(new PendingJoin(this, join, options, cancellation));

    /// <summary>
    /// Executes a request that returns an encoded answer, and calls back on the gateway's scheduler. The answer is null if it is not known
    /// whether the request was executed. If the node stops before, there is no answer.
    /// </summary>
    public void Answer(ReceivedRequest request, StreamCaller caller, Action<byte[]?> answered) =>
        TryPost(new EncodedRequest(this, request, caller, answered)
        {
            Caller = caller,
            IsBulk = request.IsBulk && !gateway.IsKnownAsSmall(request.Request),
        });

    /// <summary>Tells if a request would be queued as bulk work now.</summary>
    public bool IsBulk<T>(StoreRequest<T> request)
        where T : class => request.IsBulk && !gateway.IsKnownAsSmall(request);

    TableInfo? ILocalCatalog.FindTable(TableRef table) => gateway.FindTable(table);

    Task<GeoResult<T>> IForwardingStore.AskAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation) =>
        request is ExecuteSqlBatch batch && gateway.TryCreateLookup(batch, options) is { } lookup
            ? (Task<GeoResult<T>>)(Task)lookup.RunAsync(_sendBatch ??= SendAsync, options, cancellation)
            : SendAsync(request, options, cancellation);

    private Task<GeoResult<T>> SendAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
        where T : class => PostAsync(new PendingRequest<T>(this, request, options, cancellation)
        {
            Caller = options.Source?.Caller,
            IsBulk = IsBulk(request),
            MayUseCallersThread = request is ExecuteSqlBatch { Batch.Session.Link: not null },
        });

    private Task<GeoResult<T>> PostAsync<T>(Pending<T> pending)
        where T : class
    {
        if (!TryPost(pending, pending.MayUseCallersThread ? pending.Task : null))
        {
            pending.Abandon();
        }

        return pending.Task;
    }

    // With its answer, the request may run on the calling thread.
    private bool TryPost(Pending pending, Task? answer = null)
    {
        lock (_lock)
        {
            if (_stopped)
            {
                return false;
            }

            pending.Order = ++_lastOrder;
            _outstanding.Add(pending);
        }

        if (pending.IsBulk)
        {
            PostBulk(pending);
        }
        else if (answer is not null)
        {
            scheduler.RunRequest(pending.Caller ?? this, s_start, pending, answer);
        }
        else
        {
            scheduler.PostRequest(pending.Caller ?? this, isBulk: false, s_start, pending);
        }

        return true;
    }

    // It may wait for long behind other bulk work, and that time is part of its timeout.
    private void PostBulk(Pending pending)
    {
        var arrived = scheduler.Now;
        scheduler.PostRequest(pending.Caller ?? this, isBulk: true, Start, null);

        void Start(object? _)
        {
            gateway.Waited = scheduler.Now - arrived;
            pending.Start();
            gateway.Waited = TimeSpan.Zero;
        }
    }

    // The scheduler reports exceptions that the work of a node does not catch.
    private void Report(Exception bug) => scheduler.Post(static bug => ExceptionDispatchInfo.Throw((Exception)bug!), bug);

    private void Forget(Pending pending)
    {
        lock (_lock)
        {
            _outstanding.Remove(pending);
            if (_outstanding.Count == 0)
            {
                _quiet?.TrySetResult();
                _quiet = null;
            }
        }
    }

    private abstract class Pending
    {
        public long Order { get; set; }

        /// <summary>Null for the code of this process, and for calls of grains. They count as one caller.</summary>
        public object? Caller { get; init; }

        public bool IsBulk { get; init; }

        public abstract void Start();

        public abstract void Abandon();
    }

    private abstract class Pending<T>(NodeStoreDispatcher dispatcher) : Pending
        where T : class
    {
        private readonly TaskCompletionSource<GeoResult<T>> _source = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly Activity? _caller = NodeTraces.Ambient is null ? null : Activity.Current;

        public Task<GeoResult<T>> Task => _source.Task;

        /// <summary>True for the SQL port and atomic imports. Other callers may hold locks, or run in the turn of a grain.</summary>
        public bool MayUseCallersThread { get; init; }

        public override void Start() => _ = RunAsync();

        public override void Abandon() => _source.TrySetResult(new(null, s_stopped, ResponseMeta.Local()));

        protected abstract ValueTask<GeoResult<T>> AskAsync(Gateway gateway);

        private async Detached RunAsync()
        {
            try
            {
                // The span is ambient only for this request: an async method restores the ambient span of its caller.
                if (_caller is not null)
                {
                    Activity.Current = _caller;
                }

                _source.TrySetResult(await AskAsync(dispatcher.Gateway));
            }
            catch (Exception bug)
            {
                _source.TrySetException(bug);
            }
            finally
            {
                dispatcher.Forget(this);
            }
        }
    }

    private sealed class EncodedRequest(
        NodeStoreDispatcher dispatcher, ReceivedRequest request, StreamCaller caller, Action<byte[]?> answered) : Pending
    {
        public override void Start() => _ = RunAsync();

        // The connection of the caller ends with the node.
        public override void Abandon()
        {
        }

        private async Detached RunAsync()
        {
            try
            {
                var store = caller.Guard?.Invoke(dispatcher.Gateway) ?? dispatcher.Gateway;
                answered(await request.AnswerAsync(store, IsBulk ? dispatcher.Scheduler.RunBesideAsync : null));
            }
            catch (OutOfMemoryException)
            {
                // An answer that is too large to encode is no reason to stop the node.
                answered(null);
            }
            catch (Exception bug)
            {
                answered(null);
                dispatcher.Report(bug);
            }
            finally
            {
                dispatcher.Forget(this);
            }
        }
    }

    private sealed class PendingRequest<T>(
        NodeStoreDispatcher dispatcher, StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
        : Pending<T>(dispatcher)
        where T : class
    {
        protected override ValueTask<GeoResult<T>> AskAsync(Gateway gateway) => gateway.AskAsync(request, options, cancellation);
    }

    private sealed class PendingJoin(
        NodeStoreDispatcher dispatcher, JoinRequest join, RequestOptions options, CancellationToken cancellation)
        : Pending<JoinAnswer>(dispatcher)
    {
        protected override ValueTask<GeoResult<JoinAnswer>> AskAsync(Gateway gateway) => gateway.JoinAsync(join, options, cancellation);
    }

    private Gateway Gateway => gateway;

    private NodeScheduler Scheduler => scheduler;
}

/// <summary>The client at the other end of a stream. Each stream is a caller of its own.</summary>
/// <param name="guard">Puts a store in front of the node's own that checks the rights of the client; null if it has all rights.</param>
internal sealed class StreamCaller(Func<IGeoStore, IGeoStore>? guard = null)
{
    public Func<IGeoStore, IGeoStore>? Guard => guard;
}
