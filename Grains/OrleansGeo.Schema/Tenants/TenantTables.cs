namespace OrleansGeo.Schema.Tenants;

/// <summary>A table, and all tables that follow it directly or through others. Pure.</summary>
internal sealed class TenantTables
{
    public TenantTables(SystemView view, TableDescriptor root)
    {
        All = [root];
        for (var i = 0; i < All.Count; i++)
        {
            foreach (var key in ForeignKey.AllTo(view, All[i]).Where(static key => key.Spec.IsFollowing))
            {
                Keys.Add(key);
                All.Add(key.Child);
            }
        }
    }

    /// <summary>The tables, each after its parent.</summary>
    public List<TableDescriptor> All { get; }

    /// <summary>The keys by which they follow.</summary>
    public List<ForeignKey> Keys { get; } = [];

    public TableDescriptor Root => All[0];

    /// <summary>Returns the primary key of the parent of a row; null if it has none.</summary>
    public static ImmutableArray<Datum>? ParentKeyOf(ForeignKey key, Datum[] row) => key.ParentOf(row) is { } values
        ? [.. RowLayout.Of(key.Parent.Table).KeyPositions.Select(position => values[Array.IndexOf(key.ParentColumns, position)])]
        : null;

    /// <inheritdoc cref="ParentKeyOf(ForeignKey, Datum[])"/>
    public static ImmutableArray<Datum>? ParentKeyOf(ForeignKey key, FoundValue row) =>
        ParentKeyOf(key, RowLayout.Of(key.Child).Decode(row));

    /// <summary>Returns the encoded values of a stored key, which are the same in all partitions.</summary>
    public static Key NameOf(Key stored) => new(stored.Array[TableKeys.IndexPrefixLength(stored.Span)..]);

    /// <summary>Returns the places of the row with a primary key that the table allows.</summary>
    public static RowLocations Locate(TableDescriptor table, ImmutableArray<Datum> key) =>
        new(table, key, TableKeys.Row(table.Id, TableKeys.PrimaryIndex, key.AsSpan()));

    public IEnumerable<ForeignKey> KeysTo(TableDescriptor parent) => Keys.Where(key => key.Parent.Table.Id == parent.Id);

    /// <summary>Lets the ranges refuse a request if one of the records is too old.</summary>
    public void AddTo(RequestState scope)
    {
        scope.Schema.IsReliedOn = true;
        All.ForEach(scope.AddTable);
    }

    /// <summary>Returns null if the rows of an earlier timestamp are in these tables and their partitions.</summary>
    public GeoError? CheckPast(HlcTimestamp at) =>
        All.Find(table => at < table.Lineage?.FilledAt || !ReferenceEquals(PastTables.At(table, at), table)) is { } changed
            ? new(
                GeoErrorKind.Unprocessable, "table-not-at-timestamp",
                $"the table {changed.Spec.Name} was rewritten or truncated, or has lost a region, after {at}; choose a later time", "at")
            : null;
}
