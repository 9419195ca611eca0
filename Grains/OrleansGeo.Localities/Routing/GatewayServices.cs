using OrleansGeo.Requests;

namespace OrleansGeo.Localities;

/// <summary>The services that all parts of a gateway share: the node, the router, and calls to ranges.</summary>
internal sealed class GatewayServices
{
    /// <summary>Test builds only: a node acts on the old cluster version in its view, although the cluster may have a newer one.</summary>
    public const string BugTrustsOldVersion = "gateway.trusts-old-version";

    /// <summary>Test builds only: a change of the schema tries to refresh the catalog until its deadline.</summary>
    public const string BugAwaitsCatalogForHours = "gateway.awaits-catalog-for-hours";

    private const int AgesBeforeMax = 1_024;
    private const long UnknownRttMicros = 200_000;
    private static readonly TimeSpan s_upgradeTimeout = TimeSpan.FromSeconds(10);
    private uint _agesBefore;

    public GatewayServices(IGatewayHost host, NodeMemory? memory = null)
    {
        (Host, Memory) = (host, memory ?? NodeMemory.ForHeap());
        (Availability, Temporary, Router) = (new(host), new(host), new() { Host = host });
        TableUsage = new(host.Time);
        SpillQuota = new(host.Spilling);
        (ReadReplicas, Advisory) = (new(this), new(this));
        (Distances, Locks, Pipelines) = (new(this), new(this), new(this));
        (Homes, Forwarder) = (new(this), new(this));
        (Sequences, Reservations, Defaults) = (new(this), new(this), new(this));
        (DatabaseUse, Transactions, TableUsers) = (new(this), new(this), new(this));
    }

    public IGatewayHost Host { get; }

    /// <summary>
    /// Returns the start time of a transaction that has read at a timestamp before it began to write: slightly below that timestamp.
    /// Transactions that have read the same version of a row get different start times.
    /// </summary>
    public HlcTimestamp AgeBefore(HlcTimestamp readAt) => new(readAt.Value - (ulong)(_agesBefore++ % AgesBeforeMax));

    public RequestHandlers Handlers { get; } = new();

    public ActiveRequests Requests { get; } = new();

    /// <summary>Receives changes and slow requests, or null.</summary>
    public IRequestLog? Log { get; set; }

    public RangeRouter Router { get; }

    public RangeAvailability Availability { get; }

    public RegionalReadReplicas ReadReplicas { get; }

    public MeasuredDistances Distances { get; }

    public LockHolders Locks { get; }

    public CommitPipelines Pipelines { get; }

    public AdvisorySessions Advisory { get; }

    public TemporaryRoutes Temporary { get; }

    /// <summary>Begins the triggers for writes outside of a statement. SQL sets it.</summary>
    public Func<RequestState, TransactionState, ITriggerRun> BeginTriggers { get; set; } = null!;

    /// <summary>Returns the recorded answer of a request without the values of rows. SQL sets it.</summary>
    public Func<ImmutableArray<byte>, ImmutableArray<byte>> WithoutValues { get; set; } = null!;

    /// <summary>The disk space of the statements of SQL that spill.</summary>
    public SpillQuota SpillQuota { get; }

    public NodeMemory Memory { get; }

    public RequestHomes Homes { get; }

    public ParentHints ParentHints => field ??= new(this);

    public RequestForwarder Forwarder { get; }

    public Sequences Sequences { get; }

    public SequenceReservations Reservations { get; }

    public GeneratedDefaults Defaults { get; }

    public DatabaseUse DatabaseUse { get; }

    public TransactionRegistry Transactions { get; }

    public TableUsers TableUsers { get; }

    public TableUsage TableUsage { get; }

    public SmallStatements SmallStatements { get; } = new();

    public SystemView View => Host.System;

    /// <summary>Draws the id of a request or of an open transaction.</summary>
    public ImmutableArray<byte> RandomId()
    {
        Span<byte> id = stackalloc byte[16];
        Host.Prng.Fill(id);
        return [.. id];
    }

    /// <summary>The region of a node; null if the catalog does not have the node.</summary>
    public string? RegionOf(NodeId node) => View.Nodes.GetValueOrDefault(node)?.Region;

    /// <summary>The round-trip time to a node. One that was not measured yet counts as far away.</summary>
    public long RttMicros(NodeId node) => Host.RttMicros(node) ?? UnknownRttMicros;

    /// <summary>The leaseholder of a range as this node's replica knows it, or else as the last answer showed, or none.</summary>
    public NodeId LeaseholderHint(RangeId range) =>
        Host.LeaderHint(range) is { IsSome: true } hint ? hint : Router.TryGetLeaseholder(range, out var known) ? known : NodeId.None;

    /// <summary>
    /// Asks the leaseholder of the range that holds a key. A read of a global range asks the replica that serves this region first.
    /// </summary>
    public Task<CallEnd> AskAsync(RequestState scope, Key route, RangeOperation operation) =>
        new RangeRequestSender(this, scope, route, before: false, operation).RunAsync().AsTask();

    /// <summary>Asks the leaseholder of the range that holds the last keys before an end.</summary>
    public Task<CallEnd> AskBeforeAsync(RequestState scope, Key end, RangeOperation operation) =>
        new RangeRequestSender(this, scope, end, before: true, operation).RunAsync().AsTask();

    /// <summary>
    /// Returns the timestamp at which a transaction writes keys. It is above everything that this node has read, because a key is never
    /// written at the time of a read. For a global range it is so far ahead that no region reads at it yet when the intent arrives.
    /// </summary>
    public HlcTimestamp TimeToWrite(IEnumerable<Key> keys) => AreAnyGlobal(keys) ? Host.GlobalWriteTimestamp : Host.Clock.Next;

    /// <summary>
    /// Returns the timestamp at which a transaction begins to read keys. A range that has newer versions answers at a later one. Writes to
    /// global ranges push the clocks further ahead than regional replicas may read, so wall time is used for these ranges.
    /// </summary>
    public HlcTimestamp TimeToRead(IEnumerable<Key> keys) => AreAnyGlobal(keys) ? Host.WallTime : Host.Clock;

    private bool AreAnyGlobal(IEnumerable<Key> keys) => keys.Any(key => Router.Find(View, key) is { IsGlobal: true });

    /// <summary>
    /// Updates this node's view of the system range to everything that was acknowledged before now. Returns null, or the error that
    /// prevents it. This takes two calls, because the answer to a read has no log index. The node that served the strong read has applied
    /// at least what it read, so the applied index that it reports afterwards covers that.
    /// </summary>
    public async Task<GeoError?> RefreshSystemAsync(RequestState scope)
    {
        var read = await AskAsync(scope, SystemKeys.Span.Start, new RangeOperation.Get([], null));
        if (read.Error is not null)
        {
            return read.Error;
        }

        var (leaseholder, began) = (scope.Cost.ServedBy, Host.Time.GetTimestamp());
        for (var round = 0; MayRetry(scope, began); round++)
        {
            var timeout = TimeSpan.FromMilliseconds(Math.Min(1000, scope.Remaining.TotalMilliseconds));
            var status = await Host.CallAsync(leaseholder, SystemKeys.RangeId, new RangeOperation.Status(), timeout, scope.Cancellation);
            scope.Cost.AddHops(status.Path);
            if (status.Outcome is RangeOutcome.Described described)
            {
                return await AwaitViewAsync(scope, described.Applied);
            }

            if (!Host.IsLive(leaseholder))
            {
                break;
            }

            // A call that ends immediately takes no time. Without a pause, this loop would block the node forever.
            await BackOffAsync(scope, round);
        }

        return Deadline("the catalog could not be refreshed in time");
    }

    /// <summary>Returns null if the cluster has a version, or else the error of a request.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="version">The oldest version that the request can use.</param>
    /// <param name="need">The reason why the request needs that version, for the message.</param>
    /// <param name="field">The field of the request that causes it, or null.</param>
    public async ValueTask<GeoError?> RequireVersionAsync(RequestState scope, ClusterVersion version, string need, string? field)
    {
        if (await RefreshOldVersionAsync(scope, version) is { } late)
        {
            return late;
        }

        // A new cluster gets its version some seconds after it answers requests.
        RequestState? wait = null;
        while (View.Version < version)
        {
            if (!Host.IsUpgradeExpected() || PlantedBug.Is(BugTrustsOldVersion)
                || await AwaitViewAsync(wait ??= scope.Fork(s_upgradeTimeout), View.Applied.Next) is not null)
            {
                return ClusterVersions.Refusal(need, Host.OlderNodes(), field);
            }
        }

        return null;
    }

    /// <summary>
    /// Refreshes the view if it has an older cluster version: a node that has just joined, or was cut off, may have missed the upgrade.
    /// Returns null, or the error that prevents it.
    /// </summary>
    public ValueTask<GeoError?> RefreshOldVersionAsync(RequestState scope, ClusterVersion version) =>
        View.Version >= version || PlantedBug.Is(BugTrustsOldVersion) ? default : new(RefreshSystemAsync(scope));

    /// <summary>
    /// Returns true when a request has to start again: a range rejected its outdated schema version, and this node now has the newer one.
    /// </summary>
    public ValueTask<bool> FollowSchemaAsync(RequestState scope, GeoError? error) =>
        error is null || scope.IsOver ? new(false)
        : IsOutdated(error) ? new(CatchUpAsync(scope))
        : RowViolation.IsViolation(error) && IsValidating() ? new(HaveTablesChangedAsync(scope))
        : new(false);

    /// <summary>Returns true when a range rejected a request because of an outdated schema version.</summary>
    public static bool IsOutdated(GeoError? error) => error is { Code: OutdatedCode };

    // A validation ends by itself. So its client may have learned from another node that the constraint is gone again.
    private bool IsValidating() => View.Tables.Values.Any(static table => table.Info.IsBeingValidated);

    private async Task<bool> HaveTablesChangedAsync(RequestState scope)
    {
        var before = View.Tables;
        scope.Schema.ForgetTables();
        return await RefreshSystemAsync(scope) is null && !ReferenceEquals(before, View.Tables);
    }

    private async Task<bool> CatchUpAsync(RequestState scope)
    {
        // The ranges of a closed table refuse every version until its draft has ended.
        var mayBeClosed = !View.Drafts.IsEmpty && ReferenceEquals(scope.Whole.Names.OfAttempt ?? View.Tables, View.Tables);
        scope.Whole.Names.OfAttempt = null;
        scope.Schema.ForgetTables();
        var began = Host.Time.GetTimestamp();
        for (var round = 0; MayRetry(scope, began); round++)
        {
            if (mayBeClosed)
            {
                await TableWait.PauseAsync(this, scope);
            }
            else
            {
                await BackOffAsync(scope, round);
            }

            if (await RefreshSystemAsync(scope) is null)
            {
                return true;
            }
        }

        return false;
    }

    // A change of the schema has hours, and a node that has left the cluster never receives the catalog again.
    private bool MayRetry(RequestState scope, long began) =>
        !scope.IsOver && (Host.Time.GetElapsedTime(began) < LongWait || PlantedBug.Is(BugAwaitsCatalogForHours));

    /// <summary>The error of a request that a range rejected because of an outdated schema version.</summary>
    public static GeoError Outdated { get; } = new(
        GeoErrorKind.DeadlineExceeded,
        OutdatedCode,
        "the table was changed, or a transaction is changing it, and this node did not receive its new schema in time; nothing was done",
        RetryAfterMs: 500);

    private const string OutdatedCode = "schema-changed";

    /// <summary>The longest timeout of a request of REST.</summary>
    public static TimeSpan LongWait { get; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Returns an error if this node does not follow the catalog, because it is cut off or has left the cluster. A change of the schema has
    /// hours, so one that waits for the catalog calls this after each <see cref="LongWait"/>.
    /// </summary>
    public async Task<GeoError?> CheckFollowsCatalogAsync(RequestState scope)
    {
        var part = scope.Fork(LongWait / 6);
        var error = await RefreshSystemAsync(part);
        scope.Join([part]);
        return error;
    }

    /// <summary>Waits until this node has applied an index of the system range. Returns null, or the error that prevents it.</summary>
    public async Task<GeoError?> AwaitViewAsync(RequestState scope, LogIndex index)
    {
        if (View.Applied >= index)
        {
            return null;
        }

        while (scope.Remaining is var remaining && remaining > TimeSpan.Zero)
        {
            var isLast = remaining <= LongWait;
            using var timer = new CancellationTokenSource(isLast ? remaining : LongWait, Host.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, scope.Cancellation, scope.Whole.Cancelled);
            try
            {
                await Host.AwaitSystemAsync(index, either.Token);
                return null;
            }
            catch (OperationCanceledException) when (isLast || scope.Whole.IsCancelled || scope.Cancellation.IsCancellationRequested)
            {
                break;
            }
            catch (OperationCanceledException)
            {
                if (await CheckFollowsCatalogAsync(scope) is { } cutOff)
                {
                    return cutOff;
                }
            }
        }

        return Deadline("this node did not apply the newest catalog in time");
    }

    /// <summary>
    /// Waits before a retry: longer each time, with a random part so that requests do not retry together, and never beyond the deadline.
    /// </summary>
    public Task BackOffAsync(RequestState scope, int round)
    {
        var longestMs = Math.Min(BackOffMaxMs, BackOffMinMs << Math.Min(round, 5));
        return PauseAsync(scope, TimeSpan.FromMilliseconds((longestMs / 2) + Host.Prng.Below((longestMs / 2) + 1)));
    }

    /// <summary>Waits for some time, or until the request is over.</summary>
    public async Task PauseAsync(RequestState scope, TimeSpan delay)
    {
        var remaining = scope.Remaining;
        if (remaining <= TimeSpan.Zero)
        {
            return;
        }

        try
        {
            // Timers drop fractions of a millisecond, so a shorter delay would be no pause at all.
            var pause = delay < remaining ? delay : remaining;
            scope.Whole.Statistics.AddPause(pause);
            await Task.Delay(TimeSpan.FromMilliseconds(Math.Ceiling(pause.TotalMilliseconds)), Host.Time, scope.Cancellation);
        }
        catch (OperationCanceledException)
        {
            // The caller checks the request's state and sees that it is over.
        }
    }

    public static GeoError Deadline(string detail) => new(GeoErrorKind.DeadlineExceeded, "deadline-exceeded", detail, RetryAfterMs: 500);

    /// <summary>Returns the error of a range whose queue, memory or disk is full, or that is too large.</summary>
    public static GeoError TooBusy(RangeOutcome.Overloaded overloaded) =>
        overloaded.IsDiskFull ? StorageFull
            : overloaded.IsRangeTooLarge ? RangeTooLarge
            : overloaded.IsOutOfMemory ? NodeMemory.ReplicaIsFull
            : new(GeoErrorKind.Overloaded, "overloaded", $"a queue is full: {overloaded.Queue}; nothing was done", RetryAfterMs: 100);

    /// <summary>True for the error of a write that got no turn in an oversized range.</summary>
    public static bool IsSlowed(GeoError? error) => error?.Code == RangeTooLarge.Code;

    private static GeoError RangeTooLarge { get; } = new(
        GeoErrorKind.Overloaded,
        "range-too-large",
        "the range of this row is too large and cannot be split, usually because one row has many old versions, so it accepts writes only "
        + "slowly; this attempt wrote nothing: retry later, and lower keepVersions of the table, or write the row less often or smaller",
        RetryAfterMs: 1_000);

    private static GeoError StorageFull { get; } = new(
        GeoErrorKind.StorageFull,
        "storage-full",
        "the disks of the nodes that hold this data are nearly full, so nothing was written; reads and deletes still work: "
        + "give the nodes more disk space, or purge tables",
        RetryAfterMs: 10_000);

    // A lease takeover takes about a second. Shorter pauses would not notice its end sooner; much longer ones would prolong the outage.
    private const int BackOffMinMs = 8;
    private const int BackOffMaxMs = 160;
}

/// <summary>The result of a call to a range: a final outcome, or the reason why there is none.</summary>
/// <param name="Outcome">The final answer; null when there is none.</param>
/// <param name="Error">The reason why there is no outcome.</param>
/// <param name="IsOpen">An attempt without an answer may still be executed.</param>
internal readonly record struct CallEnd(RangeOutcome? Outcome, GeoError? Error, bool IsOpen = false);
