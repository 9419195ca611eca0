using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Transactions;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>After the faults, every operation ends, every range is in its place, every replica catches up, and no intent is left.</summary>
internal sealed class Settling : SwarmFeature
{
    public override double Chance => 1;

    public override string? FirstUnsettled() =>
        Cluster.View.Operations.Values.Where(static operation => operation.Ended is null)
            .Select(static operation => $"an operation has not ended: {operation}")
            .Concat(Cluster.View.RangesByStart.Values.Select(FirstBehind))
            .Concat(Running.Select(static node => FirstIntent(node) is { } key ? $"{node.Id} still has an intent on {key}" : null))
            .Concat(Running.Select(node => Cluster.DiskOf(node.Id).RunBytes > 0 ? $"{node.Id} still has parts of a snapshot" : null))
            .FirstOrDefault(static problem => problem is not null)
        ?? SimWatch.FirstMisplaced(Cluster);

    private string? FirstBehind(RangeDescriptor range)
    {
        var replicas = Running.Select(node => (node.Id, Replica: node.Replicas.GetValueOrDefault(range.Id)))
            .Where(static held => held.Replica?.Descriptor is not null).ToDictionary(static held => held.Id, static held => held.Replica!);
        return replicas.Values.FirstOrDefault(static replica => replica.Leads) is not { } leader
            ? $"{range.Id} has no leader"
            : leader.Descriptor!.Configuration.Members().Except(Run.Lost)
                .Where(member => !replicas.TryGetValue(member, out var replica) || !HasCaughtUp(replica, leader))
                .Select(member => $"the replica of {range.Id} on {member} has not caught up").FirstOrDefault();
    }

    // A leader announces its last commit only if reads need it, so a follower may have entries that it has not applied.
    private static bool HasCaughtUp(RangeReplica replica, RangeReplica leader) =>
        !replica.Stopped && replica.Core.Term == leader.Core.Term && replica.Core.LastIndex >= leader.Applied
        && replica.Applied == replica.Core.CommitIndex;

    private static Key? FirstIntent(Node node)
    {
        using var cursor = node.Storage.OpenCursor([IntentKey.Prefix], [IntentKey.Prefix + 1]);
        return cursor.SeekAtOrAfter([IntentKey.Prefix]) ? Intent.Decode(cursor.Value).Key : null;
    }
}
