using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Optimizing;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Estimating;

/// <summary>Estimates the rows of the logical and physical nodes of one statement. A correlated node has those of one run.</summary>
/// <param name="root">A plan that has all columns of the statement.</param>
/// <param name="facts">The source of statistics.</param>
/// <param name="values">The values of the statement.</param>
internal sealed class PlanEstimates(PlanNode root, IPlanFacts facts, KnownValues values)
{
    /// <summary>The rows of a list or a function whose length is not known, or of a look-up in a system table.</summary>
    public const double FewRows = 10;

    private const double SystemRows = 2_000;
    private const double ConditionFraction = 1.0 / 3;
    private const double UnmatchedFractionMin = 0.1;
    private const double RowsMax = 1e15;

    private readonly Dictionary<PlanNode, double> _rows = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<SqlTable, TableEstimates> _tables = new(ReferenceEqualityComparer.Instance);

    private ColumnOrigins Origins => field ??= new(root);

    // A condition that has a prefilter is tested twice, and removes rows once.
    private HashSet<Expression> Prefiltered => field ??=
    [
        .. root.Descendants().SelectMany(PlanTraversal.Expressions).SelectMany(Conjuncts.Of).OfType<Prefilter>()
            .Select(static early => early.Condition),
    ];

    public TableEstimates Of(SqlTable table) =>
        _tables.GetValueOrDefault(table) ?? (_tables[table] = new(table, facts.StatisticsOf(table), values));

    /// <summary>Returns at least one.</summary>
    public double RowsOf(PlanNode node)
    {
        PlanTraversal.CheckStack();
        return _rows.TryGetValue(node, out var rows) ? rows : _rows[node] = Math.Clamp(Estimate(node), 1, RowsMax);
    }

    /// <summary>Returns the rows that a limit takes from its input, with those that it skips; infinity for all.</summary>
    public double RowsTakenBy(LimitNode limit) =>
        limit.Count is null ? double.PositiveInfinity : (NumberOf(limit.Count) ?? FewRows) + (NumberOf(limit.Offset) ?? 0);

    /// <summary>Returns the pairs of rows of two inputs that pass the conjuncts which connect them.</summary>
    public double PairsOf(double leftRows, Func<int, bool> isLeft, double rightRows, Func<int, bool> isRight, List<Expression> conjuncts)
    {
        var (pairs, keys) = (leftRows * rightRows, new List<EquiJoin>());
        foreach (var conjunct in conjuncts.Where(item => !Prefiltered.Contains(item)))
        {
            if (Conjuncts.FindKeys([conjunct], isLeft, isRight) is [var key])
            {
                keys.Add(key);
            }
            else if (conjunct is not Comparison { Operator: ComparisonOperator.NotEqual })
            {
                pairs *= ConditionFraction;
            }
        }

        // The columns of one key depend on each other. Each value of the side that has fewer is taken to occur on the other.
        foreach (var key in keys.GroupBy(key => (ScanOf(key.Left), ScanOf(key.Right))))
        {
            var left = SpreadOf(key.Select(static one => one.Left), leftRows);
            var right = SpreadOf(key.Select(static one => one.Right), rightRows);
            pairs *= left.MatchableFraction * right.MatchableFraction / Math.Max(left.Matchable, right.Matchable);
        }

        return Math.Clamp(pairs, 1e-6, RowsMax);
    }

    /// <summary>Does the same for two nodes, of which the right one has some rows.</summary>
    public double PairsOf(PlanNode left, PlanNode right, double rightRows, List<Expression> conjuncts) =>
        PairsOf(RowsOf(left), left.ColumnIds().Contains, rightRows, right.ColumnIds().Contains, conjuncts);

    /// <summary>Returns the number of groups into which some keys divide the rows of a node.</summary>
    public double GroupsOf(PlanNode input, IEnumerable<Expression> keys) => Math.Min(RowsOf(input), DistinctOf(keys, RowsOf(input)));

    /// <summary>Returns the rows of a node that are equal in some sort keys.</summary>
    public double RowsOfGroup(PlanNode input, ImmutableArray<SortKey> keys) =>
        RowsOf(input) / (keys.IsEmpty ? 1 : GroupsOf(input, keys.Select(static key => key.Value)));

    /// <summary>Returns how many rows a window reads for some of its first results.</summary>
    public double RowsTakenBy(WindowNode window, double wanted)
    {
        var (rows, results) = (RowsOf(window.Input), RowsOf(window));
        var streams = window is { NeedsWholePartitions: false, ReadsPeers: false }
            && window.SortedBy.Length == window.Keys.Length;
        var ahead = streams ? 1 : RowsOfGroup(window.Input, window.SortedBy);

        // It also reads the rows that come after the last number of a partition, if other partitions follow.
        return Math.Min(rows, (Math.Min(wanted, results) * (window.Partition.IsEmpty ? 1 : rows / results)) + ahead);
    }

    private static double RowsOfJoin(JoinKind kind, double left, double right, double pairs) => kind switch
    {
        JoinKind.Inner => pairs,
        JoinKind.Semi => Math.Min(left, pairs),
        JoinKind.Anti => Math.Max(left - pairs, left * UnmatchedFractionMin),
        JoinKind.Left => Math.Max(left, pairs),
        _ => Math.Max(Math.Max(left, right), pairs),
    };

    private double Estimate(PlanNode node) => node.AsTable() is var (scan, conjuncts) ? RowsOf(scan, conjuncts) : node switch
    {
        ValuesNode list => list.Rows.Length,
        TableFunctionNode functions => functions.Calls.Max(item => LengthOf(item.Call)),
        WorkTableNode => FewRows,
        SystemScanNode system => system.Table.IsEmpty ? 0 : system is { Lookup: null, Table.HasFewRows: false } ? SystemRows : FewRows,
        CopyNode => SystemRows,
        CteScanNode stored => Origins.DefinitionOf(stored) is { } definition ? RowsOf(definition) : SystemRows,

        // A catalog can have many objects of any kind, so only a look-up counts as few.
        FilterNode { Input: SystemScanNode } filter when SystemLookups.Find(filter) is not null => FewRows,
        FilterNode { Input: SystemScanNode system } => RowsOf(system),
        FilterNode { Input: CacheNode cache } => RowsOf(cache),
        FilterNode filter when Conjuncts.Of(filter.Condition).TrueForAll(Prefiltered.Contains) => RowsOf(filter.Input),
        FilterNode filter => RowsOf(filter.Input) * ConditionFraction,
        CacheNode { Probes.IsEmpty: false } cache => RowsOf(cache.Input) / GroupsOf(cache.Input, cache.Keys),
        AggregateNode aggregate => aggregate.Keys.IsEmpty ? 1 : GroupsOf(aggregate.Input, aggregate.Keys.Select(static key => key.Value)),
        DistinctNode distinct => GroupsOf(distinct.Input, distinct.Keys),
        LimitNode limit => Math.Min(RowsOf(limit.Input), RowsTakenBy(limit)) - (NumberOf(limit.Offset) ?? 0),
        WindowNode { Last: { } last } window => Math.Min(RowsOf(window.Input), RowsUpTo(last, window)),
        UnaryNode unary => RowsOf(unary.Input),
        WithNode with => RowsOf(with.Body),
        JoinNode join => Join(join.Kind, join.Left, join.Right, RowsOf(join.Right), Conjuncts.Of(join.Condition)),
        LookupJoinNode join => Join(join),
        ApplyNode apply => RowsOfJoin(apply.Kind, RowsOf(apply.Left), 0, RowsOf(apply.Left) * (apply.RowsOfRun ?? RowsOf(apply.Right))),
        SetOperationNode { Operator: not SetOperator.Union } set => RowsOf(set.Left),
        RecursiveUnionNode union => RowsOf(union.Anchor) + (FewRows * RowsOf(union.Step)),
        _ => node.Inputs.Sum(RowsOf),
    };

    // A unique value needs no statistics.
    private double RowsOf(ScanNode scan, List<Expression> conjuncts) =>
        new AccessPaths(scan, conjuncts).HasOneRow ? 1
            : Of(scan.Table).RowsWhere(scan, conjuncts.Count == 0 ? scan.Access.SpanConditions(scan) : conjuncts);

    private double Join(LookupJoinNode join)
    {
        var left = join.Left.ColumnIds();
        var connects = Conjuncts.Of(join.Condition).ToLookup(item => item.Reads(left));
        return Join(join.Kind, join.Left, join.Right, Of(join.Right.Table).RowsWhere(join.Right, connects[false]), [.. connects[true]]);
    }

    private double Join(JoinKind kind, PlanNode left, PlanNode right, double rightRows, List<Expression> conjuncts) =>
        RowsOfJoin(kind, RowsOf(left), rightRows, PairsOf(left, right, rightRows, conjuncts));

    // Returns the first column of the scan, which names it. Nodes have no hash codes.
    private int? ScanOf(Expression value) => value.FindColumns() is [var first, ..] ? Origins.Of(first.Column)?.Scan.Output[0].Id : null;

    // It ignores the filters of the tables, except those that leave one value. A column from no table has another value in each row.
    private double DistinctOf(IEnumerable<Expression> keys, double rows)
    {
        var origins = keys.SelectMany(PlanTraversal.FindColumns).Select(column => Origins.Of(column.Column)).ToList();
        var tables = origins.OfType<ColumnOrigin>().Where(static one => !one.IsFixed).GroupBy(static one => one.Scan.Output[0].Id);
        return origins.Contains(null) ? rows : tables.Aggregate(
            1.0, (product, columns) => product * Of(columns.First().Scan.Table).DistinctOf(columns.Select(static one => one.Position)));
    }

    // Only the key of a single table can be evaluated on a sample.
    private KeySpread SpreadOf(IEnumerable<Expression> key, double rows)
    {
        var varying = key.Where(part => !part.FindColumns().TrueForAll(column => Origins.Of(column.Column) is { IsFixed: true })).ToList();
        var origins = varying.SelectMany(PlanTraversal.FindColumns).Select(column => Origins.Of(column.Column));
        if (origins.DistinctBy(static one => one?.Scan.Output[0].Id).ToList() is not [{ } origin]
            || varying.ConvertAll(Origins.InTable) is var parts && parts.Exists(PlanTraversal.HasSubquery))
        {
            return KeySpread.Of(DistinctOf(varying, rows));
        }

        var table = Of(origin.Scan.Table);
        var spread = table.SpreadOf(parts);
        return spread.MatchableFraction < 1 ? spread.Within(Math.Min(rows, table.RowsWhere(origin.Scan, origin.Filter)) / table.Rows)
            : spread;
    }

    private double LengthOf(TableCall call) => call switch
    {
        { Function.Name: "generate_series", Arguments: [{ Type.IsInteger: true } from, var to] } =>
            NumberOf(to) - NumberOf(from) + 1 ?? FewRows,
        { Function.Name: "unnest", Arguments: [Constant { Value.IsNull: false } array] } => array.Value.AsArray.Length,
        _ => FewRows,
    };

    private double RowsUpTo(LastNumber last, WindowNode window)
    {
        var partitions = window.Partition.IsEmpty ? 1 : GroupsOf(window.Input, window.Partition);
        var peers = RowsOfGroup(window.Input, window.Keys);
        var number = Math.Max(1, NumberOf(last.Value) ?? FewRows);
        return partitions * last.Kind switch
        {
            WindowKind.DenseRank => number * peers,
            WindowKind.Rank => number + peers - 1,
            _ => number,
        };
    }

    private double? NumberOf(Expression? integer) =>
        integer is null ? null : values.Measure(integer, [integer], () => CompileNumber(integer));

    private static Func<EvaluationContext, double> CompileNumber(Expression integer)
    {
        var evaluator = ExpressionCompiler.Compile(integer, static _ => -1);
        return context => context.EvaluateBounded(evaluator, []) is { IsNull: false } value ? value.AsInt64 : RowsMax;
    }
}
