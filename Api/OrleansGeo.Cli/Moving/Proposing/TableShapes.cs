using System.Globalization;
using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Cli.Moving.Proposing;

/// <summary>Reads a <see cref="TableShape"/> for each table from the source's catalog. Each query begins with the table.</summary>
internal static class TableShapes
{
    // The target stores all integers alike, and so it does strings. It refuses keys whose different values can be equal.
    private const string ColumnQuery = $"""
        SELECT c.oid::regclass, attname, quote_ident(attname), NOT attnotnull,
            CASE WHEN attgenerated <> '' OR NOT coalesce(collisdeterministic, true) OR b.typname = 'citext' THEN NULL
                WHEN b.typname IN ('int2', 'int4', 'int8') THEN 'integer' WHEN b.typname IN ('text', 'varchar') THEN 'text'
                WHEN b.typtype = 'e' OR b.typname IN ('uuid', 'bpchar', 'numeric', 'bytea', 'date', 'timestamp', 'timestamptz')
                    THEN b.oid::regtype::text END
        FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
        JOIN pg_attribute ON attrelid = c.oid AND attnum > 0 AND NOT attisdropped LEFT JOIN pg_collation o ON o.oid = attcollation
        JOIN pg_type t ON t.oid = atttypid JOIN pg_type b ON b.oid = CASE t.typtype WHEN 'd' THEN t.typbasetype ELSE t.oid END
        WHERE relkind = 'r' AND {SourceTable.UserSchema} ORDER BY attnum
        """;

    private const string IndexQuery = """
        SELECT indrelid::regclass, relname, coalesce(quote_ident(attname), ''), indisunique, indisprimary AND indimmediate
        FROM pg_index JOIN pg_class c ON c.oid = indexrelid CROSS JOIN generate_series(0, indnkeyatts - 1) k
        LEFT JOIN pg_attribute ON attrelid = indrelid AND attnum = indkey[k]
        WHERE indisvalid AND indpred IS NULL ORDER BY relname, k
        """;

    private const string ForeignKeyQuery = """
        SELECT conrelid::regclass, conname, quote_ident(a.attname), confrelid::regclass, quote_ident(p.attname), confdeltype = 'c'
        FROM pg_constraint CROSS JOIN generate_subscripts(conkey, 1) k
        JOIN pg_attribute a ON a.attrelid = conrelid AND a.attnum = conkey[k]
        JOIN pg_attribute p ON p.attrelid = confrelid AND p.attnum = confkey[k]
        WHERE contype = 'f' ORDER BY conname, k
        """;

    /// <summary>Returns the tables of a plan, in its order.</summary>
    public static async Task<ImmutableArray<TableShape>> ReadAsync(DatabaseConnection source, MovePlan plan, ImmutableArray<string> regions)
    {
        var (columns, indexes) = (await ReadAsync(source, ColumnQuery), await ReadAsync(source, IndexQuery));
        var (keys, uses) = (await ReadAsync(source, ForeignKeyQuery), await ReadAsync(source, UseQueryOf(regions)));
        var behind = plan.ListLeftBehind().ToHashSet(StringComparer.Ordinal);
        return [.. plan.Tables.Select(ShapeOf)];

        TableShape ShapeOf(SourceTable table)
        {
            var name = SqlWord.Split(table.Name);
            var kept = indexes[table.Name].Where(row => !behind.Contains($"constraint {table.Schema}.{table.Table} {row[1]}")).ToList();
            ImmutableArray<ColumnShape> moved =
            [
                .. columns[table.Name].Where(row => table.Columns.Any(column => column.Name == row[1]))
                    .Select(static row => new ColumnShape(row[2]!, row[4], row[3] == "t")),
            ];
            return new(
                name[0].Text, name[^1].Text, moved, Field(kept.Where(static row => row[4] == "t"), 2),
                [.. ByName(kept).Select(static rows => (Field(rows, 2), rows[0][3] == "t"))],
                [.. ByName(keys[table.Name]).Select(ForeignKeyOf)],
                uses[table.Name].Select(row => UseOf(row, moved)).FirstOrDefault(new TableUse()));
        }
    }

    private static async Task<ILookup<string, string?[]>> ReadAsync(DatabaseConnection source, string query) =>
        (await source.QueryAsync(query)).ToLookup(static row => row[0]!, StringComparer.Ordinal);

    private static IEnumerable<string?[][]> ByName(IEnumerable<string?[]> rows) =>
        rows.GroupBy(static row => row[1], StringComparer.Ordinal).Select(static same => same.ToArray());

    private static ImmutableArray<string> Field(IEnumerable<string?[]> rows, int position) => [.. rows.Select(row => row[position]!)];

    private static ForeignKeyShape ForeignKeyOf(string?[][] rows) => new(Field(rows, 2), rows[0][3]!, Field(rows, 4), rows[0][5] == "t");

    private static TableUse UseOf(string?[] row, ImmutableArray<ColumnShape> moved) => new(
        Number(row[1]), Number(row[2]), Number(row[3]), row[4] == "t", moved.Any(column => column.Name == row[5]) ? row[5] : null);

    private static long Number(string? text) => long.Parse(text ?? "0", CultureInfo.InvariantCulture);

    // The target refuses a region column that a check, a generated column or an index expression reads. FOLLOWS refuses one in a key.
    private static string UseQueryOf(ImmutableArray<string> regions) => $"""
        SELECT relid::regclass, seq_scan + coalesce(idx_scan, 0), n_tup_upd + n_tup_del, greatest(n_live_tup, reltuples::bigint),
            (SELECT bool_and(indisprimary AND indnkeyatts = 1 AND atttypid = 'uuid'::regtype)
                FROM pg_index LEFT JOIN pg_attribute ON attrelid = indrelid AND attnum = indkey[0] WHERE indrelid = relid AND indisunique),
            (SELECT min(quote_ident(a.attname)) FROM pg_attribute a
                JOIN pg_stats s ON s.schemaname = t.schemaname AND s.tablename = t.relname AND s.attname = a.attname
                WHERE attrelid = relid AND attnotnull AND attgenerated = '' AND atttypid = 'text'::regtype
                    AND CASE WHEN histogram_bounds IS NULL THEN most_common_vals::text::text[] <@ ARRAY[{SqlText.Literals(regions)}] END
                    AND NOT EXISTS (SELECT FROM pg_constraint WHERE conrelid = relid AND contype = 'c' AND attnum = ANY (conkey))
                    AND NOT EXISTS (SELECT FROM pg_depend WHERE refobjid = relid AND refobjsubid = attnum AND (
                        (classid = 'pg_attrdef'::regclass AND deptype = 'n') OR (classid = 'pg_class'::regclass AND objid = relid)
                        OR objid IN (SELECT indexrelid FROM pg_index WHERE indexprs IS NOT NULL OR indpred IS NOT NULL))))
        FROM pg_stat_user_tables t JOIN pg_class c ON c.oid = relid
        """;
}
