using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Estimating;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Reading;

/// <summary>Gives the optimiser the samples of a node and the places of tables, and notes which samples it has asked for. Pure.</summary>
/// <param name="catalog">The catalog in which the statements were bound.</param>
/// <param name="samples">The samples.</param>
/// <param name="region">The region of the node.</param>
/// <param name="values">The values for estimates.</param>
internal sealed class StoreFacts(StoreCatalog catalog, ImmutableDictionary<long, TableSample> samples, string region, KnownValues values)
    : IPlanFacts
{
    private readonly SortedDictionary<long, SampleUse> _used = [];

    public bool IsOfConnection { get; init; }

    public StoreCatalog Catalog => catalog;

    public KnownValues Values => values;

    public ImmutableArray<SampleUse> Used => [.. _used.Values];

    public TableStatistics? StatisticsOf(SqlTable table)
    {
        // A read of the past may see other columns.
        var info = StoreCatalog.InfoOf(table);
        if (!table.Columns.Select(static column => column.Type).SequenceEqual(TableSample.TypesOf(info)))
        {
            return null;
        }

        var sample = KeptSamples.Find(samples, info);
        _used[info.Id] = new(info, sample?.Number ?? 0);
        return sample?.Statistics;
    }

    // A statement is sent to its rows if they are all in one region.
    public bool IsFar(ScanNode scan) => StoreCatalog.InfoOf(scan.Table) switch
    {
        { Spec.Locality: TableLocality.Global } => false,
        { Spec.Locality: TableLocality.RegionalByRow } table =>
            table.Partitions.Any(one => one.Region.Length > 0 && one.Region != region) && !NamesRegion(scan, RowLayout.Of(table).Regions!),
        var table => table.HomeRegion != region && catalog.Named.Values.Any(other => other?.Spec.Locality switch
        {
            TableLocality.Regional => other.HomeRegion != table.HomeRegion,
            var locality => locality is TableLocality.RegionalByRow,
        }),
    };

    public bool LooksUpRows(ScanNode scan) => scan.Access.Index is not null && !StoreFragments.AreTakenBy(scan);

    private static bool NamesRegion(ScanNode scan, RowRegions regions) => scan.Access.Prefix.Concat(scan.Access.Hints)
        .Any(one => one.IsSingleValue && (one.Column.Column == regions.Position || regions.DependsOn(one.Column.Column)));
}
