using OrleansGeo.Hosting;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Changes;
using OrleansGeo.Simulation.Checkers;
using OrleansGeo.Simulation.Checkers.Transactions;
using OrleansGeo.Simulation.Swarm;
using OrleansGeo.Simulation.Workloads;

namespace OrleansGeo.Simulation;

/// <summary>
/// One run of a workload on a simulated cluster: clients work during faults, the faults end, the cluster recovers, and the checkers examine
/// the history.
/// </summary>
internal sealed class SimRun : ISimulation, ITransactionSite
{
    /// <summary>Counts requests that were served.</summary>
    public const string Served = "served";

    /// <summary>Counts strong reads of global tables that read replicas served since their nodes last started.</summary>
    public const string ServedByReadReplicas = "reads served by read replicas";

    /// <summary>The database that clients work on.</summary>
    public const string Database = "sim";

    private readonly List<RowClient> _clients = [];
    private readonly List<WorkloadClient> _transactors = [];
    private readonly SimWatch _watch;
    private readonly TransactionWorkload? _workload;
    private readonly List<string> _tables = [];
    private readonly List<string> _notes = [];
    private readonly List<string> _working = [];

    /// <summary>Creates a run without starting it.</summary>
    public SimRun(SimWorld world, SimRunOptions options)
    {
        (World, Options) = (world, options);
        var topology = options.Fleet ? Fleet() : options.ThreeRegions ? WanTopology.Demo : OneRegion();
        Cluster = new(World, topology with { JitterFraction = 0.1 }, Tune, version: options.FirstVersion);
        _watch = new(Cluster);
        Cluster.Carrier = options.CarriesRequests ? new(World, Cluster.Net) : null;
        if (options.DelaysMessages)
        {
            Cluster.Net.Delays = new MessageDelays(World, options.EndMicros).Of;
        }

        _workload = options.Transactions?.Invoke();
        Domiciles = new(options.SuperRegions);
        Cluster.Residency.Marked = options.SuperRegions;
        Versions = new(Cluster);
        Time = new SimTimeProvider(World, new(World, 0), Cluster.Driver);
        foreach (var feature in options.Features)
        {
            feature.Attach(this);
        }
    }

    /// <summary>Settings of the run.</summary>
    public SimRunOptions Options { get; }

    /// <summary>The world.</summary>
    public SimWorld World { get; }

    /// <summary>The cluster.</summary>
    public SimCluster Cluster { get; }

    /// <summary>Time of the clients.</summary>
    public TimeProvider Time { get; }

    /// <summary>The requests and answers of clients that use single rows.</summary>
    public History History { get; } = new();

    /// <summary>The requests and answers of clients that use transactions.</summary>
    public TransactionHistory Transactions { get; } = new();

    /// <summary>The isolation level of transactions.</summary>
    public TransactionIsolation Isolation => Options.Isolation;

    /// <summary>Reads at a timestamp.</summary>
    public List<StaleRead> StaleReads { get; } = [];

    /// <summary>The regions of the database.</summary>
    public ImmutableArray<string> Regions => [.. Cluster.Network.Topology.Nodes.Select(node => node.Region).Distinct()];

    /// <summary>The tables that clients work on.</summary>
    public ImmutableArray<TableRef> Tables => [.. _tables.Select(static name => new TableRef(Database, name))];

    /// <summary>The keys clients work on.</summary>
    public ImmutableArray<(TableRef Table, string Key)> Keys { get; private set; } = [];

    /// <summary>True once clients must stop.</summary>
    public bool IsOver { get; private set; }

    /// <summary>The plan of faults.</summary>
    public FaultPlan? Plan { get; private set; }

    /// <summary>The regions that may store the rows of keys.</summary>
    public Domiciles Domiciles { get; }

    /// <summary>All versions of the rows.</summary>
    public RowVersions Versions { get; }

    /// <summary>Nodes that were lost permanently.</summary>
    public SortedSet<NodeId> Lost { get; } = [];

    IReadOnlyList<NodeId> ITransactionSite.Nodes => [.. Cluster.Cluster.Nodes.Keys];

    ITransactionNode? ITransactionSite.Find(NodeId node) =>
        Cluster.Cluster.Nodes[node].Store is { } store ? new StoreNode(store, Database) : null;

    Prng ITransactionSite.Fork(ulong client) => World.Prng.Fork(client);

    void ITransactionSite.Fail(string what) => World.Fail(what);

    /// <inheritdoc />
    public string? Execute()
    {
        try
        {
            return Run();
        }
        finally
        {
            foreach (var feature in Options.Features)
            {
                feature.End();
            }

            World.Count("operations", History.Operations.Count + Transactions.Transactions.Count);
            World.Count(Served, _clients.Sum(client => client.Served) + _transactors.Sum(client => client.Committed));
            World.Count(ServedByReadReplicas, Cluster.Cluster.Nodes.Values.Sum(node => node.Node?.Counters.ResponderReads ?? 0));
        }
    }

    /// <summary>Records an action for the report of a failure.</summary>
    public void Note(string action) => _notes.Add($"{World.NowMicros / 1000,8} ms  {action}");

    /// <inheritdoc />
    public string Describe() =>
        string.Join('\n', new[] { SwarmFeatures.Describe(Options), Plan?.ToString() }.OfType<string>().Concat(_notes));

    private NodeOptions Tune(NodeOptions options)
    {
        var tuned = options with
        {
            ClosedTargetMs = Options.ClosedTargetMs,
            ClosedPublishMicros = Options.ClosedTargetMs * 200,
            SplitBytes = 64 << 10,
            LogKeepBytes = Options.LogKeepBytes,
            VersionRetentionMs = Options.VersionRetentionMs ?? options.VersionRetentionMs,

            // Only the swarm repeats changes of the catalog. The other scenarios also collect the versions of the system range.
            SystemRetentionMsMin = Options.Features.IsEmpty ? 0 : options.SystemRetentionMsMin,
            TimeUntilDeadMicros = Options.TimeUntilDeadMicros ?? options.TimeUntilDeadMicros,
            SnapshotChunkBytes = 2 << 10,
            SnapshotMemoryBytes = 4 << 10,
            CollectMicros = Options.SleepMicros > 0 ? 500_000 : options.CollectMicros,
        };
        tuned = Options.Merges ? MergeChurn.Tune(tuned) : tuned;
        tuned = Options.Features.Aggregate(tuned, static (before, feature) => feature.Tune(before));
        return !Options.Fleet ? tuned : tuned with
        {
            SupportMicros = 6_000_000,
            HeartbeatMicros = 1_500_000,
            HousekeepingMicros = 2_000_000,
            TimeUntilDeadMicros = 60_000_000,
        };
    }

    // The nodes of the demo and a second node in one zone of each region, in the home region in two zones.
    private static WanTopology Fleet() => WanTopology.Demo with
    {
        Nodes =
        [
            .. WanTopology.Demo.Nodes, new(new(10), "us-east1", "us-east1-a"), new(new(11), "us-east1", "us-east1-b"),
            new(new(12), "us-west1", "us-west1-a"), new(new(13), "europe-west1", "europe-west1-a"),
        ],
    };

    private static WanTopology OneRegion() => new(
        [new(new(1), "us-east1", "a"), new(new(2), "us-east1", "b"), new(new(3), "us-east1", "c")], []);

    private string? Run()
    {
        Cluster.Start();
        World.RunTask(Cluster.Driver, SetUpAsync, 60_000_000);
        if (_workload is not null)
        {
            World.RunTask(Cluster.Driver, () => SetUpWorkloadAsync(_workload), 60_000_000);
        }

        ForEachFeature(static feature => feature.SetUpAsync());
        var start = World.NowMicros;
        if (Options.Faults is { } faults)
        {
            Plan = FaultPlan.Draw(
                World.Prng.Fork(5),
                Cluster.Network.Topology,
                faults with { StartMicros = start + 500_000, HealMicros = start + Options.EndMicros - 4_000_000 });
            Plan.Schedule(World, Cluster);
        }

        var nodes = Cluster.Cluster.Nodes.Keys.ToArray();
        for (var i = 0; i < Options.Clients; i++)
        {
            Begin(true, ClientAsync(i, nodes[i % nodes.Length]));
        }

        var feed = !Options.ReadsChanges ? null : new FeedReader(Cluster, Time, new(Database, null, ChangeStart.Rows), 0)
        {
            MayFallBehind = Options.VersionRetentionMs > 0,
            Tables = _tables,
        };
        Begin(feed is not null, () => feed!.RunAsync(() => IsOver));
        BeginChanges();
        World.RunFor(Options.EndMicros);
        IsOver = true;

        // Running requests end at their own deadlines.
        var waitMicros = Options.Fleet ? 1_800_000_000 : Options.Features.IsEmpty ? 70_000_000 : 300_000_000;
        if (!World.RunUntil(() => _working.Count == 0, World.NowMicros + waitMicros))
        {
            return $"a client still waits for an answer long after its deadline: {string.Join(", ", _working)}";
        }

        ForEachFeature(static feature => feature.AfterFaultsAsync());
        if ((new RecoveryCheck(this).Check() ?? Judge()) is { } problem)
        {
            return problem;
        }

        ForEachFeature(static feature => feature.CheckAsync());
        return feed is null ? null : FeedCheck.Check(Cluster, feed, Tables, FeedCheck.WritesOf(History));
    }

    private void BeginChanges()
    {
        Begin(Options.Churn, () => new RangeChurn(this).RunAsync());
        Begin(Options.Merges, () => MergeChurn.SplitAsync(Cluster, Time, Keys, () => IsOver));
        Begin(Options.Fleet, () => new FleetChurn(this).RunAsync());
        Begin(Options.LeadersSleep, () => new LeaderSleeps(this).RunAsync());
        Begin(Options.ReplicasFail, () => new ReplicaFailures(this).RunAsync());
        Begin(Options.SleepMicros > 0, () => new LongSleep(this).RunAsync());
        for (var i = 1; i <= Options.Joins; i++)
        {
            Begin(true, new NodeJoiner(this, i).RunAsync);
        }

        foreach (var feature in Options.Features)
        {
            Begin(true, feature.RunAsync);
        }
    }

    private void ForEachFeature(Func<SwarmFeature, Task> phase) => World.RunTask(
        Cluster.Driver,
        async () =>
        {
            foreach (var feature in Options.Features)
            {
                await phase(feature);
            }

            return true;
        },
        900_000_000);

    private Func<Task> ClientAsync(int id, NodeId home)
    {
        if (_workload is null)
        {
            var client = new RowClient(this, id, home);
            _clients.Add(client);
            return client.RunAsync;
        }

        var prng = World.Prng.Fork((ulong)(2000 + id));
        var transactor = new WorkloadClient(
            _workload, Transactions, Options.Open ? new OpenClient(this, id, home) : new OneShotClient(this, id, home), id, prng,
            () => World.NowMicros);
        _transactors.Add(transactor);
        return async () =>
        {
            while (!IsOver)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(prng.Between(1, Options.ThinkMsMax)), Time);
                if (!IsOver)
                {
                    await transactor.StepAsync(CancellationToken.None);
                }
            }
        };
    }

    /// <summary>The table of a key in transactions. All keys of one kind are in the same table, so that one scan can read them.</summary>
    public string TableOf(string key) => _tables[key[0] % _tables.Count];

    // The list of ranges can be outdated, so try each range: a range that does not contain the key rejects the split.
    private async Task SplitAtAsync(IGeoStore store, TableRef table, string key, RequestOptions options)
    {
        var errors = new List<string>();
        for (var attempt = 0; attempt < 50; attempt++)
        {
            foreach (var range in Expect(await store.ListRangesAsync(table, options, CancellationToken.None)).Items)
            {
                if ((await store.SplitRangeAsync(range.Id, [Datum.FromString(key)], options, default)).Error is not { } error)
                {
                    return;
                }

                errors.Add($"r{range.Id}: {error.Detail}");
            }

            // A split whose answer was lost may have been made.
            if (Cluster.View.RangesByStart.Keys.Any(IsAtKey))
            {
                return;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(100), Time);
        }

        World.Fail($"no range of {table.Table} could be split at {key}: {string.Join("; ", errors.Distinct())}");

        bool IsAtKey(Key start) => TableKeys.TryDecodeRow(start.Span, out var partition, out _, out var columns)
            && columns.SequenceEqual([Datum.FromString(key)]) && Cluster.View.TableOf(partition)?.Info.Spec.Name == table.Table;
    }

    private async Task<bool> SetUpWorkloadAsync(TransactionWorkload workload)
    {
        var options = new RequestOptions(TimeSpan.FromSeconds(30));
        var store = Cluster.Cluster.Nodes.Values.First().Store!;
        foreach (var (table, key) in Keys)
        {
            await SplitAtAsync(store, table, key, options);
        }

        var oneShot = new OneShotClient(this, 999, Cluster.Cluster.Nodes.Keys.First());
        var client = new WorkloadClient(workload, Transactions, oneShot, 999, World.Prng.Fork(999), () => World.NowMicros);
        foreach (var transaction in workload.Setup)
        {
            // A delayed message can outlast the client's timeout. After all attempts have ended, the row shows whether one has committed.
            var key = transaction.Steps.OfType<AbstractStep.Add>().Single().Key;
            var attempt = transaction;
            while (await client.RunAsync(attempt, CancellationToken.None) is not TransactionOutcome.Committed and var outcome)
            {
                Note($"the setup of {key} has ended as {outcome}");
                await Task.Delay(TimeSpan.FromSeconds(15), Time);
                var table = new TableRef(Database, TableOf(key));
                if ((await store.ReadRowAsync(table, [Datum.FromString(key)], ReadBound.Strong, options, default)).IsOk)
                {
                    break;
                }

                // The checker needs unique values, and a value contains the token of its transaction.
                attempt = attempt with { Token = attempt.Token + "r" };
            }
        }

        return true;
    }

    private void Begin(bool isWanted, Func<Task> work)
    {
        if (isWanted)
        {
            Cluster.Driver.Post(_ => _ = Guard(work(), $"{work.Method.DeclaringType?.Name}.{work.Method.Name}"), null);
        }
    }

    private async Task Guard(Task work, string name)
    {
        _working.Add(name);
        try
        {
            await work;
        }
        catch (Exception exception)
        {
            World.Fail("a client threw an exception", exception);
        }

        _working.Remove(name);
    }

    private async Task<bool> SetUpAsync()
    {
        var store = Cluster.Cluster.Nodes.Values.First().Store!;
        ImmutableArray<string> regions = [.. Cluster.Network.Topology.Nodes.Select(node => node.Region).Distinct()];
        var options = new RequestOptions(TimeSpan.FromSeconds(30));
        while ((await store.ListNodesAsync(options, CancellationToken.None)).Value!.Items.Any(node => !node.Live)
            || !(await store.GetReadinessAsync(options, CancellationToken.None)).Value!.Ready)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(50), Time);
        }

        DatabaseSpec database = Options.Witness
            ? new(Database, regions[0], regions[..^1], SurvivalGoal.Region, WitnessRegion: regions[^1])
            : new(Database, regions[0], regions) { SuperRegions = Options.SuperRegions };
        Expect(await store.CreateDatabaseAsync(database, options, CancellationToken.None));
        var names = new List<string> { "zonal" };
        Expect(await store.CreateTableAsync(Database, Table("zonal", SurvivalGoal.Zone), options, CancellationToken.None));
        if (regions.Length >= 3)
        {
            Expect(await store.CreateTableAsync(Database, Table("regional", SurvivalGoal.Region), options, CancellationToken.None));
            names.Add("regional");
        }

        _tables.AddRange(names);
        Keys = _workload is null
            ? [.. names.SelectMany(
                name => Enumerable.Range(0, Options.KeysPerTable).Select(i => (new TableRef(Database, name), $"k{i}{MarkOf(name, i)}")))]
            : [.. TransactionWorkload.Parts.Select(key => (new TableRef(Database, TableOf(key)), key))];
        return true;
    }

    private string MarkOf(string table, int key) => Options.SuperRegions is { IsEmpty: false } groups && !IsWide(table)
        ? Domiciles.MarkOf(Options.OnlyHome ?? groups[key % groups.Length]) : string.Empty;

    private static bool IsWide(string table) => table == "regional";

    /// <summary>The initial locality of a table.</summary>
    public TableLocality LocalityOf(string table) => IsWide(table) ? Options.WideLocality ?? Options.Locality : Options.Locality;

    private TableSpec Table(string name, SurvivalGoal goal) => new(
        name,
        [new("k", DatumType.String, Nullable: false), new("v", DatumType.String)],
        ["k"],
        LocalityOf(name),
        goal)
    {
        Indexes = Options.SuperRegions.IsEmpty || IsWide(name) ? []
            : [new("by-value", ["v"], Unique: World.Seed % 2 == 0 && _workload is null)],
    };

    private T Expect<T>(GeoResult<T> result)
        where T : class
    {
        if (!result.IsOk)
        {
            World.Fail($"the setup failed: {result.Error}");
        }

        return result.Value!;
    }

    /// <summary>Crashes a node permanently, with all its data.</summary>
    public void Lose(NodeId node)
    {
        Lost.Add(node);
        Cluster.Crash(node);
    }

    private long WellTimedUntilMicros =>
        Options.LeadersSleep || Options.SleepMicros > 0 || Options.IsBadlyTimed ? 0 : Plan?.WellTimedUntilMicros ?? long.MaxValue;

    private string? Judge()
    {
        var moves = new RowMoves([.. Tables.SelectMany(Versions.MovesOf)]);
        if (_workload is not null)
        {
            var workload = _workload.Check(moves.Without(Transactions));
            return _watch.CompareReplicas() ?? (workload.IsGood ? null : workload.ToString());
        }

        var state = ReadFinalState();
        var final = new FinalState(state, true);
        var written = new FinalState(state.ToDictionary(static key => key.Key, key => moves.Without(key.Key, key.Value)), true);
        if (_watch.CompareReplicas() is { } difference)
        {
            return difference;
        }

        var verdict = Verdict.Worst(
        [
            LinearizabilityChecker.Check(moves.Without(History)),
            LostWriteChecker.Check(History, final),
            ExactlyOnceChecker.CheckVersions(History, written),
            StalenessChecker.Check(History, StaleReads, final, StalenessChecker.NewsMs, WellTimedUntilMicros),
        ]);
        return verdict.IsGood ? null : verdict.ToString();
    }

    /// <summary>Lists every version of every key at the end of the run.</summary>
    public IEnumerable<string> DescribeFinalState() =>
        ReadFinalState().SelectMany(key => key.Value.Select(version => $"{key.Key} {version}"));

    private SortedDictionary<string, IReadOnlyList<KeyVersion>> ReadFinalState()
    {
        var state = new SortedDictionary<string, IReadOnlyList<KeyVersion>>(StringComparer.Ordinal);
        foreach (var (table, key) in Keys)
        {
            state[table.Table + "/" + key] = Versions.Of(table, key);
        }

        return state;
    }
}
