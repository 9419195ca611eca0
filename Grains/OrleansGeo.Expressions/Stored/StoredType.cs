using System.Globalization;

namespace OrleansGeo.Expressions;

/// <summary>The type of a column, as it is stored and as SQL sees it. It converts values in both directions.</summary>
/// <param name="Storage">The type of the stored values.</param>
/// <param name="Sql">The declared type, or else the widest one for the stored values.</param>
/// <param name="IsDeclared">Whether all stored values fit <paramref name="Sql"/> exactly.</param>
internal sealed record StoredType(DatumType Storage, SqlType Sql, bool IsDeclared)
{
    private const int PaddedCharsMax = 1_024;

    /// <summary>Whether stored times can differ in nanoseconds, which SQL does not see.</summary>
    public bool HasNanoseconds => !IsDeclared && Storage is DatumType.Timestamp or DatumType.DateTime;

    /// <summary>Whether keys have the order and the equality of SQL.</summary>
    public bool KeepsOrder => Storage != DatumType.Json && Sql.Kind != TypeKind.Interval;

    /// <summary>Returns the type of a column that has no declared type.</summary>
    public static StoredType Of(DatumType storage) => new(storage, WidestOf(storage), IsDeclared: false);

    /// <summary>Returns the type of a column that is declared with a type.</summary>
    /// <exception cref="SqlException">No column can have this type.</exception>
    public static StoredType Declared(SqlType type) => new(StorageOf(type), type, IsDeclared: true);

    /// <summary>Returns a stored value. It does not fail for a value that was stored before the type was narrowed.</summary>
    public SqlValue ToSql(Datum value, EvaluationContext context) => value.IsNull ? SqlValue.Null : Sql.Kind switch
    {
        TypeKind.SmallInt or TypeKind.Integer or TypeKind.BigInt => SqlValue.Int64(value.AsInt64()),
        TypeKind.Text or TypeKind.VarChar => SqlValue.Text(value.AsString()),
        TypeKind.Char => SqlValue.Text(Padded(value.AsString())),
        TypeKind.Real => SqlValue.Double((float)value.AsFloat64()),
        TypeKind.Double => SqlValue.Double(value.AsFloat64()),
        TypeKind.Numeric => NumericOf(DatumWidening.To(Storage, value)),
        TypeKind.Boolean => SqlValue.Boolean(value.AsBool()),
        TypeKind.Uuid => StoredScalars.ToSql(value.AsUuid()),
        TypeKind.TimestampTz or TypeKind.Timestamp or TypeKind.Date => StoredScalars.TimeToSql(value),
        TypeKind.Bytea => SqlValue.Bytea(value.AsBytes()),
        TypeKind.Jsonb => Sql.Parse(value.AsJson(), context),
        TypeKind.Array => StoredJson.ToArray(value.AsJson(), Declared(Sql.Element!), context),
        _ => Sql.Behavior.Parse(value.AsString(), context),
    };

    /// <summary>Returns the least stored value that SQL sees as equal to this one, or null. It applies no modifiers.</summary>
    public Datum? TryStore(SqlValue value) => DatumOf(value) is { } stored && Allows(stored) ? stored : null;

    /// <summary>Returns a literal as a column stores it. A client sends a float as a double, with more digits than a real has.</summary>
    public Datum AsStored(Datum literal) =>
        Sql.Kind == TypeKind.Real && literal.Type == DatumType.Float64 && literal.AsFloat64() is var number && (float)number == number
            ? DatumOf(SqlValue.Double(number)) ?? literal
            : literal;

    /// <summary>False for a long decimal or an infinity, unless the type is declared.</summary>
    public bool Allows(Datum value) => IsDeclared || !value.NeedsDeclaredType;

    /// <summary>Returns the stored form of a value that has the type and its modifiers.</summary>
    /// <exception cref="SqlException">PostgreSQL could store the value, but a column here cannot.</exception>
    public Datum Store(SqlValue value) => TryStore(value) ?? throw (Sql.Element ?? Sql).Kind switch
    {
        _ when DatumOf(value) is { } refused => new SqlException(
            refused.IsLongDecimal ? SqlStates.NumericOutOfRange : SqlStates.DatetimeOverflow, DatumText.WhyUndeclaredRefuses(refused)),
        TypeKind.Numeric => new(SqlStates.NumericOutOfRange, "a column holds only finite numbers of at most 400 digits"),
        TypeKind.Real or TypeKind.Double => SqlException.Unsupported("NaN or an infinity in a column"),
        TypeKind.Jsonb => new(SqlStates.LimitExceeded, $"stored JSON has at most {DatumJson.DepthMax} levels, and no very long numbers"),
        TypeKind.Text or TypeKind.VarChar or TypeKind.Char => new(SqlStates.InvalidCharacter, "the text has an unpaired surrogate"),
        _ => Calendar.OutOfRange("timestamp"),
    };

    /// <summary>Returns the greatest stored value that SQL sees as equal to a result of <see cref="TryStore"/>.</summary>
    public Datum LastOf(Datum least) => HasNanoseconds && !least.IsNull ? StoredScalars.LastNanosecondOf(least) : least;

    private static SqlType WidestOf(DatumType storage) => storage switch
    {
        DatumType.Int64 => SqlType.BigInt,
        DatumType.Float64 => SqlType.Double,
        DatumType.Decimal => SqlType.Numeric,
        DatumType.Bool => SqlType.Boolean,
        DatumType.Uuid => SqlType.Uuid,
        DatumType.Timestamp => SqlType.TimestampTz,
        DatumType.DateTime => SqlType.Timestamp,
        DatumType.Date => SqlType.Date,
        DatumType.Bytes => SqlType.Bytea,
        DatumType.Json => SqlType.Jsonb,
        _ => SqlType.Text,
    };

    // A time and an interval are stored as the text that PostgreSQL prints, so that every client can read them.
    private static DatumType StorageOf(SqlType type) => type.Kind switch
    {
        TypeKind.SmallInt or TypeKind.Integer or TypeKind.BigInt => DatumType.Int64,
        TypeKind.Real or TypeKind.Double => DatumType.Float64,
        TypeKind.Numeric => DatumType.Decimal,
        TypeKind.Boolean => DatumType.Bool,
        TypeKind.Uuid => DatumType.Uuid,
        TypeKind.TimestampTz => DatumType.Timestamp,
        TypeKind.Timestamp => DatumType.DateTime,
        TypeKind.Date => DatumType.Date,
        TypeKind.Bytea => DatumType.Bytes,

        // Each read pads the value, and no budget counts that.
        TypeKind.Char when type.Length > PaddedCharsMax =>
            throw SqlException.Unsupported($"a column of the type char with more than {PaddedCharsMax} characters"),
        TypeKind.Text or TypeKind.VarChar or TypeKind.Char or TypeKind.Time or TypeKind.Interval => DatumType.String,
        TypeKind.Jsonb => DatumType.Json,
        TypeKind.Array when !type.IsVector && StorageOf(type.Element!) != DatumType.Json => DatumType.Json,
        _ => throw SqlException.Unsupported($"a column of the type {type.Name}"),
    };

    private Datum? DatumOf(SqlValue value) => value.IsNull ? Datum.Null : Sql.Kind switch
    {
        TypeKind.SmallInt or TypeKind.Integer or TypeKind.BigInt => Datum.FromInt64(value.AsInt64),
        TypeKind.Text or TypeKind.VarChar => StoredScalars.TextOf(value.AsText),
        TypeKind.Char => StoredScalars.TextOf(value.AsText.TrimEnd(' ')),
        TypeKind.Real or TypeKind.Double when !double.IsFinite(value.AsDouble) => null,

        // The shortest digits of a real are not those of the same number as a double.
        TypeKind.Real => Datum.FromFloat64(double.Parse(Sql.Format(value), CultureInfo.InvariantCulture)),
        TypeKind.Double => Datum.FromFloat64(value.AsDouble),
        TypeKind.Numeric => StoredScalars.DecimalOf(value),
        TypeKind.Boolean => Datum.FromBool(value.IsTrue),
        TypeKind.Uuid => StoredScalars.UuidOf(value.AsUuid),
        TypeKind.TimestampTz or TypeKind.Timestamp => StoredScalars.TimeOf(value.AsInt64, Storage),
        TypeKind.Date => StoredScalars.DateOf(value.AsInt64),
        TypeKind.Bytea => Datum.FromBytes(value.AsBytes),
        TypeKind.Jsonb => StoredJson.Of(Sql.Format(value)),
        TypeKind.Array => StoredJson.OfArray(value.AsArray, Declared(Sql.Element!)),
        _ => Datum.FromString(Sql.Format(value)),
    };

    private string Padded(string text) =>
        Sql.Length is { } length ? text.PadRight(length + text.Count(char.IsLowSurrogate)) : text;

    private SqlValue NumericOf(Datum value) =>
        !value.IsLongDecimal && value.AsDecimal() is var number && (Sql.Scale ?? number.Scale) == number.Scale
            && StoredScalars.ToSmall(number) is { } small ? small : Padded(StoredScalars.NumericOf(value)).ToValue();

    // Keys do not keep trailing zeros, and a value that was stored before its type was declared may have too many.
    private Numeric Padded(Numeric number) =>
        Sql.Scale is { } scale && scale != number.Scale && number.Round(scale) is var fitted && fitted.CompareTo(number) == 0
            ? fitted : number;
}
