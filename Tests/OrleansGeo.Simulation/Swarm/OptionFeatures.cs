using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Changes;

namespace OrleansGeo.Simulation.Swarm;

// The features that only set options of the run or of its nodes.

/// <summary>Clients run one of the workloads of transactions, instead of reading and writing single rows.</summary>
internal sealed class TransactionClients : SwarmFeature
{
    public override double Chance => 0.3;

    public override SimRunOptions Configure(SimRunOptions options)
    {
        var drawn = SimRunOptions.DrawTransactions((ulong)Prng.Between(1, 600));
        return options with { Transactions = drawn.Transactions, Isolation = drawn.Isolation, Open = drawn.Open };
    }
}

/// <summary>The tables begin as global tables.</summary>
internal sealed class GlobalTables : SwarmFeature
{
    public override SimRunOptions Configure(SimRunOptions options) => options.OnGlobalTables();
}

/// <summary>The tables begin as regional by row.</summary>
internal sealed class TablesByRow : SwarmFeature
{
    public override SimRunOptions Configure(SimRunOptions options) => options.OnTablesByRow();
}

/// <summary>The database has two regions and a witness.</summary>
internal sealed class Witnesses : SwarmFeature
{
    public override double Chance => 0.15;

    public override SimRunOptions Configure(SimRunOptions options) => options.WithWitness();
}

/// <summary>The rows of one table belong to super regions: to both of them, or all to one.</summary>
internal sealed class SuperRegions : SwarmFeature
{
    public override double Chance => 0.3;

    public override SimRunOptions? Configure(SimRunOptions options)
    {
        var grouped = options.InSuperRegions() with { Faults = options.Faults, Churn = false, TimeUntilDeadMicros = null };
        var home = Prng.Chance(0.2) ? null : grouped.SuperRegions[Prng.Chance(0.2) ? 0 : 1];
        return options.Witness ? null : grouped with
        {
            OnlyHome = home,
            Locality = home is not null && Prng.Chance(0.2) ? new TableLocality.Regional(Pick(home.Regions)) : grouped.Locality,
        };
    }
}

/// <summary>A client reads the change feed of the database.</summary>
internal sealed class ChangeFeed : SwarmFeature
{
    public override IEnumerable<string> Events => [FeedReader.Received];

    public override SimRunOptions Configure(SimRunOptions options) => options with { ReadsChanges = true };
}

/// <summary>Old versions are collected after seconds.</summary>
internal sealed class ShortRetention : SwarmFeature
{
    public override double Chance => 0.15;

    public override SimRunOptions Configure(SimRunOptions options) => options with { VersionRetentionMs = Prng.Between(1_000, 8_000) };
}

/// <summary>An operator splits ranges, moves leaders and changes replicas.</summary>
internal sealed class RangeChanges : SwarmFeature
{
    public override double Chance => 0.4;

    public override SimRunOptions Configure(SimRunOptions options) => options with { Churn = true };
}

/// <summary>Ranges are split and merged all the time.</summary>
internal sealed class Merges : SwarmFeature
{
    public override double Chance => 0.2;

    public override IEnumerable<string> Events => [MergeChurn.Proposed];

    public override SimRunOptions Configure(SimRunOptions options) => options with { Merges = true };
}

/// <summary>The load of the clients is enough to split ranges.</summary>
internal sealed class SplitsByLoad : SwarmFeature
{
    // Ranges that are merged whatever their load would be split and merged without end.
    public override SimRunOptions? Configure(SimRunOptions options) => options.Merges ? null : options;

    public override NodeOptions Tune(NodeOptions options) => options with { SplitReadsPerSecond = 2 };
}

/// <summary>Requests between nodes travel one by one, as between silos.</summary>
internal sealed class CarriedRequests : SwarmFeature
{
    public override double Chance => 0.4;

    public override SimRunOptions Configure(SimRunOptions options) => options with { CarriesRequests = true };
}

/// <summary>Single messages arrive after later ones.</summary>
internal sealed class OvertakenMessages : SwarmFeature
{
    public override double Chance => 0.2;

    public override SimRunOptions Configure(SimRunOptions options) => options with { DelaysMessages = true, IsBadlyTimed = true };
}

/// <summary>Single replicas stop with an exception.</summary>
internal sealed class FailingReplicas : SwarmFeature
{
    public override double Chance => 0.15;

    public override SimRunOptions Configure(SimRunOptions options) => options with { ReplicasFail = true };
}

/// <summary>The replicas of a silent node are rebuilt elsewhere after seconds.</summary>
internal sealed class DeadNodes : SwarmFeature
{
    public override SimRunOptions Configure(SimRunOptions options) =>
        options with { TimeUntilDeadMicros = Prng.Between(3_000_000, 6_000_000) };
}

/// <summary>Nodes join in an existing zone, a new zone or a new region.</summary>
internal sealed class JoiningNodes : SwarmFeature
{
    public override double Chance => 0.15;

    public override SimRunOptions Configure(SimRunOptions options) => options with { Joins = (int)Prng.Between(1, 2) };
}

/// <summary>Statements of SQL have so little memory that their sorts, groups and joins spill.</summary>
internal sealed class SpillingStatements : SwarmFeature
{
    public override NodeOptions Tune(NodeOptions options) => options with { Spilling = options.Spilling with { WorkBytesMax = 2_048 } };
}
