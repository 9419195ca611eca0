namespace OrleansGeo.Schema.Operations;

/// <summary>A row that a build has read, with the entry that it needs. Pure.</summary>
/// <param name="Row">The stored row.</param>
/// <param name="Entry">Its entry, unless there is a failure.</param>
/// <param name="Failure">The error of an expression of the index for this row, or null.</param>
internal readonly record struct RowEntry(FoundValue Row, IndexEntry Entry, RowViolation? Failure)
{
    /// <summary>Computes the entries of some rows. It leaves out the rows that the index does not have.</summary>
    public static List<RowEntry> Of(RowIndex index, IEnumerable<FoundValue> rows)
    {
        var found = new List<RowEntry>();
        foreach (var row in rows)
        {
            if (index.TryNewEntry(row, out var entry) is var failure && (failure is not null || entry is not null))
            {
                found.Add(new(row, entry.GetValueOrDefault(), failure));
            }
        }

        return found;
    }
}
