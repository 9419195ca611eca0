namespace OrleansGeo.Expressions;

internal sealed record BuiltInObject(long Oid, string Name);

/// <summary>A row of pg_proc.</summary>
/// <param name="Parameters">The names of their types, with commas.</param>
/// <param name="Result">The name of its type.</param>
internal sealed record BuiltInFunction(long Oid, string Name, string Parameters, string Result);

/// <summary>A row of pg_type.</summary>
/// <param name="Name">The name in pg_type, such as "int4".</param>
/// <param name="Type">The type that has its values.</param>
/// <param name="Input">The function that reads the text format in PostgreSQL. Clients recognise an array by it.</param>
/// <param name="Receive">The same for the binary format.</param>
internal sealed record BuiltInType(long Oid, string Name, SqlType Type, BuiltInFunction Input, BuiltInFunction Receive)
{
    /// <summary>The name that format_type prints.</summary>
    public string Display => Type.Name;

    /// <summary>The oid of the elements; 0 unless this is an array.</summary>
    public long ElementOid { get; init; }

    /// <summary>The oid of the arrays of this type; 0 if there are none.</summary>
    public long ArrayOid { get; init; }

    /// <summary>The enum or domain that it is, or that its elements are; null for a type of pg_catalog.</summary>
    public DefinedType? Definition { get; init; }
}

/// <summary>The schemas, types and functions that every database has, with the oids that they have in PostgreSQL 15.</summary>
internal static class BuiltInObjects
{
    public const string CatalogSchema = "pg_catalog";
    public const string PublicSchema = QualifiedNames.Public;
    public const string InformationSchema = "information_schema";

    /// <summary>The oid of the only role, which stands for the caller.</summary>
    public const long RoleOid = 10;

    public const long BtreeOid = 403;
    public const long DefaultCollationOid = 100;
    public const long CCollationOid = 950;

    /// <summary>The number of the encoding UTF8.</summary>
    public const int Utf8 = 6;

    private const string ModifierParameters = ",oid,integer";

    private static readonly BuiltInFunction s_inputArray = new(750, "array_in", $"cstring{ModifierParameters}", "anyarray");
    private static readonly BuiltInFunction s_receiveArray = new(2400, "array_recv", $"internal{ModifierParameters}", "anyarray");
    private static readonly BuiltInFunction[] s_ofEnums =
        [new(3506, "enum_in", "cstring,oid", "anyenum"), new(3532, "enum_recv", "internal,oid", "anyenum")];

    private static readonly BuiltInFunction[] s_ofDomains =
    [
        new(2597, "domain_in", $"cstring{ModifierParameters}", "\"any\""),
        new(2598, "domain_recv", $"internal{ModifierParameters}", "\"any\""),
    ];

    public static ImmutableArray<BuiltInObject> Schemas { get; } =
        [new(11, CatalogSchema), new(2200, PublicSchema), new(13_207, InformationSchema)];

    public static ImmutableArray<BuiltInType> Types { get; } = [.. ListScalars().SelectMany(WithArray).OrderBy(type => type.Oid)];

    /// <summary>The functions that pg_type refers to.</summary>
    public static ImmutableArray<BuiltInFunction> Functions { get; } =
    [
        .. Types.Concat(PseudoTypes.Rows).SelectMany(static type => new[] { type.Input, type.Receive })
            .Where(static function => function.Oid != 0).Distinct(),
        .. s_ofEnums, .. s_ofDomains,
    ];

    public static BuiltInFunction? FindFunction(long oid) => Functions.FirstOrDefault(function => function.Oid == oid);

    public static BuiltInType? FindType(long oid) => Types.FirstOrDefault(type => type.Oid == oid);

    public static long OidOfSchema(string name) => Schemas.First(schema => schema.Name == name).Oid;

    /// <summary>Returns the rows of pg_type for an enum or domain and for its arrays.</summary>
    public static IEnumerable<BuiltInType> Describe(DefinedType type)
    {
        var (identity, functions) = (type.Identity, type is EnumType ? s_ofEnums : s_ofDomains);
        return WithArray(new(identity.Oid, identity.Name, type.Type, functions[0], functions[1]) { ArrayOid = identity.ArrayOid })
            .Select(row => row with { Name = NameLength.Truncate(row.Name), Definition = type });
    }

    private static IEnumerable<BuiltInType> ListScalars() =>
    [
        .. ScalarTypes.All.Select(static one => Describe(new(one.Kind), one.Io)),
        Describe(SqlType.Int2Vector, ("int2vector", 40, 2410)), Describe(SqlType.OidVector, ("oidvector", 54, 2420)),
    ];

    private static BuiltInType Describe(SqlType type, (string Prefix, int Input, int Receive) io)
    {
        var modifier = TakesModifiers(type) ? ModifierParameters : "";
        return new(
            TypeNames.Oid(type), type.ShortName, type, new(io.Input, $"{io.Prefix}in", $"cstring{modifier}", type.Name),
            new(io.Receive, $"{io.Prefix}recv", $"internal{modifier}", type.Name))
        {
            ElementOid = type.IsVector ? TypeNames.Oid(type.Element!) : 0,
            ArrayOid = type.IsVector ? 0 : TypeNames.Oid(type.ToArray()),
        };
    }

    private static bool TakesModifiers(SqlType type) =>
        type.Kind is TypeKind.Numeric or TypeKind.VarChar or TypeKind.Char or (>= TypeKind.Time and <= TypeKind.Interval);

    private static BuiltInType[] WithArray(BuiltInType type) => type.ArrayOid == 0 ? [type] :
    [
        type,
        new(type.ArrayOid, $"_{type.Name}", type.Type.WithoutDomain.ToArray(), s_inputArray, s_receiveArray)
            { ElementOid = type.Oid },
    ];
}
