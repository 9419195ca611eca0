using OrleansGeo.Files.Records;
using OrleansGeo.Files.Values;

namespace OrleansGeo.Files;

/// <summary>Proposes a table for a file: a column for each name, with the type that all its values have.</summary>
internal static class TableGuess
{
    /// <summary>Reads the whole file, and returns the table. Its key is generated, given in the options, or the first choice.</summary>
    public static FileTable Make(string name, RecordSource source, bool generatesKey, ImportOptions options, CancellationToken cancellation)
    {
        var guesses = new Dictionary<int, TypeGuess>();
        foreach (var cell in source.Read().SelectMany(static record => record.Cells))
        {
            cancellation.ThrowIfCancellationRequested();
            if (!guesses.TryGetValue(cell.Field, out var guess))
            {
                guesses[cell.Field] = guess = new();
            }

            guess.Observe(cell);
        }

        var fields = source.Names.Index().Where(static one => one.Item is not ("-" or ""))
            .Select(static one => (Field: one.Index, Name: ColumnNames.Propose(one.Item, one.Index)))
            .DistinctBy(static one => one.Name).ToArray();
        if (fields.Length == 0)
        {
            throw FileRefusedException.Unreadable(1, "the file has no columns to make a table from", "no-header");
        }

        var names = new ColumnNames(new(name, [.. fields.Select(static one => new FileColumn(one.Name, DatumType.String))], []));
        ImmutableArray<int> key = generatesKey ? []
            : options.PrimaryKey.IsEmpty ? [Math.Max(0, names.Find("id"))]
            : [.. options.PrimaryKey.Select(column => Find("primaryKey", column)).Distinct()];
        var given = options.Types.ToLookup(one => Find("types", one.Name), static one => one.Type);
        var table = new FileTable(
            name, [.. fields.Select((one, at) => new FileColumn(one.Name, TypeOf(one.Field, at), !key.Contains(at)))], key);
        return generatesKey ? KeyGuess.AddGenerated(table) : table;

        DatumType TypeOf(int field, int at) => given[at].LastOrDefault(guesses.GetValueOrDefault(field, new()).TypeFor(key.Contains(at)));

        int Find(string option, string column) => names.FindProposed(column, source.Names.IndexOf(column)) is >= 0 and var at
            ? at
            : throw options.Wrong(option, $"the file has the columns {string.Join(", ", fields.Select(static one => one.Name))}");
    }

    /// <summary>
    /// Returns the table with int64 for decimal columns that have only whole numbers; null if there are none. Whether 1,200 is a whole
    /// number is known only after the decimal mark is settled.
    /// </summary>
    public static FileTable? Narrow(RowFile file, ImportOptions options, CancellationToken cancellation)
    {
        var (table, names) = (file.Table, new ColumnNames(file.Table));
        var whole = Enumerable.Range(0, table.Columns.Length).Where(at => table.Columns[at].Type == DatumType.Decimal)
            .Where(at => !options.Types.Any(one => names.Find(one.Name) == at || one.Name == file.SourceOf(at))).ToHashSet();
        foreach (var (at, value) in file.Read().TakeWhile(_ => whole.Count > 0).SelectMany(static row => row.Values))
        {
            cancellation.ThrowIfCancellationRequested();
            if (value.Type == DatumType.Decimal && value.AsDecimal() is not ({ Scale: 0 } and >= long.MinValue and <= long.MaxValue))
            {
                whole.Remove(at);
            }
        }

        return whole.Count == 0 ? null : table with
        {
            Columns = [.. table.Columns.Select((column, at) => whole.Contains(at) ? column with { Type = DatumType.Int64 } : column)],
        };
    }
}
