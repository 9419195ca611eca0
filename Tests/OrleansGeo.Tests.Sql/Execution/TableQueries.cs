namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>Queries about one table: those of <c>\d</c> in psql 15 with fewer columns, and then forms that ORMs use.</summary>
internal static class TableQueries
{
    public static async Task<string[]> ForAsync(MemoryCatalog catalog, string name)
    {
        var oid = Assert.Single(await catalog.QueryAsync($"SELECT '{name}'::regclass::oid"));
        return $"""
            SELECT c.oid, n.nspname, c.relname FROM pg_class c LEFT JOIN pg_namespace n ON n.oid = c.relnamespace
            WHERE c.relname OPERATOR(pg_catalog.~) '^({name})$' COLLATE pg_catalog.default AND pg_table_is_visible(c.oid) ORDER BY 2, 3;
            SELECT c.relchecks, c.relkind, tc.reloptions, am.amname FROM pg_class c LEFT JOIN pg_class tc ON (c.reltoastrelid = tc.oid)
            LEFT JOIN pg_am am ON (c.relam = am.oid) WHERE c.oid = '{oid}';
            SELECT a.attname, format_type(a.atttypid, a.atttypmod),
              (SELECT pg_get_expr(d.adbin, d.adrelid, true) FROM pg_attrdef d
               WHERE d.adrelid = a.attrelid AND d.adnum = a.attnum AND a.atthasdef),
              (SELECT c.collname FROM pg_collation c, pg_type t
               WHERE c.oid = a.attcollation AND t.oid = a.atttypid AND a.attcollation <> t.typcollation),
              col_description(a.attrelid, a.attnum)
            FROM pg_attribute a WHERE a.attrelid = '{oid}' AND a.attnum > 0 AND NOT a.attisdropped ORDER BY a.attnum;
            SELECT c2.relname, pg_get_indexdef(i.indexrelid, 0, true), pg_get_constraintdef(con.oid, true), contype
            FROM pg_class c, pg_class c2, pg_index i
            LEFT JOIN pg_constraint con ON (conrelid = i.indrelid AND conindid = i.indexrelid AND contype IN ('p','u','x'))
            WHERE c.oid = '{oid}' AND c.oid = i.indrelid AND i.indexrelid = c2.oid ORDER BY i.indisprimary DESC, c2.relname;
            SELECT true AS sametable, conname, pg_get_constraintdef(r.oid, true), conrelid::regclass FROM pg_constraint r
            WHERE r.conrelid = '{oid}' AND r.contype = 'f' AND conparentid = 0 ORDER BY conname;
            SELECT conname, conrelid::regclass, pg_get_constraintdef(oid, true) FROM pg_constraint c
            WHERE confrelid IN (SELECT pg_partition_ancestors('{oid}') UNION ALL VALUES ('{oid}'::regclass))
            AND contype = 'f' AND conparentid = 0 ORDER BY conname;
            SELECT pubname, NULL FROM pg_publication p JOIN pg_publication_namespace pn ON p.oid = pn.pnpubid
            JOIN pg_class pc ON pc.relnamespace = pn.pnnspid WHERE pc.oid = '{oid}' AND pg_relation_is_publishable('{oid}')
            UNION SELECT pubname, pg_get_expr(pr.prqual, c.oid) FROM pg_publication p JOIN pg_publication_rel pr ON p.oid = pr.prpubid
            JOIN pg_class c ON c.oid = pr.prrelid WHERE pr.prrelid = '{oid}' ORDER BY 1;
            SELECT c.oid::regclass FROM pg_class c, pg_inherits i WHERE c.oid = i.inhparent AND i.inhrelid = '{oid}'
            AND c.relkind != 'p' AND c.relkind != 'I' ORDER BY inhseqno;
            SELECT c.oid::regclass, c.relkind FROM pg_class c, pg_inherits i WHERE c.oid = i.inhrelid AND i.inhparent = '{oid}' ORDER BY 1;
            SELECT attname, adbin FROM pg_attribute LEFT JOIN pg_attrdef ON attrelid = adrelid AND attnum = adnum
            WHERE attrelid = '{name}'::regclass ORDER BY attnum;
            SELECT indexrelid FROM pg_index WHERE indrelid::regclass = to_regclass('{name}') ORDER BY 1;
            SELECT attname FROM pg_attribute JOIN pg_class c ON c.oid = attrelid JOIN pg_namespace n ON n.oid = relnamespace
            WHERE relname IN ('{name}') AND nspname = 'public' ORDER BY attnum;
            SELECT column_name, column_default FROM information_schema.columns WHERE table_name = '{name}' ORDER BY 1, 2;
            SELECT c.constraint_name, k.column_name, u.table_name FROM information_schema.table_constraints c
            JOIN information_schema.key_column_usage k ON k.constraint_name = c.constraint_name
            JOIN information_schema.constraint_column_usage u ON u.constraint_name = c.constraint_name
            WHERE c.table_name = '{name}' ORDER BY 1, 2, 3
            """.Split(';');
    }
}
