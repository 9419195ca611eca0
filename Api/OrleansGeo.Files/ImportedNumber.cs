namespace OrleansGeo.Files;

/// <summary>
/// The last number that a file has for a column with a sequence, in the direction of the sequence. An import moves the sequence past it
/// before it writes a row, so that no insert meanwhile gets a number of the file.
/// </summary>
internal readonly record struct ImportedNumber(string Column, long Value)
{
    /// <summary>The sentence for the user if the sequence was moved.</summary>
    public string Note => $"The sequence of {Column} continues after {Value}, the last of the numbers in the file.";

    /// <summary>Finds these numbers in some rows of a file. It reads them only if the file has such a column.</summary>
    public static ImportedNumber[] Find(RowFile file, IEnumerable<FileRow> rows, ImportOptions options, CancellationToken cancellation)
    {
        var columns = file.Table.Columns;
        var last = new SortedDictionary<int, long>();
        var hasNumbers = options.Mode != "increment"
            && columns.Where((one, at) => one.SequenceIncrement != 0 && file.SourceOf(at) is not null).Any();
        foreach (var (position, value) in (hasNumbers ? rows : []).SelectMany(static row => row.Values))
        {
            cancellation.ThrowIfCancellationRequested();
            if (value.Type == DatumType.Int64 && columns[position] is { SequenceIncrement: not 0 } column && Fits(column, value.AsInt64()))
            {
                var known = last.GetValueOrDefault(position, value.AsInt64());
                last[position] = column.SequenceIncrement > 0 ? Math.Max(known, value.AsInt64()) : Math.Min(known, value.AsInt64());
            }
        }

        return [.. last.Select(one => new ImportedNumber(columns[one.Key].Name, one.Value))];
    }

    // The store refuses a row with another number, which must not exhaust the sequence.
    private static bool Fits(FileColumn column, long number) =>
        column.Declared?.WholeMax is not { } max || (number >= ~max && number <= max);
}
