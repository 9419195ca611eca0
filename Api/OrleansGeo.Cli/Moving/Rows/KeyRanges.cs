using System.Globalization;
using System.Text.Unicode;
using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Cli.Moving.Rows;

/// <summary>Divides a table by its key. Only the source compares keys, because the target may order strings in another way.</summary>
internal static class KeyRanges
{
    private const int SampledBytes = 2 << 20;
    private const int KeysPerQuery = 1_000;

    /// <summary>Returns some ranges of about the same size that together have all keys.</summary>
    public static async Task<ImmutableArray<KeyRange>> DivideAsync(DatabaseConnection source, SourceTable table, int count)
    {
        var key = SqlText.Names(table.Naming);
        var percent = $"least(100, 100.0 * {SampledBytes} / (1 + pg_relation_size({SqlText.Literal(table.Sql)})))";
        var sample = await source.ReadLinesAsync($"SELECT {key} FROM ONLY {table.Sql} TABLESAMPLE SYSTEM ({percent}) ORDER BY {key}")
            .Where(static line => Utf8.IsValid(line)).Select(CopyLine.Encoding.GetString).ToListAsync(CancellationToken.None);
        string?[] bounds =
        [
            null,
            .. Enumerable.Range(1, sample is [] ? 0 : count - 1).Select(part => sample[(int)((long)sample.Count * part / count)])
                .Distinct(StringComparer.Ordinal),
            null,
        ];
        return [.. bounds.Zip(bounds.Skip(1), static (after, upTo) => new KeyRange(after, upTo))];
    }

    /// <summary>Returns the condition for the rows of a range.</summary>
    public static string ConditionOf(SourceTable table, KeyRange range)
    {
        var key = $"({SqlText.Names(table.Naming)})";
        return $"{(range.After is null ? "true" : $"{key} > ({ValuesOf(table, range.After)})")}"
            + $" AND {(range.UpTo is null ? "true" : $"{key} <= ({ValuesOf(table, range.UpTo)})")}";
    }

    /// <summary>Returns those of some keys that are in one of some ranges.</summary>
    public static async Task<HashSet<string>> FindKeysAsync(
        DatabaseConnection source, SourceTable table, IEnumerable<KeyRange> ranges, IEnumerable<string> keys)
    {
        var found = new HashSet<string>(StringComparer.Ordinal);
        var condition = string.Join(" OR ", ranges.Select(range => $"({ConditionOf(table, range)})"));
        foreach (var some in keys.Chunk(KeysPerQuery))
        {
            var rows = string.Join(", ", some.Select((key, number) => $"({ValuesOf(table, key)}, {number})"));
            var answer = await source.QueryAsync($"SELECT * FROM (VALUES {rows}) given ({SqlText.Names(table.Naming)}) WHERE {condition}");
            found.UnionWith(answer.Select(row => some[int.Parse(row[^1]!, CultureInfo.InvariantCulture)]));
        }

        return found;
    }

    private static string ValuesOf(SourceTable table, string key) =>
        string.Join(", ", CopyLine.Split(key).Zip(table.Key, static (value, column) => column.Cast(SqlText.Literal(value!))));
}
