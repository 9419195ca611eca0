using System.Globalization;
using OrleansGeo.Cli.Moving.Source;

namespace OrleansGeo.Cli.Moving.Checking;

/// <summary>The use of a table, from the source's catalog and statistics.</summary>
/// <param name="Reads">Its scans, since the statistics were reset.</param>
/// <param name="Changes">Its updated and deleted rows in that time.</param>
/// <param name="Rows">Its estimated rows.</param>
/// <param name="HasUuidKey">True if its only unique key is a UUID.</param>
/// <param name="RegionColumn">A text column without nulls whose common values are all names of regions; or null.</param>
/// <param name="PlaceColumn">A column whose name suggests a place; or null.</param>
internal sealed record TableUse(long Reads, long Changes, long Rows, bool HasUuidKey, string? RegionColumn, string? PlaceColumn);

/// <summary>Proposes a locality for each table, as the lines of a <see cref="LocalityFile"/>.</summary>
internal static class LocalityProposal
{
    private const int GlobalRowsMax = 100_000;
    private const int GlobalReadsPerWriteMin = 100;

    /// <summary>Returns the lines of the file.</summary>
    public static async Task<ImmutableArray<string>> MakeAsync(DatabaseConnection source, MoveCheck check)
    {
        var uses = (await source.QueryAsync(QueryOf(check.Regions))).ToDictionary(
            static row => row[0]!,
            static row => new TableUse(Number(row[1]), Number(row[2]), Number(row[3]), row[4] == "t", row[5], row[6]),
            StringComparer.Ordinal);
        var width = check.Plan!.Tables.Select(static table => table.Name.Length).DefaultIfEmpty().Max();
        return
        [
            $"-- The locality of each table. The regions are {string.Join(", ", check.Regions)}; the first is the primary one.",
            "--   REGIONAL [IN \"region\"]       all rows are at home in one region, by default the primary one",
            "--   GLOBAL                       every region reads without a round trip, and writes are slower",
            "--   REGIONAL BY ROW              a new row is at home where it is inserted; the moved ones in the region of the called node",
            "--   REGIONAL BY ROW AS column    a text column has the name of the region of each row",
            $"--   REGIONAL BY ROW AS CASE WHEN country IN ('de', 'fr') THEN '{check.Regions[^1]}' ELSE '{check.Regions[0]}' END",
            .. from table in check.Plan.Tables
               let choice = Choose(uses[table.Name], check.Regions.Length)
               select $"{table.Name.PadRight(width)}  {choice.Locality,-15}  -- {choice.Reason}",
        ];
    }

    /// <summary>Chooses a locality. In doubt it is regional, which behaves most like PostgreSQL.</summary>
    public static (string Locality, string Reason) Choose(TableUse use, int regions) => use switch
    {
        _ when regions == 1 => ("REGIONAL", "the database has one region"),
        { RegionColumn: { } column } => ($"REGIONAL BY ROW AS {column}", "its values are names of regions"),
        { Rows: > 0 and <= GlobalRowsMax } when use.Reads >= GlobalReadsPerWriteMin * (use.Changes + 1) && use.Reads >= use.Rows * 10 =>
            ("GLOBAL", string.Create(CultureInfo.InvariantCulture, $"{use.Rows:N0} rows, {use.Reads:N0} reads, {use.Changes:N0} changes")),
        { PlaceColumn: { } column } => ("REGIONAL", $"to keep its rows near their users, write REGIONAL BY ROW AS CASE over {column}"),
        { HasUuidKey: true } => ("REGIONAL BY ROW", "its only unique key is a UUID, so its rows need no common order or counter"),
        { Reads: 0 } => ("REGIONAL", "the statistics show no reads"),
        _ => ("REGIONAL", "it is too large or too rarely read to be global, and has no column for places"),
    };

    private static long Number(string? text) => long.Parse(text ?? "0", CultureInfo.InvariantCulture);

    private static string QueryOf(ImmutableArray<string> regions) => $"""
        SELECT relid::regclass, seq_scan + coalesce(idx_scan, 0), n_tup_upd + n_tup_del, n_live_tup,
            (SELECT bool_and(indisprimary AND indnkeyatts = 1 AND atttypid = 'uuid'::regtype)
                FROM pg_index LEFT JOIN pg_attribute ON attrelid = indrelid AND attnum = indkey[0] WHERE indrelid = relid AND indisunique),
            (SELECT min(quote_ident(a.attname)) FROM pg_attribute a
                JOIN pg_stats s ON s.schemaname = t.schemaname AND s.tablename = t.relname AND s.attname = a.attname
                WHERE attrelid = relid AND attnotnull AND atttypid = 'text'::regtype AND CASE WHEN histogram_bounds IS NULL
                    THEN most_common_vals::text::text[] <@ ARRAY[{SqlText.Literals(regions)}] END),
            (SELECT min(quote_ident(attname)) FROM pg_attribute
                WHERE attrelid = relid AND NOT attisdropped AND attname ~* '(^|_)(region|country|continent|city)(_?(id|code))?$')
        FROM pg_stat_user_tables t
        """;
}
