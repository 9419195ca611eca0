using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Cli.Moving.Rows;

/// <summary>
/// The net effect of many changes of one table: rows to delete, and then rows to insert. So a batch costs two statements for each table,
/// and a row that is changed often is written once. No unique value exists twice in between.
/// </summary>
internal abstract class TableChanges
{
    private const int ConditionRowsMax = 1_000;
    private const int ConditionCharactersMax = 200_000;

    /// <summary>Creates the changes of a table.</summary>
    public static TableChanges Of(SourceTable table) => table.Key.IsEmpty ? new KeylessChanges(table) : new KeyedChanges(table);

    /// <summary>Adds the next change.</summary>
    public abstract void Add(Change.Row change);

    /// <summary>Deletes the rows that are changed or gone, in the open transaction of a connection. Returns the lines to insert.</summary>
    public abstract Task<IEnumerable<string>> DeleteAsync(DatabaseConnection target);

    /// <summary>Returns conditions that together name some keys, given as lines. Each fits into a statement.</summary>
    public static IEnumerable<string> ConditionsOf(ImmutableArray<SourceColumn> columns, IEnumerable<string> keys)
    {
        var (values, characters) = (new List<string>(), 0);
        foreach (var key in keys)
        {
            var fields = CopyLine.Split(key);
            values.Add(fields is [var only]
                ? SqlText.Literal(only!)
                : $"({string.Join(", ", fields.Zip(columns, static (field, column) => $"{SqlText.Literal(field!)}::{column.Type}"))})");
            characters += values[^1].Length;
            if (values.Count == ConditionRowsMax || characters > ConditionCharactersMax)
            {
                yield return Condition();
                (values, characters) = ([], 0);
            }
        }

        if (values.Count > 0)
        {
            yield return Condition();
        }

        // VALUES finds each key of several columns. A plain list would search all combinations of their values.
        string Condition() => $"({SqlText.Names(columns.Select(static column => column.Name))}) "
            + $"IN ({(columns.Length > 1 ? "VALUES " : "")}{string.Join(", ", values)})";
    }
}

/// <summary>The changes of a table with a key.</summary>
internal sealed class KeyedChanges(SourceTable table) : TableChanges
{
    private readonly int[] _key = [.. table.Naming.Select(name => table.Stored.IndexOf(name, StringComparer.Ordinal))];
    private readonly HashSet<string> _deleted = new(StringComparer.Ordinal);

    // The origin is the key of the stored row that has the values which no change has sent.
    private readonly Dictionary<string, (string?[] Values, string? Origin)> _inserted = new(StringComparer.Ordinal);

    private IEnumerable<(string?[] Values, string? Origin)> Incomplete =>
        _inserted.Values.Where(static row => row.Values.Contains(Change.Unchanged, StringComparer.Ordinal));

    public override void Add(Change.Row change)
    {
        var origin = change.Old is null ? null : KeyOf(change.Old);
        if (origin is not null && _inserted.Remove(origin, out var earlier))
        {
            origin = earlier.Origin;
            Change.Fill(change.New ?? [], earlier.Values);
        }
        else if (origin is not null)
        {
            _deleted.Add(origin);
        }

        if (change.New is { } row)
        {
            if (!_inserted.TryAdd(KeyOf(row), (row, origin)))
            {
                throw new TablesDifferException([table], $"{table.Name} has got the row {CopyLine.Show(table, row)} twice");
            }
        }
    }

    /// <summary>Forgets the changes of the keys in ranges that are not copied yet. The copy will read these rows as they are now.</summary>
    public async Task SkipAsync(IEnumerable<KeyRange> ranges, DatabaseConnection source)
    {
        var skipped = await KeyRanges.FindKeysAsync(source, table, ranges, _deleted.Union(_inserted.Keys, StringComparer.Ordinal));
        foreach (var key in skipped)
        {
            _deleted.Remove(key);
            _inserted.Remove(key);
        }

        if (Incomplete.Any(row => skipped.Contains(row.Origin!)))
        {
            throw new TablesDifferException([table], $"{table.Name} has moved a row with large values to a key that was copied already")
            {
                IsExplained = true,
            };
        }
    }

    public override async Task<IEnumerable<string>> DeleteAsync(DatabaseConnection target)
    {
        await ReadUnchangedAsync(target);
        var deleted = 0;
        foreach (var condition in ConditionsOf(table.Key, _deleted))
        {
            deleted += await target.ExecuteAsync($"DELETE FROM {table.Sql} WHERE {condition}");
        }

        if (deleted != _deleted.Count)
        {
            throw MoveFailures.LacksChangedRow(table);
        }

        return _inserted.Values.Select(static row => CopyLine.Of(row.Values));
    }

    private async Task ReadUnchangedAsync(DatabaseConnection target)
    {
        var incomplete = Incomplete.ToDictionary(static row => row.Origin!, static row => row.Values, StringComparer.Ordinal);
        foreach (var condition in ConditionsOf(table.Key, incomplete.Keys))
        {
            await foreach (var line in target.ReadLinesAsync($"SELECT {SqlText.Names(table.Stored)} FROM {table.Sql} WHERE {condition}"))
            {
                var stored = CopyLine.Split(line);
                Change.Fill(incomplete.GetValueOrDefault(KeyOf(stored)) ?? [], stored);
            }
        }

        if (incomplete.FirstOrDefault(static row => row.Value.Contains(Change.Unchanged, StringComparer.Ordinal)).Key is { } missing)
        {
            throw new TablesDifferException([table], $"{table.Name} lacks the values of the row {CopyLine.ShowKey(table, missing)}");
        }
    }

    private string KeyOf(string?[] row) => CopyLine.Of(_key.Select(column => row[column]));
}

/// <summary>The changes of a table without a key. Each names its row by all values, and equal rows can stand for each other.</summary>
internal sealed class KeylessChanges(SourceTable table) : TableChanges
{
    // For each line, how many more such rows the table gets; negative if it loses some.
    private readonly Dictionary<string, int> _counts = new(StringComparer.Ordinal);

    public override void Add(Change.Row change)
    {
        Count(change.Old, -1);
        Count(change.New, 1);
    }

    public override async Task<IEnumerable<string>> DeleteAsync(DatabaseConnection target)
    {
        if (_counts.Values.Any(static count => count < 0))
        {
            await DeleteLostAsync(target);
        }

        return _counts.SelectMany(static pair => Enumerable.Repeat(pair.Key, pair.Value));
    }

    // One scan finds all rows. It compares texts, because SQL would take 1.0 for 1.00.
    private async Task DeleteLostAsync(DatabaseConnection target)
    {
        var rowId = Enumerable.Range(0, int.MaxValue).Select(static number => number == 0 ? "rowid" : $"rowid{number}")
            .First(name => table.Columns.All(column => column.Name != name));
        var found = new List<string>();
        await foreach (var line in target.ReadLinesAsync($"SELECT {rowId}, {SqlText.Names(table.Stored)} FROM {table.Sql}"))
        {
            if (CopyLine.Encoding.GetString(line).Split('\t', 2) is [var id, var row] && _counts.GetValueOrDefault(row) < 0)
            {
                _counts[row]++;
                found.Add(id);
            }
        }

        if (_counts.Values.Any(static count => count < 0))
        {
            throw MoveFailures.LacksChangedRow(table);
        }

        foreach (var condition in ConditionsOf([new(rowId, "uuid", Collation: null, Generation: null, KeyPosition: 0)], found))
        {
            await target.ExecuteAsync($"DELETE FROM {table.Sql} WHERE {condition}");
        }
    }

    private void Count(string?[]? row, int change)
    {
        if (row is not null)
        {
            var line = CopyLine.Of(row);
            _counts[line] = _counts.GetValueOrDefault(line) + change;
        }
    }
}
