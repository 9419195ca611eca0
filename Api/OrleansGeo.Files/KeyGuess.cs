namespace OrleansGeo.Files;

/// <summary>Proposes another key for a new table whose first choice is not unique in the file.</summary>
internal static class KeyGuess
{
    // Together they keep a key below its limit of 4 KiB.
    private const int ColumnsMax = 4;
    public const int CharsMax = 256;

    // Most keys that repeat do so early, which saves reading the whole file.
    private const int SampleRows = 10_000;

    /// <summary>Returns the table with further key columns, in the order of the file, that make the key unique; null if none do.</summary>
    public static FileTable? Extend(RowFile file, ImportOptions options, CancellationToken cancellation)
    {
        var (table, key) = (file.Table, file.Table.Key);
        foreach (var position in FindCandidates(file, cancellation).Take(ColumnsMax - key.Length))
        {
            key = key.Add(position);
            if (IsUnique(file.Read().Take(SampleRows)) && IsUnique(file.Read()))
            {
                return table with
                {
                    Columns = [.. table.Columns.Select((column, at) => column with { IsNullable = !key.Contains(at) })],
                    Key = key,
                };
            }
        }

        return null;

        bool IsUnique(IEnumerable<FileRow> rows) => RepeatedKeys.Find(rows, key, options, cancellation).Count == 0;
    }

    /// <summary>Returns a table that has no key with a first column of generated UUIDs as its key.</summary>
    public static FileTable AddGenerated(FileTable table)
    {
        var (names, name) = (new ColumnNames(table), "id");
        while (names.Find(name) >= 0)
        {
            name = $"row_{name}";
        }

        return new(table.Name, [new(name, DatumType.Uuid, IsNullable: false, HasDefault: true), .. table.Columns], [0]);
    }

    // Fractions and documents describe a row rather than identify it. A key column needs a short value in every row.
    private static IEnumerable<int> FindCandidates(RowFile file, CancellationToken cancellation)
    {
        var (table, rows) = (file.Table, 0L);
        var usable = new long[table.Columns.Length];
        foreach (var row in file.Read().Where(static row => row.Error is null))
        {
            cancellation.ThrowIfCancellationRequested();
            rows++;
            foreach (var (position, value) in row.Values)
            {
                usable[position] += value.Type switch
                {
                    DatumType.None or DatumType.Float64 or DatumType.Decimal or DatumType.Json or DatumType.Bytes => 0,
                    DatumType.String when value.AsString().Length > CharsMax => 0,
                    _ => 1,
                };
            }
        }

        return Enumerable.Range(0, usable.Length).Where(at => usable[at] == rows && !table.Key.Contains(at));
    }
}
