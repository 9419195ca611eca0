namespace OrleansGeo.Consensus;

/// <summary>Assigns a number to every node. Implemented by structs, so that counting allocates nothing.</summary>
internal interface INodeValue
{
    /// <summary>The node's number.</summary>
    long Of(NodeId node);
}

/// <summary>The result of an election so far.</summary>
internal enum Tally
{
    /// <summary>Not decided yet.</summary>
    Open,

    /// <summary>A majority of every half granted its vote.</summary>
    Won,

    /// <summary>At least one half can no longer reach a majority.</summary>
    Lost,
}

/// <summary>
/// Computes majorities. A half is one of the two voter lists of a joint configuration; other configurations have one half. All quorums are
/// counted here, so joint configurations are handled in one place: what holds in both halves intersects every quorum of the configuration
/// before the change and of the one after it.
/// </summary>
internal static class Quorum
{
    /// <summary>The largest number that a majority of every half reaches. Without any half, every number is reached.</summary>
    public static long Reached<T>(Configuration configuration, in T values)
        where T : struct, INodeValue =>
        Math.Min(Reached(configuration.Voters, values), Reached(configuration.OutgoingVoters, values));

    /// <summary>The largest number that a majority of one half reaches.</summary>
    public static long Reached<T>(ImmutableArray<NodeId> half, in T values)
        where T : struct, INodeValue
    {
        if (half.IsEmpty)
        {
            return long.MaxValue;
        }

        Span<long> sorted = half.Length <= 16 ? stackalloc long[half.Length] : new long[half.Length];
        for (var i = 0; i < half.Length; i++)
        {
            sorted[i] = values.Of(half[i]);
        }

        sorted.Sort();
        return sorted[(half.Length - 1) / 2];
    }

    /// <summary>True if the nodes with a number above zero are a majority of every half.</summary>
    public static bool Has<T>(Configuration configuration, in T values)
        where T : struct, INodeValue => Reached(configuration, values) > 0;

    /// <summary>The result of a vote in which 1 is a grant, -1 a refusal and 0 no answer.</summary>
    public static Tally Count<T>(Configuration configuration, in T values)
        where T : struct, INodeValue => Reached(configuration, values) switch
        {
            > 0 => Tally.Won,
            < 0 => Tally.Lost,
            _ => Tally.Open,
        };
}
