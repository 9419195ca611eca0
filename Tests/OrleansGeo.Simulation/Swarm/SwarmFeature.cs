using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Requests;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// A feature of the product, a fault or a check that the swarm can draw. An instance belongs to one run, which calls the virtual methods in
/// the order in which they are declared here. A feature reports a violation with <see cref="Fail"/>.
/// </summary>
internal abstract class SwarmFeature
{
    /// <summary>The time for which a request is retried, or an operation awaited.</summary>
    protected const long PatienceMicros = 120_000_000;

    private static readonly TimeSpan s_firstTimeout = TimeSpan.FromSeconds(3);
    private int _requests;

    /// <summary>The name in reports.</summary>
    public string Name => GetType().Name;

    /// <summary>The probability that a seed draws the feature.</summary>
    public virtual double Chance => 0.25;

    /// <summary>
    /// The lowest seed of the swarm that can draw the feature. A feature changes every run that draws it. So one whose first seed is above
    /// all kept seeds, and those of planted bugs, leaves them as they were recorded.
    /// </summary>
    public virtual ulong FirstSeed => 0;

    /// <summary>
    /// Counters that many seeds must raise, which shows that the feature does its work (see <see cref="SimWorld.Count"/>).
    /// </summary>
    public virtual IEnumerable<string> Events => [];

    /// <summary>The random generator of this feature.</summary>
    protected internal Prng Prng { get; internal set; } = null!;

    /// <summary>The run. It does not exist yet in <see cref="Configure"/>.</summary>
    protected SimRun Run { get; private set; } = null!;

    /// <summary>The cluster.</summary>
    protected SimCluster Cluster => Run.Cluster;

    /// <summary>The nodes that run and have not stopped themselves.</summary>
    protected IReadOnlyList<Node> Running =>
        [.. Cluster.Cluster.Nodes.Values.Select(static node => node.Node).OfType<Node>().Where(static node => !node.IsStopped)];

    /// <summary>True if versions may be collected during the run.</summary>
    protected bool CollectsVersions => Run.Options.VersionRetentionMs is not null;

    /// <summary>True if the answer to a repeated write may say only that it was committed.</summary>
    protected virtual bool RepetitionsMayLackResults => CollectsVersions;

    /// <summary>True if a request may need more round trips than fit into its first timeout, which is then doubled.</summary>
    /// <remarks>With these features, a scan or a commit takes a round trip for every row or two.</remarks>
    protected virtual bool HasLongRequests => Run.Options.Features.Any(static one => one is LongScansAndCounts or DividedTransactions);

    private TimeSpan TimeoutMax => s_firstTimeout * (HasLongRequests ? 8 : 1);

    /// <summary>Changes the options of the run. Returns null if the feature cannot be combined with those before it in the list.</summary>
    public virtual SimRunOptions? Configure(SimRunOptions options) => options;

    /// <summary>Runs before the nodes start.</summary>
    public virtual void BeforeStart()
    {
    }

    /// <summary>Changes the settings of a node, at each of its starts.</summary>
    public virtual NodeOptions Tune(NodeOptions options) => options;

    /// <summary>Runs after the tables were created, before clients and faults begin.</summary>
    public virtual Task SetUpAsync() => Task.CompletedTask;

    /// <summary>Runs beside the clients, the faults and the other features.</summary>
    public virtual Task RunAsync() => Task.CompletedTask;

    /// <summary>Runs alone, after the clients and the plan of faults have ended.</summary>
    public virtual Task AfterFaultsAsync() => Task.CompletedTask;

    /// <summary>Describes what the cluster must still do by itself; null if there is nothing. The run waits two minutes for null.</summary>
    public virtual string? FirstUnsettled() => null;

    /// <summary>Runs alone, when the cluster has settled and the history of the clients was found correct.</summary>
    public virtual Task CheckAsync() => Task.CompletedTask;

    /// <summary>Frees what the feature has outside the simulation, also after a failure.</summary>
    public virtual void End()
    {
    }

    internal void Attach(SimRun run)
    {
        Run = run;
        run.World.Count(Name);
        BeforeStart();
    }

    /// <summary>Fails the run.</summary>
    protected void Fail(string violation) => Run.World.Fail($"{Name}: {violation}");

    /// <summary>Picks one of some items.</summary>
    protected T Pick<T>(IReadOnlyList<T> items) => items[Prng.Below(items.Count)];

    /// <summary>Loses some messages, in addition to those that other features lose.</summary>
    protected void AlsoLose(Func<Envelope, NodeMessage, bool> isLost)
    {
        var others = Cluster.Net.Loses;
        Cluster.Net.Loses = (envelope, message) => others?.Invoke(envelope, message) == true || isLost(envelope, message);
    }

    /// <summary>Waits for a random time.</summary>
    protected Task DelayAsync(long fromMs, long toMs) => Task.Delay(TimeSpan.FromMilliseconds(Prng.Between(fromMs, toMs)), Run.Time);

    /// <summary>Repeats a step with random pauses until the clients end.</summary>
    protected async Task RepeatAsync(long pauseMsMax, Func<Task> step)
    {
        await DelayAsync(1, pauseMsMax);
        while (!Run.IsOver)
        {
            await step();
            await DelayAsync(1, pauseMsMax);
        }
    }

    /// <summary>Returns an idempotency key that no request has had.</summary>
    protected string NewKey() => $"{Name}-{++_requests}";

    /// <summary>Sends a request to random nodes, always with the same idempotency key, until it is executed or refused.</summary>
    protected async Task<GeoResult<T>> AskAsync<T>(Func<IGeoStore, RequestOptions, Task<GeoResult<T>>> ask, string? key = null)
        where T : class
    {
        var (options, isOpen) = (new RequestOptions(s_firstTimeout, key ?? NewKey()), false);
        for (var until = Run.World.NowMicros + PatienceMicros; ; await DelayAsync(20, 200))
        {
            var began = Run.Time.GetTimestamp();
            var result = Pick([.. Cluster.Cluster.Nodes.Values]).Store is { } store ? await ask(store, options) : null;
            isOpen |= RetryPolicy.IsUnknown(result?.Error);
            if (result is not null && (IsFinal(result.Error, isOpen) || (RepetitionsMayLackResults && TookEffect(result))))
            {
                return result;
            }

            if (result is not null && Run.World.NowMicros > until)
            {
                Fail($"a request for a {typeof(T).Name} is not executed within two minutes: {result.Error}\n{Cluster.DescribeReplicas()}");
            }

            if (Run.Time.GetElapsedTime(began) > options.Timeout * 0.9 && options.Timeout < TimeoutMax)
            {
                options = options with { Timeout = options.Timeout * 2 };
            }
        }
    }

    /// <summary>Does the same for statements of SQL. With the key of an earlier request, it repeats that one.</summary>
    protected Task<GeoResult<SqlResults>> AskSqlAsync(string database, SqlText sql, string? key = null) =>
        AskAsync((store, options) => store.ExecuteSqlAsync(database, sql, ReadBound.Strong, options, default), key);

    /// <summary>Connects to a random node. Returns null if that is down.</summary>
    protected SimSqlConnection? ConnectToAnyNode(string database) =>
        Pick([.. Cluster.Cluster.Nodes.Values]).Store is not { } store ? null
        : new(store, database) { Options = new(TimeSpan.FromSeconds(8)) };

    /// <summary>True after success. Any error that a full disk or collected versions do not explain fails the run.</summary>
    protected bool IsSqlDone(GeoResult<SqlResults> answer, string request)
    {
        if (answer.Error is { Kind: not (GeoErrorKind.StorageFull or GeoErrorKind.TooOld) })
        {
            Fail($"{request} was refused: {answer.Error}");
        }

        return answer.IsOk;
    }

    /// <summary>As <see cref="AskAsync"/>, but a refusal fails the run.</summary>
    protected async Task<T> MustAsync<T>(Func<IGeoStore, RequestOptions, Task<GeoResult<T>>> ask)
        where T : class
    {
        var key = NewKey();
        var result = await AskAsync(ask, key);
        if (CollectsVersions && result.Error?.Kind == GeoErrorKind.TooOld)
        {
            // A new leader moves the clocks ahead by more than the shortest retention of the swarm, also while a query runs.
            result = await AskAsync(ask, key);
        }

        if (!result.IsOk)
        {
            Fail($"a request for a {typeof(T).Name} was refused: {result.Error}");

            // The run ends with the current event.
            await Task.Delay(Timeout.InfiniteTimeSpan, Run.Time);
        }

        return result.Value!;
    }

    /// <summary>
    /// Requests a change that the current state may not allow, and records it for the report. Returns null if it is refused.
    /// </summary>
    protected async Task<T?> TryAsync<T>(string change, Func<IGeoStore, RequestOptions, Task<GeoResult<T>>> ask)
        where T : class
    {
        Run.Note(change);
        var result = await AskAsync(ask);
        Run.Note($"{change}: {result.Error?.Code ?? "accepted"}");
        return result.Value;
    }

    /// <summary>Waits for the end of an operation.</summary>
    protected async Task<OperationInfo> EndOfAsync(OperationInfo operation)
    {
        for (var until = Run.World.NowMicros + PatienceMicros; operation.Ended is null;)
        {
            await DelayAsync(200, 600);
            operation = await MustAsync((store, options) => store.GetOperationAsync(operation.Id, options, default));
            if (Run.World.NowMicros > until)
            {
                Fail($"an operation does not end within two minutes: {operation}\n{Cluster.DescribeReplicas()}");
            }
        }

        return operation;
    }

    /// <summary>The newest record of a table that any node knows.</summary>
    protected TableDescriptor RecordOf(TableRef table) => Cluster.View.FindTable(table)!.Info;

    /// <summary>True if a write was executed. The answer to a repeated one may lack its rows, if their versions were collected.</summary>
    protected static bool TookEffect<T>(GeoResult<T> result)
        where T : class => result.IsOk || result.Error.Facts?.ContainsKey("committedAt") == true;

    /// <summary>A scan of a whole table.</summary>
    protected static ScanRequest Scan(int limit = GeoLimits.PageRowsMax) => new([], null, null, [], false, limit, null);

    // A full disk refuses only one attempt. An earlier one with an unknown outcome may still arrive, and find space.
    private static bool IsFinal(GeoError? error, bool isOpen) => error?.Kind == GeoErrorKind.StorageFull ? !isOpen
        : error?.Kind is null or GeoErrorKind.TooOld or (< GeoErrorKind.IdempotencyInFlight and not GeoErrorKind.Conflict);
}
