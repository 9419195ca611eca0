namespace OrleansGeo.Simulation;

/// <summary>
/// Rows that must not leave their super region. Their keys and values end with the mark of the super region, so <see cref="Residency"/>
/// finds them on any disk, in whatever form a node stores them.
/// </summary>
public sealed class Domiciles(ImmutableArray<SuperRegion> groups)
{
    /// <summary>The mark at the end of all keys and values of a super region.</summary>
    public static string MarkOf(SuperRegion group) => "@" + group.Name;

    /// <summary>The mark at the end of a key; empty if it has none.</summary>
    public static string MarkOf(string key) => key[(key + "@").IndexOf('@', StringComparison.Ordinal)..];

    /// <summary>A key without its mark. All nodes know where ranges begin, so a key at which a range is split must have no mark.</summary>
    public static string WithoutMark(string key) => key[..^MarkOf(key).Length];

    /// <summary>The regions that may store the row of a key; empty if every region may.</summary>
    public ImmutableArray<string> HomesOf(string key) =>
        groups.FirstOrDefault(group => key.EndsWith(MarkOf(group), StringComparison.Ordinal))?.Regions ?? [];
}
