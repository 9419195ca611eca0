using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>
/// Checks FOR UPDATE and FOR SHARE. They add nothing to the plan: a request is one serializable transaction, and its locks would end with
/// it. So no row is ever locked for NOWAIT or SKIP LOCKED; of two requests that take the same row, the store repeats one.
/// </summary>
internal static class Locking
{
    /// <summary>Checks the clauses of a query whose other clauses are bound.</summary>
    public static void Check(QuerySyntax query, Scope scope)
    {
        foreach (var clause in query.Locks)
        {
            scope.Statement.RequirePresent("locks rows", clause.Offset);
            scope.Statement.LocksRows = true;
            if (FindObstacle(query, scope.Level) is { } obstacle)
                throw SqlException.Unsupported($"{clause.Name} with {obstacle}", clause.Offset);
            foreach (var table in clause.Tables)
            {
                scope.Budget.SpendOnSearch(scope.Relations.Length, table.Offset);
                if (!scope.Relations.Any(relation => relation.Name == table.Text))
                    throw new SqlException(SqlStates.UndefinedTable, $"relation \"{table.Text}\" is not in FROM", table.Offset);
            }
        }
    }

    private static string? FindObstacle(QuerySyntax query, QueryLevel level) => query switch
    {
        ValuesSyntax => "VALUES",
        SetOperationSyntax => "a set operation",
        SelectSyntax { IsDistinct: true } or SelectSyntax { DistinctOn.IsEmpty: false } => "DISTINCT",
        SelectSyntax { GroupBy.IsEmpty: false } => "GROUP BY",
        SelectSyntax { Having: not null } => "HAVING",
        _ when level.Aggregates.Count > 0 => "aggregate functions",
        _ when level.WindowCalls.Count > 0 => "window functions",
        _ when level.SetFunctions.Count > 0 => "set-returning functions",
        _ => null,
    };
}
