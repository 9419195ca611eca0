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
        var found = new SortedDictionary<int, (long Min, long Max)>();
        var hasNumbers = options.Mode != "increment" && columns.Where((one, at) => IsNumbered(one) && file.SourceOf(at) is not null).Any();
        foreach (var (position, value) in (hasNumbers ? rows : []).SelectMany(static row => row.Values))
        {
            cancellation.ThrowIfCancellationRequested();
            if (value.Type == DatumType.Int64 && IsNumbered(columns[position]) && Fits(columns[position], value.AsInt64()))
            {
                var (min, max) = found.GetValueOrDefault(position, (long.MaxValue, long.MinValue));
                found[position] = (Math.Min(min, value.AsInt64()), Math.Max(max, value.AsInt64()));
            }
        }

        return [.. found.SelectMany(one => LastOf(columns[one.Key], one.Value.Min, one.Value.Max))];
    }

    private static bool IsNumbered(FileColumn column) => column.SequenceIncrement != 0 || column.MayOwnSequence;

    // A sequence never moves back. So if its direction is not known, it is moved past both ends.
    private static IEnumerable<ImportedNumber> LastOf(FileColumn column, long min, long max)
    {
        long[] ends = column.SequenceIncrement switch { > 0 => [max], < 0 => [min], _ => [max, min] };
        return ends.Distinct().Select(end => new ImportedNumber(column.Name, end));
    }

    // The store refuses a row with another number, which must not exhaust the sequence.
    private static bool Fits(FileColumn column, long number) =>
        column.Declared?.WholeMax is not { } max || (number >= ~max && number <= max);
}
