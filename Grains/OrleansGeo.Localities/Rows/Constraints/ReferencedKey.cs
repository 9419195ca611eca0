using OrleansGeo.Expressions;

namespace OrleansGeo.Localities;

/// <summary>The primary key or unique index in which a foreign key finds its parents. Pure.</summary>
internal sealed class ReferencedKey
{
    private readonly RowLayout _layout;
    private readonly RowIndex? _index;
    private readonly int[] _positions;
    private readonly int[] _inKeyOrder;

    private ReferencedKey(RowLayout layout, RowIndex? index, int[] positions) =>
        (_layout, _index, _positions, _inKeyOrder) = (layout, index, positions, index?.KeyPositions ?? layout.KeyPositions);

    public TableDescriptor Table => _layout.Table;

    /// <summary>Null for the primary key.</summary>
    public RowIndex? Index => _index;

    /// <summary>The oldest timestamp at which the key is complete.</summary>
    public HlcTimestamp ReadableFrom => _index?.State.ReadableFrom ?? HlcTimestamp.Zero;

    /// <summary>Returns the key that has exactly the given columns, in any order; null if the table has none that can be read.</summary>
    public static ReferencedKey? Find(TableDescriptor table, ImmutableArray<int> columnIds)
    {
        var (layout, positions) = (RowLayout.Of(table), RowReferences.PositionsOf(table, columnIds));
        return positions.Contains(-1) ? null
            : Fits(layout.KeyPositions) ? new(layout, null, positions)
            : layout.Indexes.FirstOrDefault(one => one is { IsKey: true, State.Phase: IndexPhase.Ready } && Fits(one.KeyPositions))
                is { } index ? new(layout, index, positions)
            : null;

        bool Fits(int[] key) => key.Order().SequenceEqual(positions.Order());
    }

    /// <summary>
    /// Returns null if a column can refer to another, and else the SQLSTATE of the reason. Parents are found by their stored values, so
    /// both columns must store them alike.
    /// </summary>
    public static string? CheckTypes(ColumnSpec child, ColumnSpec parent)
    {
        var (from, to) = (RowLayout.TypeOf(child), RowLayout.TypeOf(parent));
        var isAlike = from.Storage == to.Storage;
        var isComparable = Conversions.Exists(from.Sql, to.Sql, CastContext.Implicit)
            || (isAlike && Conversions.Exists(to.Sql, from.Sql, CastContext.Implicit));

        // Only cidr stores the mask of a single host.
        isAlike &= !from.Sql.IsNetwork || from.Sql == to.Sql;
        return !isComparable ? SqlStates.DatatypeMismatch : isAlike && !HasLooseEquality(child, parent) ? null
            : SqlStates.FeatureNotSupported;
    }

    /// <summary>True if one of two columns has a type or collation in which different texts can be equal.</summary>
    public static bool HasLooseEquality(ColumnSpec child, ColumnSpec parent) =>
        RowLayout.TypeOf(child).Sql.HasLooseEquality || RowLayout.TypeOf(parent).Sql.HasLooseEquality;

    /// <summary>True if a column keeps trailing spaces, and refers to one that ignores them.</summary>
    public static bool IgnoresPadding(StoredType child, StoredType parent) =>
        parent.Sql.Kind == TypeKind.Char && child.Sql.Kind is TypeKind.Text or TypeKind.VarChar;

    /// <summary>Returns the stored keys, of a row or an index entry, of which one has a value if a parent has the given values.</summary>
    public ImmutableArray<Key> PlacesOf(Datum[] values)
    {
        var row = new Datum[Table.Spec.Columns.Length];
        for (var i = 0; i < values.Length; i++)
        {
            row[_positions[i]] = values[i];
        }

        var key = Array.ConvertAll(_inKeyOrder, position => row[position]);
        var name = _index?.KeyWith(Table.Id, key) ?? TableKeys.Row(Table.Id, TableKeys.PrimaryIndex, key);
        if (_layout.Regions is not { } regions)
        {
            return name.Length > GeoLimits.KeyBytesMax ? [] : [name];
        }

        var region = _positions.Contains(regions.Position) ? row[regions.Position].AsString()
            : regions.FollowsFrom(_positions) ? regions.Compute(row)
            : null;
        return
        [
            .. regions.Partitions.Where(partition => (region ?? partition.Region) == partition.Region)
                .Select(partition => regions.In(partition, name)).Where(static place => place.Length <= GeoLimits.KeyBytesMax),
        ];
    }
}
