namespace OrleansGeo.Expressions;

/// <summary>PostgreSQL's names, numbers and modifiers of types.</summary>
internal static class TypeNames
{
    private const int LengthMax = 10_485_760;
    private const int NumericPrecisionMax = 1000;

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
    public static bool IsUnsupported(string name) => s_unsupported.Contains(name)
        || (name.StartsWith("pg_", StringComparison.Ordinal) && !name.StartsWith(TemporaryNames.Alias, StringComparison.Ordinal))
        || (name is ['_', not '_', ..] && IsUnsupported(name[1..]));

    /// <summary>True if pg_catalog has a type with a name, here or in PostgreSQL.</summary>
    public static bool IsBuiltIn(string name) => FindByShortName(name) is not null || IsUnsupported(name);

    private static Dictionary<long, SqlType> ByOid => field ??= ScalarTypes.All.Select(static one => new SqlType(one.Kind))
        .SelectMany(static type => new[] { type, type.ToArray() }).Concat(s_vectors.Select(static vector => vector.Type))
        .Where(static type => Oid(type) != 0).ToDictionary(static type => (long)Oid(type));

    public static string Short(SqlType type) =>
        type.Definition?.Identity.Name ?? (type.IsVector ? Display(type) : ScalarTypes.Of((type.Element ?? type).Kind).ShortName);

    /// <summary>Returns the oid that the system tables show. In the protocol, a domain has the <see cref="Oid"/> of its base.</summary>
    public static int DeclaredOid(SqlType type) => type.Domain?.Identity.Oid ?? type.Element?.Domain?.Identity.ArrayOid ?? Oid(type);

    public static int Oid(SqlType type) => type.IsVector ? Array.Find(s_vectors, vector => vector.Type == type).Oid
        : type.Element is { } element ? element.Enum?.Identity.ArrayOid ?? ScalarTypes.Of(element.Kind).ArrayOid
        : type.Enum?.Identity.Oid ?? ScalarTypes.Of(type.Kind).Oid;

    public static SqlType? FindByOid(long oid) => ByOid.GetValueOrDefault(oid);

    /// <summary>Returns a type that can decode and print the values of a result with an oid.</summary>
    public static SqlType ForOutput(int oid) => FindByOid(oid) ?? EnumType.ForOutput(oid);

    /// <summary>Returns the type that has this name in pg_type, or null.</summary>
    public static SqlType? FindByShortName(string name) => ScalarTypes.Find(type => type.ShortName == name);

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

        var name = type.Shape?.Table is { } table ? Identifiers.Quote(table) : ScalarTypes.Of(type.Kind).Display;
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
            _ when ScalarTypes.Find(known => known.Display == name) is { } found => found,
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
