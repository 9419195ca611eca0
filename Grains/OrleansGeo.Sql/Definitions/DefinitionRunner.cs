using OrleansGeo.Requests;
using OrleansGeo.Rights;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>The circumstances of one statement about the catalog.</summary>
/// <param name="Store">The store with the rights of the caller. All changes go through it.</param>
/// <param name="Scope">The state of the request.</param>
/// <param name="Database">The database of the request. It need not exist for statements about databases and the cluster.</param>
/// <param name="IdempotencyKey">A key that no other statement has, or null.</param>
internal sealed record DefinitionRequest(IGeoStore Store, RequestState Scope, string Database, string? IdempotencyKey);

/// <summary>
/// Executes DDL and SHOW. A change is first checked as a whole and planned as a list of calls of the store. These are then made one after
/// the other, so the statement is not atomic.
/// </summary>
internal sealed class DefinitionRunner(GatewayServices core)
{
    /// <summary>Returns null if the caller has the right for a change, so that no statement is refused after its first steps.</summary>
    public static GeoError? RefusalOf(DefinitionRequest request, DefinitionStatement statement)
    {
        var database = DatabaseOf(request, statement);
        var needed = new StoreRight(RightLevel.Admin, statement is CreateDatabaseStatement or DropDatabaseStatement ? null : database);
        return (request.Store as GuardedStore)?.RefusalOf(needed, new("executeSql", database));
    }

    /// <summary>Executes a statement, and waits for its operations. Call it on the node's thread.</summary>
    /// <exception cref="SqlException">The statement is wrong, or existing rows violate it.</exception>
    /// <exception cref="StoreFailedException">The store has refused or failed. After a change, the outcome is unknown.</exception>
    public async Task<SqlResult> RunAsync(DefinitionRequest request, DefinitionStatement statement)
    {
        var calls = new StoreCalls(core, request);
        if (!statement.Changes)
        {
            return await new CatalogQueries(core, calls, request.Database).RunAsync(statement) with { Command = statement.Command };
        }

        if (RefusalOf(request, statement) is { } refusal)
        {
            throw new StoreFailedException(refusal);
        }

        var origin = await new StatementOrigins(core, request).FindAsync(statement, DatabaseOf(request, statement));
        var context = new EvaluationContext
        {
            NowUnixMicroseconds = origin.At.WallMillis * 1_000,
            TimeZones = SystemTimeZones.Instance,
            GatewayRegion = origin.Region,
        };
        var version = core.View.Version;
        var plan = await core.Host.ScanBesideAsync(
            () => DefinitionPlanner.Plan(statement, origin.Database, origin.Tables, context, version));
        await new PlanRun(core, calls, request.Scope, plan).RunAsync();
        return new([], []) { Command = statement.Command, Notices = [.. plan.Notices] };
    }

    private static string DatabaseOf(DefinitionRequest request, DefinitionStatement statement) =>
        (statement as DatabaseStatement)?.Name.Text ?? request.Database;
}
