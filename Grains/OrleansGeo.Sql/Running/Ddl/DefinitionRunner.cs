using OrleansGeo.Rights;
using OrleansGeo.Sql.Definitions;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Running;

/// <summary>The circumstances of one statement about the catalog.</summary>
/// <param name="Store">The store with the rights of the caller. All changes go through it.</param>
/// <param name="Scope">The state of the request.</param>
/// <param name="Database">The database of the request. It need not exist for statements about databases and the cluster.</param>
/// <param name="IdempotencyKey">A key that no other statement has, or null.</param>
internal sealed record DefinitionRequest(IGeoStore Store, RequestState Scope, string Database, string? IdempotencyKey)
{
    /// <summary>The connection that has sent the statement; null for a request of REST.</summary>
    public SqlConnection? Connection { get; init; }

    /// <summary>How often the statement was planned again because its objects had changed.</summary>
    public int Conflicts { get; init; }

    public TimeSpan? LockTimeout => SessionSettings.DurationOf(Connection?.Settings ?? SqlSession.NoSettings, SessionSettings.LockTimeout);
}

/// <summary>Executes SHOW, and DDL that is not part of a longer transaction. A change is first checked and planned as a whole.</summary>
internal sealed class DefinitionRunner(SqlServices sql)
{
    private const int ConflictsWithoutPause = 4;
    private const int ConflictsMax = 200;

    /// <summary>The longest time of one statement, which may build a large index.</summary>
    public static TimeSpan TimeMax { get; } = TimeSpan.FromHours(12);

    /// <summary>Returns the state for a statement that continues when its request has ended.</summary>
    public static RequestState BeyondRequest(GatewayServices core, RequestState scope)
    {
        var own = new RequestState(
            core.Host, scope.Options with { Origin = scope.Whole.Origin }, scope.Whole.Session, CancellationToken.None);
        own.Deadline.SetRemaining(TimeMax);
        return own;
    }

    /// <summary>Returns the result of now() in a definition: that of its transaction, or without a connection the given time.</summary>
    public static HlcTimestamp NowOf(SqlConnection? connection, HlcTimestamp otherwise) =>
        connection is { NowUnixMs: > 0 } ? WallTimes.Of(connection.NowUnixMicros) : otherwise;

    /// <summary>Returns the context in which the expressions of a definition are evaluated.</summary>
    public static EvaluationContext ContextOf(
        HlcTimestamp now, string region, TimeSettings times, Prng? random = null, ImmutableArray<byte>? secret = null,
        string? user = null) => new()
        {
            User = user ?? EvaluationContext.DefaultUser,
            NowUnixMicroseconds = WallTimes.UnixMicrosOf(now),
            Times = times,
            GatewayRegion = region,
            Random = random ?? new(0),
            UuidSecret = secret ?? [],
        };

    /// <summary>Returns the stored name of the database that a statement changes.</summary>
    public static string DatabaseOf(DefinitionRequest request, DefinitionStatement statement) =>
        statement is DatabaseStatement named ? QualifiedNames.PartOf(named.Name.Text) : request.Database;

    /// <summary>Returns null if the caller has the right for a change, so that no statement is refused half way.</summary>
    public static GeoError? RefusalOf(DefinitionRequest request, DefinitionStatement statement)
    {
        var database = DatabaseOf(request, statement);

        // Each statement in the code of a DO needs its own right.
        var level = statement is DoStatement ? RightLevel.Write : RightLevel.Admin;
        var needed = new StoreRight(level, statement is CreateDatabaseStatement or DropDatabaseStatement ? null : database);
        return (request.Store as GuardedStore)?.RefusalOf(needed, new("executeSql", database));
    }

    /// <summary>Executes a statement, and waits for its operations. Call it on the gateway's thread.</summary>
    /// <exception cref="SqlException">The statement is wrong, or existing rows violate it.</exception>
    /// <exception cref="StoreFailedException">The store has refused or failed. After a change, the outcome is unknown.</exception>
    public async Task<SqlResult> RunAsync(DefinitionRequest request, DefinitionStatement statement)
    {
        var core = sql.Core;
        if (!statement.Changes)
        {
            return await new CatalogQueries(core, sql.Samples, request).RunAsync(statement) with { Command = statement.Command };
        }

        SqlErrors.ThrowIf(RefusalOf(request, statement));
        var origin = await new StatementOrigins(core, request).FindAsync(statement, DatabaseOf(request, statement));
        TemporarySchema.CheckKept(request.Scope, request.Database, statement is DatabaseStatement ? null : request.Connection);
        var user = request.Scope.Options.SignedIn ?? request.Connection?.User;
        var context = ContextOf(NowOf(request.Connection, origin.At), origin.Region, SessionTimes.Of(request.Connection), user: user);
        var version = core.View.Version;
        var plan = await sql.Planning.RunAsync(
            request.Scope, () => DefinitionPlanner.Plan(statement, origin.Database, origin.View, context, version, request.Connection));
        if (request.IdempotencyKey is null && HeldTableOf(plan) is { } held)
        {
            // The other transaction may give the name to another table, so the statement is planned again.
            var wait = new TableWait(core, holder: null) { Timeout = request.LockTimeout };
            SqlErrors.ThrowIf(await wait.AwaitEndAsync(request.Scope, held));
            return await RunAsync(request, statement);
        }

        var notices = await new PlanRun(sql, request, plan, origin) { MayDraft = statement is not DatabaseStatement }.TryRunAsync();
        if (notices is not null && !plan.IsPreparation)
        {
            return new([], []) { Command = statement.Command, Notices = [.. notices], Sequences = request.Scope.Whole.Sequences };
        }

        if (notices is null)
        {
            await PauseAsync(request);
            return await RunAsync(request with { Conflicts = request.Conflicts + 1 }, statement);
        }

        // An idempotency key always gets the same plan, so the work after a preparation needs another key.
        return await RunAsync(request with { IdempotencyKey = request.IdempotencyKey is { } key ? $"{key}/prepared" : null }, statement);
    }

    // A statement may take hours, and must not spend them on a conflict that no new plan avoids.
    private Task PauseAsync(DefinitionRequest request) => request.Conflicts switch
    {
        < ConflictsWithoutPause => Task.CompletedTask,
        < ConflictsMax => sql.Core.BackOffAsync(request.Scope, request.Conflicts - ConflictsWithoutPause),
        _ => throw new SqlException(SqlStates.SerializationFailure, "the objects of the statement kept changing; nothing was changed"),
    };

    private TableDescriptor? HeldTableOf(DefinitionPlan plan) => plan.Subcommands
        .Select(one => one.Table is { } table ? sql.Core.View.FindTable(table)?.Info : null)
        .FirstOrDefault(static table => table?.Hold is not null);
}
