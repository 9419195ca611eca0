using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>The kinds of JSON values, in the order in which they are sorted.</summary>
internal enum JsonKind
{
    Null,
    String,
    Number,
    False,
    True,
    Array,
    Object,
}

/// <summary>
/// An immutable JSON value. Its depth and size are bounded, so that recursion over it is safe. A part that occurs twice counts twice.
/// Equality compares representations: 1.0 differs from 1.
/// </summary>
internal sealed class Jsonb : ISizedValue, IEquatable<Jsonb>
{
    public const int DepthMax = 200;
    public const long NodeBytes = 80;

    private const long BytesMax = 4L * ValueLimits.LengthMax;
    private const int ScannedKeysMax = 16;

    // One value can have many numbers, and the work for each grows faster than its digits.
    private const int DigitsMax = 1000;

    private static readonly Comparer<string> s_keyOrder = Comparer<string>.Create((left, right) =>
        Encoding.UTF8.GetByteCount(left) - Encoding.UTF8.GetByteCount(right) is not 0 and var order
            ? order : JsonOrder.Compare(left, right));

    private readonly SqlValue _scalar;
    private readonly int _depth;

    private Jsonb(JsonKind kind, SqlValue scalar, long bytes) => (Kind, _scalar, Bytes) = (kind, scalar, NodeBytes + bytes);

    private Jsonb(JsonKind kind, ImmutableArray<string> keys, ImmutableArray<Jsonb> items)
    {
        (Kind, Keys, Items) = (kind, keys, items);
        Bytes = CheckBytes(NodeBytes + keys.Sum(BytesOfText) + items.Sum(item => item.Bytes));
        _depth = CheckDepth(1 + (items.IsEmpty ? 0 : items.Max(item => item._depth)));
    }

    public static Jsonb Null { get; } = new(JsonKind.Null, default, 0);

    public static Jsonb False { get; } = new(JsonKind.False, default, 0);

    public static Jsonb True { get; } = new(JsonKind.True, default, 0);

    public JsonKind Kind { get; }

    public long Bytes { get; }

    /// <summary>The keys of an object, in PostgreSQL's order: by the length in UTF-8, and then by code points.</summary>
    public ImmutableArray<string> Keys { get; } = [];

    /// <summary>The elements of an array, or the values of an object in the order of its keys.</summary>
    public ImmutableArray<Jsonb> Items { get; } = [];

    /// <summary>The text that a request has sent for a parameter, which a cast to json returns; null for all other values.</summary>
    public string? SentText { get; private set; }

    public bool IsScalar => Kind < JsonKind.Array;

    public string Text => _scalar.AsText;

    public Numeric Number => _scalar.AsNumeric;

    public IEnumerable<(string Key, Jsonb Value)> Members => Keys.Zip(Items);

    /// <summary>The name that jsonb_typeof returns.</summary>
    public string TypeName => Kind switch
    {
        JsonKind.Null => "null",
        JsonKind.String => "string",
        JsonKind.Number => "number",
        JsonKind.Array => "array",
        JsonKind.Object => "object",
        _ => "boolean",
    };

    public static Jsonb Of(SqlValue value) => value.As<Jsonb>();

    public static Jsonb OfText(string text) => new(JsonKind.String, SqlValue.Text(text), BytesOfText(text));

    /// <summary>Returns a finite number. It counts with the size of its text, which 1e999 makes far longer than its input.</summary>
    public static Jsonb OfNumber(Numeric number)
    {
        if (number.Scale > DigitsMax || (number.Unscaled.GetBitLength() > DigitsMax && number.Exponent >= DigitsMax))
        {
            throw new SqlException(SqlStates.NumericOutOfRange,
                $"a JSON number has more than {DigitsMax} digits before or after its point");
        }

        return OfStoredNumber(number);
    }

    /// <summary>Does the same for a number within the limits of stored JSON, which allow more digits after the point.</summary>
    public static Jsonb OfStoredNumber(Numeric number) =>
        new(JsonKind.Number, number.ToValue(), (5L * number.Unscaled.GetByteCount()) + (2L * number.Scale));

    public static Jsonb OfElements(IEnumerable<Jsonb> elements) => new(JsonKind.Array, [], [.. elements]);

    /// <summary>Returns an object. Of members with the same key, the last one remains.</summary>
    public static Jsonb OfMembers(IEnumerable<(string Key, Jsonb Value)> members)
    {
        var sorted = members.OrderBy(member => member.Key, s_keyOrder).ToList();
        var last = sorted.Where((member, index) => index + 1 == sorted.Count || sorted[index + 1].Key != member.Key).ToList();
        return new(JsonKind.Object, [.. last.Select(member => member.Key)], [.. last.Select(member => member.Value)]);
    }

    public static long BytesOfText(string text) => 24 + (2L * text.Length);

    public static long CheckBytes(long bytes)
    {
        if (bytes > BytesMax)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"the JSON value would need more than the limit of {BytesMax >> 20} MiB");
        }

        return bytes;
    }

    public static int CheckDepth(int depth)
    {
        if (depth > DepthMax)
        {
            throw new SqlException(SqlStates.TooComplex, $"the JSON value is nested deeper than the limit of {DepthMax} levels");
        }

        return depth;
    }

    public SqlValue ToValue() => SqlValue.Object(this);

    /// <summary>Returns the index of a key, or a negative number.</summary>
    public int IndexOf(string key) => Keys.Length <= ScannedKeysMax ? Keys.IndexOf(key) : Keys.BinarySearch(key, s_keyOrder);

    public Jsonb? Member(string key) => IndexOf(key) is >= 0 and var index ? Items[index] : null;

    /// <summary>Returns an element of an array. A negative index counts from the end.</summary>
    public Jsonb? Element(long index) =>
        Kind == JsonKind.Array && index >= -Items.Length && index < Items.Length
            ? Items[(int)(index < 0 ? index + Items.Length : index)] : null;

    public Jsonb WithSentText(string text)
    {
        var copy = (Jsonb)MemberwiseClone();
        copy.SentText = text;
        return copy;
    }

    public Jsonb WithItem(int index, Jsonb item) => new(Kind, Keys, Items.SetItem(index, item));

    public Jsonb WithoutItem(int index) => new(Kind, Keys.IsEmpty ? Keys : Keys.RemoveAt(index), Items.RemoveAt(index));

    public bool Equals(Jsonb? other) =>
        Kind == other?.Kind && _scalar == other._scalar && Keys.SequenceEqual(other.Keys) && Items.SequenceEqual(other.Items);

    public override bool Equals(object? obj) => Equals(obj as Jsonb);

    public override int GetHashCode() => JsonOrder.Hash(this);
}
