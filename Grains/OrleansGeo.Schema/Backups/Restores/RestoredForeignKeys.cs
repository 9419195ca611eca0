namespace OrleansGeo.Schema.Backups;

/// <summary>A table of a restore or copy.</summary>
/// <param name="Original">The table whose rows it gets.</param>
/// <param name="Table">Its record, with the foreign keys of the original.</param>
/// <param name="Name">The name that it gets when it is complete.</param>
internal sealed record RestoredTable(TableDescriptor Original, TableDescriptor Table, string Name);

/// <summary>
/// Makes the tables of a restore or copy refer to each other as their originals did. All show the same moment, so a valid key stays valid.
/// A key whose parent is not among them is left out: the table that has that name now may have any rows. Pure.
/// </summary>
internal static class RestoredForeignKeys
{
    /// <summary>Returns the records of the tables, and the names of the keys that are left out.</summary>
    public static (TableDescriptor[] Tables, List<string> LeftOut) Link(List<RestoredTable> tables, RegionMapping regions)
    {
        var leftOut = new List<string>();
        var linked = tables.ConvertAll(child => ForeignKeyStates.With(child.Table, KeysOf(child)));
        var referrers = ForeignKeyRecords.ReferrersIn(linked);
        return ([.. linked.Select(table => table with { Referrers = [.. referrers[table.Id]] })], leftOut);

        IEnumerable<ForeignKeySpec> KeysOf(RestoredTable child)
        {
            foreach (var key in child.Original.Spec.ForeignKeys.Where(static key => !key.IsTentative))
            {
                if (tables.Find(table => table.Original.Id == key.Link?.Parent) is not { } parent
                    || !ForeignKeyRules.Fits(key, child.Table, parent.Table))
                {
                    leftOut.Add(key.Name);
                    continue;
                }

                var isValid =
                    key.Valid && !HasOtherRegions(child, key.Link!.ColumnIds) && !HasOtherRegions(parent, key.Link.ParentColumnIds);
                yield return ForeignKeyRecords.WithNames(ForeignKeyStates.Settled(key, isValid), child.Table, parent.Table) with
                {
                    ReferencedTable = parent.Name,
                    Link = key.Link! with { Parent = parent.Table.Id },
                };
            }
        }

        // The values of a region column follow the mapping, but those of the column on the other side may not.
        bool HasOtherRegions(RestoredTable table, ImmutableArray<int> ids) => ForeignKeyRules.RegionIn(table.Table, ids) is not null
            && table.Original.Partitions.Any(partition => regions.Map(partition.Region) != partition.Region);
    }
}
