using OrleansGeo.Reports;
using OrleansGeo.Requests;
using OrleansGeo.Schema.Cluster;

namespace OrleansGeo.Sql.Catalog;

/// <summary>
/// Measures tables by asking all nodes for the sizes of their replicas. The leader's replica stands for a range, or else the largest. So it
/// needs no quorum, and one round trip for any number of tables.
/// </summary>
internal static class StoredSizes
{
    /// <summary>Returns the sizes of tables, in their order.</summary>
    public static async Task<ImmutableArray<TableBytes>> MeasureAsync(GatewayServices core, NodePoll nodes, TableDescriptor[] tables)
    {
        var indexes = from table in tables
                      from index in table.IndexStates.Select(static one => one.Id).Prepend(TableKeys.PrimaryIndex)
                      from partition in table.Partitions
                      select new StoredIndex(partition.Id, index);
        var answers = await nodes.AskAllAsync(new GetReplicaSizes([.. indexes]));
        var sizes = await core.Host.ScanBesideAsync(() => answers.SelectMany(static answer => answer.Value?.Items ?? [])
            .OrderByDescending(static one => (one.Leads, one.Bytes)).DistinctBy(static one => (one.Range, one.Index))
            .ToLookup(static one => one.Index));
        var mayLackRanges = !nodes.Missing.IsEmpty;
        return [.. tables.Select(table => new TableBytes(
            table.Spec.Name, BytesOf(table, TableKeys.PrimaryIndex),
            [.. table.Spec.Indexes.Zip(table.IndexStates, (index, state) => new IndexBytes(index.Name, BytesOf(table, state.Id)))]))];

        long? BytesOf(TableDescriptor table, long index) => table.Partitions.Select(partition => new StoredIndex(partition.Id, index))
            .Aggregate((long?)0, (sum, stored) =>
                mayLackRanges && !Cover(core, stored, sizes[stored]) ? null : sum + sizes[stored].Sum(static one => one.Bytes));
    }

    /// <summary>Returns the tables of a database, by name.</summary>
    public static IEnumerable<TableDescriptor> TablesOf(SystemView view, string database) => view.Tables
        .Where(one => one.Key.Database == database).Select(static one => one.Value.Info)
        .Where(static table => table.Spec.Kind == RecordKind.Table)
        .Where(static table => !SequenceObjects.Is(table.Spec) && !UnfinishedTables.IsUnlisted(table.Spec.Name));

    private static bool Cover(GatewayServices core, StoredIndex index, IEnumerable<ReplicaSize> sizes) =>
        core.Router.TryCover(core.View, TableKeys.Span(index.Partition, index.Index), out var ranges)
        && !ranges.Select(static range => range.Id.Value).Except(sizes.Select(static one => one.Range)).Any();
}
