using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds FOR UPDATE, FOR SHARE and their weaker forms. Rows are locked after ORDER BY and before LIMIT.</summary>
internal static class Locking
{
    /// <summary>Passes the clauses of a query on to the subqueries and views in its FROM, which lock their own rows.</summary>
    public static FromSyntax Inherit(FromSyntax from, ImmutableArray<LockSyntax> clauses, Scope scope)
    {
        PlanTraversal.CheckStack();
        return clauses.IsEmpty ? from : from switch
        {
            JoinSyntax join => join with { Left = Inherit(join.Left, clauses, scope), Right = Inherit(join.Right, clauses, scope) },
            TableSyntax name when ViewBinder.TryFind(name, scope) is { } view => new LockedViewSyntax(
                name, view, [.. Of((name.Alias?.Name ?? name.Name).Text, clauses).Select(one => one with { Tables = [] })]),
            DerivedTableSyntax { Query: SelectSyntax or SetOperationSyntax } derived => derived with
            {
                Query = derived.Query with
                {
                    Locks = derived.Query.Locks.AddRange(Of(derived.Alias?.Name.Text, clauses).Select(one => one with { Tables = [] })),
                },
            },
            _ => from,
        };
    }

    /// <summary>Adds the handles of the locked rows to the scans of FROM, and collects these scans.</summary>
    public static PlanNode Mark(PlanNode from, ImmutableArray<LockSyntax> clauses, Scope scope, List<ScanNode> locked)
    {
        return clauses.IsEmpty ? from : Visit(from, isNullable: false);

        PlanNode Visit(PlanNode node, bool isNullable)
        {
            switch (node)
            {
                case JoinNode join:
                    return join with
                    {
                        Left = Visit(join.Left, isNullable || join.Kind is JoinKind.Right or JoinKind.Full),
                        Right = Visit(join.Right, isNullable || join.Kind is JoinKind.Left or JoinKind.Full),
                    };
                case ApplyNode apply:
                    return apply with
                    {
                        Left = Visit(apply.Left, isNullable),
                        Right = Visit(apply.Right, isNullable || apply.Kind == JoinKind.Left),
                    };
                case ScanNode scan when Of(scan.Alias, clauses).MaxBy(one => one.Locking) is { } clause:
                    if (isNullable)
                        throw SqlException.Unsupported($"{clause.Name} on the nullable side of an outer join", clause.Offset);
                    var handle = scope.AddColumn("row", SqlType.Bytea);
                    var strength = Of(scan.Alias, clauses).Min(static one => one.Strength);
                    locked.Add(new(scan.Table, scan.Alias, scan.Output.Add(handle)) { Locking = clause.Locking, Strength = strength });
                    return locked[^1];
                default:
                    return node;
            }
        }
    }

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
                var relation = scope.Relations.FirstOrDefault(relation => relation.Name == table.Text)
                    ?? throw new SqlException(SqlStates.UndefinedTable, $"relation \"{table.Text}\" is not in FROM", table.Offset);
                scope.Statement.NewView?.NoteQualifier([table], relation, isHidden: false);
                if (!relation.IsStored && !relation.IsView && !HasSubquery((query as SelectSyntax)?.From, table.Text))
                    throw SqlException.Unsupported($"{clause.Name} OF a WITH query, a join, a function or a system table", table.Offset);
            }
        }
    }

    private static bool HasSubquery(FromSyntax? from, string name)
    {
        PlanTraversal.CheckStack();
        return from is JoinSyntax { Alias: null } join
            ? HasSubquery(join.Left, name) || HasSubquery(join.Right, name)
            : from is DerivedTableSyntax && from.Alias?.Name.Text == name;
    }

    private static IEnumerable<LockSyntax> Of(string? name, ImmutableArray<LockSyntax> clauses) =>
        clauses.Where(clause => clause.Tables.IsEmpty || clause.Tables.Any(table => table.Text == name));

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
