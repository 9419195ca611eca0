using System.Text.RegularExpressions;
using OrleansGeo.Cli.Moving.Source;

namespace OrleansGeo.Cli.Moving.Rows;

/// <summary>
/// Reads the rows of the stream back from the target, because no later comparison covers them. The target may shorten a number, or compute
/// a generated column in another way. The stream lacks generated columns, so the source computes them again.
/// </summary>
internal static partial class ChangedRows
{
    private const int RowsPerQuery = 500;

    // The target stores each value of these types unchanged, or refuses it.
    [GeneratedRegex(
        @"^(boolean|smallint|integer|bigint|real|double precision|uuid|text|bytea|date|(character|timestamp).*(?<!\]))$",
        RegexOptions.ExplicitCapture, 1_000)]
    private static partial Regex ExactType { get; }

    [GeneratedRegex("[0-9.]{100}", RegexOptions.None, 1_000)]
    private static partial Regex LongNumber { get; }

    /// <summary>Returns false if the target's open transaction may have other values than the source for some inserted lines.</summary>
    public static async Task<bool> AreStoredAsync(
        SourceTable table, List<byte[]> lines, DatabaseConnection source, DatabaseConnection target)
    {
        var hasGenerated = table.Stored.Length < table.Columns.Length;
        if (!hasGenerated && table.Columns.All(static column => ExactType.IsMatch(column.Type)))
        {
            return true;
        }

        // Without a key, only a scan could find the rows.
        var expected = lines.Select(CopyLine.Encoding.GetString).ToList();
        if (table.Key.IsEmpty)
        {
            return !hasGenerated && !expected.Exists(LongNumber.IsMatch);
        }

        var rows = expected.ConvertAll(CopyLine.Split);
        var found = await ReadAsync(target, TableChanges.ConditionsOf(table.Key, rows.Select(table.KeyOf))
            .Select(condition => $"SELECT {SqlText.Names(table.Fields)} FROM {table.Sql} WHERE {condition}"));
        if (hasGenerated)
        {
            expected = [.. await ReadAsync(source, rows.Chunk(RowsPerQuery).Select(some => Computation(table, some)))];
        }

        return found.SetEquals(expected);
    }

    private static string Computation(SourceTable table, string?[][] rows)
    {
        var stored = table.Columns.RemoveAll(static column => column.IsGenerated);
        var generated = table.Columns.Where(static column => column.IsGenerated).Select(static column => column.Cast(column.Generation!));
        var values = rows
            .Select(row => row.Zip(stored, static (value, column) => column.Cast(value is null ? "NULL" : SqlText.Literal(value))))
            .Select(static row => $"({string.Join(", ", row)})");
        return $"SELECT *, {string.Join(", ", generated)} FROM (VALUES {string.Join(", ", values)}) given ({SqlText.Names(table.Stored)})";
    }

    private static async Task<HashSet<string>> ReadAsync(DatabaseConnection side, IEnumerable<string> queries)
    {
        var lines = new HashSet<string>(StringComparer.Ordinal);
        foreach (var query in queries)
        {
            lines.UnionWith(await side.ReadLinesAsync(query).Select(CopyLine.Encoding.GetString).ToListAsync(side.Cancellation));
        }

        return lines;
    }
}
