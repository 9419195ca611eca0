namespace OrleansGeo.Expressions;

/// <summary>The type of a column, as it is stored and as SQL sees it. It converts values in both directions.</summary>
/// <param name="Storage">The type of the stored values.</param>
/// <param name="Sql">The declared type, or else the widest one for the stored values.</param>
/// <param name="IsDeclared">Whether all stored values fit <paramref name="Sql"/> exactly.</param>
internal sealed record StoredType(DatumType Storage, SqlType Sql, bool IsDeclared)
{
    private static readonly Dictionary<DatumType, SqlType> s_widest = ScalarTypes.All.Where(static one => one.IsWidest)
        .Select(static one => new SqlType(one.Kind)).ToDictionary(static type => type.Behavior.Storage);

    /// <summary>The type with its domain. The conversions here ignore that, because its constraints are checks of a row.</summary>
    public SqlType WithDomain { get; private init; } = Sql;

    public SqlType Sql { get => WithDomain.WithoutDomain; init => WithDomain = value; }

    /// <summary>The form in which new values are stored.</summary>
    public ValueForm Form => this switch
    {
        { Sql.Kind: TypeKind.Json } => ValueForm.Verbatim,
        { IsDeclared: true } => ValueForm.Scaled,
        _ => ValueForm.Canonical,
    };

    /// <summary>Whether equal values can have different texts in SQL, as 1.0 and 1.00 do.</summary>
    public bool HasSpellings => Storage is DatumType.Float64 or DatumType.Json || Sql is { Kind: TypeKind.Numeric, Scale: null };

    /// <summary>Whether stored times can differ in nanoseconds, which SQL does not see.</summary>
    public bool HasNanoseconds => !IsDeclared && Storage is DatumType.Timestamp or DatumType.DateTime;

    /// <summary>Whether keys have the order and the equality of SQL.</summary>
    public bool KeepsOrder => Sql.Behavior.KeepsOrder;

    /// <summary>Whether <see cref="Assign"/> can change or refuse a value.</summary>
    public bool HasLimits => IsDeclared && Sql.Behavior.HasLimits(Sql);

    /// <summary>The type of the elements of an array.</summary>
    public StoredType Element => Declared(Sql.Element!);

    /// <summary>Returns the type of a column that has no declared type.</summary>
    public static StoredType Of(DatumType storage) => new(storage, s_widest.GetValueOrDefault(storage, SqlType.Text), IsDeclared: false);

    /// <summary>Returns the type of a column that is declared with a type.</summary>
    /// <exception cref="SqlException">No column can have this type.</exception>
    public static StoredType Declared(SqlType type)
    {
        type.Behavior.CheckColumn(type);
        return new(type.Behavior.Storage, type, IsDeclared: true);
    }

    /// <summary>Returns a stored value. It does not fail for a value that was stored before the type was narrowed.</summary>
    public SqlValue ToSql(Datum value, EvaluationContext context) =>
        value.IsNull ? SqlValue.Null : Sql.Behavior.FromStored(value, this, context);

    /// <summary>Returns the stored form of a value, the least if several are equal to it, or null. It applies no modifiers.</summary>
    public Datum? TryStore(SqlValue value) => DatumOf(value) is { } stored && Allows(stored) ? stored : null;

    /// <summary>Returns a value of a request as a column stores it, such as 08:30:00 for 8:30. It never rounds.</summary>
    /// <exception cref="SqlException">It is not a value of the type.</exception>
    public Datum Respell(Datum value) => IsDeclared && value.Type == Storage ? Sql.Behavior.Respell(value, this) : value;

    /// <summary>Does the same, but returns an invalid value as it is. It then equals no stored value.</summary>
    public Datum AsStored(Datum value)
    {
        try
        {
            return Respell(value);
        }
        catch (SqlException)
        {
            return value;
        }
    }

    /// <summary>
    /// Returns a value that rows are compared with, as SQL reads a literal of the type. So a time of .NET, which has seven decimals, finds
    /// the row in which it was written. A value that the type cannot have is returned as it is.
    /// </summary>
    public Datum AsLiteral(Datum value)
    {
        try
        {
            return IsDeclared && value.Type == Storage && Sql.Behavior.RoundsLiterals
                ? (this with { Sql = Sql.WithoutModifiers }).Assign(value, new())
                : Respell(value);
        }
        catch (SqlException)
        {
            return value;
        }
    }

    /// <summary>False for a long decimal, NaN or an infinity, unless the type is declared.</summary>
    public bool Allows(Datum value) => IsDeclared || !value.NeedsDeclaredType;

    /// <summary>Returns a value in the <see cref="Form"/> of the column. A declared scale needs no further zeros: reads add them.</summary>
    public Datum InForm(Datum value) => Form == ValueForm.Canonical || Sql.Scale is not null ? value.WithoutScaledForm() : value;

    /// <summary>Returns the stored form of a value that has the type and its modifiers.</summary>
    /// <exception cref="SqlException">PostgreSQL could store the value, but a column here cannot.</exception>
    public Datum Store(SqlValue value)
    {
        var stored = TryStore(value) ?? throw RefusalOf(value);
        CheckNew(stored);
        return stored;
    }

    /// <summary>Returns the error for a value that <see cref="TryStore"/> refuses.</summary>
    public SqlException RefusalOf(SqlValue value) => DatumOf(value) switch
    {
        null => Sql.Behavior.CannotStore(value, this),
        { InfinitySign: 0 } stored => new(SqlStates.NumericOutOfRange, DatumText.WhyUndeclaredRefuses(stored)),
        { } stored => new(SqlStates.DatetimeOverflow, DatumText.WhyUndeclaredRefuses(stored)),
    };

    /// <summary>Refuses a new value that the declared type does not allow, although stored rows may have it.</summary>
    /// <exception cref="SqlException">It is refused.</exception>
    public void CheckNew(Datum value)
    {
        if (IsDeclared && !value.IsNull)
        {
            Sql.Behavior.CheckNew(value);
        }
    }

    /// <summary>Rounds a value that does not come from SQL as an assignment of PostgreSQL does.</summary>
    /// <exception cref="SqlException">The value does not fit.</exception>
    public Datum Assign(Datum value, EvaluationContext context) =>
        value.IsNull || !HasLimits ? value : Sql.Behavior.Assign(value, this, context);

    /// <summary>Converts a stored value to another type, as ALTER COLUMN TYPE does. An assignment cast must exist.</summary>
    /// <exception cref="SqlException">The value does not fit.</exception>
    public Datum Convert(StoredType to, Datum value, EvaluationContext context)
    {
        var old = ToSql(value, context);
        return old.IsNull ? value : to.Store(Conversions.Create(Sql, to.Sql, truncates: false)?.Invoke(old, context) ?? old);
    }

    /// <summary>Whether every stored value of another type is a value of this one, as it is.</summary>
    public bool Holds(StoredType other) =>
        !other.HasNanoseconds && Sql.Behavior.Holds(Sql, other.Sql) && WithDomain.Domain?.IsMetBy(other.WithDomain) != false;

    /// <summary>Returns the greatest stored value that SQL sees as equal to a result of <see cref="TryStore"/>.</summary>
    public Datum LastOf(Datum least) => HasNanoseconds && !least.IsNull ? StoredScalars.LastNanosecondOf(least) : least;

    private Datum? DatumOf(SqlValue value)
    {
        var stored = value.IsNull ? Datum.Null : Sql.Behavior.ToStored(value, this);
        return stored is { } found ? InForm(found) : null;
    }
}
