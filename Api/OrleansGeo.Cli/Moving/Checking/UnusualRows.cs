using OrleansGeo.Cli.Moving.Rows;
using OrleansGeo.Cli.Moving.Source;

namespace OrleansGeo.Cli.Moving.Checking;

/// <summary>
/// Tries the rows of the source on the target. To spare most of them that way, it leaves out the rows that are known to be ordinary: those
/// with short values of a few simple types, in a table without checks or expressions. Every other row is tried.
/// </summary>
internal static class UnusualRows
{
    private const int IndexedBytesMax = 400;
    private const int RowBytesMax = 100_000;

    private const string Query = $"""
        SELECT c.oid::regclass, attname,
            CASE WHEN t.typtype = 'e' THEN 'enum' WHEN typnamespace = 'pg_catalog'::regnamespace THEN typname END,
            EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND attnum = ANY (indkey)),
            attgenerated <> '' OR relchecks > 0
                OR EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND (indexprs IS NOT NULL OR indpred IS NOT NULL))
        FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
        JOIN pg_attribute ON attrelid = c.oid AND attnum > 0 AND NOT attisdropped JOIN pg_type t ON t.oid = atttypid
        WHERE relkind = 'r' AND {SourceTable.UserSchema}
        """;

    /// <summary>Returns a finding for the first rows of each table that cannot be stored.</summary>
    /// <param name="move">The move.</param>
    /// <param name="tables">The tables.</param>
    /// <param name="source">A connection to the source.</param>
    /// <param name="target">A connection whose open transaction has the empty tables, without foreign keys and triggers.</param>
    public static async Task<ImmutableArray<Finding>> TryAsync(
        Move move, ImmutableArray<SourceTable> tables, DatabaseConnection source, DatabaseConnection target)
    {
        var columns = (await source.QueryAsync(Query)).ToLookup(
            static row => row[0]!, static row => new Column(row[1]!, row[2], row[3] == "t", row[4] == "t"), StringComparer.Ordinal);
        var findings = new List<Finding>();
        foreach (var (number, table) in tables.Index())
        {
            var moved = columns[table.Name].Where(column => table.Columns.Any(one => one.Name == column.Name)).ToList();
            var hasRule = moved.Exists(static column => column.HasRule) || move.Localities?.Of(table) is { HasRule: true };
            if ((hasRule ? "true" : ConditionOf(moved, isUnicode: move.Source.Encoding == "UTF8")) is not [_, ..] condition)
            {
                continue;
            }

            move.Progress.Show($"Checking the rows: {number} of {tables.Length} tables");
            await using var reading = await move.Source.OpenAsync(source.Cancellation);
            var lines = reading.ReadLinesAsync($"SELECT {SqlText.Names(table.Fields)} FROM ONLY {table.Sql} WHERE {condition}");
            findings.AddRange((await new RowTrial(target, table, table.Fields).RunAsync(lines, move.Time)).Select(static row => new Finding(
                FindingKind.Prevents, row.Subject, row.Reason,
                "change the values on the source, or name the table, its column or its constraint with --leave-out")));
        }

        return [.. findings];
    }

    // The condition is empty if all rows are ordinary.
    private static string ConditionOf(List<Column> columns, bool isUnicode)
    {
        var strings = columns.FindAll(column => column.Type == "bytea" || (isUnicode && column.Type is "text" or "varchar" or "bpchar"));
        string?[] conditions =
        [
            .. columns.Except(strings).Select(static column => column.Type switch
            {
                "bool" or "int2" or "int4" or "int8" or "float4" or "float8" or "uuid" or "enum" => null,
                "date" or "timestamp" or "timestamptz" => $"{column.Sql} NOT BETWEEN '0002-01-01' AND '9998-12-31'",
                "numeric" => $"length({column.Sql}::text) > 28",
                _ => $"num_nonnulls({column.Sql}) > 0",
            }),
            Exceeds(strings.FindAll(static column => column.IsIndexed), IndexedBytesMax),
            Exceeds(strings, RowBytesMax),
        ];
        return string.Join(" OR ", conditions.OfType<string>());

        static string? Exceeds(List<Column> some, int bytes) => some is []
            ? null
            : $"{string.Join(" + ", some.Select(static column => $"coalesce(octet_length({column.Sql}), 0)::bigint"))} > {bytes}";
    }

    private sealed record Column(string Name, string? Type, bool IsIndexed, bool HasRule)
    {
        public string Sql => QuotedNames.Quote(Name);
    }
}
