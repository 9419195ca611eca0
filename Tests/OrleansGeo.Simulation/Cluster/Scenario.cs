using OrleansGeo.Simulation.Changes;
using OrleansGeo.Simulation.ManyRanges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Simulation.Swarm;

namespace OrleansGeo.Simulation;

/// <summary>
/// A scenario of simulations: it defines the tables, the clients and the kinds of faults. The seed determines everything else.
/// </summary>
internal sealed class Scenario
{
    // Many times the events of a normal run. It ends runs in which nodes exchange messages forever without progress.
    private const long EventsMax = 10_000_000;

    private readonly Func<SimWorld, ISimulation> _create;

    private Scenario(string name, string text, Func<SimWorld, ISimulation> create, params ReadOnlySpan<string> shows)
    {
        (Name, Text, Shows, _create) = (name, text, [.. shows], create);
    }

    /// <summary>Rows of regional tables.</summary>
    public static Scenario Rows { get; } = OfTables("rows", "clients read and write rows", SimRunOptions.Draw);

    /// <summary>Transactions on regional tables; from seed 301 on they stay open.</summary>
    public static Scenario Transactions { get; } = OfTables(
        "transactions", "clients run transactions, of one request or, from seed 301 on, step by step", SimRunOptions.DrawTransactions);

    /// <summary>Rows of global tables.</summary>
    public static Scenario Global { get; } = OfTables(
        "global", "as rows, on global tables", seed => SimRunOptions.Draw(seed).OnGlobalTables(), SimRun.ServedByReadReplicas);

    /// <summary>Transactions on global tables.</summary>
    public static Scenario GlobalTransactions { get; } = OfTables(
        "global-transactions", "as transactions, on global tables",
        seed => SimRunOptions.DrawTransactions(seed).OnGlobalTables(), SimRun.ServedByReadReplicas);

    /// <summary>Rows of tables that are regional by row.</summary>
    public static Scenario ByRow { get; } = OfTables(
        "by-row", "as rows, with rows that move between regions", seed => SimRunOptions.Draw(seed).OnTablesByRow());

    /// <summary>Transactions on tables that are regional by row.</summary>
    public static Scenario ByRowTransactions { get; } = OfTables(
        "by-row-transactions", "as transactions, with rows that move between regions",
        seed => SimRunOptions.DrawTransactions(seed).OnTablesByRow());

    /// <summary>Rows in a database with two regions and a witness.</summary>
    public static Scenario Witness { get; } = OfTables(
        "witness", "as rows, in two regions with a witness in a third", seed => SimRunOptions.Draw(seed).WithWitness(),
        SimWatch.HandedOverByWitness, SimWatch.FromUnloadedWitness);

    /// <summary>Transactions in a database with two regions and a witness.</summary>
    public static Scenario WitnessTransactions { get; } = OfTables(
        "witness-transactions", "as transactions, in two regions with a witness in a third",
        seed => SimRunOptions.DrawTransactions(seed).WithWitness());

    /// <summary>Rows that must not leave their super region, and a global table.</summary>
    public static Scenario SuperRegions { get; } = OfTables(
        "super-regions", "rows that must not leave their super region, and a global table, while regions fail and settings change",
        seed => SimRunOptions.Draw(seed).InSuperRegions(),
        SimRun.ServedByReadReplicas, RangeChurn.GlobalReplicasChanged, RangeChurn.DatabasesChanged, nameof(FaultKind.CrashRegion),
        nameof(FaultKind.CutRegion), nameof(FaultKind.JumpClock));

    /// <summary>Rows, while single messages arrive after later ones.</summary>
    public static Scenario Overtaken { get; } = OfTables(
        "overtaken", "as rows, while single messages of every kind arrive after later ones",
        seed => SimRunOptions.Draw(seed).WithOvertakenMessages(), MessageDelays.Delayed);

    /// <summary>Concurrent writes of the same unique values.</summary>
    public static Scenario Indexes { get; } = new(
        "indexes", "clients in three regions write the same values of a unique index", world => new IndexRace(world),
        IndexRace.Made, IndexRace.Taken);

    /// <summary>The same, while indexes are added and dropped.</summary>
    public static Scenario ChangingIndexes { get; } = new(
        "changing-indexes", "as indexes, while the indexes are added and removed", world => new IndexRace(world, changesIndexes: true),
        IndexRace.Made, IndexRace.Changed, IndexRace.Twice);

    /// <summary>Changes of columns and names under load.</summary>
    public static Scenario ChangingColumns { get; } = new(
        "changing-columns", "old clients use a table while its columns and name change, and it is dropped and brought back",
        world => new ColumnChurn(world), ColumnChurn.Added, ColumnChurn.Replaced, ColumnChurn.Required, ColumnChurn.FoundNull,
        ColumnChurn.Undropped);

    /// <summary>Requests that are repeated from other regions, and after their idempotency records have expired.</summary>
    public static Scenario RepeatedRequests { get; } = new(
        "repeated-requests", "clients repeat requests from other regions, and again after 25 hours", world => new RepeatedRequests(world),
        Scenarios.RepeatedRequests.Made, Scenarios.RepeatedRequests.Expired);

    /// <summary>Continuous changes of a database and its tables.</summary>
    public static Scenario Operations { get; } = new(
        "operations", "regions, goals and localities are changed while clients work", world => new OperationChurn(world),
        OperationChurn.Made, OperationChurn.Refused);

    /// <summary>A home region that is dropped by force and returns.</summary>
    public static Scenario LostRegions { get; } = new(
        "lost-regions", "a home region fails under load, is dropped by force, and returns", world => new RegionLoss(world),
        RegionLoss.Rebuilt, RegionLoss.Unrecovered);

    /// <summary>Scans, index builds, row moves and large transactions during a steady load of transactions.</summary>
    public static Scenario Busy { get; } = new(
        "busy-tables", "scans, index builds, row moves and large transactions must end in time under a steady load",
        world => new BusyTables(world),
        BusyTables.Committed, BusyTables.Scanned, BusyTables.Wide, BusyTables.Moved, BusyTables.Indexed);

    /// <summary>One hour in which nodes die, join and leave.</summary>
    public static Scenario Fleet { get; } = OfTables(
        "fleet", "an hour in which nodes die permanently, join, drain and leave", SimRunOptions.DrawFleet);

    /// <summary>Pauses: of leaders until after their lease, or of all nodes for a long time.</summary>
    public static Scenario Sleeps { get; } = OfTables(
        "sleeps", "leaders pause until after their lease, or all nodes for up to 25 hours, while messages are delayed",
        SimRunOptions.DrawSleeps, LeaderSleeps.Slept, LongSleep.Passed);

    /// <summary>Replicas that stop because of an exception.</summary>
    public static Scenario FailingReplicas { get; } = OfTables(
        "failing-replicas", "as rows or transactions, while single replicas stop with an exception", SimRunOptions.DrawFailingReplicas,
        ReplicaFailures.Failed);

    /// <summary>Requests between nodes that travel as they do between silos.</summary>
    public static Scenario CarriedRequests { get; } = OfTables(
        "carried-requests", "as rows or transactions, with requests between nodes carried in calls, as between silos",
        SimRunOptions.DrawCarried, SimCarrier.Carried, SimCarrier.Own, LongSleep.Passed);

    /// <summary>Ranges that are split and merged all the time.</summary>
    public static Scenario Merges { get; } = OfTables(
        "merges", "as rows or transactions, while ranges are split and merged all the time", SimRunOptions.DrawMerges, MergeChurn.Proposed);

    /// <summary>A home region that is lost while its ranges merge.</summary>
    public static Scenario LostMerges { get; } = new(
        "lost-merges", "as lost-regions, while ranges are split and merged all the time", world => new RegionLoss(world, merges: true),
        RegionLoss.Rebuilt, RegionLoss.Unrecovered, MergeChurn.Proposed);

    /// <summary>A change feed beside the other clients.</summary>
    public static Scenario ChangeFeeds { get; } = OfTables(
        "changes", "as rows or transactions, on each kind of table, while a client reads the change feed", SimRunOptions.DrawChanges,
        FeedReader.Received);

    /// <summary>A million changes and their feed. One seed takes minutes.</summary>
    public static Scenario MillionChanges { get; } = new(
        "million-changes", "a feed of 1,000,000 changes, with new leaders, a split, moves and a lost region; takes minutes for each seed",
        world => new ManyChanges(world, 1_000_000), FeedReader.Received)
    {
        Seeds = 1,
    };

    /// <summary>Replicas that receive snapshots over a slow link.</summary>
    public static Scenario CatchUp { get; } = new(
        "catch-up", "a region returns over a slow link and its replicas of many tables catch up", world => new ReplicaCatchUp(world),
        ReplicaCatchUp.Installed);

    /// <summary>Many nodes with many ranges, of which a region is lost. One seed takes minutes.</summary>
    public static Scenario ManyRanges { get; } = new(
        "many-ranges", "one of 10 regions is lost, in a cluster of 100 nodes and 100,000 ranges; takes minutes for each seed",
        world => new ManyRangesRun(world, ManyRangesRun.Full),
        ManyRangesRun.Steps, ManyRangesRun.Lost)
    {
        Seeds = 1,
    };

    /// <summary>One busy table on more and more nodes. One seed takes a minute.</summary>
    public static Scenario Growth { get; } = new(
        "growth", "the throughput of SQL on one table with 3, 9 and 30 nodes, whose work takes time; --show prints it",
        world => new Growth(world), Scenarios.Growth.Ranges)
    {
        Seeds = 2,
    };

    /// <summary>A random subset of all features and faults; see <see cref="SwarmFeatures"/>.</summary>
    public static Scenario Swarm { get; } = OfTables(
        "swarm", "each seed draws a random subset of all features and of all faults", SwarmFeatures.Draw, [.. SwarmFeatures.Events]);

    /// <summary>Pipelined commits beside the features that disturb ranges and nodes.</summary>
    public static Scenario HotRows { get; } = OfTables(
        "hot-rows", "many connections update the same rows, while ranges and nodes change", SwarmFeatures.DrawHotRows,
        HotCounters.Pipelined);

    /// <summary>Large writes and sequences beside the features that disturb ranges and nodes.</summary>
    public static Scenario Loads { get; } = OfTables(
        "loads", "tables are imported, loaded and truncated, while ranges and nodes change", SwarmFeatures.DrawLoads,
        [
            .. new AtomicImports().Events, .. new NewTableLoads().Events, .. new LargeTruncations().Events, .. new NamedSequences().Events,
            .. new SortedFiles().Events,
        ]);

    /// <summary>Imports of some columns beside the features that disturb ranges and nodes.</summary>
    public static Scenario Upserts { get; } = OfTables(
        "upserts", "some columns of rows are imported while others are incremented, and ranges and nodes change", SwarmFeatures.DrawUpserts,
        [.. new PartialImports().Events]);

    /// <summary>Statements that restart because of their functions, beside the features that disturb ranges and nodes.</summary>
    public static Scenario Calls { get; } = OfTables(
        "calls", "functions need more than their statements show, while ranges and nodes change", SwarmFeatures.DrawCalls,
        [.. new RestartedCalls().Events]);

    /// <summary>Rows that follow their parents between regions, beside the features that disturb ranges and nodes.</summary>
    public static Scenario Tenants { get; } = OfTables(
        "tenants", "tenants move between regions, while ranges and nodes change", SwarmFeatures.DrawTenants,
        [.. new MovingTenants().Events]);

    /// <summary>The erasure and the restore of tenants, beside the features that disturb ranges and nodes.</summary>
    public static Scenario Erasure { get; } = OfTables(
        "erasure", "one tenant is erased and another restored, while ranges and nodes change", SwarmFeatures.DrawErasure,
        [.. new ErasedTenants().Events]);

    /// <summary>All scenarios.</summary>
    public static ImmutableArray<Scenario> All { get; } =
    [
        Rows, Transactions, Global, GlobalTransactions, ByRow, ByRowTransactions, SuperRegions, Witness, WitnessTransactions, Indexes,
        ChangingIndexes, ChangingColumns, Busy, Operations, LostRegions, Fleet, Sleeps, RepeatedRequests, CatchUp, Overtaken,
        ChangeFeeds, MillionChanges,
        FailingReplicas, CarriedRequests, Merges, LostMerges, ManyRanges, Growth, Swarm, HotRows, Loads, Upserts, Calls, Tenants,
        Erasure,
    ];

    /// <summary>Its name on the command line.</summary>
    public string Name { get; }

    /// <summary>The number of seeds that run if the command line names none.</summary>
    public int Seeds { get; private init; } = 100;

    /// <summary>A short description.</summary>
    public string Text { get; }

    /// <summary>
    /// Events that the scenario must produce: each of them must occur in at least one of many seeds (see <see cref="SimWorld.Count"/>).
    /// </summary>
    public ImmutableArray<string> Shows { get; }

    /// <summary>Finds a scenario by name; null if there is none.</summary>
    public static Scenario? Find(string name) => All.FirstOrDefault(scenario => scenario.Name == name);

    /// <summary>Runs a seed on the calling thread, optionally with a planted bug.</summary>
    public SimResult Play(ulong seed, string? bug = null)
    {
        // The seeds of the planted bugs need the order of work that a node has with one scheduler.
        var world = new SimWorld(seed, EventsMax) { HasGatewayThreads = bug is null };
        ISimulation? simulation = null;
        string? failure;
        Plant(bug);
        try
        {
            simulation = _create(world);
            failure = simulation.Execute();
        }
        catch (SimFailureException broken)
        {
            failure = broken.Message + (broken.InnerException is { } inner ? "\n" + inner : string.Empty);
        }
        finally
        {
            Plant(null);
        }

        return new(this, bug, failure, world, simulation);
    }

    /// <inheritdoc />
    public override string ToString() => Name;

    private static Scenario OfTables(string name, string text, Func<ulong, SimRunOptions> draw, params ReadOnlySpan<string> shows) =>
        new(name, text, world => new SimRun(world, draw(world.Seed)), [SimRun.Served, .. shows]);

    private static void Plant(string? bug)
    {
#if PLANTED_BUGS
        PlantedBug.Active = bug;
#else
        if (bug is not null)
        {
            throw new NotSupportedException("this build contains no planted bugs");
        }
#endif
    }
}
