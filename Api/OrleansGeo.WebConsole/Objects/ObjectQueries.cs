using OrleansGeo.Primitives;
using OrleansGeo.WebConsole.Parts;

namespace OrleansGeo.WebConsole.Objects;

/// <summary>
/// Reads the objects of a database from <c>pg_catalog</c>. These queries count among the statements of the database, so no page that
/// refreshes itself runs them.
/// </summary>
internal static class ObjectQueries
{
    private const int SummaryCharsMax = 200;

    // A definition is given in full, or else it is the body, which follows CREATE, the keyword and the name.
    private const string Objects = """
        (SELECT o.kind, n.nspname::text AS schema, o.name::text AS name, o.on_table::text AS on_table, coalesce(o.body, '') AS summary,
            coalesce(o.definition, format('CREATE %s %I.%I %s', o.keyword, n.nspname, o.name, o.body)) AS definition
        FROM (
            SELECT 'schema', oid, nspname, '', NULL::text, NULL::text, format('CREATE SCHEMA %I', nspname) FROM pg_catalog.pg_namespace
            UNION ALL
            SELECT 'view', relnamespace, relname, '', 'VIEW', 'AS' || chr(10) || pg_get_viewdef(oid), NULL
            FROM pg_catalog.pg_class WHERE relkind = 'v'
            UNION ALL
            SELECT 'sequence', relnamespace, relname, '', 'SEQUENCE',
                format('AS %s START %s INCREMENT %s MINVALUE %s MAXVALUE %s%s', format_type(seqtypid, NULL), seqstart, seqincrement, seqmin,
                    seqmax, CASE WHEN seqcycle THEN ' CYCLE' ELSE '' END), NULL
            FROM pg_catalog.pg_sequence JOIN pg_catalog.pg_class c ON c.oid = seqrelid
            UNION ALL
            SELECT 'enum', typnamespace, typname, '', 'TYPE', format('AS ENUM (%s)', (
                SELECT string_agg(quote_literal(enumlabel::text), ', ' ORDER BY enumsortorder) FROM pg_catalog.pg_enum
                WHERE enumtypid = t.oid)), NULL
            FROM pg_catalog.pg_type t WHERE typtype = 'e'
            UNION ALL
            SELECT 'domain', typnamespace, typname, '', 'DOMAIN', concat_ws(' ', 'AS', format_type(typbasetype, typtypmod),
                CASE WHEN typnotnull THEN 'NOT NULL' END, 'DEFAULT ' || typdefault, (
                SELECT string_agg(format('CONSTRAINT %I %s', conname, pg_get_constraintdef(k.oid)), ' ' ORDER BY conname)
                FROM pg_catalog.pg_constraint k WHERE contypid = t.oid)), NULL
            FROM pg_catalog.pg_type t WHERE typtype = 'd'
            UNION ALL
            SELECT CASE prokind WHEN 'p' THEN 'procedure' ELSE 'function' END, pronamespace, proname, '', NULL,
                concat('(', pg_get_function_arguments(oid), ')', ' RETURNS ' || pg_get_function_result(oid)), pg_get_functiondef(oid)
            FROM pg_catalog.pg_proc WHERE prokind <> 'a'
            UNION ALL
            SELECT 'aggregate', pronamespace, proname, '', 'AGGREGATE', format('(%s) (%s)', pg_get_function_arguments(p.oid),
                concat_ws(', ', 'SFUNC = ' || aggtransfn::text, 'STYPE = ' || format_type(aggtranstype, NULL),
                    'FINALFUNC = ' || nullif(aggfinalfn::text, '-'), 'INITCOND = ' || quote_literal(agginitval))), NULL
            FROM pg_catalog.pg_aggregate JOIN pg_catalog.pg_proc p ON p.oid = aggfnoid::oid
            UNION ALL
            SELECT 'trigger', relnamespace, tgname, relname::text, NULL,
                CASE tgenabled WHEN 'D' THEN 'disabled: ' ELSE '' END || pg_get_triggerdef(g.oid),
                pg_get_triggerdef(g.oid) || CASE tgenabled WHEN 'D'
                    THEN format(';%sALTER TABLE %s DISABLE TRIGGER %I', chr(10), tgrelid::regclass, tgname) ELSE '' END
            FROM pg_catalog.pg_trigger g JOIN pg_catalog.pg_class c ON c.oid = tgrelid WHERE NOT tgisinternal
        ) o (kind, namespace, name, on_table, keyword, body, definition) JOIN pg_catalog.pg_namespace n ON n.oid = o.namespace
        WHERE n.nspname <> 'information_schema' AND NOT starts_with(n.nspname::text, 'pg_')) objects
        """;

    /// <summary>Lists all objects with their summaries, by schema, kind and name.</summary>
    public static Task<GeoResult<SqlObject[]>> ListAsync(IGeoStore store, string database, CancellationToken cancellation) => QueryAsync(
        store, database, $"SELECT kind, schema, name, on_table, left(summary, 1000), '' FROM {Objects} ORDER BY 2, 1, 3, 4, 5", [],
        cancellation);

    /// <summary>Returns an object with its definition. A function has an entry for each overload.</summary>
    public static Task<GeoResult<SqlObject[]>> DefineAsync(PageContext page, string database, SqlObject named) => QueryAsync(
        page.Source.Store, database,
        $"SELECT * FROM {Objects} WHERE kind = $1 AND schema = $2 AND name = $3 AND on_table = $4 ORDER BY 5",
        [named.Kind, named.Schema, named.Name, named.Table], page.Cancellation);

    /// <summary>Returns the triggers of a table with their definitions, in the order in which they fire.</summary>
    public static Task<GeoResult<SqlObject[]>> TriggersAsync(PageContext page, TableInfo table) => QueryAsync(
        page.Source.Store, table.Database, $"SELECT * FROM {Objects} WHERE kind = 'trigger' AND schema = $1 AND on_table = $2 ORDER BY 3",
        [QualifiedNames.SchemaOf(table.Spec.Name), QualifiedNames.LocalOf(table.Spec.Name)], page.Cancellation);

    private static async Task<GeoResult<SqlObject[]>> QueryAsync(
        IGeoStore store, string database, string query, string[] parameters, CancellationToken cancellation)
    {
        var answer = await store.ExecuteSqlAsync(
            database, new(query, [.. parameters.Select(Datum.FromString)]), ReadBound.Strong, PageContext.Options, cancellation);
        var objects = answer.Value?.Items[0].Rows.Select(static row =>
            new SqlObject(row[0].AsString(), row[1].AsString(), row[2].AsString(), row[3].AsString())
            {
                Summary = Shortened.Of(row[4].AsString(), SummaryCharsMax),
                Definition = row[5].AsString().TrimEnd(),
            });
        return new(objects?.ToArray(), answer.Error, answer.Meta);
    }
}
