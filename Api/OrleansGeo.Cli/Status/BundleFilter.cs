using System.Text.Json.Nodes;

namespace OrleansGeo.Cli.Status;

/// <summary>
/// Removes the values of rows from an answer. It lists the members that are kept, at any depth, so a member that a later version adds is
/// removed until it is listed here.
/// </summary>
internal sealed class BundleFilter(string kept)
{
    /// <summary>Replaces a value that was removed.</summary>
    public const string Removed = "(removed)";

    private readonly HashSet<string> _kept = [.. kept.Split(' ')];

    /// <summary>Removes the first and last keys.</summary>
    public static BundleFilter Ranges { get; } = new(
        "ranges id table generation leaseholder term replicas node region zone role live goal goalMet shortfall sizeBytes closedTimestamp "
        + "closedLagMs misplaced homeRegion owner kind database unfinished operation number");

    /// <summary>Removes the defaults of columns, and the values by which a rule chooses the region of a row.</summary>
    public static BundleFilter Tables { get; } = new(
        "tables name database id columns type nullable formerNames formerType primaryKey indexes unique storing state locality region "
        + "column as rehome except survive effectiveSurvive homeRegion failover schemaVersion expiry afterSeconds keepVersions seconds "
        + "unfinished operation number sqlType hidden");

    /// <summary>Removes the findings, and all texts that are made from errors or from the request.</summary>
    public static BundleFilter Operations { get; } = new(
        "operations id kind database table state begun ended ranges rangesDone lost range voters gone startedAnew was from at completeUpTo "
        + "leftBehind node writes first last exact index name examined faults asOf asOfTime failureSqlState");

    /// <summary>Removes the names of applications, which their callers choose. The statements have no literals.</summary>
    public static BundleFilter SlowRequests { get; } = new(
        "requests at node operation table outcome durationMs roundTrips calls slowestCall slowestCallMs pausesMs requestId statement "
        + "slowMs missing");

    /// <summary>Removes the failure, which can quote the answer of a storage service.</summary>
    public static BundleFilter Schedules { get; } = new("schedules name cron database location keep fullEvery tables next lastBackup");

    /// <summary>Replaces the values of all other members. A null and an empty list or object stay, because they reveal nothing.</summary>
    public void Apply(JsonNode? json)
    {
        foreach (var item in json as JsonArray ?? [])
        {
            Apply(item);
        }

        foreach (var (name, value) in (json as JsonObject)?.ToArray() ?? [])
        {
            if (_kept.Contains(name))
            {
                Apply(value);
            }
            else if (value is not (null or JsonArray { Count: 0 } or JsonObject { Count: 0 }))
            {
                json![name] = Removed;
            }
        }
    }
}
