namespace OrleansGeo.Expressions;

internal enum TypeKind
{
    /// <summary>A literal or NULL that gets its type from its use. The value is its text.</summary>
    Unknown,
    Boolean,
    SmallInt,
    Integer,
    BigInt,
    Real,
    Double,
    Numeric,
    Text,
    VarChar,
    Char,
    Bytea,
    Uuid,
    Date,
    Time,
    Timestamp,
    TimestampTz,
    Interval,
    Jsonb,

    /// <summary>The value is its text.</summary>
    Json,

    /// <summary>A text that is compared without its case.</summary>
    Citext,

    /// <summary>The value is that of a numeric with at most two decimals.</summary>
    Money,

    /// <summary>The value is a <see cref="NetworkAddress"/>, as for <see cref="Cidr"/>.</summary>
    Inet,
    Cidr,

    /// <summary>The result of pg_typeof.</summary>
    RegType,

    // No column can have the kinds from RegType to Void. They occur in the system tables.

    /// <summary>The value is a number from 0 to 2^32 - 1, as for <see cref="Xid"/> and the kinds that begin with Reg.</summary>
    Oid,
    Xid,

    /// <summary>The value also has the name of the relation, as its reference.</summary>
    RegClass,
    RegNamespace,
    RegProc,
    RegProcedure,

    /// <summary>A text of at most 63 bytes.</summary>
    Name,

    /// <summary>The type "char". The value is a text of at most one ASCII character.</summary>
    Letter,

    /// <summary>The result of a function that returns nothing. The value is an empty text.</summary>
    Void,

    /// <summary>A row as a value, which is a <see cref="RecordValue"/>. No column can have this kind.</summary>
    Record,
    Array,

    /// <summary>A type of CREATE TYPE. The value is its label.</summary>
    Enum,

    // The kinds below occur only in the signatures of functions.

    /// <summary>A type of PostgreSQL that OrleansGeo lacks. Its overloads can make a call with an unknown literal ambiguous.</summary>
    Absent,
    Any,
    AnyElement,
    AnyNonArray,
    AnyArray,
    AnyEnum,
    AnyCompatible,
    AnyCompatibleArray,
}

/// <summary>A built-in scalar type, with its PostgreSQL names and oids.</summary>
/// <param name="Kind">Its kind.</param>
/// <param name="Display">The name that pg_typeof prints.</param>
/// <param name="ShortName">The name in pg_type.</param>
/// <param name="Oid">Its oid, which is also its number in messages and stored trees.</param>
/// <param name="ArrayOid">The oid of its arrays; 0 if there are none.</param>
/// <param name="Io">The beginning of the names of its functions <c>in</c> and <c>recv</c>, and their oids.</param>
/// <param name="Create">Creates its implementation.</param>
internal sealed record ScalarType(
    TypeKind Kind, string Display, string ShortName, int Oid, int ArrayOid, (string Prefix, int Input, int Receive) Io,
    Func<SqlType, TypeBehavior> Create)
{
    /// <summary>Its default operator class of btree; zeros if it has none of its own.</summary>
    public (int Oid, int Family) Ops { get; init; }

    public bool HasMinAndMax { get; init; }

    /// <summary>True if a column with its <see cref="TypeBehavior.Storage"/> and without a declared type has this type.</summary>
    public bool IsWidest { get; init; }

    /// <summary>Adds the functions, operators and casts that only this type has.</summary>
    public Action<FunctionCatalog>? AddFunctions { get; init; }
}

/// <summary>A value with a class of its own, in a <see cref="SqlValue"/>. Code that does not know the type of a value asks it.</summary>
internal interface ITypedValue
{
    /// <summary>The type that can encode it.</summary>
    TypeKind Kind { get; }
}

/// <summary>The one list of the built-in types. Their names, system tables and aggregates follow from it.</summary>
internal static class ScalarTypes
{
    /// <summary>In the order of <see cref="TypeKind"/>.</summary>
    public static ImmutableArray<ScalarType> All { get; } =
    [
        new(TypeKind.Unknown, "unknown", "unknown", 705, 0, ("unknown", 109, 2416), static _ => new UnknownBehavior()),
        new(TypeKind.Boolean, "boolean", "bool", 16, 1000, ("bool", 1242, 2436), static _ => new BooleanBehavior())
            { Ops = (10_003, 424), IsWidest = true },
        new(TypeKind.SmallInt, "smallint", "int2", 21, 1005, ("int2", 38, 2404), static type => new IntegerBehavior(type))
            { Ops = (1979, 1976), HasMinAndMax = true },
        new(TypeKind.Integer, "integer", "int4", 23, 1007, ("int4", 42, 2406), static type => new IntegerBehavior(type))
            { Ops = (1978, 1976), HasMinAndMax = true },
        new(TypeKind.BigInt, "bigint", "int8", 20, 1016, ("int8", 460, 2408), static type => new IntegerBehavior(type))
            { Ops = (3124, 1976), HasMinAndMax = true, IsWidest = true },
        new(TypeKind.Real, "real", "float4", 700, 1021, ("float4", 200, 2424), static type => new FloatBehavior(type))
            { Ops = (10_012, 1970), HasMinAndMax = true },
        new(TypeKind.Double, "double precision", "float8", 701, 1022, ("float8", 214, 2426),
            static type => new FloatBehavior(type)) { Ops = (3123, 1970), HasMinAndMax = true, IsWidest = true },
        new(TypeKind.Numeric, "numeric", "numeric", 1700, 1231, ("numeric_", 1701, 2460), static _ => new NumericBehavior())
            { Ops = (3125, 1988), HasMinAndMax = true, IsWidest = true },
        new(TypeKind.Text, "text", "text", 25, 1009, ("text", 46, 2414), static _ => new TextBehavior(isPadded: false))
            { Ops = (3126, 1994), HasMinAndMax = true, IsWidest = true },
        new(TypeKind.VarChar, "character varying", "varchar", 1043, 1015, ("varchar", 1046, 2432),
            static _ => new TextBehavior(isPadded: false)),
        new(TypeKind.Char, "character", "bpchar", 1042, 1014, ("bpchar", 1044, 2430), static _ => new TextBehavior(isPadded: true))
            { Ops = (10_004, 426), HasMinAndMax = true },
        new(TypeKind.Bytea, "bytea", "bytea", 17, 1001, ("bytea", 1244, 2412), static _ => new ByteaBehavior())
            { Ops = (10_006, 428), IsWidest = true },
        new(TypeKind.Uuid, "uuid", "uuid", 2950, 2951, ("uuid_", 2952, 2961), static _ => new UuidBehavior())
            { Ops = (10_065, 2968), IsWidest = true, AddFunctions = UuidFunctions.AddTo },
        new(TypeKind.Date, "date", "date", 1082, 1182, ("date_", 1084, 2468), static _ => new DateBehavior())
            { Ops = (3122, 434), HasMinAndMax = true, IsWidest = true },
        new(TypeKind.Time, "time without time zone", "time", 1083, 1183, ("time_", 1143, 2470), static _ => new TimeBehavior())
            { Ops = (10_038, 1996), HasMinAndMax = true },
        new(TypeKind.Timestamp, "timestamp without time zone", "timestamp", 1114, 1115, ("timestamp_", 1312, 2474),
            static _ => new TimestampBehavior(hasZone: false)) { Ops = (3128, 434), HasMinAndMax = true, IsWidest = true },
        new(TypeKind.TimestampTz, "timestamp with time zone", "timestamptz", 1184, 1185, ("timestamptz_", 1150, 2476),
            static _ => new TimestampBehavior(hasZone: true)) { Ops = (3127, 434), HasMinAndMax = true, IsWidest = true },
        new(TypeKind.Interval, "interval", "interval", 1186, 1187, ("interval_", 1160, 2478), static _ => new IntervalBehavior())
            { HasMinAndMax = true },
        new(TypeKind.Jsonb, "jsonb", "jsonb", 3802, 3807, ("jsonb_", 3806, 3805), static _ => new JsonbBehavior())
            { Ops = (10_088, 4033), IsWidest = true },
        new(TypeKind.Json, "json", "json", 114, 199, ("json_", 321, 323), static _ => new JsonBehavior()),
        new(TypeKind.Citext, "citext", "citext", 16_000, 16_001, ("citext", 16_002, 16_003), static _ => new CitextBehavior())
            { Ops = (16_004, 16_005), HasMinAndMax = true, AddFunctions = CitextFunctions.AddTo },
        new(TypeKind.Money, "money", "money", 790, 791, ("cash_", 886, 2492), static _ => new MoneyBehavior())
            { Ops = (10_047, 2099), HasMinAndMax = true, AddFunctions = MoneyFunctions.AddTo },
        new(TypeKind.Inet, "inet", "inet", 869, 1041, ("inet_", 910, 2496), static _ => new NetworkBehavior(isCidr: false))
            { Ops = (10_015, 1974), HasMinAndMax = true, AddFunctions = NetworkFunctions.AddTo },
        new(TypeKind.Cidr, "cidr", "cidr", 650, 651, ("cidr_", 1267, 2498), static _ => new NetworkBehavior(isCidr: true)),
        new(TypeKind.RegType, "regtype", "regtype", 2206, 2211, ("regtype", 2220, 2454), static _ => new RegTypeBehavior()),
        new(TypeKind.Oid, "oid", "oid", 26, 1028, ("oid", 1798, 2418), static _ => new PlainOidBehavior())
            { Ops = (1981, 1989), HasMinAndMax = true },
        new(TypeKind.Xid, "xid", "xid", 28, 1011, ("xid", 50, 2440), static type => new OidBehavior(type)),
        new(TypeKind.RegClass, "regclass", "regclass", 2205, 2210, ("regclass", 2218, 2452), static _ => new RegClassBehavior()),
        new(TypeKind.RegNamespace, "regnamespace", "regnamespace", 4089, 4090, ("regnamespace", 4084, 4087),
            static _ => new RegNamespaceBehavior()),
        new(TypeKind.RegProc, "regproc", "regproc", 24, 1008, ("regproc", 44, 2444), static type => new RegProcBehavior(type)),
        new(TypeKind.RegProcedure, "regprocedure", "regprocedure", 2202, 2207, ("regprocedure", 2212, 2446),
            static type => new RegProcBehavior(type)),
        new(TypeKind.Name, "name", "name", 19, 1003, ("name", 34, 2422), static _ => new NameBehavior())
            { Ops = (10_028, 1994) },
        new(TypeKind.Letter, "\"char\"", "char", 18, 1002, ("char", 1245, 2434), static _ => new LetterBehavior()),
        new(TypeKind.Void, "void", "void", 2278, 0, ("void_", 2298, 3120), static _ => new VoidBehavior()),
        new(TypeKind.Record, "record", "record", 2249, 2287, ("record_", 2290, 2402), static _ => new RecordBehavior()),
    ];

    public static ScalarType Of(TypeKind kind) => All[(int)kind];

    /// <summary>Returns the first type that meets a condition, or null. No name means the type of an unknown literal.</summary>
    public static SqlType? Find(Func<ScalarType, bool> condition) =>
        All.FirstOrDefault(condition) is { Kind: not TypeKind.Unknown } found ? new(found.Kind) : null;
}
