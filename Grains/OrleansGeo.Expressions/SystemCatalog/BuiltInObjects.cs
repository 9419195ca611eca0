namespace OrleansGeo.Expressions;

internal sealed record BuiltInObject(long Oid, string Name);

/// <summary>A row of pg_type.</summary>
/// <param name="Name">The name in pg_type, such as "int4".</param>
/// <param name="Type">The type that has its values.</param>
/// <param name="Receive">The function that reads the binary format in PostgreSQL. Clients recognise an array by it.</param>
internal sealed record BuiltInType(long Oid, string Name, SqlType Type, BuiltInObject Receive)
{
    /// <summary>The name that format_type prints.</summary>
    public string Display => Type.Name;

    /// <summary>The oid of the elements; 0 unless this is an array.</summary>
    public long ElementOid { get; init; }

    /// <summary>The oid of the arrays of this type; 0 if there are none.</summary>
    public long ArrayOid { get; init; }
}

/// <summary>The schemas, types and functions that every database has, with the oids that they have in PostgreSQL 15.</summary>
internal static class BuiltInObjects
{
    public const string CatalogSchema = "pg_catalog";
    public const string PublicSchema = QualifiedNames.Public;
    public const string InformationSchema = "information_schema";

    /// <summary>The oid of the only role, which stands for the caller.</summary>
    public const long RoleOid = 10;

    public const long DefaultCollationOid = 100;
    public const long CCollationOid = 950;

    /// <summary>The number of the encoding UTF8.</summary>
    public const int Utf8 = 6;

    private static readonly BuiltInObject s_receiveArray = new(2400, "array_recv");

    public static ImmutableArray<BuiltInObject> Schemas { get; } =
        [new(11, CatalogSchema), new(2200, PublicSchema), new(13_207, InformationSchema)];

    public static ImmutableArray<BuiltInType> Types { get; } = [.. ListScalars().SelectMany(WithArray).OrderBy(type => type.Oid)];

    /// <summary>The functions that pg_type refers to.</summary>
    public static ImmutableArray<BuiltInObject> Functions { get; } = [.. Types.Select(type => type.Receive).Distinct()];

    public static BuiltInType? FindType(long oid) => Types.FirstOrDefault(type => type.Oid == oid);

    public static long OidOfSchema(string name) => Schemas.First(schema => schema.Name == name).Oid;

    private static IEnumerable<BuiltInType> ListScalars()
    {
        (SqlType Type, long Receive)[] joined =
        [
            (SqlType.Unknown, 2416), (SqlType.Boolean, 2436), (SqlType.SmallInt, 2404), (SqlType.Integer, 2406), (SqlType.BigInt, 2408),
            (SqlType.Real, 2424), (SqlType.Double, 2426), (SqlType.Text, 2414), (SqlType.VarChar, 2432), (SqlType.Char, 2430),
            (SqlType.Bytea, 2412), (SqlType.RegType, 2454), (SqlType.Oid, 2418), (SqlType.Xid, 2440), (SqlType.RegClass, 2452),
            (SqlType.RegNamespace, 4087), (SqlType.RegProc, 2444), (SqlType.Identifier, 2422), (SqlType.Letter, 2434),
            (SqlType.Int2Vector, 2410), (SqlType.OidVector, 2420),
        ];
        (SqlType Type, long Receive)[] separated =
        [
            (SqlType.Numeric, 2460), (SqlType.Uuid, 2961), (SqlType.Date, 2468), (SqlType.Time, 2470), (SqlType.Timestamp, 2474),
            (SqlType.TimestampTz, 2476), (SqlType.Interval, 2478), (SqlType.Jsonb, 3805), (SqlType.Json, 323), (SqlType.Void, 3120),
            (SqlType.Record, 2402),
        ];
        return joined.Select(one => Describe(one.Type, one.Receive, "recv"))
            .Concat(separated.Select(one => Describe(one.Type, one.Receive, "_recv")));
    }

    private static BuiltInType Describe(SqlType type, long receive, string suffix) =>
        new(TypeNames.Oid(type), type.ShortName, type, new(receive, type.ShortName + suffix))
        {
            ElementOid = type.IsVector ? TypeNames.Oid(type.Element!) : 0,
            ArrayOid = type.IsVector ? 0 : TypeNames.Oid(type.ToArray()),
        };

    private static BuiltInType[] WithArray(BuiltInType type) => type.ArrayOid == 0 ? [type] :
    [
        type,
        new(type.ArrayOid, $"_{type.Name}", type.Type.ToArray(), s_receiveArray) { ElementOid = type.Oid },
    ];
}
