namespace OrleansGeo.Localities;

/// <summary>The columns of a table that take part in foreign keys, as a child or as a parent. Pure.</summary>
internal sealed class RowReferences
{
    /// <summary>The code of the error for a row without its parent.</summary>
    public const string ViolationCode = RowViolation.ForeignKeyCode;

    private readonly RowLayout _layout;
    private readonly bool[] _isUsed;

    internal RowReferences(RowLayout layout)
    {
        var table = layout.Table;
        int[] ids =
        [
            .. table.Spec.ForeignKeys.SelectMany(static key => key.Link?.ColumnIds ?? []),
            .. table.Referrers.SelectMany(static referrer => referrer.ColumnIds),
        ];
        (_layout, IsChild, IsParent) = (layout, !table.Spec.ForeignKeys.IsEmpty, !table.Referrers.IsEmpty);
        (Following, HasFollowers) = (FollowingKeys.Of(table.Spec), table.Referrers.Any(static referrer => referrer.IsFollowing));
        OtherKeys = [.. FollowingKeys.OthersIn(table.Spec)];
        var region = IsOfTenants ? table.IndexOf(((TableLocality.RegionalByRow)table.Spec.Locality).Column) : -1;
        _isUsed = [.. table.ColumnIds.Select((id, position) => ids.Contains(id) || position == region)];
    }

    /// <summary>The key by which the table follows another one, or null.</summary>
    public ForeignKeySpec? Following { get; }

    /// <inheritdoc cref="FollowingKeys.OthersIn"/>
    public ImmutableArray<ForeignKeySpec> OtherKeys { get; }

    /// <summary>True if another table follows this one.</summary>
    public bool HasFollowers { get; }

    /// <summary>True if the table follows or is followed. Its region column then counts as a column of a foreign key.</summary>
    public bool IsOfTenants => (Following is not null || HasFollowers) && _layout.Table.Spec.Locality is TableLocality.RegionalByRow;

    /// <summary>True if the table has a foreign key.</summary>
    public bool IsChild { get; }

    /// <summary>True if a foreign key refers to the table.</summary>
    public bool IsParent { get; }

    public bool IsEmpty => !IsChild && !IsParent;

    /// <summary>Returns the positions of columns that are given by their ids; -1 for one that the table does not have.</summary>
    public static int[] PositionsOf(TableDescriptor table, ImmutableArray<int> ids) => [.. ids.Select(id => table.ColumnIds.IndexOf(id))];

    /// <summary>Returns some columns of a row; null if there is no row, or if one of them is null.</summary>
    public static Datum[]? ValuesOf(Datum[]? row, int[] positions) =>
        row is null || Array.Exists(positions, position => row[position].IsNull) ? null
        : Array.ConvertAll(positions, position => row[position]);

    /// <summary>Returns bytes that are equal, and ordered, as the values are in a key.</summary>
    public static Key NameOf(ReadOnlySpan<Datum> values) => new(KeyEncoding.EncodeTuple(values));

    /// <inheritdoc cref="Datum.IsSpelledAs"/>
    public static bool AreSpelledAlike(Datum[] values, Datum[] others) =>
        values.Zip(others).All(static pair => pair.First.IsSpelledAs(pair.Second));

    /// <summary>True if a write may give its row another parent, or take the parent from other rows.</summary>
    public bool IsTouchedBy(RowWrite write) => !IsEmpty && write.Kind switch
    {
        WriteKind.Delete => IsParent,
        WriteKind.Insert => IsChild || HasFollowers,

        // The key of the row stays the same. Other referenced columns have an index.
        WriteKind.Put or WriteKind.Upsert => IsChild || HasFollowers || (IsParent && !_layout.Indexes.IsEmpty),
        _ => write.Values.Any(value => _layout.PositionOf(value.Key) is >= 0 and var position && AffectsKeys(position)),
    };

    /// <summary>Returns the columns of a stored row by position, with null for those that no foreign key uses.</summary>
    public Datum[] Decode(ImmutableArray<Datum> key, Key stored, byte[] value)
    {
        var row = _layout.Decode(key.AsSpan(), stored, value);
        for (var position = 0; position < row.Length; position++)
        {
            row[position] = _isUsed[position] ? row[position] : Datum.Null;
        }

        return row;
    }

    private bool AffectsKeys(int position) =>
        _isUsed[position] || (_layout.Regions is { IsComputed: true } regions && _isUsed[regions.Position] && regions.DependsOn(position))
        || _layout.Constraints.Generated?.DependentsOf(position).Any(generated => _isUsed[generated]) == true;
}
