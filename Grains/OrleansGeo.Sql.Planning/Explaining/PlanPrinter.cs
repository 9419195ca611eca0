using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Explaining;

/// <summary>Describes a plan as the steps that EXPLAIN shows.</summary>
internal sealed class PlanPrinter
{
    private readonly Func<ScanNode, IEnumerable<PlanDetail>> _describeScan;
    private readonly Func<PlanNode, StepFigures> _figures;
    private readonly ExpressionPrinter _text;

    private PlanPrinter(PlanNode root, Func<ScanNode, IEnumerable<PlanDetail>> describeScan, Func<PlanNode, StepFigures> figures) =>
        (_text, _describeScan, _figures) = (new(root), describeScan, figures);

    /// <summary>Returns the first step of the plan, and then one for each of its subqueries.</summary>
    public static List<PlanStep> Describe(
        PlanNode root, Func<ScanNode, IEnumerable<PlanDetail>> describeScan, Func<PlanNode, StepFigures> figures)
    {
        var printer = new PlanPrinter(root, describeScan, figures);
        List<PlanStep> roots = [printer.StepOf(root)];
        for (var index = 0; index < printer._text.Subqueries.Count; index++)
        {
            var query = printer._text.Subqueries[index];
            var title = $"Subquery {index + 1}{(query.OuterColumns.IsEmpty ? "" : ", for batches of outer rows")}";
            roots.Add(new(null, title, default, [], [printer.StepOf(query.Plan)]));
        }

        return roots;
    }

    public static bool ReadsAllRows(ScanNode scan) => scan.Access is { IsFullScan: true, EndsEarly: false, NotNull: null };

    private PlanStep StepOf(PlanNode node)
    {
        PlanTraversal.CheckStack();
        if (node is ProjectNode project && project.Items.All(item => item.Value is ColumnRef))
        {
            return StepOf(project.Input);
        }

        // A filter is a detail of the node whose rows it tests.
        var filter = node is FilterNode { Input: not (FilterNode or ProjectNode) } own ? own : null;
        var shown = filter?.Input ?? node;
        ImmutableArray<PlanDetail> details = [.. Details(shown), .. Optional("Filter", filter?.Condition)];
        ImmutableArray<PlanStep> inputs = [.. shown.Inputs.Select(StepOf)];
        if (shown is LookupJoinNode { Fallback: { } fallback } && _figures(fallback.Right).Measured is not null)
        {
            details = details.Add(new("Became a hash join", $"after {fallback.AfterRows} rows"));
            inputs = inputs.Add(StepOf(fallback.Right));
        }

        return new(shown, Title(shown), _figures(node), details, inputs);
    }

    private static string Title(PlanNode node) => node switch
    {
        ScanNode scan => $"Scan {scan.Table.Name}{(scan.Alias == scan.Table.LocalName ? "" : $" {scan.Alias}")} by "
            + (scan.Access.Index is { } index ? $"index {index.Name}" : "primary key"),
        ValuesNode values => $"Values: {values.Rows.Length} {(values.Rows.Length == 1 ? "row" : "rows")}",
        SystemScanNode scan => $"System table {scan.Table.Name}"
            + (scan.Lookup is { } lookup ? $" by {scan.Table.Columns[lookup.Position].Name}" : ""),
        TableFunctionNode => "Table function",
        CopyNode => "Data of COPY",
        FilterNode => "Filter",
        ProjectNode => "Compute",
        AggregateNode => "Aggregate",
        WindowNode => "Window",
        SortNode => "Sort",
        LimitNode => "Limit",
        LockNode rows => $"Lock rows of {rows.Table.Name}"
            + (rows.Strength == LockStrength.Update ? "" : $" {rows.Strength.Clause()}")
            + rows.Locking switch { RowLocking.NoWait => " (nowait)", RowLocking.SkipLocked => " (skip locked)", _ => "" },
        DistinctNode => "Distinct",
        JoinNode join => $"{(join.Keys.IsEmpty ? "Nested loop" : "Hash")} join ({Lower(join.Kind)})",
        LookupJoinNode join => $"Look-up join ({Lower(join.Kind)})",
        ApplyNode apply => $"Lateral join ({Lower(apply.Kind)})",
        SetOperationNode set => $"{set.Operator}{(set.All ? " all" : "")}",
        WithNode with => $"With {with.Name}",
        CteScanNode scan => $"Stored rows of {scan.Name}",
        RecursiveUnionNode union => $"Recursive union{(union.All ? " all" : "")}",
        WorkTableNode table => $"Newest rows of {table.Name}",
        CacheNode => "Cache",
        ViewWriteNode view => $"Triggers of {view.Write.Table.Name}",
        MergeNode merge => $"Merge into {merge.Table.Name}",
        WriteNode write => $"{write switch { InsertNode => "Insert into", UpdateNode => "Update", _ => "Delete from" }} {write.Table.Name}",
        _ => throw new InvalidOperationException($"{node.GetType().Name} has no title."),
    };

    private static string Lower(JoinKind kind) => kind.ToString().ToLowerInvariant();

    private IEnumerable<PlanDetail> Details(PlanNode node) => node switch
    {
        ScanNode scan => DescribeAccess(scan),
        TableFunctionNode functions =>
            List("Calls", functions.Calls.Select(item => _text.Print(item.Call.Function.Name, item.Call.Arguments))),
        FilterNode filter => Optional("Filter", filter.Condition),
        ProjectNode project =>
            List("Values", project.Items.Where(item => item.Value is not ColumnRef).Select(item => _text.Print(item.Value))),
        AggregateNode aggregate => [
            .. List("Group by", aggregate.Keys.Select(key => _text.Print(key.Value))),
            .. List("Already sorted by", aggregate.InputOrder.Select(_text.Print)),
            .. List("Functions", aggregate.Aggregates.Select(_text.Print))],
        WindowNode window => [
            .. List("Partition by", window.Partition.Select(_text.Print)),
            .. List("Order by", window.Order.Select(_text.Print)),
            .. List("Already sorted by", window.SortedBy.Select(_text.Print)),
            .. List("Up to", window.Last is { } last ? [$"{last.Kind.Name()}() = {_text.Print(last.Value)}"] : []),
            .. List("Functions", window.Functions.Select(_text.Print))],
        SortNode sort => [
            .. List("Order by", sort.Keys.Select(_text.Print)),
            .. List("Already sorted by", sort.Keys[..sort.Presorted].Select(_text.Print))],
        LimitNode limit =>
            [.. Optional("Count", limit.Count), .. Optional("Offset", limit.Offset), .. List("Ties by", limit.Ties.Select(_text.Print))],
        DistinctNode distinct => List("On", distinct.Keys.Select(_text.Print)),
        JoinNode join => Optional("On", join.Condition),
        LookupJoinNode join => Optional("On", join.Condition),
        ApplyNode apply => Optional("On", apply.Condition),
        CacheNode cache => List("Keys", cache.Keys.Select(_text.Print)),
        InsertNode insert => [
            .. List(insert.OnConflict is null ? "Skip conflicts on" : "Update conflicts on", insert.Arbiters.Select(item => item.Key.Name)),
            .. DescribeUpdate(insert.Table, insert.OnConflict?.Update),
            .. _describeScan(new(insert.Table, insert.Table.LocalName, []))],
        UpdateNode update => DescribeUpdate(update.Table, update.Update),
        MergeNode merge => [
            .. merge.Actions.Select((action, index) => new PlanDetail($"Action {index + 1}", DescribeAction(action))),
            .. merge.Actions.Any(action => action is InsertNode) ? _describeScan(new(merge.Table, merge.Table.LocalName, [])) : []],
        _ => [],
    };

    private static IEnumerable<PlanDetail> List(string label, IEnumerable<string> items, string separator = ", ") =>
        ExpressionPrinter.Join(separator, items) is { Length: > 0 } text ? [new(label, text)] : [];

    private static IEnumerable<PlanDetail> DescribeUpdate(SqlTable table, RowUpdate? update) =>
        List("Set", (update?.Columns ?? []).Select(column => table.Columns[column].Name));

    private static string DescribeAction(WriteNode action) => action switch
    {
        UpdateNode update => $"update {DescribeUpdate(update.Table, update.Update).Single().Value}",
        InsertNode => "insert",
        _ => "delete",
    };

    private IEnumerable<PlanDetail> Optional(string label, Expression? value) => value is null ? [] : [new(label, _text.Print(value))];

    private IEnumerable<PlanDetail> DescribeAccess(ScanNode scan)
    {
        var access = scan.Access;
        var order = access.Order == ReadOrder.Any ? null
            : (access.Order == ReadOrder.Backward) == (access.Index?.OrderAt(access.Prefix.Length).IsDescending ?? false) ? "ascending"
            : "descending";
        return [
            .. access.Branches is [var first, .. var others]
                ? List("Spans", [string.Join(" AND ", Spans(first)), $"and those of {others.Length} more branches"], ", ")
                : List("Spans", Spans(access), " AND "),
            .. List("Order", order is null ? [] : [$"{order}{(access.MovesNulls ? ", with a second read for nulls" : "")}"]),
            .. _describeScan(scan),
            .. ReadsAllRows(scan) ? new PlanDetail[] { new(null, $"Warning: full scan of {scan.Table.Name}") } : [],
        ];

        IEnumerable<string> Spans(AccessPath path) => path.Prefix.Concat(path.Bounds).Select(condition => Describe(scan, condition));
    }

    private string Describe(ScanNode scan, KeyCondition condition)
    {
        var column = ExpressionPrinter.Print(condition.Column, scan.Table);
        var values = ExpressionPrinter.Join(", ", condition.Values.Select(_text.Print));
        return (condition.Form, condition.Comparison) switch
        {
            (KeyForm.Null, _) => $"{column} IS NULL",
            (KeyForm.ValueOrNull, _) => $"{column} IS NOT DISTINCT FROM {values}",
            (KeyForm.Array, _) => $"{column} = ANY ({values})",
            (KeyForm.Pattern, _) => $"{column} has the prefix of {values}",
            (_, KeyComparison.Equal) => condition.Values.Length == 1 ? $"{column} = {values}" : $"{column} IN ({values})",
            (_, KeyComparison.Less) => $"{column} < {values}",
            (_, KeyComparison.LessOrEqual) => $"{column} <= {values}",
            (_, KeyComparison.Greater) => $"{column} > {values}",
            _ => $"{column} >= {values}",
        };
    }
}
