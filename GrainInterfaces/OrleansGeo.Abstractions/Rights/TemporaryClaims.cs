using OrleansGeo.Requests;
using OrleansGeo.Sql;
using Settings = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace OrleansGeo.Rights;

/// <summary>
/// Finds requests that name a schema of temporary tables in their settings. Only the SQL port of a node has such a schema. Reports show
/// its name, so any other caller that sent it would use the tables of that connection. Pure.
/// </summary>
internal static class TemporaryClaims
{
    /// <summary>The setting with the name of the schema.</summary>
    public const string Setting = "geo.temporary_schema";

    public static GeoError Refusal { get; } =
        new(GeoErrorKind.Invalid, StoreRight.RefusalCode, $"only the SQL port of a node may send the setting {Setting}");

    public static bool IsMadeBy(object request) => request switch
    {
        ExecuteSql one => AreIn(one.Sql),
        ExecuteSqlBatch one => AreIn(one.Batch.Session),
        DescribeSql one => AreIn(one.Session),
        StepSqlBlock one => one.Statements.Any(AreIn),
        StepSqlBlockWithReads one => one.Statements.Any(AreIn),
        _ => false,
    };

    private static bool AreIn(SqlText text) => text.Connection is { } connection && AreIn(connection.Settings);

    // A rollback returns to the earlier settings.
    private static bool AreIn(SqlSession session) => AreIn(session.StartSettings) || AreIn(session.Settings)
        || (session.Block is { } block && (AreIn(block.SettingsBefore) || AreIn(block.LocalSettings)
            || block.Savepoints.Any(static one => AreIn(one.Settings) || AreIn(one.LocalSettings))));

    private static bool AreIn(Settings settings) => settings.ContainsKey(Setting);
}
