using System.Buffers;

namespace OrleansGeo.Expressions;

/// <summary>A type whose values are texts. They have the order of code points, unless a collation gives them another.</summary>
internal abstract class StringBehavior : TypeBehavior
{
    private TextOrder? _order;

    public override bool KeepsOrder => _order is null && base.KeepsOrder;

    /// <summary>Returns a behavior that differs only in its order.</summary>
    public StringBehavior InOrder(TextOrder order)
    {
        var copy = (StringBehavior)MemberwiseClone();
        copy._order = order;
        return copy;
    }

    public override int Compare(SqlValue left, SqlValue right) => _order is null
        ? CodePoints.Compare(Significant(left), Significant(right))
        : _order.Compare(left.AsText.AsMemory(0, Significant(left).Length), right.AsText.AsMemory(0, Significant(right).Length));

    // One byte for each of the first characters. A larger character ends them, because the bytes after it could give a wrong order.
    public override ulong OrderPrefix(SqlValue value)
    {
        var text = _order is null ? Significant(value) : [];
        var (prefix, isCut) = (0UL, false);
        for (var i = 0; i < sizeof(ulong); i++)
        {
            isCut |= i < text.Length && text[i] >= byte.MaxValue;
            prefix = (prefix << 8) | (isCut ? byte.MaxValue : i < text.Length ? text[i] : 0UL);
        }

        return prefix;
    }

    public override int Hash(SqlValue value) =>
        _order?.Hash(Significant(value)) ?? string.GetHashCode(Significant(value), StringComparison.Ordinal);

    public override SqlValue Parse(string text, EvaluationContext context)
    {
        SqlException.ThrowIf(text.Contains('\0'), SqlStates.InvalidCharacter, "invalid byte sequence for encoding \"UTF8\": 0x00");
        return SqlValue.Text(text);
    }

    public override string Format(SqlValue value, EvaluationContext context) => value.AsText;

    public override SqlValue ReadBinary(ref WireReader reader, EvaluationContext context) => Parse(reader.ReadText(), context);

    public override void WriteBinary(IBufferWriter<byte> output, SqlValue value) => output.WriteText(value.AsText);

    public override void Encode(CodecWriter writer, SqlValue value) => writer.WriteUtf16(value.AsText);

    public override SqlValue Decode(ref CodecReader reader) => SqlValue.Text(reader.ReadUtf16());

    protected virtual ReadOnlySpan<char> Significant(SqlValue value) => value.AsText;
}

/// <summary>See <see cref="TypeKind.Unknown"/>.</summary>
internal sealed class UnknownBehavior : StringBehavior
{
    public override TypeCategory Category => TypeCategory.Unknown;

    public override int Length => -2;
}

/// <summary>text, varchar and char.</summary>
/// <param name="isPadded">The type is char(n), whose trailing spaces do not count and are not stored.</param>
internal class TextBehavior(bool isPadded) : StringBehavior
{
    private const int PaddedCharsMax = 1_024;

    public override TypeCategory Category => TypeCategory.String;

    public override long CollationOid => BuiltInObjects.DefaultCollationOid;

    public override DatumType Storage => DatumType.String;

    public override SqlValue Fit(SqlValue value, SqlType type, bool truncates)
    {
        var (text, length) = (value.AsText, type.Length!.Value);
        var end = CodePoints.Skip(text, length);
        if (end < text.Length)
        {
            if (!truncates && text.AsSpan(end).ContainsAnyExcept(' '))
            {
                throw new SqlException(SqlStates.StringTooLong, $"value too long for type {type}");
            }

            return SqlValue.Text(text[..end]);
        }

        return isPadded ? SqlValue.Text(text.PadRight(text.Length + length - CodePoints.Count(text))) : value;
    }

    public override void CheckColumn(SqlType type)
    {
        // Each read pads the value, and no budget counts that.
        if (isPadded && type.Length > PaddedCharsMax)
        {
            throw SqlException.Unsupported($"a column of the type char with more than {PaddedCharsMax} characters");
        }
    }

    public override SqlValue FromStored(Datum value, StoredType column, EvaluationContext context)
    {
        var text = value.AsString();
        return SqlValue.Text(isPadded && column.Sql.Length is { } length ? text.PadRight(length + text.Count(char.IsLowSurrogate)) : text);
    }

    public override Datum? ToStored(SqlValue value, StoredType column) =>
        DatumText.IsWellFormed(value.AsText) ? Datum.FromString(isPadded ? value.AsText.TrimEnd(' ') : value.AsText) : null;

    public override SqlException CannotStore(SqlValue value, StoredType column) =>
        new(SqlStates.InvalidCharacter, "the text has an unpaired surrogate");

    public override bool HasLimits(SqlType type) => true;

    public override Datum Respell(Datum value, StoredType column) => isPadded ? Datum.FromString(value.AsString().TrimEnd(' ')) : value;

    public override bool Holds(SqlType type, SqlType other) =>
        isPadded ? other.Kind == TypeKind.Char && type.Length >= other.Length
            : other.IsString && (type.Length is null || type.Length >= other.Length);

    protected override ReadOnlySpan<char> Significant(SqlValue value) => isPadded ? value.AsText.AsSpan().TrimEnd(' ') : value.AsText;
}
