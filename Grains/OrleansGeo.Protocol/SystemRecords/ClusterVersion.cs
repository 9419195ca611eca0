namespace OrleansGeo.Protocol;

/// <summary>
/// The formats that every node of a cluster reads. A node writes a new kind of message or record only from the version that introduced
/// it. The version never goes back. See docs/adr/0024.
/// </summary>
public enum ClusterVersion
{
    /// <summary>The formats of the previous release, with all fields up to <c>[Since(3)]</c>.</summary>
    Third = 3,

    /// <summary>Adds the fields with <c>[Since(4)]</c>, and the formats whose summaries name this version.</summary>
    Fourth = 4,
}

/// <summary>The cluster versions of this build.</summary>
internal static class ClusterVersions
{
    /// <summary>The newest version that this build reads.</summary>
    public const ClusterVersion Newest = (ClusterVersion)SinceAttribute.Newest;

    /// <summary>
    /// The version of the previous release, and the lowest that a running node can have. Each release raises it, and deletes the code
    /// for the versions below it. Only their readers stay, in the folders named OldFormats.
    /// </summary>
    public const ClusterVersion Minimum = ClusterVersion.Third;

    /// <summary>The version of a message that states none.</summary>
    public const ClusterVersion Unstated = (ClusterVersion)SinceAttribute.First;

    /// <summary>Returns the error of a request that needs a newer cluster version.</summary>
    public static GeoError Refusal(string need, ImmutableArray<string> olderNodes, string? field) => new(
        GeoErrorKind.Unprocessable,
        "upgrade-needed",
        $"{need}, which needs the newest build on all nodes: " + (olderNodes.IsEmpty
            ? "all nodes have it now, so try again in some seconds"
            : $"upgrade or start {string.Join(", ", olderNodes)}"),
        field);
}
