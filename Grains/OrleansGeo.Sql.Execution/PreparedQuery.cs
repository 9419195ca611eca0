using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Explaining;
using OrleansGeo.Sql.Planning.Optimizing;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Execution;

internal sealed record QueryOptions
{
    public QueryLimits Limits { get; init; } = new();

    /// <summary>Whether the optimiser runs. Tests turn it off to get a second opinion.</summary>
    public bool Optimizes { get; init; } = true;

    /// <summary>Returns a line that EXPLAIN adds to the read of a table, such as its regions, or null.</summary>
    public Func<ScanNode, string?>? DescribeScan { get; init; }
}

/// <summary>A query or an EXPLAIN that is bound and planned. The plan holds only for the parameters and the time of its context.</summary>
internal sealed class PreparedQuery
{
    private readonly EvaluationContext _context;
    private readonly QueryOptions _options;
    private readonly ExplainStatement? _explain;

    /// <summary>Binds and plans a statement. It reads no rows.</summary>
    /// <exception cref="SqlException">The statement is wrong, unsupported or too complex.</exception>
    public PreparedQuery(
        SqlStatement statement, ISqlCatalog catalog, IReadOnlyList<SqlType> parameterTypes, EvaluationContext context, QueryOptions options)
    {
        (_context, _options, _explain) = (context, options, statement as ExplainStatement);
        var bound = Binder.Bind(_explain?.Statement ?? (QueryStatement)statement, catalog, parameterTypes, context);
        Tables = [.. bound.Root.Descendants().OfType<ScanNode>().Select(scan => scan.Table).DistinctBy(table => table.Name)];
        Columns = _explain is null ? bound.Columns : [new(0, SqlType.Text, "QUERY PLAN")];
        Plan = options.Optimizes ? Optimizer.Optimize(bound) : Optimizer.AddResultProjection(bound);
    }

    /// <summary>The names and types of the result.</summary>
    public ImmutableArray<PlanColumn> Columns { get; }

    /// <summary>The tables that the bound statement reads, also where the optimiser found that it needs none of their rows.</summary>
    public ImmutableArray<SqlTable> Tables { get; }

    public PlanNode Plan { get; }

    /// <summary>Tells if a run opens at most one cursor.</summary>
    public bool ReadsAtMostOnce =>
        Plan.Descendants().OfType<ScanNode>().ToList() switch
        {
            [] => true,
            [var scan] => !scan.Access.MovesNulls && RunsOnce(Plan, scan),
            _ => false,
        };

    /// <summary>Returns the result in batches. It can run again, with another source, after a run has ended.</summary>
    /// <exception cref="SqlException">The statement fails. Rows may have been returned before.</exception>
    public async IAsyncEnumerable<IReadOnlyList<SqlValue[]>> RunAsync(IRowSource source, IQueryHost host)
    {
        var rowCounts = _explain is { Analyze: true } ? new Dictionary<PlanNode, long>(ReferenceEqualityComparer.Instance) : null;
        if (_explain is not { Analyze: false })
        {
            await using var run = new StatementRun(_context, source, host, _options.Limits);
            var root = new OperatorCompiler(run, Plan, rowCounts).Compile(Plan, []);
            await foreach (var batch in root.RunAsync(Frame.Root(run), Operator.AllRows))
            {
                await run.SpendAsync(batch.Count * StatementRun.RowWorkBytes);
                if (_explain is null)
                {
                    yield return batch;
                }
            }
        }

        if (_explain is not null)
        {
            yield return PlanPrinter.Print(Plan, _options.DescribeScan, rowCounts).ConvertAll(line => new[] { SqlValue.Text(line) });
        }
    }

    private static bool RunsOnce(PlanNode node, ScanNode scan) => ReferenceEquals(node, scan)
        || node.Inputs.Take(node is ApplyNode or LookupJoinNode or RecursiveUnionNode ? 1 : 2).Any(input => RunsOnce(input, scan));
}
