namespace OrleansGeo.Placement;

/// <summary>The replicas of a range, sorted by node and without duplicates. Witnesses are voters too.</summary>
/// <param name="Voters">The voters, witnesses included.</param>
/// <param name="NonVoters">The replicas that follow the log but do not vote.</param>
/// <param name="Witnesses">Members that store only the end of the log: voters, or nodes that will be.</param>
internal sealed record ReplicaSet(ImmutableArray<NodeId> Voters, ImmutableArray<NodeId> NonVoters, ImmutableArray<NodeId> Witnesses)
{
    /// <summary>No replicas.</summary>
    public static ReplicaSet Empty { get; } = new([], [], []);

    /// <summary>True if the node holds a replica in any role.</summary>
    public bool Has(NodeId node) => Voters.Contains(node) || NonVoters.Contains(node);

    /// <summary>Structural equality.</summary>
    public bool Equals(ReplicaSet? other) => other is not null && Voters.AsSpan().SequenceEqual(other.Voters.AsSpan())
        && NonVoters.AsSpan().SequenceEqual(other.NonVoters.AsSpan()) && Witnesses.AsSpan().SequenceEqual(other.Witnesses.AsSpan());

    public override int GetHashCode()
    {
        var hash = default(HashCode);
        foreach (var voter in Voters)
        {
            hash.Add(voter);
        }

        hash.Add(NonVoters.Length);
        return hash.ToHashCode();
    }

    public override string ToString() =>
        $"{string.Join(',', Voters)}{(Witnesses.IsEmpty ? "" : $" witness {string.Join(',', Witnesses)}")}|{string.Join(',', NonVoters)}";
}
