namespace OrleansGeo.Expressions;

/// <summary>Applies declared types to stored values that do not come from SQL, or that were stored under another type.</summary>
internal static class StoredAssignments
{
    private const int NanosPerMicro = 1_000;
    private const int SecondDigitsMax = 6;

    /// <summary>Whether <see cref="Assign"/> can change or refuse a value.</summary>
    public static bool HasLimits(this StoredType type) => type.IsDeclared && type.Sql.Kind switch
    {
        TypeKind.BigInt or TypeKind.Double or TypeKind.Boolean or TypeKind.Uuid or TypeKind.Date or TypeKind.Bytea
            or TypeKind.Jsonb => false,
        TypeKind.Numeric => type.Sql.HasModifiers,
        _ => true,
    };

    /// <summary>Rounds a value of the stored type as an assignment of PostgreSQL does.</summary>
    /// <exception cref="SqlException">The value does not fit.</exception>
    public static Datum Assign(this StoredType type, Datum value, EvaluationContext context)
    {
        if (value.IsNull || !type.HasLimits() || value.InfinitySign != 0)
        {
            return value;
        }

        var sql = type.Sql;
        return type.Store(sql.Kind switch
        {
            TypeKind.SmallInt or TypeKind.Integer => IntegerBehavior.Of(sql).Checked(value.AsInt64()),
            TypeKind.Real => FloatBehavior.Of(sql).Checked(value.AsFloat64(), mayBeInfinite: false, mayBeZero: value.AsFloat64() == 0),
            TypeKind.Numeric => sql.Fit(type.ToSql(value, context), truncates: false),
            TypeKind.TimestampTz => RoundTime(value.AsTimestamp(), sql),
            TypeKind.Timestamp => RoundTime(value.AsDateTime(), sql),
            TypeKind.Array => AssignElements(value.AsJson(), StoredType.Declared(sql.Element!), context),
            TypeKind.Time when value.AsString().Contains("now", StringComparison.OrdinalIgnoreCase) =>
                throw SqlException.Unsupported("the time \"now\" outside of a statement"),
            _ => sql.Parse(value.AsString(), context),
        });
    }

    /// <summary>Converts a stored value to another type, as ALTER COLUMN TYPE does. An assignment cast must exist.</summary>
    /// <exception cref="SqlException">The value does not fit.</exception>
    public static Datum Convert(this StoredType from, StoredType to, Datum value, EvaluationContext context)
    {
        var old = from.ToSql(value, context);
        return old.IsNull ? value : to.Store(Conversions.Create(from.Sql, to.Sql, truncates: false)?.Invoke(old, context) ?? old);
    }

    /// <summary>Whether every stored value of another type is a value of this one, as it is.</summary>
    public static bool Holds(this StoredType type, StoredType other) => !other.HasNanoseconds && Holds(type.Sql, other.Sql);

    private static bool Holds(SqlType type, SqlType other) => type.Kind switch
    {
        TypeKind.SmallInt or TypeKind.Integer or TypeKind.BigInt => other.IsInteger && type.Kind >= other.Kind,
        TypeKind.Numeric => (other.IsInteger || other.Kind == TypeKind.Numeric) && (type.Precision is null
            || (type.Scale >= (other.IsInteger ? 0 : other.Scale) && WholeDigitsOf(type) >= WholeDigitsOf(other))),
        TypeKind.Text or TypeKind.VarChar => other.IsString && (type.Length is null || type.Length >= other.Length),
        TypeKind.Char => other.Kind == TypeKind.Char && type.Length >= other.Length,
        TypeKind.Array => other.Element is { } element && element.IsInteger == type.Element!.IsInteger && Holds(type.Element, element),
        _ => type.Kind == other.Kind && (type.Precision ?? SecondDigitsMax) >= (other.Precision ?? SecondDigitsMax),
    };

    private static int? WholeDigitsOf(SqlType type) => type.Kind switch
    {
        TypeKind.SmallInt => 5,
        TypeKind.Integer => 10,
        TypeKind.BigInt => 19,
        _ => type.Precision - type.Scale,
    };

    // Programs use the last time of the year 9999 for "never". No later time can be stored, so it is rounded down.
    private static SqlValue RoundTime((long Seconds, int Nanos) time, SqlType type)
    {
        var unit = (int)Math.Pow(10, SecondDigitsMax - (type.Precision ?? SecondDigitsMax));
        var micros = (time.Nanos + (NanosPerMicro / 2)) / NanosPerMicro;
        micros = time.Seconds == Datum.UnixSecondsMax ? Math.Min(micros, (int)Calendar.Second - unit) : micros;
        return type.Fit(SqlValue.Int64((time.Seconds * Calendar.Second) + micros), truncates: false);
    }

    private static SqlValue AssignElements(string json, StoredType element, EvaluationContext context) => SqlValue.Array(
        Array.ConvertAll(StoredJson.ElementsOf(json, element.Storage), item => element.ToSql(element.Assign(item, context), context)));
}
