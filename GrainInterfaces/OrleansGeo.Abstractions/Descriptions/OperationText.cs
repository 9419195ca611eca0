namespace OrleansGeo.Descriptions;

/// <summary>
/// Writes and reads the texts of <see cref="OperationInfo.What"/> that name a moment. Records of operations store them, and nodes of all
/// versions send them, so their beginnings never change. Pure.
/// </summary>
internal static class OperationText
{
    /// <summary>Describes a backup. <paramref name="basedOn"/> is null for a full one.</summary>
    public static string FormatBackup(string database, HlcTimestamp at, string location, string name, string? basedOn) =>
        $"back up {database} as of {at} to {location}/{name}" + (basedOn is null ? "" : $", based on {basedOn}");

    /// <summary>Describes a copy of a table.</summary>
    public static string FormatCopy(string table, HlcTimestamp at, string copy) => $"copy {table} as of {at} to {copy}";

    /// <summary>Returns the moment of a backup or copy; null for other operations, whose texts may quote values of users.</summary>
    public static HlcTimestamp? FindMoment(string what) => what.Split(' ') switch
    {
        ["back", "up", _, "as", "of", var version, ..] when HlcTimestamp.TryParse(version, out var at) => at,
        ["copy", _, "as", "of", var version, ..] when HlcTimestamp.TryParse(version, out var at) => at,
        _ => null,
    };
}
