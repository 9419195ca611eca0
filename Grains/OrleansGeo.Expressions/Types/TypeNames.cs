namespace OrleansGeo.Expressions;

/// <summary>PostgreSQL's names, numbers and modifiers of types.</summary>
internal static class TypeNames
{
    private const int LengthMax = 10_485_760;
    private const int NumericPrecisionMax = 1000;

    /// <summary>In the order of <see cref="TypeKind"/>.</summary>
    private static readonly (string Display, string Short, int Oid, int ArrayOid)[] s_types =
    [
        ("unknown", "unknown", 705, 0), ("boolean", "bool", 16, 1000), ("smallint", "int2", 21, 1005), ("integer", "int4", 23, 1007),
        ("bigint", "int8", 20, 1016), ("real", "float4", 700, 1021), ("double precision", "float8", 701, 1022),
        ("numeric", "numeric", 1700, 1231), ("text", "text", 25, 1009), ("character varying", "varchar", 1043, 1015),
        ("character", "bpchar", 1042, 1014), ("bytea", "bytea", 17, 1001), ("uuid", "uuid", 2950, 2951), ("date", "date", 1082, 1182),
        ("time without time zone", "time", 1083, 1183), ("timestamp without time zone", "timestamp", 1114, 1115),
        ("timestamp with time zone", "timestamptz", 1184, 1185), ("interval", "interval", 1186, 1187), ("jsonb", "jsonb", 3802, 3807),
        ("json", "json", 114, 199), ("citext", "citext", 16_000, 16_001), ("money", "money", 790, 791), ("inet", "inet", 869, 1041),
        ("cidr", "cidr", 650, 651), ("regtype", "regtype", 2206, 2211), ("oid", "oid", 26, 1028), ("xid", "xid", 28, 1011),
        ("regclass", "regclass", 2205, 2210), ("regnamespace", "regnamespace", 4089, 4090), ("regproc", "regproc", 24, 1008),
        ("regprocedure", "regprocedure", 2202, 2207),
        ("name", "name", 19, 1003), ("\"char\"", "char", 18, 1002), ("void", "void", 2278, 0),
        ("record", "record", 2249, 2287),
    ];

    private static readonly (SqlType Type, string Name, int Oid)[] s_vectors =
        [(SqlType.Int2Vector, "int2vector", 22), (SqlType.OidVector, "oidvector", 30)];

    private static readonly string[] s_unsupported =
    [
        "aclitem", "bit", "bit varying", "box", "cid", "circle", "cstring", "datemultirange", "daterange",
        "int4multirange", "int4range", "int8multirange", "int8range", "jsonpath", "line", "lseg", "macaddr", "macaddr8",
        "nummultirange", "numrange", "path", "point", "polygon",
        "refcursor", "regcollation", "regconfig", "regdictionary", "regoper", "regoperator",
        "regrole", "tid", "time with time zone", "timetz", "tsmultirange", "tsquery", "tsrange", "tstzmultirange",
        "tstzrange", "tsvector", "txid_snapshot", "unknown", "varbit", "xid8", "xml", "gtsvector", "_int2vector", "_json", "_oidvector",
    ];

    /// <summary>Tells whether only PostgreSQL has a type with this name. Its system tables are types too, and so are arrays.</summary>
    public static bool IsUnsupported(string name) => s_unsupported.Contains(name) || name.StartsWith("pg_", StringComparison.Ordinal)
        || (name is ['_', not '_', ..] && IsUnsupported(name[1..]));

    /// <summary>True if pg_catalog has a type with a name, here or in PostgreSQL.</summary>
    public static bool IsBuiltIn(string name) => FindByShortName(name) is not null || IsUnsupported(name);

    private static Dictionary<long, SqlType> ByOid => field ??= s_types.SelectMany(static type => new[] { type.Oid, type.ArrayOid })
        .Concat(s_vectors.Select(static vector => vector.Oid)).Where(static oid => oid != 0).Distinct()
        .ToDictionary(static oid => (long)oid, Create);

    public static string Short(SqlType type) =>
        type.Definition?.Identity.Name ?? (type.IsVector ? Display(type) : s_types[(int)(type.Element ?? type).Kind].Short);

    /// <summary>Returns the oid that the system tables show. In the protocol, a domain has the <see cref="Oid"/> of its base.</summary>
    public static int DeclaredOid(SqlType type) => type.Domain?.Identity.Oid ?? type.Element?.Domain?.Identity.ArrayOid ?? Oid(type);

    public static int Oid(SqlType type) => type.IsVector ? Array.Find(s_vectors, vector => vector.Type == type).Oid
        : type.Element is { } element ? element.Enum?.Identity.ArrayOid ?? s_types[(int)element.Kind].ArrayOid
        : type.Enum?.Identity.Oid ?? s_types[(int)type.Kind].Oid;

    public static SqlType? FindByOid(long oid) => ByOid.GetValueOrDefault(oid);

    /// <summary>Returns a type that can decode and print the values of a result with an oid.</summary>
    public static SqlType ForOutput(int oid) => FindByOid(oid) ?? EnumType.ForOutput(oid);

    /// <summary>Returns the type that has this name in pg_type, or null.</summary>
    public static SqlType? FindByShortName(string name) =>
        Array.FindIndex(s_types, type => type.Short == name) is > 0 and var index ? new((TypeKind)index) : null;

    private static SqlType Create(int oid) =>
        Array.FindIndex(s_types, type => type.Oid == oid || type.ArrayOid == oid) is >= 0 and var index
            ? s_types[index].Oid == oid ? new((TypeKind)index) : new SqlType((TypeKind)index).ToArray()
            : Array.Find(s_vectors, vector => vector.Oid == oid).Type;

    /// <summary>Returns the text of a type, given the name of its <see cref="SqlType.Definition"/>.</summary>
    public static string Display(SqlType type, string name) => type is { Element: not null, Domain: null } ? $"{name}[]" : name;

    public static string Display(SqlType type)
    {
        if (type.Definition is { } defined)
        {
            return Display(type, defined.Identity.Display);
        }

        if (type.Kind >= TypeKind.Array)
        {
            return type.IsVector ? Array.Find(s_vectors, vector => vector.Type == type).Name
                : type.Element is { } element ? Display(element) + "[]" : type.Kind.ToString().ToLowerInvariant();
        }

        var name = type.Shape?.Table is { } table ? Identifiers.Quote(table) : s_types[(int)type.Kind].Display;
        return type switch
        {
            { Length: { } length } => $"{name}({length})",
            { Precision: { } precision, Scale: { } scale } => $"{name}({precision},{scale})",
            { Precision: { } precision } => name.Insert(name.Contains(' ') ? name.IndexOf(' ') : name.Length, $"({precision})"),
            _ => name,
        };
    }

    public static SqlType Find(string name, ReadOnlySpan<int> modifiers)
    {
        if (name is "float" && modifiers is [var bits])
        {
            if (bits is < 1 or > 53)
            {
                throw InvalidModifier("precision for type float must be between 1 and 53 bits");
            }

            return bits <= 24 ? SqlType.Real : SqlType.Double;
        }

        var type = name switch
        {
            "int" => SqlType.Integer,
            "float" => SqlType.Double,
            "decimal" or "dec" => SqlType.Numeric,
            "char varying" or "nchar varying" or "national character varying" or "national char varying" => SqlType.VarChar,
            "char" or "character" or "nchar" or "national character" or "national char" => SqlType.Char with { Length = 1 },
            _ when Array.FindIndex(s_types, known => known.Display == name) is > 0 and var index => new((TypeKind)index),
            _ when Array.Find(s_vectors, vector => vector.Name == name).Type is { } vector => vector,
            ['_', .. var element] when FindByShortName(element) is { } found && modifiers.IsEmpty => found.ToArray(),
            _ => FindByShortName(name) ?? throw (IsUnsupported(name) ? Alternatives.Refusal($"the type {name}")
                : new SqlException(SqlStates.UndefinedObject, $"type \"{name}\" does not exist")),
        };
        return modifiers.IsEmpty ? type : Modify(type, modifiers);
    }

    private static SqlType Modify(SqlType type, ReadOnlySpan<int> modifiers) => type.Kind switch
    {
        TypeKind.VarChar or TypeKind.Char when modifiers is [>= 1 and <= LengthMax and var length] => type with { Length = length },
        TypeKind.VarChar or TypeKind.Char => throw InvalidModifier($"length for type {type.Name} must be between 1 and {LengthMax}"),
        TypeKind.Numeric => modifiers switch
        {
            [>= 1 and <= NumericPrecisionMax and var precision] => type with { Precision = precision, Scale = 0 },
            [>= 1 and <= NumericPrecisionMax and var precision, >= -NumericPrecisionMax and <= NumericPrecisionMax and var scale] =>
                type with { Precision = precision, Scale = scale },
            _ => throw InvalidModifier("numeric needs a precision between 1 and 1000, and a scale between -1000 and 1000"),
        },
        TypeKind.Time or TypeKind.Timestamp or TypeKind.TimestampTz or TypeKind.Interval => modifiers switch
        {
            [>= 0 and var digits] => type with { Precision = Math.Min(digits, SqlType.SecondDigitsMax) },
            _ => throw InvalidModifier($"invalid precision for type {type.Name}"),
        },
        _ => throw new SqlException(SqlStates.SyntaxError, $"type modifier is not allowed for type \"{type.ShortName}\""),
    };

    private static SqlException InvalidModifier(string message) => new(SqlStates.InvalidParameterValue, message);
}
