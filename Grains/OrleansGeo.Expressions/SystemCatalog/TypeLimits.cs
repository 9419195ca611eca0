namespace OrleansGeo.Expressions;

/// <summary>The lengths and precisions by which information_schema describes a type, and its functions that return them.</summary>
internal static class TypeLimits
{
    public static (int? Precision, int? Radix) DigitsOf(SqlType type) => type.Kind switch
    {
        TypeKind.SmallInt or TypeKind.Integer or TypeKind.BigInt => (8 * type.Behavior.Length, 2),
        TypeKind.Real => (24, 2),
        TypeKind.Double => (53, 2),
        TypeKind.Numeric => (type.Precision, 10),
        _ => (null, null),
    };

    public static int? ScaleOf(SqlType type) => type.IsInteger ? 0 : type.Scale;

    public static int? SecondDigitsOf(SqlType type) => type.Kind == TypeKind.Date ? 0
        : type.Kind is >= TypeKind.Time and <= TypeKind.Interval ? type.Precision ?? SqlType.SecondDigitsMax : null;

    public static void AddTo(FunctionCatalog catalog)
    {
        const FunctionTraits Traits = FunctionTraits.Stable;
        AddLimit("_pg_char_max_length", static type => type.Length);
        AddLimit("_pg_numeric_precision", static type => DigitsOf(type).Precision);
        AddLimit("_pg_numeric_scale", ScaleOf);
        AddLimit("_pg_datetime_precision", SecondDigitsOf);

        // These take the rows of a column in pg_attribute and of its type in pg_type. A domain stands for its base type.
        AddOfColumn("_pg_truetypid", SqlType.Oid, "atttypid", "typbasetype");
        AddOfColumn("_pg_truetypmod", SqlType.Integer, "atttypmod", "typtypmod");

        void AddLimit(string name, Func<SqlType, int?> limitOf) => catalog.Add(
            $"information_schema.{name}", [SqlType.Oid, SqlType.Integer], SqlType.Integer,
            call => TypeNames.FindByOid(call[0].AsInt64) is { } type
                && limitOf(WireTypes.WithModifier(type, (int)call[1].AsInt64)) is { } limit ? SqlValue.Int64(limit) : SqlValue.Null,
            Traits);

        void AddOfColumn(string name, SqlType result, string ofColumn, string ofDomain) => catalog.Add(
            $"information_schema.{name}", [SqlType.Record, SqlType.Record], result,
            call => FieldOf(call[1], "typbasetype", SqlType.Oid) is { IsNull: false, AsInt64: not 0 }
                ? FieldOf(call[1], ofDomain, result) : FieldOf(call[0], ofColumn, result),
            Traits);
    }

    private static SqlValue FieldOf(SqlValue row, string name, SqlType type)
    {
        if (RecordValue.Of(row).Members.Where(one => one.Field.Name == name && one.Field.Type == type).ToList() is not [var only])
        {
            throw new SqlException(SqlStates.UndefinedFunction, "the function needs a row of pg_attribute and a row of pg_type");
        }

        return only.Value;
    }
}
