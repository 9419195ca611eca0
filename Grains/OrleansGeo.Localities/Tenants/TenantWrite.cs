namespace OrleansGeo.Localities;

/// <summary>A written row of a table that follows or is followed. Pure.</summary>
/// <param name="Effect">The row before and after the writes. It still exists.</param>
/// <param name="HasRandomKey">See <see cref="UncheckedWrite.HasRandomKey"/>.</param>
/// <param name="NamesRegion">See <see cref="UncheckedWrite.NamesRegion"/>.</param>
internal sealed record TenantWrite(RowEffect Effect, bool HasRandomKey, bool NamesRegion)
{
    public TableDescriptor Table => Effect.Row.Table;

    /// <summary>True if the row had another region before the writes.</summary>
    public bool HasMoved => (Effect.Predecessor ?? Effect.Before) is { } before && RegionIn(before) != RegionIn(Effect.After!);

    /// <summary>Returns such rows among the unchecked writes, by their tables.</summary>
    public static TenantWrite[][] Of(WriteBuffer writes)
    {
        var last = writes.Unchecked.Where(IsOfTenants).GroupBy(static write => write.Row.Name)
            .ToDictionary(static same => same.Key, static same => same.Last());
        return
        [
            .. RowEffect.Of(writes, isStatement: false).Where(effect => effect.After is not null && last.ContainsKey(effect.Row.Name))
                .Select(effect => new TenantWrite(effect, last[effect.Row.Name].HasRandomKey, last[effect.Row.Name].NamesRegion))
                .GroupBy(static one => one.Table.Id, static (_, rows) => rows.ToArray()),
        ];
    }

    public static bool IsOfTenants(UncheckedWrite write) => RowLayout.Of(write.Row.Table).References.IsOfTenants;

    /// <summary>Returns the region in which a transaction has the row now. It may have moved the row since the writes.</summary>
    public string RegionIn(WriteBuffer writes) => RegionOf(Effect.Row, writes);

    /// <summary>Does the same for any row that the transaction has written and not deleted.</summary>
    public static string RegionOf(RowLocations row, WriteBuffer writes) =>
        row.Table.HomeOf(row.Places.First(place => writes.Find(place)?.Value is not null))!;

    private Datum RegionIn(Datum[] row) => row[RowLayout.Of(Table).Regions!.Position];
}
