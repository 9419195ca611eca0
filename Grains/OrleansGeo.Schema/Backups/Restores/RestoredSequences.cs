namespace OrleansGeo.Schema.Backups;

/// <summary>
/// Makes the tables of a restore or copy refer to the sequences that are restored with them. A default keeps any other sequence only in
/// the database of that. A sequence that merely has the same name would hand out numbers again. Pure.
/// </summary>
internal static class RestoredSequences
{
    /// <summary>Returns the tables with their new references.</summary>
    /// <param name="tables">The tables and sequences.</param>
    /// <param name="isSameDatabase">True if they are created in the database of their originals.</param>
    public static List<RestoredTable> Link(List<RestoredTable> tables, bool isSameDatabase)
    {
        var sequences = tables.Where(static one => SequenceObjects.Is(one.Original.Spec)).ToLookup(static one => (long?)one.Original.Id);
        return tables.ConvertAll(one => one with
        {
            Table = one.Table with
            {
                Spec = one.Table.Spec with { Columns = [.. one.Table.Spec.Columns.Select(column => WithOwned(one, WithDefault(column)))] },
            },
        });

        ColumnSpec WithDefault(ColumnSpec column)
        {
            if (sequences[column.UsedSequence].FirstOrDefault() is { } sequence)
            {
                return SequenceObjects.Using(column, sequence.Table.Id, sequence.Name);
            }

            return column.UsedSequence is null || isSameDatabase ? column : column with { UsedSequence = SequenceObjects.Lost };
        }

        // Under another name, a table is a copy: it owns no sequence, and its own ones have their usual names.
        ColumnSpec WithOwned(RestoredTable table, ColumnSpec column) => table.Name == table.Original.Spec.Name
            ? column.Owning([.. column.OwnedSequences.SelectMany(id => sequences[id].Take(1)).Select(static one => one.Table.Id)])
            : column.Owning([]) with { SequenceName = null };
    }
}
