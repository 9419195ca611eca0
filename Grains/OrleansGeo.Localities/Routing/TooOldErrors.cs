using System.Globalization;

namespace OrleansGeo.Localities;

/// <summary>The errors of requests that need versions which were collected.</summary>
internal static class TooOldErrors
{
    private const string Code = "timestamp-too-old";

    /// <summary>Returns the error for the answer of a range, which knows nothing of tables.</summary>
    public static GeoError Of(HlcTimestamp oldest) => new(
        GeoErrorKind.TooOld,
        Code,
        $"older versions of these rows are no longer kept; the oldest timestamp that can be read is {oldest}",
        Facts: ImmutableSortedDictionary<string, string>.Empty.Add("oldest", oldest.ToString()));

    /// <summary>Adds the setting of a table to an error of <see cref="Of"/>, and returns other errors unchanged.</summary>
    public static GeoError WithSetting(GeoError error, TableDescriptor table, IGatewayHost host)
    {
        if (error is not { Code: Code, Facts: { } facts } || facts.ContainsKey("table")
            || !HlcTimestamp.TryParse(facts.GetValueOrDefault("oldest"), out var oldest))
        {
            return error;
        }

        var keptMs = VersionRetention.OfTable(table, host.VersionRetentionMs);
        var raised = oldest.AddMillis(keptMs) > host.Clock ? ", but kept them for less before, or rows were erased" : string.Empty;
        return error with
        {
            Detail = $"{Setting(table, host)}{raised}; the oldest timestamp that can be read is {oldest}",
            Facts = facts.Add("table", table.Spec.Name)
                .Add("keepVersionsSeconds", (keptMs / 1_000).ToString(CultureInfo.InvariantCulture)),
        };
    }

    /// <summary>Describes how long a table keeps its versions.</summary>
    public static string Setting(TableDescriptor table, IGatewayHost host) =>
        $"the table {table.Spec.Name} keeps old versions for "
        + DurationText.Of(TimeSpan.FromMilliseconds(VersionRetention.OfTable(table, host.VersionRetentionMs)))
        + (table.Spec.KeepVersions is null ? " (the default of keepVersions)" : " (keepVersions)");
}
