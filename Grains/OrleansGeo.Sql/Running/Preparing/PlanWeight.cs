using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Running;

/// <summary>Tells from plans how much memory they hold, and how much work they can be. Pure.</summary>
internal static class PlanWeight
{
    /// <summary>The size of the largest plans that are kept.</summary>
    public const int KeptPartsMax = 20_000;

    private const int LightPartsMax = 200;
    private const int BytesPerPart = 64;

    /// <summary>Returns the number of nodes, columns and expressions of plans. A large constant counts several times.</summary>
    public static int PartsOf(IEnumerable<PreparedQuery> queries) => (int)Math.Min(PartsOf(NodesOf(queries)), int.MaxValue);

    /// <summary>
    /// True if the statements access a few rows by unique values, and use only comparisons and arithmetic. The gateway's thread runs
    /// such statements, because switching threads would cost more than executing them.
    /// </summary>
    public static bool AreLight(IEnumerable<PreparedQuery> queries) => NodesOf(queries) is var nodes
        && nodes.All(static node => IsLight(node) && node.Expressions().SelectMany(PlanTraversal.Descendants).All(IsLight))
        && PartsOf(nodes) <= LightPartsMax;

    /// <summary>
    /// True if queries find their rows by equalities or between two bounds, and only join, sort and aggregate them. Such a query is mostly
    /// short, and would change threads twice for each read. So it begins on the gateway's thread, and leaves that after a few rows.
    /// </summary>
    public static bool AreProbablyShort(IEnumerable<PreparedQuery> queries) => NodesOf(queries) is var nodes
        && nodes.All(static node => IsProbablyShort(node) && node.Expressions().SelectMany(PlanTraversal.Descendants).All(IsLight))
        && PartsOf(nodes) <= LightPartsMax;

    private static bool IsProbablyShort(PlanNode node) => node switch
    {
        ScanNode { Access: { Prefix: [_, ..] } or { Bounds: [_, _] } } scan =>
            scan.Access.Prefix.All(static one => one.IsSingleValue) && scan.Output.All(static column => IsPlain(column.Type)),
        AggregateNode { Aggregates: var aggregates } => aggregates.All(static one => one.Call.CanMerge),
        _ => node is FilterNode or ProjectNode or LimitNode or SortNode or JoinNode or LookupJoinNode,
    };

    private static IEnumerable<PlanNode> NodesOf(IEnumerable<PreparedQuery> queries) =>
        queries.SelectMany(static query => query.Plan.Descendants());

    private static long PartsOf(IEnumerable<PlanNode> nodes) => nodes.Sum(static node => 1 + node.Columns.Length
        + (node is ValuesNode values ? values.Rows.SelectMany(static row => row) : node.Expressions())
            .SelectMany(PlanTraversal.Descendants).Sum(static part => 1 + ((part as Constant)?.Value.WorkBytes / BytesPerPart ?? 0)));

    private static bool IsLight(PlanNode node) => node switch
    {
        ScanNode scan when scan.IsByKey || scan.IsByUniqueValue =>
            scan.Access.Prefix.All(static one => one.IsSingleValue) && scan.Output.All(static column => IsPlain(column.Type)),
        _ => node is ValuesNode or FilterNode or ProjectNode or LimitNode or LockNode or WriteNode,
    };

    private static bool IsLight(Expression part) => IsPlain(part.Type) && part switch
    {
        Call { Arguments: var arguments } => arguments.All(static one => one.Type.IsInteger || one.Type.IsFloat) is var isSimple
            && ((isSimple && !part.Type.IsString && part.Type.Kind != TypeKind.Numeric) || ((Call)part).Function.Name is "+" or "-"),
        Cast { Type.Domain.AllChecks.IsEmpty: false } => false,
        Cast { Operand.Type.IsString: true } => part.Type is { IsString: true, Kind: not TypeKind.Char },
        Cast => part.Type.Kind != TypeKind.Char,
        _ => part is Constant or ColumnRef or Parameter or Comparison or Junction or Not or IsNull or Coalesce or SequenceCall,
    };

    // These are parsed when they are read.
    private static bool IsPlain(SqlType type) => type.Kind is not (TypeKind.Jsonb or TypeKind.Json or TypeKind.Array);
}
