using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql;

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

            // Only the node of the transaction knows the functions that its own DDL has created.
            var needs = await TryFindAsync(sql, request)
                ?? (hasDraft && part.CallsRoutines ? ~StatementNeeds.None : StatementNeeds.None);
            if ((needs & ~PartRequest.GrantedTo(part, text.Connection!, isLast: i == queries.Length - 1)) != StatementNeeds.None)
            {
                return new(needs) { Skipped = i };
            }
        }

        return null;
    }

    private static async ValueTask<StatementNeeds?> TryFindAsync(SqlServices sql, PartRequest request)
    {
        switch (request.Part.Statements[0])
        {
            case DoStatement code:
                var catalog = StoreCatalog.OfNames(sql.Core.View, request.Whole.Database, request.Whole.Sql.Connection);
                return await sql.Planning.RunAsync(request.Scope, () => CodeNeeds.Of(code, catalog));
            case CreateTableAsStatement create:
                return await sql.Preparer.TryFindNeedsAsync(request with { Part = new(0, [create.Query]) });

            // No plan is kept for a long text, and planning it twice may take longer than the round trip.
            case QueryStatement or ExplainStatement when request.Part.Length <= KeptScripts.CharsMax:
                return await sql.Preparer.TryFindNeedsAsync(request);
            default:
                return null;
        }
    }
}
