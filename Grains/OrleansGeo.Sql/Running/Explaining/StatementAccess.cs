using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>A read of a plan. Each key stands for a partition.</summary>
/// <param name="Table">The table.</param>
/// <param name="Places">The partitions.</param>
/// <param name="IsByKey">It names single rows, and the commit checks only those.</param>
/// <param name="LooksUpRows">It reads an index, and then the rows of the entries.</param>
/// <param name="IsRepeated">It may run once for each batch of other rows.</param>
internal sealed record PlannedRead(TableDescriptor Table, Key[] Places, bool IsByKey, bool LooksUpRows, bool IsRepeated)
{
    public bool IsByIndex { get; init; }
}

/// <summary>The partitions that a statement reads and writes, in their order. Pure.</summary>
internal sealed class StatementAccess
{
    private readonly EvaluationContext _context;

    public StatementAccess(PreparedQuery query, EvaluationContext context)
    {
        (_context, Tables, ReadsAtMostOnce) = (context, PartPlan.TablesOf([query]), query.ReadsAtMostOnce);
        var nodes = query.Plan.Descendants().ToList();
        var repeated = new HashSet<PlanNode>(
            nodes.SelectMany(RepeatedInputs).SelectMany(static one => one.Descendants()), ReferenceEqualityComparer.Instance);
        Reads = [.. nodes.OfType<ScanNode>().Select(scan => ReadOf(scan, repeated.Contains(scan)))];
        var writes = MergeNode.Expand(nodes).OfType<WriteNode>().ToList();
        Written = [.. writes.SelectMany(WrittenBy).Distinct()];
        Searched = [.. writes.Where(MustSearchAllRegions).SelectMany(static write => PlacesOf(InfoOf(write).Partitions))];
        MayStayInOneRegion = Tables.Any(static table => RowLayout.Of(table).References.Following is not null)
            || writes.Exists(static write => write is InsertNode && KeyBlock.AreUsedBy(RowLayout.Of(InfoOf(write))));
    }

    /// <summary>True if stored parents or grants may show that fewer partitions are needed.</summary>
    public bool MayStayInOneRegion { get; }

    public ImmutableArray<TableDescriptor> Tables { get; }

    public bool ReadsAtMostOnce { get; }

    public ImmutableArray<PlannedRead> Reads { get; }

    public Key[] Written { get; }

    /// <summary>The partitions that must not have a new key or unique value.</summary>
    public Key[] Searched { get; }

    public static Key[] PlacesOf(IEnumerable<TablePartition> partitions) =>
        [.. partitions.Where(static one => one.Region.Length > 0)
            .Select(static one => TableKeys.IndexPrefix(one.Id, TableKeys.PrimaryIndex))];

    private static TableDescriptor InfoOf(WriteNode write) => StoreCatalog.InfoOf(write.Table);

    private static IEnumerable<PlanNode> RepeatedInputs(PlanNode node) =>
        node.Subqueries().Where(static query => !query.OuterColumns.IsEmpty).Select(static query => query.Plan)
            .Concat(node is LookupJoinNode or ApplyNode or RecursiveUnionNode ? node.Inputs.Skip(1) : []);

    private static bool MustSearchAllRegions(WriteNode write)
    {
        var layout = RowLayout.Of(InfoOf(write));
        bool IsNew(IEnumerable<int> columns) => write is InsertNode insert ? !columns.Any(insert.RandomColumns.Contains)
            : write is UpdateNode update && columns.Any(update.Update.Columns.Contains);
        return layout.Regions is { } regions && ((!regions.FollowsFromKey && IsNew(layout.KeyPositions)) || layout.Indexes.Any(index =>
            index is { Spec.Unique: true, IsUniqueInPartition: false } && IsNew(index.Spec.ColumnNames().Select(layout.PositionOf))));
    }

    private PlannedRead ReadOf(ScanNode scan, bool isRepeated)
    {
        var (table, looksUpRows) = (StoreCatalog.InfoOf(scan.Table), !StoreFragments.AreTakenBy(scan));
        var isByKey = scan.IsByKey || (scan.IsByUniqueValue && looksUpRows && table.Spec.Expiry is null);
        return new(table, PlacesOf(ScanRegions.Of(scan, _context)), isByKey, looksUpRows, isRepeated)
        {
            IsByIndex = scan.Access.Index is not null,
        };
    }

    private Key[] WrittenBy(WriteNode write) => PlacesOf(write is InsertNode insert ? ScanRegions.Of(insert, _context)
        : write.Descendants().OfType<ScanNode>().Where(scan => scan.Positions.Contains(scan.Table.RowHandle) && scan.Table == write.Table)
            .SelectMany(scan => ScanRegions.Of(scan, _context)));
}
