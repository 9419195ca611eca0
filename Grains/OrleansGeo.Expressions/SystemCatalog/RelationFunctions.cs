namespace OrleansGeo.Expressions;

/// <summary>A column of an index. One that the index only includes is not a key, and has no order.</summary>
internal sealed record IndexColumnOrder(bool IsKey, bool IsDescending, bool HasNullsFirst);

/// <summary>The functions with which clients ask for the properties of a table or an index.</summary>
internal static class RelationFunctions
{
    /// <summary>The oid of the rule of a view is so much above that of the view, where no other object has one.</summary>
    public const long RuleOffset = 1 << 29;

    // The bits of pg_relation_is_updatable.
    private const int Update = 4;
    private const int Insert = 8;
    private const int Delete = 16;

    // The oids of the database's default tablespace (0), pg_default and pg_global.
    private static readonly long[] s_tablespaces = [0, 1663, 1664];

    public static void AddTo(FunctionCatalog catalog)
    {
        var (relation, text, flag) = (SqlType.RegClass, SqlType.Text, SqlType.Boolean);
        Add("pg_relation_is_updatable", [relation, flag], SqlType.Integer,
            static (known, call) => SqlValue.Int64(ChangesOf(known, call[0].AsInt64, column: null, call[1].IsTrue)));
        Add("pg_column_is_updatable", [relation, SqlType.SmallInt, flag], flag,
            static (known, call) => SqlValue.Boolean(call[1].AsInt64 > 0
                && (ChangesOf(known, call[0].AsInt64, call[1].AsInt64, call[2].IsTrue) & (Update | Delete)) == (Update | Delete)));
        Add("pg_index_column_has_property", [relation, SqlType.Integer, text], flag,
            static (known, call) => known.OrderOf(call[0].AsInt64, call[1].AsInt64) is { } column ? Has(column, call[2].AsText) : default);

        // The second argument asks for a layout, but a query keeps the one in which it was written.
        Add("pg_get_viewdef", [SqlType.Oid], text, DescribeView);
        Add("pg_get_viewdef", [SqlType.Oid, flag], text, DescribeView);
        Add("pg_get_viewdef", [SqlType.Oid, SqlType.Integer], text, DescribeView);
        Add("pg_get_viewdef", [text], text, DescribeNamedView);
        Add("pg_get_viewdef", [text, flag], text, DescribeNamedView);
        Add("pg_get_ruledef", [SqlType.Oid], text, DescribeRule);
        Add("pg_get_ruledef", [SqlType.Oid, flag], text, DescribeRule);

        // No table is partitioned, and only the built-in tablespaces exist.
        Add("pg_get_partkeydef", [SqlType.Oid], text, static (_, _) => SqlValue.Null);
        Add("pg_tablespace_location", [SqlType.Oid], text, static (_, call) =>
        {
            if (!s_tablespaces.Contains(call[0].AsInt64))
            {
                throw new SqlException(SqlStates.UndefinedObject, $"tablespace with OID {call[0].AsInt64} does not exist");
            }

            return SqlValue.Text("");
        });

        void Add(string name, ImmutableArray<SqlType> parameters, SqlType result, Func<ISystemCatalog, Invocation, SqlValue> body) =>
            catalog.Add(
                name, parameters, result, call => body(CatalogFunctions.CatalogOf(call.Context), call),
                FunctionTraits.ReadsDefinitions);
    }

    private static int ChangesOf(ISystemCatalog known, long oid, long? column, bool countsTriggers)
    {
        return (known.IsWritable(oid, column) ? Update | Insert : 0) | (known.AllowsDelete(oid) ? Delete : 0)
            | ByTriggers(TriggerEvent.Update, Update) | ByTriggers(TriggerEvent.Insert, Insert) | ByTriggers(TriggerEvent.Delete, Delete);

        int ByTriggers(TriggerEvent kind, int bit) => countsTriggers && known.IsWrittenByTriggers(oid, kind) ? bit : 0;
    }

    private static SqlValue DescribeView(ISystemCatalog known, Invocation call) => SqlValue.Text(known.DescribeView(call[0].AsInt64));

    private static SqlValue DescribeNamedView(ISystemCatalog known, Invocation call)
    {
        if (known.FindRelation(call[0].AsText) is not { } oid)
        {
            throw new SqlException(SqlStates.UndefinedTable, $"relation \"{ValueLimits.Excerpt(call[0].AsText)}\" does not exist");
        }

        return SqlValue.Text(known.DescribeView(oid));
    }

    private static SqlValue DescribeRule(ISystemCatalog known, Invocation call)
    {
        var view = call[0].AsInt64 - RuleOffset;
        return known.DescribeView(view) is not { } query ? default
            : SqlValue.Text($"CREATE RULE \"_RETURN\" AS\n    ON SELECT TO {known.NameOfRelation(view)} DO INSTEAD {query}");
    }

    private static SqlValue Has(IndexColumnOrder column, string property) => property.ToLowerInvariant() switch
    {
        "orderable" => SqlValue.Boolean(column.IsKey),
        "distance_orderable" => SqlValue.False,
        "returnable" => SqlValue.True,
        _ when !column.IsKey => default,
        "asc" => SqlValue.Boolean(!column.IsDescending),
        "desc" => SqlValue.Boolean(column.IsDescending),
        "nulls_first" => SqlValue.Boolean(column.HasNullsFirst),
        "nulls_last" => SqlValue.Boolean(!column.HasNullsFirst),
        "search_array" or "search_nulls" => SqlValue.True,
        _ => default,
    };
}
