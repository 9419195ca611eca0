namespace OrleansGeo.Expressions;

/// <summary>A column of an index. One that the index only includes is not a key, and has no order.</summary>
internal sealed record IndexColumnOrder(bool IsKey, bool IsDescending, bool HasNullsFirst);

/// <summary>The functions with which clients ask for the properties of a table or an index.</summary>
internal static class RelationFunctions
{
    // The bits of UPDATE, INSERT and DELETE.
    private const int AllWrites = 4 | 8 | 16;

    // The oids of the database's default tablespace (0), pg_default and pg_global.
    private static readonly long[] s_tablespaces = [0, 1663, 1664];

    public static void AddTo(FunctionCatalog catalog)
    {
        var (relation, text, flag) = (SqlType.RegClass, SqlType.Text, SqlType.Boolean);
        Add("pg_relation_is_updatable", [relation, flag], SqlType.Integer,
            static (known, call) => SqlValue.Int64(known.IsWritable(call[0].AsInt64) ? AllWrites : 0));
        Add("pg_column_is_updatable", [relation, SqlType.SmallInt, flag], flag,
            static (known, call) => SqlValue.Boolean(call[1].AsInt64 > 0 && known.IsWritable(call[0].AsInt64)));
        Add("pg_index_column_has_property", [relation, SqlType.Integer, text], flag,
            static (known, call) => known.OrderOf(call[0].AsInt64, call[1].AsInt64) is { } column ? Has(column, call[2].AsText) : default);

        // No table is partitioned, and only the built-in tablespaces exist.
        Add("pg_get_partkeydef", [SqlType.Oid], text, static (_, _) => SqlValue.Null);
        Add("pg_tablespace_location", [SqlType.Oid], text, static (_, call) => s_tablespaces.Contains(call[0].AsInt64) ? SqlValue.Text("")
            : throw new SqlException(SqlStates.UndefinedObject, $"tablespace with OID {call[0].AsInt64} does not exist"));

        void Add(string name, ImmutableArray<SqlType> parameters, SqlType result, Func<ISystemCatalog, Invocation, SqlValue> body) =>
            catalog.Add(
                name, parameters, result, call => body(CatalogFunctions.CatalogOf(call.Context), call),
                FunctionTraits.ReadsDefinitions | FunctionTraits.SinceThird);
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
