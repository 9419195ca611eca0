using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Running;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql.Sessions;

/// <summary>
/// Binds statements on the node of their session before they go to another region, where a restart would cost a round trip.
/// </summary>
internal static class PredictedNeeds
{
    /// <summary>Returns the restart for the first statement that lacks something; null if all may be sent.</summary>
    public static async ValueTask<StatementRestart?> FindAsync(
        SqlServices sql, RequestState scope, string database, SessionQuery[] queries, bool hasDraft)
    {
        for (var i = 0; i < queries.Length; i++)
        {
            var (_, _, text, part) = queries[i];
            var request = new PartRequest(scope.Fork(), new(database, text, ReadBound.Strong), part, RequestName.None);
            var needs = await FindAsync(sql, request, hasDraft);
            if ((needs & ~PartRequest.GrantedTo(part, text.Connection!, isLast: i == queries.Length - 1)) != StatementNeeds.None)
            {
                return new(needs) { Skipped = i };
            }
        }

        return null;
    }

    private static async ValueTask<StatementNeeds> FindAsync(SqlServices sql, PartRequest request, bool hasDraft)
    {
        // Only the node of the transaction knows the functions that its own DDL has created or replaced.
        var (statement, text) = (request.Part.Statements[0], request.Whole.Sql);
        if (hasDraft && request.Part.CallsRoutines && statement is not DoStatement)
        {
            return ~StatementNeeds.None;
        }

        try
        {
            if (statement is DoStatement code)
            {
                var catalog = StoreCatalog.OfNames(sql.Core.View, request.Whole.Database, text.Connection);
                return await sql.Planning.RunAsync(request.Scope, () => CodeNeeds.Of(code, catalog));
            }

            if (Script.QueryOf(statement) is not { } query)
            {
                return StatementNeeds.None;
            }

            // No plan is kept for a long text, and planning it twice may take longer than the round trip.
            request = statement is CreateTableAsStatement ? request with { Part = new(0, [query]) } : request;
            if (request.Part.Length <= KeptScripts.CharsMax && await sql.Preparer.TryFindNeedsAsync(request) is { } needs)
            {
                return needs;
            }

            return await sql.Planning.RunAsync(request.Scope, () => CodeNeeds.OfUnbound(text.Text));
        }
        catch (Exception failure) when (failure is SqlException or StoreFailedException)
        {
            // The step reports that the request has ended.
            return StatementNeeds.None;
        }
    }
}
