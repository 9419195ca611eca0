using OrleansGeo.Sql;
using Settings = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace OrleansGeo.Api.Postgres;

/// <summary>Measures the settings of a session, with the earlier values that its block and its savepoints keep.</summary>
internal sealed class SettingsMemory
{
    private const int EntryBytes = 100;

    private (Settings? Set, Settings? Local, ImmutableArray<SqlSavepoint> Savepoints) _measured;
    private long _bytes;

    /// <summary>Returns the approximate bytes. It measures again only after a change.</summary>
    public long BytesOf(SqlSession session)
    {
        var (local, savepoints) = (session.Block?.LocalSettings ?? SqlSession.NoSettings, session.Block?.Savepoints ?? []);
        if (_measured != (session.Settings, local, savepoints))
        {
            var (set, setLocal) = (session.Block?.SettingsBefore ?? session.Settings, SqlSession.NoSettings);
            _bytes = AddedBy(session.StartSettings, SqlSession.NoSettings) + AddedBy(set, SqlSession.NoSettings);
            foreach (var savepoint in savepoints)
            {
                _bytes += AddedBy(savepoint.Settings, set) + AddedBy(savepoint.LocalSettings, setLocal);
                (set, setLocal) = (savepoint.Settings, savepoint.LocalSettings);
            }

            _bytes += AddedBy(session.Settings, set) + AddedBy(local, setLocal);
            _measured = (session.Settings, local, savepoints);
        }

        return _bytes;
    }

    private static long AddedBy(Settings later, Settings earlier) => later.IsEmpty || later == earlier
        ? 0
        : later.Where(one => !ReferenceEquals(one.Value, earlier.GetValueOrDefault(one.Key)))
            .Sum(static one => EntryBytes + ((long)sizeof(char) * (one.Key.Length + one.Value.Length)));
}
