using System.Diagnostics;
using OrleansGeo.Requests;
using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// The state of one request, or of one of its parts. Parts that run in parallel each have a fork, with its own <see cref="Deadline"/>,
/// <see cref="Cost"/>, <see cref="Schema"/> and the timestamps that it has seen. All parts share the <see cref="Whole"/>.
/// </summary>
internal sealed class RequestState
{
    private readonly WholeRequest _whole;
    private TimeSpan _timeout;
    private RequestCost _cost;
    private RequestSchema _schema;
    private long _finished;

    public RequestState(
        IGatewayHost host, RequestOptions options, HlcTimestamp session, CancellationToken cancellation, TimeSpan waited = default)
    {
        var arrived = host.Time.GetTimestamp() - (long)(waited.TotalSeconds * host.Time.TimestampFrequency);
        (_whole, _timeout, Seen, Cancellation) = (new(host, options, session, arrived), options.Timeout, session, cancellation);
        RestartAge();
        var pid = options.Link is { Pid: not 0 } connection ? connection.Pid : WorkOrigin.PidOf(host.Self.Id.Value, 0);
        _whole.Origin = options.Origin.IsSome ? options.Origin : new(pid, Began);
    }

    private RequestState(RequestState whole, TimeSpan timeout)
    {
        (_whole, _timeout, Seen, Cancellation) = (whole._whole, timeout, whole._whole.Session, whole.Cancellation);
        (_schema, Began, Holder, PassesLocks, IsAhead) = (whole._schema, whole.Began, whole.Holder, whole.PassesLocks, whole.IsAhead);
    }

    /// <summary>The trace span of the request; null when it is not traced. All parts share it.</summary>
    public Activity? Span { get => _whole.Span; init => _whole.Span = value; }

    /// <summary>The client's options. All parts share them.</summary>
    public RequestOptions Options => _whole.Options;

    /// <summary>The state that all parts share.</summary>
    public WholeRequest Whole => _whole;

    /// <summary>The time that this part may take.</summary>
    public RequestDeadline Deadline => new(this, ref _timeout);

    /// <summary>The network hops that this part has waited for, and the node that answered.</summary>
    public ref RequestCost Cost => ref _cost;

    /// <summary>The versions of the tables that this part uses. A fork begins with a copy.</summary>
    public ref RequestSchema Schema => ref _schema;

    /// <summary>The name that the called node gave the request when it forwarded it to this one; null on the called node.</summary>
    public RequestName? ForwardedAs { get; init; }

    /// <summary>The catalog in which the request finds the definitions of tables.</summary>
    public SystemView View => _schema.Draft?.View ?? SessionView;

    /// <summary>The session's catalog, without uncommitted changes.</summary>
    public SystemView SessionView => _whole.Temporary?.View ?? Host.System;

    /// <summary>
    /// When the request began. Its retries keep this time: if two requests need the same rows, the earlier one goes first. No two requests
    /// of a node have the same time, because ranges recognize the attempts of one transaction by it.
    /// </summary>
    public HlcTimestamp Began { get; set; }

    /// <summary>How often others have changed rows that the request had read, before it could write.</summary>
    public int Conflicts { get; set; }

    /// <summary>
    /// A write of the request got no answer, and no range has recorded an outcome since, so it may still be executed. An error that does
    /// not say otherwise is therefore returned as an unknown outcome.
    /// </summary>
    public bool HasOpenWrite { get; set; }

    /// <summary>The row locks with which the request writes; null for none. A fork shares those that were set before it.</summary>
    public LockHolder? Holder { get; set; }

    /// <summary>Its writes ignore row locks, because a read waits for them.</summary>
    public bool PassesLocks { get; set; }

    /// <summary>The turn to which <see cref="Holder"/> belongs, if a write of this part has waited for one.</summary>
    public WriteTurn? Turn
    {
        get;
        set => (_whole.Turns ??= []).Add(field = value!);
    }

    /// <summary>Set during a read of keys that must not be divided. Parts of the request do not share it.</summary>
    public ShorterRead? ShorterRead { get; set; }

    /// <summary>The client's cancellation.</summary>
    public CancellationToken Cancellation { get; private init; }

    /// <summary>The highest timestamp this request read at or wrote.</summary>
    public HlcTimestamp Seen { get; private set; }

    /// <summary>The part runs while its query works, so it leaves the count of rows to the step that takes its answers.</summary>
    public bool IsAhead { get; set; }

    /// <inheritdoc cref="RequestDeadline.Remaining"/>
    public TimeSpan Remaining => Deadline.Remaining;

    /// <summary>The deadline has passed, or the client has cancelled the request.</summary>
    public bool IsOver => Cancellation.IsCancellationRequested || Remaining <= TimeSpan.Zero;

    private IGatewayHost Host => _whole.Host;

    /// <summary>Makes a part of this request that runs in parallel with others.</summary>
    public RequestState Fork() => new(this, _timeout);

    /// <summary>Makes a part that another token cancels.</summary>
    public RequestState Fork(CancellationToken cancellation) => new(this, _timeout) { Cancellation = cancellation };

    /// <summary>Makes a part that writes independently, as a request with its own age.</summary>
    public RequestState ForkWrite()
    {
        var fork = Fork();
        fork.RestartAge();
        fork.Holder = Turn is null ? Holder : null;
        return fork;
    }

    /// <summary>Treats the next write as another request, which queues behind all that have begun.</summary>
    public void RestartAge() => (Began, Conflicts) = (Host.NextTimestamp(), 0);

    /// <summary>Makes a part with a time limit, which is never longer than the time that this request has left.</summary>
    public RequestState Fork(TimeSpan within)
    {
        var timeout = Deadline.Elapsed + within;
        return new(this, timeout < _timeout ? timeout : _timeout);
    }

    /// <summary>Adds a table that the request uses.</summary>
    public void AddTable(TableDescriptor table)
    {
        _whole.SetSubject(table);
        _schema.AddVersionOf(table);
    }

    /// <summary>Returns a write with the owner of the request's row locks, if it has any. Other operations stay as they are.</summary>
    public RangeOperation WithLocks(RangeOperation operation) => operation.Unwrapped switch
    {
        RangeOperation.Write or RangeOperation.WriteIntents when PassesLocks =>
            new RangeOperation.Holding(RangeOperation.Holding.AnyOwner, operation),
        RangeOperation.Write write when Holder is { } holder => holder.Wrap(operation, write.Checks),
        RangeOperation.WriteIntents intents when Holder is { } holder => holder.Wrap(operation, intents.Checks),
        RangeOperation.CommitPipeline pipeline => new RangeOperation.Holding(pipeline.Commits[0].LockOwner, operation),
        _ => operation,
    };

    /// <summary>Records the time at which this part ended, for <see cref="Join"/>.</summary>
    public void Finish() => _finished = Host.Time.GetTimestamp();

    /// <summary>Waits for the work of this part, and records when it ended.</summary>
    public async Task<T> FinishAsync<T>(Task<T> work)
    {
        var result = await work;
        Finish();
        return result;
    }

    /// <summary>Waits for another request's task. Returns false if this request times out or is cancelled first.</summary>
    public async ValueTask<bool> TryWaitAsync(Task other)
    {
        try
        {
            if (!other.IsCompleted)
            {
                using var either = CancellationTokenSource.CreateLinkedTokenSource(Cancellation, _whole.Cancelled);
                await other.WaitAsync(IsOver ? TimeSpan.Zero : Remaining.Duration(), Host.Time, either.Token);

                // The other request must not have to run this one.
                await Task.Yield();
            }
        }
        catch (Exception late) when (late is TimeoutException or OperationCanceledException)
        {
            // The task may still have ended in time.
        }

        return other.IsCompleted;
    }

    /// <summary>Works on all items at once, each in a part of this request, and joins the parts.</summary>
    public async Task<T[]> InParallelAsync<TItem, T>(IReadOnlyList<TItem> items, Func<RequestState, TItem, Task<T>> work)
    {
        RequestState[] parts = [.. items.Select(_ => Fork())];
        var results = await Task.WhenAll(parts.Select((part, i) => part.FinishAsync(work(part, items[i]))));
        Join(parts);
        return results;
    }

    /// <summary>Adds the timestamps that all parts have seen, and the hops of the part that ended last.</summary>
    public void Join(ReadOnlySpan<RequestState> parts)
    {
        RequestState? slowest = null;
        foreach (var part in parts)
        {
            AddTimestamp(part.Seen);
            slowest = slowest is null || part._finished > slowest._finished
                || (part._finished == slowest._finished && part._cost.Hops > slowest._cost.Hops)
                ? part
                : slowest;
        }

        if (slowest is not null)
        {
            _cost.AddPart(slowest._cost);
        }
    }

    /// <summary>Records a timestamp that later requests of the session must see.</summary>
    public void AddTimestamp(HlcTimestamp timestamp) => Seen = HlcTimestamp.Later(Seen, timestamp);

    /// <summary>Calls a replica of a range, with the schema version of the table if that version matters.</summary>
    public Task<CallResult> CallAsync(NodeId to, RangeDescriptor range, RangeOperation operation, TimeSpan timeout, bool isStale) =>
        Host.CallAsync(to, range.Id, _schema.WithVersion(range, operation, isStale), timeout, Cancellation);

    /// <summary>Sends the whole request to another node. The span is ambient only in this method.</summary>
    public async Task<CallResult> ForwardAsync(NodeId to, RangeId range, RangeOperation.Forward forward)
    {
        using var timer = _whole.TimeCall(forward, range, to);
        Activity.Current = Span;
        return await Host.CallAsync(to, range, forward, Remaining, Cancellation);
    }

    /// <summary>Records how and when a call to a range has ended, and returns its end.</summary>
    public CallEnd Ended(CallEnd end)
    {
        end = _whole.Answers.Charge(end, Options);
        _whole.LastError = end.Error ?? _whole.LastError;
        Finish();
        return end;
    }

    /// <summary>Counts the rows that a replica has read for an answer.</summary>
    public void AddRowsRead(RangeId range, RangeOutcome? outcome) =>
        _whole.Answers.AddRowsRead(IsAhead || range == SystemKeys.RangeId ? null : outcome);

    /// <summary>Makes a successful answer.</summary>
    public GeoResult<T> Ok<T>(T value, string consistency = "strong", HlcTimestamp? readAt = null, double stalenessMs = 0)
        where T : class => new(value, null, Meta(consistency, readAt, stalenessMs));

    /// <summary>Makes an answer with an error.</summary>
    public GeoResult<T> Fail<T>(GeoError error, string consistency = "strong", HlcTimestamp? readAt = null)
        where T : class => new(
        null,
        HasOpenWrite && error.Kind >= GeoErrorKind.Overloaded ? UnknownOutcome
        : error.Kind == GeoErrorKind.TooOld && _whole.ShortestKept is { } table ? TooOldErrors.WithSetting(error, table, Host)
        : error,
        Meta(consistency, readAt, 0));

    /// <summary>The error of a write that may still be executed.</summary>
    public static GeoError UnknownOutcome { get; } = new(
        GeoErrorKind.OutcomeUnknown,
        "outcome-unknown",
        "the write was sent and its outcome is not known; retry with the same idempotency key to find out");

    /// <summary>Returns the metadata of an answer, with the cost of the request so far.</summary>
    public ResponseMeta Meta(string consistency, HlcTimestamp? readAt, double stalenessMs)
    {
        var view = Host.System;
        var server = _cost.ServedBy.IsSome && view.Nodes.TryGetValue(_cost.ServedBy, out var node) ? node : null;
        return new(
            consistency,
            readAt,
            stalenessMs,
            server?.Name,
            server?.Region,
            _cost.Leaseholder.IsSome && view.Nodes.TryGetValue(_cost.Leaseholder, out var leader) ? leader.Name : null,
            _cost.RoundTrips,
            _whole.Age.TotalMilliseconds,
            CausalPath.OutboundLegs(_cost.Path, view),
            Seen == HlcTimestamp.Zero || _whole.OmitsToken ? null : _whole.TokenOf(Seen))
        {
            Route = _cost.Route,
        };
    }
}
