namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// The swarm: each seed draws a random subset of all features and faults (Groce et al., "Swarm Testing", 2012). Most bugs lie where two
/// features meet, and a run with all features at once would give none of them the time to get far.
/// </summary>
internal static class SwarmFeatures
{
    /// <summary>Creates all features. Each of them sees the options that those before it have set.</summary>
    public static ImmutableArray<SwarmFeature> Create() =>
    [
        new TransactionClients(), new GlobalTables(), new TablesByRow(), new Witnesses(), new SuperRegions(), new ChangeFeed(),
        new ShortRetention(), new LocalityChanges(), new RegionChanges(), new IndexChanges(), new ColumnChanges(), new ExpiringRows(),
        new Backups(), new TableCopies(), new RangeChanges(), new Merges(), new SplitsByLoad(), new LargeTransactions(),
        new CarriedRequests(), new OvertakenMessages(), new LostLargeMessages(), new FailingReplicas(), new MissedSplits(),
        new WrongClock(), new DiskFullOfOtherFiles(), new DiskFullOfRows(), new DeadNodes(), new JoiningNodes(), new LeavingNode(),
        new LostDisk(), new DroppingTables(), new ComputedRegions(), new RaisedRetention(), new LongScansAndCounts(), new SlowedWriters(),
        new PastReads(), new Imports(), new DividedTransactions(), new HeavyRows(), new HalvedLogs(), new Floods(),
        new RecordsWithSpans(), new RestrictedValues(), new RoomBookings(), new ShownKeys(), new DroppingDatabases(),
        new RestartPermitRaces(), new ComparedReplicas(), new SqlQueries(), new SqlWrites(), new CheckedRows(), new SqlDefinitions(),
        new SqlSequences(), new SqlTransfers(), new ForeignKeys(), new SharedColumnCascades(), new TruncatedExpiry(), new LostCleanups(),
        new SqlAggregates(), new Migrations(), new Rewrites(), new SchemaMoves(), new SnapshotLists(), new AdvisoryBookings(),
        new SessionCancellations(), new Loads(), new ChangedGroups(), new TemporaryLoads(), new SpillingStatements(), new DeclaredIndexes(),
        new HotCounters(), new BatchesOfColumns(), new ComputedSums(),
        new FiredTriggers(), new ChangingTypes(), new ReplacedViews(), new CrossedWaits(), new DatabaseSettings(),
        new LongOutages(), new AtomicImports(), new NewTableLoads(), new LargeRows(), new LargeTruncations(), new NamedSequences(),
        new SortedFiles(), new PartialImports(), new RestartedCalls(), new MovingTenants(), new ErasedTenants(), new LateUpgrade(),
        new Settling(),
    ];

    /// <summary>The counters that many seeds must raise: each feature that all seeds can draw was drawn, and did its work.</summary>
    public static IEnumerable<string> Events =>
        Create().Where(static feature => feature.FirstSeed == 0).SelectMany(static feature => feature.Events.Prepend(feature.Name));

    /// <summary>The options of a seed.</summary>
    public static SimRunOptions Draw(ulong seed) => Draw(seed, feature => seed >= feature.FirstSeed ? feature.Chance : 0);

    /// <summary>The options of a seed that always has <see cref="HotCounters"/>, and no other tables of a feature.</summary>
    public static SimRunOptions DrawHotRows(ulong seed) => Draw(seed, static feature => feature switch
    {
        HotCounters => 1,
        Witnesses or ShortRetention or RangeChanges or Merges or SplitsByLoad or OvertakenMessages or FailingReplicas or WrongClock
            or DeadNodes or JoiningNodes or LeavingNode or HalvedLogs or LostCleanups or ComparedReplicas or Settling => feature.Chance,
        _ => 0,
    });

    /// <summary>The options of a seed whose features load, replace and number rows, beside those that disturb ranges and nodes.</summary>
    public static SimRunOptions DrawLoads(ulong seed) => Draw(seed, static feature => feature switch
    {
        AtomicImports or NewTableLoads or LargeTruncations or NamedSequences or SortedFiles => 0.6,
        LargeRows or LongOutages or Witnesses => 0.25,
        ShortRetention or RangeChanges or Merges or CarriedRequests or OvertakenMessages or FailingReplicas or WrongClock or DeadNodes
            or JoiningNodes or DividedTransactions or HeavyRows or LostCleanups or LateUpgrade or Settling => feature.Chance,
        _ => 0,
    });

    /// <summary>The options of a seed with <see cref="PartialImports"/>, beside features that disturb ranges and nodes.</summary>
    public static SimRunOptions DrawUpserts(ulong seed) => Draw(seed, static feature => feature switch
    {
        PartialImports => 1,
        ShortRetention or Merges or CarriedRequests or OvertakenMessages or FailingReplicas or WrongClock or DeadNodes or JoiningNodes
            or DividedTransactions or LostCleanups or ComparedReplicas or LateUpgrade or Settling => feature.Chance,
        _ => 0,
    });

    /// <summary>The options of a seed with <see cref="RestartedCalls"/>, beside features that disturb ranges and nodes.</summary>
    public static SimRunOptions DrawCalls(ulong seed) => Draw(seed, static feature => feature switch
    {
        RestartedCalls => 1,
        RangeChanges or Merges or CarriedRequests or OvertakenMessages or FailingReplicas or WrongClock or DeadNodes or LostCleanups
            or Settling => feature.Chance,
        _ => 0,
    });

    /// <summary>The options of a seed with <see cref="MovingTenants"/>, beside features that disturb ranges and nodes.</summary>
    public static SimRunOptions DrawTenants(ulong seed) => Draw(
        seed,
        static feature => feature switch
        {
            MovingTenants => 1,
            RangeChanges or Merges or CarriedRequests or OvertakenMessages or FailingReplicas or WrongClock or DividedTransactions
                or LostCleanups or Settling => feature.Chance,
            _ => 0,
        },
        needsRegions: true);

    /// <summary>The options of a seed with <see cref="ErasedTenants"/>. Its faults last through all stages of the erasure.</summary>
    public static SimRunOptions DrawErasure(ulong seed)
    {
        var options = Draw(
            seed,
            static feature => feature switch
            {
                ErasedTenants => 1,
                RangeChanges or Merges or CarriedRequests or OvertakenMessages or FailingReplicas or WrongClock or DividedTransactions
                    or LostCleanups or DeadNodes or JoiningNodes or HalvedLogs or ComparedReplicas or Settling => feature.Chance,
                _ => 0,
            },
            needsRegions: true);
        return options with { EndMicros = 130_000_000, ThinkMsMax = 3_000 };
    }

    /// <summary>Lists what a seed drew; null for a run of another scenario.</summary>
    public static string? Describe(SimRunOptions options) => options.Features.IsEmpty ? null
        : $"features: {string.Join(", ", options.Features.Select(static feature => feature.Name))}\n"
            + $"settings: {(options.ThreeRegions ? "three regions" : "one region")}, {options.Locality.GetType().Name} tables, "
            + $"{options.Clients} clients, {options.Transactions?.Invoke().Name ?? "single rows"}, logs of {options.LogKeepBytes} bytes, "
            + $"first version {(int)options.FirstVersion}";

    private static SimRunOptions Draw(ulong seed, Func<SwarmFeature, double> chanceOf, bool needsRegions = false)
    {
        var options = DrawBase(new(seed ^ 0x5A4A3));
        options = options with { ThreeRegions = options.ThreeRegions || needsRegions };
        foreach (var feature in Create())
        {
            // The generator depends on the name, so that a new feature does not change which other features a seed draws.
            feature.Prng = new(feature.Name.Aggregate(seed, static (hash, letter) => (hash * 1099511628211UL) ^ letter));
            if (feature.Prng.Chance(chanceOf(feature)) && feature.Configure(options) is { } changed)
            {
                options = changed with { Features = changed.Features.Add(feature) };
            }
        }

        return options;
    }

    private static SimRunOptions DrawBase(Prng prng) => new()
    {
        ThreeRegions = prng.Chance(0.3),
        Clients = (int)prng.Between(3, 6),
        KeysPerTable = (int)prng.Between(2, 6),
        ThinkMsMax = (int)prng.Between(50, 300),
        EndMicros = 22_000_000,
        Churn = false,
        LogKeepBytes = prng.Chance(0.15) ? 4 << 20 : 1 << (int)prng.Between(10, 13),
        ClosedTargetMs = prng.Chance(0.8) ? 500 : prng.Between(100, 300),
        Faults = new()
        {
            Allowed = prng.Chance(0.1) ? [] : [.. FaultSettings.AllThatHeal.Where(_ => prng.Chance(0.4))],
            GapMicrosMean = prng.Between(700_000, 4_000_000),
            DurationMicrosMax = 6_000_000,
            KeepQuorum = prng.Chance(0.4) ? SurvivalGoal.Zone : null,
        },
    };
}
