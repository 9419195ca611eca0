using System.Text.Json;

namespace OrleansGeo.Primitives;

/// <summary>The type of a column. The numbers are stored; they never change.</summary>
public enum DatumType : byte
{
    /// <summary>The type of null, which every column type allows.</summary>
    None = 0,

    /// <summary>Unicode text.</summary>
    String = 1,

    /// <summary>A signed integer of 64 bits.</summary>
    Int64 = 2,

    /// <summary>An IEEE 754 double. Minus zero equals zero. NaN equals itself, and is above all other values.</summary>
    Float64 = 3,

    /// <summary>
    /// A decimal of at most 96 bits and 28 digits after the point, unless it is <see cref="Datum.IsLongDecimal">long</see>. Trailing zeros
    /// are kept but do not affect equality.
    /// </summary>
    Decimal = 4,

    /// <summary>True or false.</summary>
    Bool = 5,

    /// <summary>A UUID (RFC 9562).</summary>
    Uuid = 6,

    /// <summary>A UTC time in the years 1 to 9999, in nanoseconds.</summary>
    Timestamp = 7,

    /// <summary>Arbitrary bytes.</summary>
    Bytes = 8,

    /// <summary>A JSON value, as a text in the <see cref="ValueForm"/> of its column. Texts with the same value are equal.</summary>
    Json = 9,

    /// <summary>A day of the calendar in the years 1 to 9999.</summary>
    Date = 10,

    /// <summary>A date with a time of day, in nanoseconds. It has no time zone, so it is not an instant.</summary>
    DateTime = 11,
}

/// <summary>One type of columns: the order of its values, and their forms as text, as JSON, in rows and in keys.</summary>
public abstract class ColumnType
{
    private static readonly ColumnType?[] s_byNumber = new ColumnType?[byte.MaxValue + 1];
    private static readonly ColumnType?[] s_byKeyTag = new ColumnType?[byte.MaxValue + 1];

    private protected ColumnType(DatumType type) => (Type, Name) = (type, NameOf(type));

    /// <summary>All types, in the order of their numbers.</summary>
    public static ImmutableArray<ColumnType> All { get; } = Register(
    [
        new StringType(), new Int64Type(), new Float64Type(), new DecimalType(), new BoolType(), new UuidType(), new TimestampType(),
        new BytesType(), new JsonType(), new DateType(), new DateTimeType(),
    ]);

    /// <summary>The number of the type.</summary>
    public DatumType Type { get; }

    /// <summary>The name of the type in requests, files and messages.</summary>
    public string Name { get; }

    /// <summary>Describes the text of a value, for error messages.</summary>
    public abstract string Expected { get; }

    /// <summary>True if values can be added, and can be given as numbers in JSON.</summary>
    public virtual bool IsNumber => false;

    /// <summary>The first bytes that keys of this type can have. Their order among the types is that of the numbers of the types.</summary>
    internal abstract (byte First, byte Last) KeyTags { get; }

    /// <summary>Returns a type. Throws <see cref="ArgumentOutOfRangeException"/> for the type of null and for an unknown number.</summary>
    public static ColumnType Of(DatumType type) =>
        Find(type) ?? throw new ArgumentOutOfRangeException(nameof(type), type, "not a column type");

    /// <summary>Returns a type; null for the type of null and for an unknown number.</summary>
    public static ColumnType? Find(DatumType type) => s_byNumber[(byte)type];

    /// <summary>Returns the type with a name; null if there is none.</summary>
    public static ColumnType? Find(string name) => All.FirstOrDefault(type => type.Name == name);

    /// <summary>Returns the <see cref="Name"/> of a type. It also names the type of null and unknown numbers, for messages.</summary>
    public static string NameOf(DatumType type) => type.ToString().ToLowerInvariant();

    internal static ColumnType? FindByKeyTag(byte tag) => s_byKeyTag[tag];

    internal virtual int Compare(Datum a, Datum b) => a.Numbers.CompareTo(b.Numbers);

    internal abstract string Format(Datum value);

    internal abstract bool TryParse(ReadOnlySpan<char> text, out Datum value);

    internal virtual bool TryParse(ReadOnlySpan<char> text, ValueForm form, out Datum value, out string why)
    {
        var isRead = TryParse(text, out value);
        value = form == ValueForm.Canonical ? value.WithoutScaledForm() : value;
        why = isRead ? "" : $"expected {Expected}, got {DatumText.Quote(text)}";
        return isRead;
    }

    internal virtual void WriteJson(Utf8JsonWriter writer, Datum value) => writer.WriteStringValue(Format(value));

    /// <summary>Reads an element that is not null.</summary>
    internal virtual bool TryReadJson(JsonElement element, ValueForm form, out Datum value, out string why)
    {
        if (element.ValueKind == JsonValueKind.Number && IsNumber)
        {
            return TryParse(element.GetRawText(), form, out value, out why);
        }

        if (element.ValueKind == JsonValueKind.String && DatumJson.TryGetString(element, out var text))
        {
            return TryParse(text, form, out value, out why);
        }

        value = default;
        why = element.ValueKind == JsonValueKind.String
            ? $"expected {Expected}, got a string with an unpaired surrogate"
            : Unexpected(element);
        return false;
    }

    /// <summary>Appends the form of a value in a row.</summary>
    internal abstract void WriteValue(CodecWriter output, Datum value);

    /// <summary>Reads the output of <see cref="WriteValue"/>. Throws <see cref="CodecException"/> for other bytes.</summary>
    internal abstract Datum ReadValue(ref CodecReader input);

    internal virtual void SkipValue(ref CodecReader input) => ReadValue(ref input);

    /// <summary>Appends the form of a value in a key, with its tag: see <see cref="KeyEncoding"/>.</summary>
    internal abstract void EncodeKey(CodecWriter output, Datum value);

    /// <summary>Reads the bytes after a tag of this type. Throws <see cref="CodecException"/> for every other form of a value.</summary>
    internal abstract Datum DecodeKey(ref ReadOnlySpan<byte> source, byte tag);

    private protected string Unexpected(JsonElement element) => $"expected {Expected}, got {DatumJson.KindName(element.ValueKind)}";

    private static ImmutableArray<ColumnType> Register(ImmutableArray<ColumnType> types)
    {
        foreach (var type in types)
        {
            s_byNumber[(byte)type.Type] = type;
            s_byKeyTag.AsSpan(type.KeyTags.First..(type.KeyTags.Last + 1)).Fill(type);
        }

        return types;
    }
}
