using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>Gives the connections of this node their <see cref="TemporarySchema"/>, and keeps it up to date.</summary>
internal sealed class TemporarySessions(GatewayServices core, OpenConnections connections)
{
    private const int RandomBytes = 8;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    private static readonly GeoError s_unknown = new GeoError(
        GeoErrorKind.RegionUnavailable, "temporary-tables-unknown",
        "terminating connection because it is not known which temporary tables it has; connect again").WithState(SqlStates.AdminShutdown);

    /// <inheritdoc cref="GatewayServices.TemporarySchemasInUse"/>
    public IReadOnlySet<string> ListInUse() =>
        connections.List().SelectMany(static one => TemporarySchema.UsableBy(one.State.Session)).ToHashSet(StringComparer.Ordinal);

    /// <summary>Call it before a change of the schema that the caller may make.</summary>
    /// <exception cref="SqlException">It creates a temporary table, which the connection cannot have.</exception>
    public void Admit(SessionState state, string database, SessionAction.Define define)
    {
        var (statement, path) = (define.Statement, SessionSettings.PathOf(define.Sql.Connection, DatabaseSchemas.In(core.View, database)));
        var creates = TemporaryStatements.Creates(statement, path);
        if (creates && !IsListed(state))
        {
            throw TemporaryStatements.NeedsConnection(statement.Offset);
        }

        if (creates || (statement is DoStatement && path.Listed is [TemporaryNames.Alias, ..]))
        {
            Prepare(state);
        }
    }

    /// <summary>Gives a session its temporary schema, if it can have one and has none yet.</summary>
    public void Prepare(SessionState state)
    {
        if (TemporarySchema.Of(state.Changed) is null && IsListed(state))
        {
            var name = TemporaryNames.FirstSchema(core.Host.Self.Id.Value, core.RandomId().AsSpan(..RandomBytes));
            state.NoteTemporary(new(name, HasTables: false));
        }
    }

    /// <summary>True if a commit may have to delete rows of a session. Only a block does that.</summary>
    public bool MayEmptyTables(SessionState state, string database) => TemporarySchema.Of(state.Session.Settings) is { HasTables: true } own
        && TemporaryTables.In(core.View, database, own.Name).Any(static table => table.Spec.IsEmptiedAtCommit);

    /// <summary>
    /// Learns which tables a session has after the commit of a draft. If that is not possible, it ends the connection and returns false:
    /// a later statement might use a permanent table instead of a temporary one.
    /// </summary>
    /// <param name="state">The session.</param>
    /// <param name="database">Its database.</param>
    /// <param name="node">The node of the transaction.</param>
    /// <param name="error">The error of the statements or of their commit, or null.</param>
    public async Task<bool> FollowCommitAsync(SessionState state, string database, NodeId node, GeoError? error)
    {
        if (TemporarySchema.Of(state.Session.Settings) is not { } own || error is { Kind: not GeoErrorKind.OutcomeUnknown })
        {
            return true;
        }

        if ((error ?? await CatchUpAsync(database, own.Name, node)) is not null)
        {
            state.Session.Link?.End(s_unknown);
            return false;
        }

        var hasTables = TemporaryTables.In(core.View, database, own.Name).Any();
        state.NoteTemporaryCommit(own with { HasTables = hasTables }, core.View.Applied.Value);
        return true;
    }

    private bool IsListed(SessionState state) => state.Session.Link is { } link && connections.Find(link.Pid)?.Link == link;

    // The rows may have committed although their draft is not published yet.
    private async Task<GeoError?> CatchUpAsync(string database, string schema, NodeId node)
    {
        var scope = core.Host.NewRequest(s_timeout);
        if (node != core.Host.Self.Id && await core.RefreshSystemAsync(scope) is { } error)
        {
            return error;
        }

        var isUnpublished = core.View.AnnouncedDraftIn(database) is { } draft && HeldTables.Of(core.View, draft.Id)
            .Any(table => table.Info.Hold!.Next is { } next && QualifiedNames.SchemaOf(next.Spec.Name) == schema);
        if (!isUnpublished)
        {
            return null;
        }

        return await TableWait.AwaitPublicationAsync(core, scope, database);
    }
}
