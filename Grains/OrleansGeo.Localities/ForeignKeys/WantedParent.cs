namespace OrleansGeo.Localities;

/// <summary>The parent that a written row names. Pure.</summary>
/// <param name="Key">The foreign key.</param>
/// <param name="Values">The values of its columns.</param>
/// <param name="Cause">The position of the caller's write that has led to it.</param>
internal sealed record WantedParent(ForeignKey Key, Datum[] Values, int Cause)
{
    /// <summary>The stored keys of which one must have a value.</summary>
    public ImmutableArray<Key> Places { get; } = Key.Parent.PlacesOf(Values);

    /// <summary>Returns the parent that a row names with some values; null if one of them is null.</summary>
    public static WantedParent? Of(ForeignKey key, Datum[] values) =>
        Array.Exists(values, static value => value.IsNull) ? null : new(key, key.WithoutPadding(values), Cause: 0);

    /// <summary>Returns the region of one of the <see cref="Places"/>.</summary>
    public string RegionOf(Key place) => Key.Parent.Table.HomeOf(place)!;

    /// <summary>Returns the parents of the rows that name new ones, each once; null if the record of a table is outdated.</summary>
    /// <param name="view">The catalog.</param>
    /// <param name="effects">The writes.</param>
    /// <param name="deferred">The modes of the keys, whose deferred ones are left out; null if none is deferred.</param>
    public static List<WantedParent>? Of(SystemView view, List<RowEffect> effects, DeferredChecks? deferred)
    {
        var (latest, wanted) = (new Dictionary<Key, Datum[]?>(), new List<WantedParent>());
        effects.ForEach(effect => latest[effect.Row.Name] = effect.After);
        foreach (var rows in effects.Where(static effect => effect.After is not null).GroupBy(static effect => effect.Row.Table.Id))
        {
            var table = rows.First().Row.Table;
            foreach (var spec in table.Spec.ForeignKeys.Where(one => !one.IsFollowing && deferred?.DefersChildren(table, one) != true))
            {
                if (ForeignKey.Of(view, table, spec) is not { } key)
                {
                    return null;
                }

                wanted.AddRange(rows.Where(row => row.HasNew(key.Columns))
                    .Select(row => (Values: key.ParentOf(latest[row.Row.Name]), row.Cause))
                    .Where(static row => row.Values is not null).DistinctBy(static row => RowReferences.NameOf(row.Values))
                    .Select(row => new WantedParent(key, row.Values!, row.Cause)));
            }
        }

        return wanted;
    }
}
