using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Wire;
using Settings = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Brings <see cref="StatementNeeds.SessionFacts"/> to a statement on any node, as settings that no client can change. Pure.
/// </summary>
internal static class SessionFacts
{
    private const string StartSetting = "geo.start_settings";

    /// <summary>Returns the settings of a session with these facts.</summary>
    public static Settings AddTo(Settings settings, Settings start, IEnumerable<CursorFacts> cursors)
    {
        var writer = new CodecWriter();
        StoreCodec.Write(writer, start);
        return settings.SetItem(StartSetting, Convert.ToBase64String(writer.Written))
            .SetItem(CursorTable.Setting, CursorTable.Encode(cursors));
    }

    /// <summary>Returns the settings with which a connection has begun. A request of REST has none.</summary>
    /// <exception cref="StoreFailedException">The statement must restart with the facts.</exception>
    public static Settings StartOf(SqlConnection? connection)
    {
        if (connection is null)
        {
            return SqlSession.NoSettings;
        }

        var reader = new CodecReader(Convert.FromBase64String(connection.Settings.GetValueOrDefault(StartSetting) ?? throw Restart()));
        return StoreCodec.ReadImmutableSortedDictionary(ref reader);
    }

    public static StoreFailedException Restart() =>
        StatementRestart.For(StatementNeeds.SessionFacts, "RESET and pg_cursors need a connection to the SQL port of a node");
}
