using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Sql.Sessions;

/// <summary>
/// The statements of a batch that were left out after a <see cref="StatementRestart"/>. They are sent again, divided as their needs
/// require, and each with the present state of the session. Pure.
/// </summary>
internal sealed class RestartedStatements(SessionState state)
{
    private readonly List<SessionQuery> _queries = [];
    private CommitCause _commit;
    private bool _mayStream;

    public bool IsEmpty => _queries.Count == 0;

    /// <summary>Takes back the statements of a run from a position on, and grants the needs of the one that has reported them.</summary>
    public void Add(SessionAction.Run run, int executed, StatementRestart restart)
    {
        (_commit, _mayStream) = IsEmpty ? (run.Commit, run.MayStream) : (_commit, _mayStream);
        _queries.InsertRange(0, run.Queries.AsSpan(executed..));
        var query = _queries[restart.Skipped];
        var needs = query.Part.Needs | restart.Needs;
        _queries[restart.Skipped] = query with
        {
            Part = query.Part with { Needs = needs },
            Granted = needs & GrantableTo(query.Part),
            Large = restart.Large ?? query.Large,
        };
    }

    /// <summary>Returns the next statements. The last ones take the commit with them, unless they need a step of their own.</summary>
    public SessionAction.Run TakeNext()
    {
        var count = 1;
        while (count < _queries.Count && !EndsRun(_queries[count - 1]) && !BeginsRun(_queries[count]))
        {
            count++;
        }

        SessionQuery[] queries = [.. _queries.Take(count).Select(WithSession)];
        _queries.RemoveRange(0, count);
        var isLast = IsEmpty && queries[0] is { IsDefinition: false, Large: null };
        return isLast ? new(queries, _commit, _mayStream) : new(queries, CommitCause.None, MayStream: queries[0].Part.Cursor is not null);
    }

    // A statement with advisory locks runs by itself. So no other is retried with it, and the next one sees the writes of the last holder.
    private static bool RunsAlone(SessionQuery query) =>
        query is { IsDefinition: true } or { UsesAdvisoryLocks: true } or { Large: not null };

    private static bool BeginsRun(SessionQuery query) => RunsAlone(query) || query.Granted.HasFlag(StatementNeeds.CurrentValues);

    private static bool EndsRun(SessionQuery query) => RunsAlone(query) || query.Granted.HasFlag(StatementNeeds.ChangesSettings);

    private StatementNeeds GrantableTo(ScriptPart part)
    {
        var mayDefine = !state.IsReadOnly && !state.ReadsPast(part) && !state.Block.IsOptimistic;
        return part.Cursor is not null ? StatementNeeds.CurrentValues | StatementNeeds.SessionFacts
            : mayDefine ? ~StatementNeeds.None
            : ~StatementNeeds.ChangesSchema;
    }

    private ImmutableSortedDictionary<string, string> SettingsWithFacts() => SessionFacts.AddTo(
        state.Changed, state.Session.StartSettings, OpenCursors.Of(state.Session)?.All.Select(static cursor => cursor.Facts) ?? []);

    private SessionQuery WithSession(SessionQuery query)
    {
        var connection = query.Sql.Connection! with
        {
            Settings = query.Granted.HasFlag(StatementNeeds.SessionFacts) ? SettingsWithFacts() : state.Changed,
            MayWrite = query.Granted.HasFlag(StatementNeeds.Transaction) && !query.Part.CallsRoutines,
        };
        connection = query.Granted.HasFlag(StatementNeeds.CurrentValues) ? CurrentValues.With(connection, state.Session) : connection;
        return query with { Sql = query.Sql with { Connection = connection } };
    }
}
