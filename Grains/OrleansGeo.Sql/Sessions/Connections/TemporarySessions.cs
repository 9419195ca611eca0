using OrleansGeo.Sql.Definitions;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Sql.Sessions;

/// <summary>Gives the connections of this node their <see cref="TemporarySchema"/> and <see cref="TemporaryStore"/>.</summary>
internal sealed class TemporarySessions
{
    private const int RandomBytes = 8;

    private static readonly GeoError s_unknown = new GeoError(
        GeoErrorKind.RegionUnavailable, "temporary-tables-unknown",
        "terminating connection because it is not known whether the changes of its temporary tables have committed; connect again")
        .WithState(SqlStates.AdminShutdown);

    private readonly GatewayServices _core;
    private readonly OpenConnections _connections;
    private readonly TemporaryStores _stores;

    public TemporarySessions(GatewayServices core, OpenConnections connections, TemporaryStores stores)
    {
        (_core, _connections, _stores) = (core, connections, stores);
        connections.OnClosed = connection => stores.Close(connection.Temporary);
    }

    /// <summary>Discards what a session can no longer use, unless it has an open transaction.</summary>
    public static void CleanUp(RequestState scope, SqlSession session)
    {
        if (scope.Whole.Temporary is TemporaryStore store && session.Block?.Transaction is null)
        {
            store.KeepOnly([.. TemporarySchema.UsableBy(session)]);
        }
    }

    /// <summary>
    /// Follows the answer to a commit. If its outcome is unknown, that of the temporary changes is unknown too. The connection then ends,
    /// because it could show neither the old rows nor the new ones.
    /// </summary>
    public static void FollowCommit(RequestState scope, SessionState state, string database, SqlStepAnswer answer, bool hadDraft)
    {
        if (scope.Whole.Temporary is not TemporaryStore store || TemporarySchema.Of(state.Session.Settings) is not { } own)
        {
            return;
        }

        if (answer is { Error: null, IsOpen: false })
        {
            store.Commit(answer.TemporaryRecords.Select(static one => SystemRecords.DecodeTable(one.AsSpan(), HlcTimestamp.Zero).Info));
            if (!answer.TemporaryRecords.IsEmpty)
            {
                state.NoteTemporaryCommit(own with { HasTables = TemporaryTables.In(store.View, database, own.Name).Any() });
            }
        }
        else if (answer.Error is { Kind: GeoErrorKind.OutcomeUnknown } && (hadDraft || store.HasUncommitted))
        {
            state.Session.Link?.End(s_unknown);
        }
    }

    /// <summary>True if the transactions of a session must be blocks on this node. A node of the previous release has no store.</summary>
    public bool KeepsHere(RequestState scope) =>
        scope.Whole.Temporary is TemporaryStore store && (store.HasRecords || _core.View.Version < ClusterVersion.Fourth);

    /// <summary>Call it before a change of the schema that the caller may make.</summary>
    /// <exception cref="SqlException">It creates a temporary table, which the connection cannot have.</exception>
    public void Admit(RequestState scope, SessionState state, string database, SessionAction.Define define)
    {
        var (statement, path) = (define.Statement, SessionSettings.PathOf(define.Sql.Connection, DatabaseSchemas.In(_core.View, database)));
        var creates = TemporaryStatements.Creates(statement, path);
        if (creates && ConnectionOf(state) is null)
        {
            throw TemporaryStatements.NeedsConnection(statement.Offset);
        }

        if (creates || (statement is DoStatement && path.Listed is [TemporaryNames.Alias, ..]))
        {
            Prepare(scope, state);
        }
    }

    /// <summary>Gives a session its store and its temporary schema, if it can have them.</summary>
    /// <exception cref="SqlException">Its transaction has moved to a node that may not be able to reach the store.</exception>
    public void Prepare(RequestState scope, SessionState state)
    {
        if (ConnectionOf(state) is not { } connection)
        {
            return;
        }

        // A connection that has outlasted a restart of its node has a schema without a store.
        var (self, known) = (_core.Host.Self.Id.Value, TemporarySchema.Of(state.Changed));
        if (connection.Temporary is null)
        {
            var first = TemporaryNames.FirstOf(known?.Name ?? TemporaryNames.FirstSchema(self, _core.RandomId().AsSpan(..RandomBytes)));
            var memory = _core.Memory.OpenKept(connection.Source?.Caller);
            scope.Whole.Temporary = connection.Temporary = _stores.Open(connection.Database, first, memory);
        }

        if (_core.View.Version < ClusterVersion.Fourth && state.Block.Transaction is { } transaction && transaction.Node != self)
        {
            throw new SqlException(
                SqlStates.SerializationFailure,
                "until all nodes are upgraded, a transaction that has moved to another region cannot create a temporary table; "
                + "retry it on this connection");
        }

        if (known is null)
        {
            state.NoteTemporary(new(connection.Temporary.Schema, HasTables: false));
        }
    }

    private OpenConnection? ConnectionOf(SessionState state) =>
        state.Session.Link is { } link && _connections.Find(link.Pid) is { } found && found.Link == link ? found : null;
}
