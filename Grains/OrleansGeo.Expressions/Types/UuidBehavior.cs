using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;

namespace OrleansGeo.Expressions;

internal sealed class UuidBehavior : TypeBehavior
{
    private const int Groups = 8;

    public override int Length => 16;

    public override DatumType Storage => DatumType.Uuid;

    public override int Compare(SqlValue left, SqlValue right) => left.AsUuid.CompareTo(right.AsUuid);

    public override ulong OrderPrefix(SqlValue value) => (ulong)(value.AsUuid >> 64);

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

        if (!rest.IsEmpty)
        {
            throw InvalidText("uuid", text);
        }

        return SqlValue.Uuid(value);
    }

    public override string Format(SqlValue value, EvaluationContext context)
    {
        var digits = value.AsUuid.ToString("x32", CultureInfo.InvariantCulture).AsSpan();
        return $"{digits[..8]}-{digits[8..12]}-{digits[12..16]}-{digits[16..20]}-{digits[20..]}";
    }

    public override SqlValue ReadBinary(ref WireReader reader, EvaluationContext context) => SqlValue.Uuid(reader.Read<UInt128>());

    public override void WriteBinary(IBufferWriter<byte> output, SqlValue value) => output.WriteNumber(value.AsUuid);

    public override void Encode(CodecWriter writer, SqlValue value)
    {
        writer.WriteFixed64((ulong)(value.AsUuid >> 64));
        writer.WriteFixed64((ulong)value.AsUuid);
    }

    public override SqlValue Decode(ref CodecReader reader) => SqlValue.Uuid(new(reader.ReadFixed64(), reader.ReadFixed64()));

    public override SqlValue FromStored(Datum value, StoredType column, EvaluationContext context)
    {
        Span<byte> bytes = stackalloc byte[16];
        value.AsUuid().TryWriteBytes(bytes, bigEndian: true, out _);
        return SqlValue.Uuid(BinaryPrimitives.ReadUInt128BigEndian(bytes));
    }

    public override Datum? ToStored(SqlValue value, StoredType column)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, value.AsUuid);
        return Datum.FromUuid(new(bytes, bigEndian: true));
    }
}
