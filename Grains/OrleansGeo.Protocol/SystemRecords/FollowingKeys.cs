namespace OrleansGeo.Protocol;

/// <summary>
/// The catalog stores FOLLOWS as a foreign key, so that it survives renames, rewrites, restores and undos as other keys do. Clients see it
/// as a part of the locality. This class converts between both forms. See docs/adr/0095. Pure.
/// </summary>
internal static class FollowingKeys
{
    /// <summary>The name of every such key.</summary>
    public const string Name = "geo_follows";

    /// <summary>Returns the key by which a table follows another one, or null.</summary>
    public static ForeignKeySpec? Of(TableSpec table) => table.ForeignKeys.FirstOrDefault(static key => key.IsFollowing);

    public static ForeignKeySpec KeyOf(RowParent parent) => new(Name, parent.Columns, parent.Table, []) { IsFollowing = true };

    public static RowParent ParentOf(ForeignKeySpec key) => new(key.ReferencedTable, key.Columns);

    /// <summary>Returns a table of a client as the catalog stores it.</summary>
    public static TableSpec ToStored(TableSpec table) => table.Locality is TableLocality.RegionalByRow { Follows: { } parent } byRow
        ? table with { Locality = byRow with { Follows = null }, ForeignKeys = table.ForeignKeys.Add(KeyOf(parent)) }
        : table;

    /// <summary>Returns a stored table as clients see it. It follows only once the operation that adds the key has succeeded.</summary>
    public static TableSpec ToShown(TableSpec table) => Of(table) is { } key && table.Locality is TableLocality.RegionalByRow byRow
        ? Without(table) with { Locality = byRow with { Follows = key.IsTentative ? null : ParentOf(key) } }
        : table;

    public static TableSpec Without(TableSpec table) =>
        table with { ForeignKeys = table.ForeignKeys.RemoveAll(static key => key.IsFollowing) };

    /// <summary>Returns the ordinary foreign keys of a table with the same columns and parent as its following key.</summary>
    public static IEnumerable<ForeignKeySpec> TwinsIn(TableSpec table) => Of(table)?.Link is not { } link ? []
        : table.ForeignKeys.Where(key => !key.IsFollowing && key.Link?.Parent == link.Parent
            && PairsOf(key.Link).SequenceEqual(PairsOf(link)));

    /// <summary>False if a valid foreign key shows that each stored row of a following table has its parent.</summary>
    public static bool MayHaveOrphans(TableSpec table) => !TwinsIn(table).Any(static key => key.Valid);

    /// <summary>Returns the other foreign keys of a table that follows. Their parents may be in any region.</summary>
    public static IEnumerable<ForeignKeySpec> OthersIn(TableSpec table) => Of(table) is null ? []
        : table.ForeignKeys.Where(static key => !key.IsFollowing).Except(TwinsIn(table));

    private static IEnumerable<(int, int)> PairsOf(ForeignKeyLink link) => link.ColumnIds.Zip(link.ParentColumnIds).Order();
}
