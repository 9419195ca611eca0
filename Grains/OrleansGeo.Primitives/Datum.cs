namespace OrleansGeo.Primitives;

/// <summary>
/// The value of one column: null, or a value of one <see cref="DatumType"/>. Immutable. Equal numbers and equal JSON can differ in their
/// <see cref="ValueForm">spelling</see>. <see cref="CompareTo"/> defines the order for keys, indexes and conditions. <c>default</c> is
/// null.
/// </summary>
public readonly partial struct Datum : IEquatable<Datum>, IComparable<Datum>
{
    /// <summary>The earliest time, 0001-01-01T00:00:00Z, in seconds since 1970.</summary>
    public const long UnixSecondsMin = -62_135_596_800;

    /// <summary>The second of the latest time, 9999-12-31T23:59:59Z, in seconds since 1970.</summary>
    public const long UnixSecondsMax = 253_402_300_799;

    private const byte NegativeFlag = 0x80;

    // The NaN of .NET has its sign bit set, so its key would be the first.
    private const long NaNBits = 0x7FF8_0000_0000_0000;

    // A string, bytes, JSON text, a boxed Guid, the text of a long decimal, or the count of trailing zeros for which a decimal has no room.
    // All other values are stored in the numbers below, so most columns need no allocation.
    private readonly object? _object;

    // Int64, double bits, low 64 bits of a decimal, seconds, days since year 1, 0 or 1. An infinity is one beyond the range of its type.
    private readonly long _number;

    // Nanoseconds; the high 32 bits of a decimal.
    private readonly int _more;

    // Scale of a decimal, with NegativeFlag.
    private readonly byte _scale;
    private readonly DatumType _type;

    private Datum(DatumType type, object? obj, long number, int more = 0, byte scale = 0)
    {
        _type = type;
        _object = obj;
        _number = number;
        _more = more;
        _scale = scale;
    }

    /// <summary>The null value.</summary>
    public static Datum Null => default;

    /// <summary>True for null.</summary>
    public bool IsNull => _type == DatumType.None;

    /// <summary>The type of the value; <see cref="DatumType.None"/> for null.</summary>
    public DatumType Type => _type;

    /// <summary>True for a decimal that does not fit a <see cref="decimal"/>. Its text has up to 400 digits, or is not finite.</summary>
    public bool IsLongDecimal => _type == DatumType.Decimal && _object is string;

    /// <summary>True for a float64 or decimal that is <c>NaN</c>, <c>Infinity</c> or <c>-Infinity</c>.</summary>
    public bool IsNonFiniteNumber =>
        _type == DatumType.Float64 ? !double.IsFinite(AsFloat64()) : NonFiniteText.RankOf(LongDecimalText) != 0;

    /// <summary>1 for the date or time <c>infinity</c>, -1 for <c>-infinity</c>, and 0 for all other values.</summary>
    public int InfinitySign => _type switch
    {
        DatumType.Timestamp or DatumType.DateTime => _number < UnixSecondsMin ? -1 : _number > UnixSecondsMax ? 1 : 0,
        DatumType.Date => _number < 0 ? -1 : _number > DateOnly.MaxValue.DayNumber ? 1 : 0,
        _ => 0,
    };

    /// <summary>
    /// True for a long decimal, NaN or an infinity. Only a column with a declared type of SQL holds these.
    /// </summary>
    public bool NeedsDeclaredType => IsLongDecimal || InfinitySign != 0 || IsNonFiniteNumber;

    /// <summary>Creates a string value. An unpaired surrogate causes an <see cref="ArgumentException"/>.</summary>
    public static Datum FromString(string value)
    {
        if (!DatumText.IsWellFormed(value))
        {
            throw new ArgumentException("the string has an unpaired surrogate, which UTF-8 cannot represent", nameof(value));
        }

        return new(DatumType.String, value, 0);
    }

    /// <summary>Creates an integer value.</summary>
    public static Datum FromInt64(long value) => new(DatumType.Int64, null, value);

    /// <summary>Creates a double value. NaN and infinities cause an <see cref="ArgumentException"/>; minus zero becomes zero.</summary>
    public static Datum FromFloat64(double value)
    {
        if (!double.IsFinite(value))
        {
            throw new ArgumentException("a float64 must be a finite number", nameof(value));
        }

        return new(DatumType.Float64, null, BitConverter.DoubleToInt64Bits(value == 0 ? 0.0 : value));
    }

    /// <summary>Creates a double value that may be NaN, infinite or minus zero. Only a column with a declared type keeps these.</summary>
    public static Datum FromAnyFloat64(double value) =>
        new(DatumType.Float64, null, double.IsNaN(value) ? NaNBits : BitConverter.DoubleToInt64Bits(value));

    /// <summary>Creates a decimal value that keeps its number of digits after the point. Minus zero becomes zero.</summary>
    public static Datum FromDecimal(decimal value)
    {
        Span<int> bits = stackalloc int[4];
        decimal.GetBits(value, bits);
        var sign = value < 0 ? NegativeFlag : 0;
        var low = ((ulong)(uint)bits[1] << 32) | (uint)bits[0];
        return new(DatumType.Decimal, null, (long)low, bits[2], (byte)(((bits[3] >> 16) & 0xFF) | sign));
    }

    /// <summary>Creates a boolean value.</summary>
    public static Datum FromBool(bool value) => new(DatumType.Bool, null, value ? 1 : 0);

    /// <summary>
    /// Creates a time from the seconds since 1970 UTC and the nanoseconds after that second. Values outside the years 1 to 9999, or outside
    /// a second, cause an <see cref="ArgumentOutOfRangeException"/>.
    /// </summary>
    public static Datum FromTimestamp(long unixSeconds, int nanos) => FromTime(DatumType.Timestamp, unixSeconds, nanos);

    /// <summary>
    /// Creates a date with a time of day from the seconds since 1970-01-01T00:00:00 and the nanoseconds after that second. The limits are
    /// those of <see cref="FromTimestamp"/>.
    /// </summary>
    public static Datum FromDateTime(long seconds, int nanos) => FromTime(DatumType.DateTime, seconds, nanos);

    /// <summary>Creates a date.</summary>
    public static Datum FromDate(DateOnly value) => new(DatumType.Date, null, value.DayNumber);

    /// <summary>Creates the timestamp, datetime or date that is after all others, or before them if the sign is negative.</summary>
    public static Datum FromInfinity(DatumType type, int sign) => new(type, null, type switch
    {
        DatumType.Timestamp or DatumType.DateTime => sign < 0 ? UnixSecondsMin - 1 : UnixSecondsMax + 1,
        DatumType.Date => sign < 0 ? -1 : DateOnly.MaxValue.DayNumber + 1,
        _ => throw new ArgumentOutOfRangeException(nameof(type), type, "only dates and times can be infinite"),
    });

    /// <summary>Creates a decimal from the text, without an exponent, of a number that no <see cref="decimal"/> equals.</summary>
    internal static Datum FromLongDecimal(string text) => new(DatumType.Decimal, text, 0);

    /// <summary>Returns a decimal that is not long with further trailing zeros.</summary>
    internal Datum WithExtraZeros(int count) => new(DatumType.Decimal, count > 0 ? count : null, _number, _more, _scale);

    /// <summary>Creates a timestamp or a datetime.</summary>
    internal static Datum FromTime(DatumType type, long unixSeconds, int nanos)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(unixSeconds, UnixSecondsMin);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(unixSeconds, UnixSecondsMax);
        ArgumentOutOfRangeException.ThrowIfNegative(nanos);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(nanos, 999_999_999);
        return new(type, null, unixSeconds, nanos);
    }

    /// <summary>Creates a value of bytes. It keeps the array, which must not be changed.</summary>
    public static Datum FromBytes(byte[] value)
    {
        ArgumentNullException.ThrowIfNull(value);
        return new(DatumType.Bytes, value, 0);
    }

    /// <summary>Creates a JSON value from a text of any <see cref="ValueForm"/>. It is not parsed again.</summary>
    public static Datum FromJson(string canonicalText)
    {
        if (canonicalText.Length == 0 || !DatumText.IsWellFormed(canonicalText))
        {
            throw new ArgumentException("a JSON text must not be empty or have an unpaired surrogate", nameof(canonicalText));
        }

        return new(DatumType.Json, canonicalText, 0);
    }

    /// <summary>The string. Like all accessors, it throws <see cref="InvalidOperationException"/> for a value of another type.</summary>
    public string AsString() => (string)Of(DatumType.String)._object!;

    /// <summary>The integer.</summary>
    public long AsInt64() => Of(DatumType.Int64)._number;

    /// <summary>The double.</summary>
    public double AsFloat64() => BitConverter.Int64BitsToDouble(Of(DatumType.Float64)._number);

    /// <summary>The decimal. A <see cref="IsLongDecimal">long</see> one causes an <see cref="OverflowException"/>.</summary>
    public decimal AsDecimal()
    {
        if (IsLongDecimal)
        {
            throw new OverflowException("the number has too many digits for a decimal");
        }

        return new(
            (int)Of(DatumType.Decimal)._number, (int)(_number >> 32), _more, (_scale & NegativeFlag) != 0, (byte)(_scale & ~NegativeFlag));
    }

    /// <summary>True for a decimal that ends in a zero after the point.</summary>
    public bool HasTrailingZeros => _type == DatumType.Decimal && _object switch
    {
        string text => text[^1] == '0' && text.Contains('.'),
        null => (_scale & ~NegativeFlag) > 0 && Mantissa % 10 == 0,
        _ => true,
    };

    /// <summary>The trailing zeros that the text of a decimal has beyond those of <see cref="AsDecimal"/>.</summary>
    public int ExtraZeros => _object is int count ? count : 0;

    /// <summary>True if <see cref="AsKey"/> has another spelling.</summary>
    public bool IsChangedByKey => _type switch
    {
        DatumType.Decimal => HasTrailingZeros,
        DatumType.Float64 => IsMinusZero,
        DatumType.Json => CanonicalJson.Of(AsJson()) != AsJson(),
        _ => false,
    };

    /// <summary>The text of a long decimal; null for all other values.</summary>
    internal string? LongDecimalText => _type == DatumType.Decimal ? _object as string : null;

    /// <summary>The value of a type that is one number, or seconds with nanoseconds.</summary>
    internal (long Number, int More) Numbers => (_number, _more);

    private (long Seconds, int Nanos) FiniteTime =>
        _number > UnixSecondsMax ? (UnixSecondsMax, 999_999_999) : (Math.Max(_number, UnixSecondsMin), _more);

    private bool IsMinusZero => _type == DatumType.Float64 && _number == long.MinValue;

    private UInt128 Mantissa => new((uint)_more, (ulong)_number);

    /// <summary>The value as a stored key returns it. All equal values have the same spelling there.</summary>
    public Datum AsKey() =>
        _type == DatumType.Json ? new(_type, CanonicalJson.Of(AsJson()), 0) : WithoutScaledForm().WithoutTrailingZeros();

    /// <summary>True if another value is equal, and has the same spelling. So 1.0 differs from 1.00.</summary>
    public bool IsSpelledAs(Datum other) => _type is DatumType.Decimal or DatumType.Float64 or DatumType.Json
        ? (_type, _number, _more, _scale) == (other._type, other._number, other._more, other._scale) && Equals(_object, other._object)
        : Equals(other);

    /// <summary>Converts a value from <see cref="ValueForm.Scaled"/> to <see cref="ValueForm.Canonical"/>.</summary>
    public Datum WithoutScaledForm() => _type switch
    {
        DatumType.Float64 when IsMinusZero => FromFloat64(0),
        DatumType.Decimal when ExtraZeros > 0 => WithExtraZeros(0),
        DatumType.Json when CanonicalJson.MayBeScaled(AsJson()) => AsKey(),
        _ => this,
    };

    /// <summary>A decimal without its trailing zeros. Other values stay as they are.</summary>
    public Datum WithoutTrailingZeros()
    {
        if (!HasTrailingZeros)
        {
            return this;
        }

        if (_object is string text)
        {
            return FromLongDecimal(text.TrimEnd('0').TrimEnd('.'));
        }

        var (mantissa, scale) = (Mantissa, _scale & ~NegativeFlag);
        while (scale > 0 && mantissa % 10 == 0)
        {
            mantissa /= 10;
            scale--;
        }

        return new(
            DatumType.Decimal, null, (long)(ulong)mantissa, (int)(uint)(mantissa >> 64), (byte)(scale | (_scale & NegativeFlag)));
    }

    /// <summary>The boolean.</summary>
    public bool AsBool() => Of(DatumType.Bool)._number != 0;

    /// <summary>The time: seconds since 1970 UTC, and nanoseconds after that second. An infinity gives the first or last time.</summary>
    public (long UnixSeconds, int Nanos) AsTimestamp() => Of(DatumType.Timestamp).FiniteTime;

    /// <summary>
    /// The date with its time of day: seconds since 1970-01-01T00:00:00, and nanoseconds after that second. An infinity gives the first or
    /// last time.
    /// </summary>
    public (long Seconds, int Nanos) AsDateTime() => Of(DatumType.DateTime).FiniteTime;

    /// <summary>The date. An infinity gives the first or last date.</summary>
    public DateOnly AsDate() => DateOnly.FromDayNumber((int)Of(DatumType.Date)._number - InfinitySign);

    /// <summary>The bytes, which must not be changed.</summary>
    public byte[] AsBytes() => (byte[])Of(DatumType.Bytes)._object!;

    /// <summary>The JSON text.</summary>
    public string AsJson() => (string)Of(DatumType.Json)._object!;

    /// <summary>
    /// Compares two values. Null is first. Strings are ordered by code point, numbers by value, false before true, UUIDs by their bytes in
    /// network order, times chronologically, bytes as unsigned numbers, and JSON as <see cref="DatumJson"/> defines. Values of different
    /// types are ordered by type number.
    /// </summary>
    public int CompareTo(Datum other) =>
        _type != other._type ? _type.CompareTo(other._type) : IsNull ? 0 : ColumnType.Of(_type).Compare(this, other);

    /// <inheritdoc />
    public bool Equals(Datum other)
    {
        if (_type == other._type && _type is DatumType.Decimal or DatumType.Float64)
        {
            return CompareTo(other) == 0;
        }

        if (_type != other._type || _number != other._number || _more != other._more)
        {
            return false;
        }

        return _type switch
        {
            DatumType.Json => AsJson() == other.AsJson() || CanonicalJson.Of(AsJson()) == CanonicalJson.Of(other.AsJson()),
            DatumType.Bytes => ((byte[])_object!).AsSpan().SequenceEqual((byte[])other._object!),
            _ => Equals(_object, other._object),
        };
    }

    /// <inheritdoc />
    public override bool Equals(object? obj) => obj is Datum other && Equals(other);

    /// <inheritdoc />
    public override int GetHashCode()
    {
        if (_type == DatumType.Decimal)
        {
            return IsLongDecimal ? WithoutTrailingZeros()._object!.GetHashCode() : AsDecimal().GetHashCode();
        }

        var hash = new HashCode();
        hash.Add(_type);
        hash.Add(IsMinusZero ? 0 : _number);
        hash.Add(_more);
        if (_object is byte[] bytes)
        {
            hash.AddBytes(bytes);
        }
        else
        {
            hash.Add(_type == DatumType.Json ? AsKey()._object : _object);
        }

        return hash.ToHashCode();
    }

    /// <summary>Equality of type and value.</summary>
    public static bool operator ==(Datum a, Datum b) => a.Equals(b);

    /// <summary>Inequality of type or value.</summary>
    public static bool operator !=(Datum a, Datum b) => !a.Equals(b);

    /// <summary>The text form (see <see cref="DatumText"/>), or <c>null</c>.</summary>
    public override string ToString() => IsNull ? "null" : DatumText.Format(this);

    private Datum Of(DatumType type)
    {
        if (_type != type)
        {
            throw WrongType(_type, type);
        }

        return this;
    }

    private static InvalidOperationException WrongType(DatumType actual, DatumType asked) =>
        new($"the value has type {actual}, not {asked}");
}
