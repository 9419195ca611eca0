using System.Diagnostics;
using OrleansGeo.Requests;
using OrleansGeo.Transactions;
using OrleansGeo.Wire;

namespace OrleansGeo.Localities;

/// <summary>
/// The state of one request: its deadline, the wide-area hops that it has taken, and the timestamps that it has seen. Parts that run in
/// parallel each have a fork. Only the hops of the slowest part count, because the request did not wait for the others.
/// </summary>
internal sealed class RequestState
{
    private readonly WholeRequest _whole;
    private TimeSpan _timeout;
    private long _finished;

    // Hops for which the request has waited, but which its path does not have, because the length of a path is limited.
    private int _unlistedHops;

    public RequestState(
        IGatewayHost host, RequestOptions options, HlcTimestamp session, CancellationToken cancellation, TimeSpan waited = default)
    {
        var arrived = host.Time.GetTimestamp() - (long)(waited.TotalSeconds * host.Time.TimestampFrequency);
        (_whole, _timeout, Seen, Cancellation) = (new(host, options, session, arrived), options.Timeout, session, cancellation);
        RestartAge();
        var pid = options.Link is { Pid: not 0 } connection ? connection.Pid : WorkOrigin.PidOf(host.Self.Id.Value, 0);
        Origin = options.Origin.IsSome ? options.Origin : new(pid, Began);
    }

    private RequestState(RequestState whole, TimeSpan timeout)
    {
        (_whole, _timeout, Seen, Cancellation) = (whole._whole, timeout, whole.Session, whole.Cancellation);
        (Span, Began, Tables, ReliesOnSchema) = (whole.Span, whole.Began, whole.Tables, whole.ReliesOnSchema);
        (Holder, PassesLocks, Draft, IsAhead) = (whole.Holder, whole.PassesLocks, whole.Draft, whole.IsAhead);
    }

    /// <summary>The trace span of the request; null when it is not traced. All parts share it.</summary>
    public Activity? Span { get; init; }

    /// <summary>The client's options. All parts share them.</summary>
    public RequestOptions Options => _whole.Options;

    /// <summary>The state that all parts share.</summary>
    public WholeRequest Whole => _whole;

    /// <summary>The request of a client for which it works. A step of a transaction takes that of the transaction.</summary>
    public WorkOrigin Origin { get => _whole.Origin; set => _whole.Origin = value; }

    /// <summary>Another session has cancelled the request, so it has no time left. All parts share it.</summary>
    public bool IsCancelled => _whole.IsCancelled;

    /// <summary>The name that the called node gave the request when it forwarded it to this one; null on the called node.</summary>
    public RequestName? ForwardedAs { get; init; }

    public string? Region => Options.Region;

    public string? IdempotencyKey => Options.IdempotencyKey;

    /// <summary>
    /// The answer depends on which indexes or partitions the tables have. So a node that knows a newer schema must not answer.
    /// </summary>
    public bool ReliesOnSchema { get; set; }

    /// <summary>
    /// The tables that the request uses, if their schema versions matter; null for none. A fork shares the tables found before it.
    /// </summary>
    public RequestSchemaVersions? Tables { get; set; }

    /// <summary>
    /// The changes of the schema by the transaction of the request; null for none. A fork shares one that was set before it.
    /// </summary>
    public ICatalogDraft? Draft { get; set; }

    /// <summary>The catalog in which the request finds the definitions of tables.</summary>
    public SystemView View => Draft?.View ?? Host.System;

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

    /// <summary>Expired rows to remove before the request is answered; see <see cref="ExpiredRows"/>. All parts share them.</summary>
    public List<(TableInfo Table, Key Row)>? RowsToRemove
    {
        get => _whole.RowsToRemove;
        set => _whole.RowsToRemove = value;
    }

    /// <summary>Set during a read of keys that must not be divided. Parts of the request do not share it.</summary>
    public ShorterRead? ShorterRead { get; set; }

    /// <summary>The request does the work of <see cref="PastNames"/> itself. All parts share it.</summary>
    public bool HasCheckedNames
    {
        get => _whole.HasCheckedNames;
        set => _whole.HasCheckedNames = value;
    }

    /// <summary>The tables of the view in which this attempt first looked up a name; null if it has not. All parts share it.</summary>
    public object? NamesFrom { get => _whole.NamesFrom; set => _whole.NamesFrom = value; }

    /// <summary>The tables of the catalog when the request first looked one up. All parts and attempts share them.</summary>
    public ImmutableSortedDictionary<(string Database, string Table), TableRecord>? FirstNames
    {
        get => _whole.FirstNames;
        set => _whole.FirstNames = value;
    }

    /// <summary>The caller reads no session token, so the answers have none. All parts share it.</summary>
    public bool OmitsToken { get => _whole.OmitsToken; set => _whole.OmitsToken = value; }

    /// <summary>The error of the last call to a range that ended without an outcome; null if there was none. All parts share it.</summary>
    public GeoError? LastError => _whole.LastError;

    /// <summary>The client's cancellation.</summary>
    public CancellationToken Cancellation { get; private init; }

    /// <summary>The timestamp of the client's session; zero without one.</summary>
    public HlcTimestamp Session => _whole.Session;

    /// <summary>The highest timestamp this request read at or wrote.</summary>
    public HlcTimestamp Seen { get; private set; }

    /// <summary>The wide-area hops so far.</summary>
    public WanPath? Path { get; private set; }

    /// <summary>The number of hops.</summary>
    public int Hops => (Path?.Count ?? 0) + _unlistedHops;

    /// <summary>The round trips between regions so far.</summary>
    public int RoundTrips => CausalPath.RoundTrips(Hops);

    /// <summary>The rows and index entries of tables that replicas have read for all parts.</summary>
    public long RowsRead => _whole.RowsRead;

    /// <summary>The part runs while its query works, so it leaves <see cref="RowsRead"/> to the step that takes its answers.</summary>
    public bool IsAhead { get; set; }

    /// <summary>How often a statement, transaction or commit has begun again in any part.</summary>
    public int Retries => _whole.Retries;

    /// <summary>The node that answered last.</summary>
    public NodeId ServedBy { get; private set; }

    /// <summary>The leaseholder of the range that answered last, if it is known.</summary>
    public NodeId Leaseholder { get; private set; }

    /// <summary>The range that answered last, if the client wants to know it and should call another node for it.</summary>
    public KeyRoute? Route { get; private set; }

    /// <summary>The time left until the deadline; zero or less when it has passed.</summary>
    public TimeSpan Remaining => IsCancelled ? TimeSpan.Zero : _timeout - Elapsed;

    /// <summary>The deadline has passed, or the client has cancelled the request.</summary>
    public bool IsOver => Cancellation.IsCancellationRequested || Remaining <= TimeSpan.Zero;

    /// <summary>True between <see cref="AllowProlonging"/> and <see cref="EndProlonging"/>. All parts share it.</summary>
    public bool MayProlong => _whole.AgeMax != TimeSpan.Zero;

    private IGatewayHost Host => _whole.Host;

    private TimeSpan Age => Host.Time.GetElapsedTime(_whole.Started);

    // The time that counts for deadlines.
    private TimeSpan Elapsed => Age - _whole.Postponed;

    /// <summary>Makes a part of this request that runs in parallel with others.</summary>
    public RequestState Fork() => new(this, _timeout);

    /// <summary>Moves the deadline. The records of writes are kept for a limited time, so no write may use a longer one.</summary>
    public void SetRemaining(TimeSpan remaining) => _timeout = Elapsed + remaining;

    /// <summary>While it may be prolonged, the time until it must end.</summary>
    public TimeSpan ProlongingLeft => _whole.AgeMax - Age;

    /// <summary>Allows <see cref="Prolong"/> for some time from now; null for any time.</summary>
    public void AllowProlonging(TimeSpan? within) => _whole.AgeMax = within is { } time ? Age + time : TimeSpan.MaxValue;

    /// <summary>Forbids <see cref="Prolong"/>. After work that has used it, the rest of the request has the whole timeout.</summary>
    public void EndProlonging(TimeSpan postponedBefore)
    {
        _whole.AgeMax = TimeSpan.Zero;
        if (_whole.Postponed != postponedBefore)
        {
            SetRemaining(Options.Timeout);
        }
    }

    /// <summary>
    /// Gives a request that makes progress its timeout again. So it can take long, but no call and no wait takes longer than that
    /// timeout. The attempts of one write must stay within a minute, so it does nothing while one is open.
    /// </summary>
    public void Prolong(bool evenIfOver = false)
    {
        if (MayProlong && !HasOpenWrite && Remaining is var remaining && (evenIfOver || remaining > TimeSpan.Zero))
        {
            Postpone(TimeSpan.FromTicks(Math.Max(0, Math.Min(Options.Timeout.Ticks, ProlongingLeft.Ticks) - remaining.Ticks)));
        }
    }

    /// <summary>Moves the deadlines of all parts.</summary>
    public void Postpone(TimeSpan time) => _whole.Postponed += time;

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
        var timeout = Elapsed + within;
        return new(this, timeout < _timeout ? timeout : _timeout);
    }

    /// <summary>
    /// Adds a table that the request uses. Once one table matters, all tables are added: one whose version does not matter now may have
    /// changed when the request uses it again.
    /// </summary>
    public void AddTable(TableInfo table)
    {
        SetSubject(table);
        if (Tables is not null || RequestSchemaVersions.Matters(table))
        {
            (Tables ??= new()).Add(table);
        }
    }

    /// <summary>Continues a transaction. Ranges refuse its versions of the tables if newer ones mean something else.</summary>
    public void UseTablesOf(OpenTransaction transaction) =>
        (Tables, ReliesOnSchema, Draft) = (transaction.Tables, true, transaction.Draft);

    /// <summary>Lets the following calls go without versions of tables, until a table is added.</summary>
    public void ForgetTables() => (Tables, ReliesOnSchema) = (null, false);

    /// <summary>
    /// Names a table. The log of slow requests shows the first, and an error about collected versions the one with the shortest history.
    /// </summary>
    public void SetSubject(TableInfo table) => _whole.SetSubject(table);

    /// <summary>Releases the locks that the writes of all parts have kept for another attempt. Call it when the request ends.</summary>
    public void EndTurns() => _whole.Turns?.ForEach(static turn => turn.End(isDone: true));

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
                || (part._finished == slowest._finished && part.Hops > slowest.Hops)
                ? part
                : slowest;
        }

        if (slowest is not null)
        {
            AddHops(slowest.Path);
            _unlistedHops += slowest._unlistedHops;
            SetServer(slowest.ServedBy, slowest.Leaseholder);
            Route = slowest.Route ?? Route;
        }
    }

    /// <summary>Adds hops for which the request has waited.</summary>
    public void AddHops(WanPath? path)
    {
        var hops = Hops + (path?.Count ?? 0);
        Path = CausalPath.Join(Path, path);
        _unlistedHops = hops - (Path?.Count ?? 0);
    }

    /// <summary>Adds the round trips of another request, for whose answer this one has waited.</summary>
    /// <param name="answer">The cost in that answer.</param>
    /// <param name="path">Its hops, if the answer has them too.</param>
    public void AddCost(ResponseMeta answer, WanPath? path = null)
    {
        path ??= CausalPath.Of(answer, Host.System);
        AddHops(path);
        _unlistedHops += 2 * Math.Max(0, answer.RoundTrips - CausalPath.RoundTrips(path));
    }

    /// <summary>Records which node answered.</summary>
    public void SetServer(NodeId by, NodeId leaseholder) => (ServedBy, Leaseholder) = (by, leaseholder.IsSome ? leaseholder : Leaseholder);

    /// <summary>Records which range answered, unless this node is its leaseholder: then the client has called the right node.</summary>
    public void SetRoute(Key key, RangeDescriptor range, NodeId leaseholder)
    {
        if (Options.WantsRoute)
        {
            Route = leaseholder != Host.Self.Id && Host.System.Nodes.TryGetValue(leaseholder, out var node)
                ? new(key, range.Span, node.Name)
                : null;
        }
    }

    /// <summary>Records a timestamp that later requests of the session must see.</summary>
    public void AddTimestamp(HlcTimestamp timestamp) => Seen = HlcTimestamp.Later(Seen, timestamp);

    /// <summary>Calls a replica of a range, with the schema version of the table if that version matters.</summary>
    public Task<CallResult> CallAsync(NodeId to, RangeDescriptor range, RangeOperation operation, TimeSpan timeout, bool isStale) =>
        Host.CallAsync(to, range.Id, Tables?.WithVersion(range, operation, ReliesOnSchema, isStale) ?? operation, timeout, Cancellation);

    /// <summary>Sends the whole request to another node. The span is ambient only in this method.</summary>
    public async Task<CallResult> ForwardAsync(NodeId to, RangeId range, RangeOperation.Forward forward)
    {
        using var timer = TimeCall(forward, range, to);
        Activity.Current = Span;
        return await Host.CallAsync(to, range, forward, Remaining, Cancellation);
    }

    /// <summary>Measures a call to a replica until the result is disposed.</summary>
    public WholeRequest.CallTimer TimeCall(RangeOperation operation, RangeId range, NodeId node) => new(_whole, operation, range, node);

    /// <summary>Records how and when a call to a range has ended, and returns its end.</summary>
    public CallEnd Ended(CallEnd end)
    {
        end = _whole.ChargeAnswer(end);
        _whole.LastError = end.Error ?? _whole.LastError;
        Finish();
        return end;
    }

    /// <summary>Records a pause before a retry.</summary>
    public void AddPause(TimeSpan pause) => _whole.Pauses += pause;

    /// <summary>Counts the rows that a replica has read for an answer.</summary>
    public void AddRowsRead(RangeId range, RangeOutcome? outcome) => AddRowsRead(IsAhead || range == SystemKeys.RangeId ? null : outcome);

    /// <summary>Does the same for an answer from a table.</summary>
    public void AddRowsRead(RangeOutcome? outcome) => _whole.AddRowsRead(outcome);

    /// <summary>Counts that a statement, transaction or commit begins again.</summary>
    public void AddRetry() => _whole.Retries++;

    /// <summary>True for the first statement that asks. It stands for the round trip that has brought the request to this node.</summary>
    public bool TryChargeArrival() => !_whole.HasChargedArrival && (_whole.HasChargedArrival = true);

    /// <summary>Names a statement that has ended. The log of slow requests shows the slowest.</summary>
    public void NoteStatement(Reports.NamedStatement statement, double ms) => _whole.NoteStatement(statement, ms);

    /// <summary>Describes where the time of the request went.</summary>
    public SlowRequest Describe(string operation, string outcome, ResponseMeta meta) => _whole.Describe(operation, outcome, meta);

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
        var server = ServedBy.IsSome && view.Nodes.TryGetValue(ServedBy, out var node) ? node : null;
        return new(
            consistency,
            readAt,
            stalenessMs,
            server?.Name,
            server?.Region,
            Leaseholder.IsSome && view.Nodes.TryGetValue(Leaseholder, out var leader) ? leader.Name : null,
            RoundTrips,
            Age.TotalMilliseconds,
            CausalPath.OutboundLegs(Path, view),
            Seen == HlcTimestamp.Zero || OmitsToken ? null : _whole.TokenOf(Seen))
        {
            Route = Route,
        };
    }
}
