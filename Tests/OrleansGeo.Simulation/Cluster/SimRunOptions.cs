using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Checkers.Transactions;
using OrleansGeo.Simulation.Swarm;
using OrleansGeo.Simulation.Workloads;

namespace OrleansGeo.Simulation;

/// <summary>The options of a simulated run.</summary>
internal sealed record SimRunOptions
{
    /// <summary>Three regions with three zones each, or one region with three zones.</summary>
    public bool ThreeRegions { get; init; }

    /// <summary>The locality of tables. Clients in all regions create, move and use rows that have their own region.</summary>
    public TableLocality Locality { get; init; } = new TableLocality.Regional();

    /// <summary>Whether the database has two regions and a witness in the third.</summary>
    public bool Witness { get; init; }

    /// <summary>The locality of the table with the region goal; null for <see cref="Locality"/>.</summary>
    public TableLocality? WideLocality { get; init; }

    /// <summary>
    /// Super regions of the database. If there are any, each key of a table that is regional by row belongs to one of them, and no other
    /// region may store data of its row (see <see cref="Domiciles"/>).
    /// </summary>
    public ImmutableArray<SuperRegion> SuperRegions { get; init; } = [];

    /// <summary>The super region to which all those keys belong; null to spread them over all super regions.</summary>
    public SuperRegion? OnlyHome { get; init; }

    /// <summary>Whether clocks are wrong or messages are late, apart from the plan of faults.</summary>
    public bool IsBadlyTimed { get; init; }

    /// <summary>The features of the swarm that were drawn for the run.</summary>
    public ImmutableArray<SwarmFeature> Features { get; init; } = [];

    /// <summary>How long a node must be silent before its replicas are rebuilt elsewhere; null for the default.</summary>
    public long? TimeUntilDeadMicros { get; init; }

    /// <summary>The number of clients.</summary>
    public int Clients { get; init; } = 6;

    /// <summary>The number of keys in each table.</summary>
    public int KeysPerTable { get; init; } = 4;

    /// <summary>The longest pause between two requests of a client.</summary>
    public int ThinkMsMax { get; init; } = 150;

    /// <summary>Settings of the faults; null for no faults.</summary>
    public FaultSettings? Faults { get; init; } = new();

    /// <summary>The virtual time at which clients stop. All faults end before it.</summary>
    public long EndMicros { get; init; } = 34_000_000;

    /// <summary>How far closed timestamps are behind the current time.</summary>
    public long ClosedTargetMs { get; init; } = 500;

    /// <summary>Whether ranges split and leaders move during the run.</summary>
    public bool Churn { get; init; } = true;

    /// <summary>The fewest voters that <see cref="Churn"/> leaves a range. Two have no quorum while the disk of one stays full.</summary>
    public int ChurnVotersMin { get; init; } = 2;

    /// <summary>Whether ranges are merged after a moment, even while clients use them, and are split again and again.</summary>
    public bool Merges { get; init; }

    /// <summary>Whether single messages are delayed so that they arrive after later ones (see <see cref="MessageDelays"/>).</summary>
    public bool DelaysMessages { get; init; }

    /// <summary>Whether requests between nodes travel in calls, as between silos (see <see cref="SimCarrier"/>).</summary>
    public bool CarriesRequests { get; init; }

    /// <summary>Whether a client reads the change feed of the database; see <see cref="Changes.FeedReader"/>.</summary>
    public bool ReadsChanges { get; init; }

    /// <summary>The number of nodes that join during the run.</summary>
    public int Joins { get; init; }

    /// <summary>
    /// Whether nodes die permanently, join, drain and leave for an hour (see <see cref="FleetChurn"/>). The cluster begins with thirteen
    /// nodes, and timers and clients are slower.
    /// </summary>
    public bool Fleet { get; init; }

    /// <summary>Whether leaders are paused while their lease ends; see <see cref="LeaderSleeps"/>.</summary>
    public bool LeadersSleep { get; init; }

    /// <summary>Whether single replicas throw; see <see cref="ReplicaFailures"/>.</summary>
    public bool ReplicasFail { get; init; }

    /// <summary>How long all nodes are paused once, see <see cref="LongSleep"/>; zero for no pause.</summary>
    public long SleepMicros { get; init; }

    /// <summary>Creates the workload of transactions; null if clients use single rows.</summary>
    public Func<TransactionWorkload>? Transactions { get; init; }

    /// <summary>The isolation level of transactions.</summary>
    public TransactionIsolation Isolation { get; init; } = TransactionIsolation.Serializable;

    /// <summary>Whether clients keep transactions open and send them step by step. Otherwise each transaction is one request.</summary>
    public bool Open { get; init; }

    /// <summary>How many bytes of a log are kept. A small value causes snapshots, a large one causes long replays after a crash.</summary>
    public int LogKeepBytes { get; init; } = 4 << 10;

    /// <summary>The version with which the cluster is created.</summary>
    internal ClusterVersion FirstVersion { get; init; } = ClusterVersions.Newest;

    /// <summary>How long old versions are kept; null for the default, which is longer than a run.</summary>
    public long? VersionRetentionMs { get; init; }

    /// <summary>
    /// The options of a seed for transactions. The seed selects the workload and the isolation level. Of 600 seeds, the first half sends
    /// whole transactions and the other half keeps them open.
    /// </summary>
    public static SimRunOptions DrawTransactions(ulong seed)
    {
        var isolation = seed / 8 % 3 == 0 ? TransactionIsolation.Strict : TransactionIsolation.Serializable;
        var check = isolation == TransactionIsolation.Strict
            ? TransactionCheckOptions.Strict
            : TransactionCheckOptions.Default with { Sessions = true };
        var open = (seed - 1) / 300 % 2 == 1;
        return Draw(seed) with
        {
            Transactions = () => open && seed % 8 == 1 ? new PhantomWorkload(check) : WorkloadOf(seed, check),
            Isolation = isolation,
            Joins = 0,
            Open = open,
        };
    }

    /// <summary>The same options with tables that are regional by row.</summary>
    public SimRunOptions OnTablesByRow() => InThreeRegions() with
    {
        Locality = new TableLocality.RegionalByRow("home"),
        Joins = 0,

        // The log shows which versions of single rows were collected, but not what transactions wrote. So with transactions nothing is
        // collected.
        VersionRetentionMs = Transactions is null ? null : VersionRetentionMs,
    };

    /// <summary>The same options with global tables.</summary>
    public SimRunOptions OnGlobalTables() => InThreeRegions() with { Locality = new TableLocality.Global() };

    /// <summary>The same options in a database with two regions and a witness in a third, whose log is soon full.</summary>
    public SimRunOptions WithWitness() => InThreeRegions() with { Witness = true, LogKeepBytes = 1 << 10 };

    /// <summary>
    /// The same options with a global table and one that is regional by row, in a database with super regions. Regions always fail and
    /// clocks always jump, in addition to the other faults.
    /// </summary>
    public SimRunOptions InSuperRegions() => OnTablesByRow() with
    {
        WideLocality = new TableLocality.Global(),
        SuperRegions = [new("america", ["us-east1", "us-west1"]), new("europe", ["europe-west1"])],
        KeysPerTable = Math.Max(KeysPerTable, 2),
        Churn = true,
        TimeUntilDeadMicros = 5_000_000,
        Faults = (Faults is null or { Relays: true } ? new() : Faults) is var drawn
            ? drawn with { Allowed = [.. drawn.Allowed.Union([FaultKind.CrashRegion, FaultKind.CutRegion, FaultKind.JumpClock])] } : null,
    };

    /// <summary>The same options in three regions with splits, while single messages arrive after later ones.</summary>
    public SimRunOptions WithOvertakenMessages() => InThreeRegions() with { DelaysMessages = true, Churn = true };

    /// <summary>The options of a seed for requests that travel one by one: with rows, transactions, or pauses of nodes.</summary>
    public static SimRunOptions DrawCarried(ulong seed) =>
        (seed % 3) switch
        {
            0 => Draw(seed),
            1 => DrawTransactions(seed),
            _ => DrawSleeps(seed),
        } with
        {
            CarriesRequests = true,
        };

    /// <summary>The options of a seed for replicas that throw: with rows or transactions, on regional or global tables.</summary>
    public static SimRunOptions DrawFailingReplicas(ulong seed)
    {
        var drawn = seed % 2 == 0 ? Draw(seed) : DrawTransactions(seed);
        return (seed / 2 % 3 == 0 ? drawn.OnGlobalTables() : drawn) with { ReplicasFail = true };
    }

    /// <summary>The options of a seed for merges: with rows or transactions, on each kind of table, with each kind of fault.</summary>
    public static SimRunOptions DrawMerges(ulong seed)
    {
        var prng = new Prng(seed ^ 0x3E26E);
        var other = (ulong)prng.Between(1, 600);
        var drawn = seed % 2 == 0 ? Draw(other) with { KeysPerTable = 6 } : DrawTransactions(other);
        return (seed / 2 % 8) switch
        {
            0 => drawn.OnGlobalTables(),
            1 => drawn.OnTablesByRow(),
            2 => drawn.WithWitness(),
            3 => drawn.WithOvertakenMessages(),
            4 => drawn with { ReplicasFail = true },
            5 => drawn with { LogKeepBytes = 4 << 20 },
            _ => drawn,
        } with
        {
            Merges = true,
        };
    }

    /// <summary>The options of a seed for change feeds: as for merges, but half of the runs merge, and some pause leaders.</summary>
    public static SimRunOptions DrawChanges(ulong seed) =>
        (seed % 16 == 15 ? DrawSleeps(seed) : DrawMerges(seed) with { Merges = seed / 16 % 2 == 1 }) with { ReadsChanges = true };

    /// <summary>The same options without one kind of fault.</summary>
    public SimRunOptions Without(FaultKind kind) =>
        this with { Faults = Faults is null ? null : Faults with { Allowed = [.. Faults.Allowed.Where(other => other != kind)] } };

    private SimRunOptions InThreeRegions() => this with { ThreeRegions = true, Faults = Faults is { Relays: true } ? new() : Faults };

    private static TransactionWorkload WorkloadOf(ulong seed, TransactionCheckOptions check) => (seed % 8) switch
    {
        0 or 1 => new BankWorkload(check),
        2 => new RegisterWorkload(check),
        3 => new LostUpdateWorkload(check),
        4 => new WriteSkewWorkload(check),
        5 => new LongForkWorkload(check),
        6 when seed / 24 % 2 == 0 => new MonotonicWorkload(check),
        7 when check == TransactionCheckOptions.Strict && seed / 24 % 2 == 0 => new CausalReverseWorkload(check),
        _ => new ListAppendWorkload(check),
    };

    /// <summary>The options of a seed for <see cref="Fleet"/>.</summary>
    public static SimRunOptions DrawFleet(ulong seed) => new()
    {
        ThreeRegions = true,
        Fleet = true,
        Clients = 5,
        KeysPerTable = 4,
        ThinkMsMax = 8_000,
        Churn = false,
        Faults = null,
        ClosedTargetMs = 5_000,
        EndMicros = 3_600_000_000,
        LogKeepBytes = seed % 2 == 0 ? 4 << 10 : 64 << 10,
    };

    /// <summary>
    /// The options of a seed for pauses. With odd seeds, leaders are paused until after their lease. With even seeds, all nodes are paused
    /// for a long time, and half of these runs use transactions.
    /// </summary>
    public static SimRunOptions DrawSleeps(ulong seed)
    {
        if (seed % 2 == 1)
        {
            return Draw(seed) with { ThreeRegions = true, LeadersSleep = true, Faults = null, Churn = false, Joins = 0 };
        }

        // Transactions are repeated by their idempotency key, which is remembered for a day.
        var isOfRows = seed % 4 == 0;
        var sleepMicros = LongSleep.DrawMicros(seed, (isOfRows ? 25L : 23L) * 3_600_000_000);
        var drawn = isOfRows ? Draw(seed) : DrawTransactions(seed);
        return drawn with
        {
            ThreeRegions = false,
            SleepMicros = sleepMicros,
            EndMicros = drawn.EndMicros + sleepMicros,
            Faults = null,
            Churn = false,
            Joins = 0,
            VersionRetentionMs = null,
        };
    }

    /// <summary>The options of a seed.</summary>
    public static SimRunOptions Draw(ulong seed)
    {
        var prng = new Prng(seed ^ 0x5EED);

        // This depends on the seed's number, not on a random draw, so that all other seeds produce the same runs as before.
        var relays = seed % 16 == 5;
        var threeRegions = prng.Chance(0.3) && !relays;
        return new()
        {
            ThreeRegions = threeRegions,
            Clients = (int)prng.Between(3, 8),
            KeysPerTable = (int)prng.Between(1, 6),
            ThinkMsMax = (int)prng.Between(20, 300),
            Churn = prng.Chance(0.7),
            LogKeepBytes = seed % 16 == 8 ? 4 << 20 : 4 << 10,
            VersionRetentionMs = seed % 7 == 2 ? 1_000 + ((long)(seed / 7 % 8) * 500) : null,
            Joins = seed % 8 == 0 ? 1 + (int)(seed / 8 % 3) : 0,
            ClosedTargetMs = prng.Chance(0.5) ? 500 : prng.Between(20, 200),
            Faults = relays ? new() { Relays = true } : prng.Chance(0.05)
                ? null
                : new()
                {
                    Allowed = [.. FaultSettings.AllThatHeal.Where(_ => prng.Chance(0.6))],
                    GapMicrosMean = prng.Between(500_000, 4_000_000),
                    KeepQuorum = prng.Chance(0.3) ? (threeRegions ? SurvivalGoal.Region : SurvivalGoal.Zone) : null,
                },
        };
    }
}
