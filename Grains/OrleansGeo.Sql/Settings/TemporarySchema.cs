using OrleansGeo.Rights;
using Settings = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace OrleansGeo.Sql;

/// <summary>
/// The schema of the temporary tables of a connection. It is a setting that no client can set. So it reaches every node that binds a
/// statement, and a rollback restores it. Pure. See docs/adr/0094.
/// </summary>
/// <param name="Name">See <see cref="TemporaryNames"/>.</param>
/// <param name="HasTables">True if the committed transactions of the connection have left a table in it.</param>
internal readonly record struct TemporarySchema(string Name, bool HasTables)
{
    /// <summary>Test builds only: a connection continues without the tables that it has lost.</summary>
    public const string BugIgnoresLoss = "temporary.ignores-loss";

    private const string Setting = TemporaryClaims.Setting;
    private const char TablesMark = '+';

    /// <summary>Returns null for a connection that has never created a temporary table.</summary>
    public static TemporarySchema? Of(Settings? settings) =>
        settings?.GetValueOrDefault(Setting) is { } text && TemporaryNames.IsSchema(text)
            ? new(text.TrimEnd(TablesMark), text[^1] == TablesMark)
            : null;

    /// <summary>Returns the settings that RESET ALL leaves.</summary>
    public static Settings KeptOf(Settings settings) => Of(settings)?.AddTo(SqlSession.NoSettings) ?? SqlSession.NoSettings;

    /// <summary>Returns a session after DISCARD TEMP. Its tables are dropped when it can no longer return to their schema.</summary>
    public static SqlSession Discard(SqlSession session) => Of(session.Settings) is { } own && (own.HasTables || session.MayHaveDraft)
        ? session with { Settings = new TemporarySchema(TemporaryNames.NextSchema(own.Name), HasTables: false).AddTo(session.Settings) }
        : session;

    /// <summary>Returns the names of the schemas that a session has, or that a rollback gives back to it.</summary>
    public static IEnumerable<string> UsableBy(SqlSession session) => (session.Block?.Savepoints ?? []).Select(static one => one.Settings)
        .Concat([session.Block?.SettingsBefore, session.Settings]).Select(static settings => Of(settings)?.Name).OfType<string>();

    /// <summary>
    /// Call it before names are looked up. Without it, the name of a lost table would mean a permanent one.
    /// </summary>
    /// <exception cref="SqlException">The tables of the connection are missing.</exception>
    public static void CheckKept(RequestState scope, string database, SqlConnection? connection)
    {
        if (Of(connection?.Settings) is { HasTables: true } own && !TemporaryTables.In(scope.SessionView, database, own.Name).Any()
            && !PlantedBug.Is(BugIgnoresLoss))
        {
            throw new SqlException(
                SqlStates.WrongObjectState,
                "the temporary tables of this connection were dropped, because its node has restarted or its database was dropped; "
                + "send DISCARD TEMP, or connect again");
        }
    }

    public Settings AddTo(Settings settings) => settings.SetItem(Setting, HasTables ? Name + TablesMark : Name);

    /// <summary>Returns a session that has this schema after any rollback.</summary>
    public SqlSession CommitTo(SqlSession session)
    {
        var (schema, block) = (this, session.Block!);
        var savepoints = block.Savepoints.Select(one => one with { Settings = schema.AddTo(one.Settings) });
        return session with
        {
            Settings = AddTo(session.Settings),
            Block = block with { SettingsBefore = AddTo(block.SettingsBefore), Savepoints = [.. savepoints] },
        };
    }
}
