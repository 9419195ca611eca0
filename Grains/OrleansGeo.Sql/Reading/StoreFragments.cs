using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Reading;

/// <summary>Translates the read of a plan into the fragments of its partitions.</summary>
internal sealed class StoreFragments
{
    private readonly TableRead _read;

    public StoreFragments(TableRead read)
    {
        (_read, Layout) = (read, RowLayout.Of(StoreCatalog.InfoOf(read.Table)));
        Index = IndexOf(Layout, read.Index);
        NeedsRows = LooksUpRows(Layout, Index, read.Columns);
    }

    public RowLayout Layout { get; }

    /// <summary>The secondary index, or null.</summary>
    public RowIndex? Index { get; }

    /// <summary>The entries of the index are not enough, so their rows are read too.</summary>
    public bool NeedsRows { get; }

    /// <summary>Tells if the replicas of a scan have all its columns.</summary>
    public static bool AreTakenBy(ScanNode scan) => RowLayout.Of(StoreCatalog.InfoOf(scan.Table)) is var layout
        && !scan.Positions.Contains(scan.Table.RowVersion) && !LooksUpRows(layout, IndexOf(layout, scan.Access.Index), scan.Positions);

    /// <summary>
    /// Tells if a transaction sends fragments for a table. It reads a global table whose rows expire in pages, because it must remove the
    /// expired ones. A temporary table has no replica that could take the work.
    /// </summary>
    public static bool AreSentInTransaction(TableDescriptor table) =>
        table.Spec is not { Expiry: not null, Locality: TableLocality.Global } && !TemporaryTables.HasId(table.Id);

    /// <summary>Tells the same for a scan. For a unique value, a transaction asks its own region first, with a page.</summary>
    public static bool AreSentInTransaction(ScanNode scan) => StoreCatalog.InfoOf(scan.Table) is var table
        && AreSentInTransaction(table) && !(scan.IsByUniqueValue && table.Spec.Locality is TableLocality.RegionalByRow);

    /// <summary>
    /// True if the entries of an index are not enough for some columns. Only the row shows whether it is expired. The key of an entry has
    /// no trailing zeros, so its decimals are read from the row.
    /// </summary>
    public static bool LooksUpRows(RowLayout layout, RowIndex? index, ImmutableArray<int> columns)
    {
        foreach (var column in index is null ? [] : columns)
        {
            if (column < layout.Types.Length && (!index!.Holds(column)
                || (layout.Types[column].Storage == DatumType.Decimal && index.Spec.ColumnNames().Contains(layout.Column(column).Name))))
            {
                return true;
            }
        }

        return index is not null && layout.Expiry is not null;
    }

    /// <summary>Returns the secondary index that a plan reads, or null.</summary>
    public static RowIndex? IndexOf(RowLayout layout, SqlIndex? index) =>
        StoreCatalog.NameOf(index) is { } name ? layout.IndexOf(name) : null;

    /// <summary>Returns the spans in each partition; null if there are none, or if one is invalid.</summary>
    public List<PartitionScan>? Plan(IEnumerable<ScanRequest> scans)
    {
        var places = new SortedDictionary<long, List<KeySpan>>();
        foreach (var scan in scans)
        {
            if (ScanPageBuilder.TrySpan(Layout.Table, scan, out var span) is not null
                || PartitionPages.TryChoose(Layout.Table, scan, out var partitions) is not null)
            {
                return null;
            }

            var stored = span.IsEmpty ? [] : Layout.Regions is { } regions ? partitions.Select(one => regions.In(one, span)) : [span];
            foreach (var place in stored)
            {
                var partition = TableKeys.TableOf(place.Start.Span);
                (places.GetValueOrDefault(partition) ?? (places[partition] = [])).Add(place);
            }
        }

        var fragment = CreateFragment();
        return places.Count == 0 ? null :
        [
            .. places.Values.Select(spans => new PartitionScan(
                [.. spans.OrderBy(static span => span.Start)], fragment with { Columns = SourcesOf(Index, spans[0].Start) },
                _read.Order == ReadOrder.Backward)),
        ];
    }

    /// <summary>Returns the source of each column of the read, in the rows or entries of the partition that has a key.</summary>
    public ImmutableArray<ColumnSource> SourcesOf(RowIndex? index, Key stored) =>
    [
        .. _read.Columns.Select(column =>
            column == _read.Table.RowHandle ? ColumnSource.Null : ColumnSource.Of(Layout, index, column, stored)),
    ];

    private static Expression ConditionOf(ColumnCondition hint, ColumnRef column) => hint switch
    {
        { Values: not [_] } => new InList(column, [.. hint.Values.Select(value => new Constant(value, column.Type))]),
        _ => new Comparison(
            hint.Comparison switch
            {
                KeyComparison.Equal => ComparisonOperator.Equal,
                KeyComparison.Less => ComparisonOperator.Less,
                KeyComparison.LessOrEqual => ComparisonOperator.LessOrEqual,
                KeyComparison.Greater => ComparisonOperator.Greater,
                _ => ComparisonOperator.GreaterOrEqual,
            },
            column, new Constant(hint.Values[0], column.Type)),
    };

    private ScanFragment CreateFragment()
    {
        var plain = new ScanFragment([]) { Expiry = Index is null ? Layout.Expiry : null, Projects = Index is null, InBatches = true };
        if (!NeedsRows && _read.Fragment is { } given && (given.Filter is not null || given.Reduces) && plain.With(given) is { } pushed)
        {
            return pushed;
        }

        var hints = _read.Hints.Where(hint => _read.Columns.Contains(hint.Column) && Index?.Holds(hint.Column) != false).ToList();
        ImmutableArray<SqlType> types =
            [.. _read.Columns.Select(column => column == _read.Table.RowHandle ? SqlType.Bytea : Layout.Types[column].Sql)];
        var conditions = hints.Select(hint => ConditionOf(hint, new(_read.Columns.IndexOf(hint.Column), Layout.Types[hint.Column].Sql)));
        return (hints.Count == 0 ? null : plain.With(new(types) { Filter = And.Of(conditions) })) ?? plain;
    }
}
