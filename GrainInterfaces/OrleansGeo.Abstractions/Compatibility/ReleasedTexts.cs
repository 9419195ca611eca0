using OrleansGeo.Descriptions;

namespace OrleansGeo.Compatibility;

/// <summary>
/// Reads the facts that 0.1.0 has only in texts; from cluster version 2 on they are fields. Nodes and clients of 0.1.0 read these texts
/// too, so their forms must not change. Both end when no supported build is older than that version. Pure.
/// </summary>
internal static class ReleasedTexts
{
    /// <summary>The end of the reason of a refusal that may pass.</summary>
    public const string TemporarySuffix = "; try again";

    /// <summary>The name of the full queue when disks are full instead.</summary>
    public const string DiskSpace = "free disk space";

    /// <summary>Reads <see cref="RangeInfo.Table"/>. A text of an unknown form is taken as the name of a table.</summary>
    public static RangeOwner OwnerOf(string text) => text.Split(' ') switch
    {
        ["system"] => new(RangeOwnerKind.System),
        ["dropped", "table", _] => new(RangeOwnerKind.DroppedTable),
        ["dropped", "table", var table, "of", var database] => new(RangeOwnerKind.DroppedTable, database, table),
        _ => text.Split('.', 2) is [var database, var table]
            ? new(RangeOwnerKind.Table, database, table) : new(RangeOwnerKind.Table, null, text),
    };

    /// <summary>Reads <see cref="SurvivalShortfall.Loss"/>. Returns null if its form is unknown.</summary>
    public static SurvivalLoss? LossOf(string text) => text.Split(' ', 2) switch
    {
        ["nothing"] => SurvivalLoss.Nothing,
        ["node", var node] => new(LossKind.Node, node),
        ["zone", var place] when place.Split(" of ", 2) is [var zone, var region] => new(LossKind.Zone, zone, region),
        ["region", var region] => new(LossKind.Region, region),
        _ => null,
    };

    /// <summary>Returns the moment of a backup or copy; null for other operations, whose texts may quote values of users.</summary>
    public static HlcTimestamp? MomentOf(string what) => what.Split(' ') switch
    {
        ["back", "up", _, "as", "of", var version, ..] when HlcTimestamp.TryParse(version, out var at) => at,
        ["copy", _, "as", "of", var version, ..] when HlcTimestamp.TryParse(version, out var at) => at,
        _ => null,
    };
}
