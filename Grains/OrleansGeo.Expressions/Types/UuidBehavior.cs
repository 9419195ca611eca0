using System.Globalization;

namespace OrleansGeo.Expressions;

internal sealed class UuidBehavior : TypeBehavior
{
    private const int Groups = 8;

    public override int Compare(SqlValue left, SqlValue right) => left.AsUuid.CompareTo(right.AsUuid);

    public override int Hash(SqlValue value) => value.AsUuid.GetHashCode();

    /// <summary>PostgreSQL allows braces, and a hyphen between any two groups of four digits.</summary>
    public override SqlValue Parse(string text, EvaluationContext context)
    {
        var rest = text.AsSpan() is ['{', .. var inner, '}'] ? inner : text;
        var value = UInt128.Zero;
        for (var i = 0; i < Groups; i++)
        {
            rest = i > 0 && rest is ['-', ..] ? rest[1..] : rest;
            if (rest.Length < 4 || !char.IsAsciiHexDigit(rest[3])
                || !ushort.TryParse(rest[..4], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var group))
            {
                throw InvalidText("uuid", text);
            }

            value = (value << 16) | group;
            rest = rest[4..];
        }

        return rest.IsEmpty ? SqlValue.Uuid(value) : throw InvalidText("uuid", text);
    }

    public override string Format(SqlValue value)
    {
        var digits = value.AsUuid.ToString("x32", CultureInfo.InvariantCulture).AsSpan();
        return $"{digits[..8]}-{digits[8..12]}-{digits[12..16]}-{digits[16..20]}-{digits[20..]}";
    }
}
