using OrleansGeo.Consensus;
using OrleansGeo.Ranges;

namespace OrleansGeo.Simulation;

/// <summary>The state of the replicas of a node as text, for the report of a failure.</summary>
internal static class ReplicaDescriptions
{
    /// <summary>Describes each replica in one line.</summary>
    public static IEnumerable<string> DescribeReplicas(this Node node) => node.Replicas.Values.Select(replica =>
        $"{node.Id} {replica.Id} {replica.Core.Role} in {replica.Core.Term}, leader {replica.Core.Leader}, applied {replica.Applied} of "
        + $"{replica.Core.CommitIndex}/{replica.Core.LastIndex}, promise {replica.Core.HardState}, "
        + $"generation {replica.Descriptor?.Generation}, {Describe(replica.Core.Configuration)}"
        + (replica.Core.IsLogOnly ? " log only" : string.Empty) + (replica.Descriptor?.Merge is { } merge ? $" {merge}" : string.Empty)
        + $"{(replica.Stopped ? " stopped" : string.Empty)}{(replica.Core.IsTransferring ? " transferring" : string.Empty)}"
        + (replica.Core.IsLeader ? $", {DescribeLeadership(node, replica)}" : string.Empty));

    private static string Describe(Configuration? members) => members is null
        ? "empty"
        : $"[{string.Join(',', members.Voters)}|{string.Join(',', members.OutgoingVoters)}|{string.Join(',', members.NonVoters)}]";

    private static string DescribeLeadership(Node node, RangeReplica replica) =>
        $"{(replica.MayServe() ? "serves" : "does not serve")}, lease until {replica.Core.LeaseUntil(node.Clock.Mono()).Micros} of "
        + $"{node.Clock.Mono().Micros} us, bound {replica.Lease.Bound}, clock {node.Clock.Peek()}, {replica.Sequencer}, "
        + $"{replica.Data.Intents.Count} intents, {replica.Data.Records.Count} transaction records";
}
