namespace OrleansGeo.Sql.Procedures;

/// <summary>Decides whether the columns of a query fit the result of a function.</summary>
internal static class ResultRules
{
    public static SqlException NoRows() =>
        new(SqlStates.InvalidFunctionDefinition, "the last statement of the function must be a query, or a write with RETURNING");

    /// <summary>Checks the last statement of a function in SQL. Returns true if its only column is the whole result.</summary>
    public static bool CheckSql(IReadOnlyList<SqlType> columns, SqlType result)
    {
        if (columns is [var only] && Converts(only, result) && result.Shape is not { Fields: [{ Type.Kind: TypeKind.Record }] })
        {
            return true;
        }

        if (result.Kind != TypeKind.Record || !Fit(columns, result, Converts))
        {
            throw Mismatch(SqlStates.InvalidFunctionDefinition, columns, result);
        }

        return false;

        static bool Converts(SqlType from, SqlType to) => Conversions.Exists(from, to, CastContext.Assignment);
    }

    /// <summary>Checks a row that PL/pgSQL returns. Unlike in SQL, no cast applies.</summary>
    public static void CheckRow(RecordShape row, SqlType result)
    {
        SqlType[] columns = [.. row.Fields.Select(static field => field.Type)];
        if (!(result.Kind == TypeKind.Record ? Fit(columns, result, AreSame) : columns is [var only] && AreSame(only, result)))
        {
            throw Mismatch(SqlStates.DatatypeMismatch, columns, result);
        }

        static bool AreSame(SqlType one, SqlType other) => one.HasKindOf(other);
    }

    private static bool Fit(IReadOnlyList<SqlType> columns, SqlType record, Func<SqlType, SqlType, bool> fits) =>
        record.Shape is not { Fields: var fields }
        || (fields.Length == columns.Count && columns.Zip(fields).All(pair => fits(pair.First, pair.Second.Type)));

    private static SqlException Mismatch(string state, IReadOnlyList<SqlType> columns, SqlType result)
    {
        var declared = result.Shape?.Fields.Select(static field => field.Type) ?? [result];
        return new(state, $"the function must return ({Names(declared)}), but its result is ({Names(columns)})");

        static string Names(IEnumerable<SqlType> types) => string.Join(", ", types.Select(static type => type.Name));
    }
}
