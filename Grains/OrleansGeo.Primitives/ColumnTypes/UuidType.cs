using static OrleansGeo.Primitives.KeyBytes;

namespace OrleansGeo.Primitives;

/// <summary>A UUID. Rows and keys have its 16 bytes in network order.</summary>
internal sealed class UuidType() : ColumnType(DatumType.Uuid)
{
    private const byte Tag = 0x40;

    public override string Expected => "a uuid, like 123e4567-e89b-12d3-a456-426614174000";

    internal override (byte First, byte Last) KeyTags => (Tag, Tag);

    // The order of Guid is that of its bytes in network order.
    internal override int Compare(Datum a, Datum b) => a.AsUuid().CompareTo(b.AsUuid());

    internal override string Format(Datum value) => value.AsUuid().ToString("D");

    internal override bool TryParse(ReadOnlySpan<char> text, out Datum value)
    {
        // Guid.TryParseExact accepts surrounding spaces and signs between the digits.
        value = default;
        for (var i = 0; i < text.Length; i++)
        {
            if (!(i is 8 or 13 or 18 or 23 ? text[i] == '-' : char.IsAsciiHexDigit(text[i])))
            {
                return false;
            }
        }

        var read = Guid.TryParseExact(text, "D", out var uuid);
        value = read ? Datum.FromUuid(uuid) : default;
        return read;
    }

    internal override void WriteValue(CodecWriter output, Datum value)
    {
        Span<byte> bytes = stackalloc byte[16];
        value.AsUuid().TryWriteBytes(bytes, bigEndian: true, out _);
        output.WriteRaw(bytes);
    }

    internal override Datum ReadValue(ref CodecReader input) => Datum.FromUuid(new Guid(input.ReadRaw(16), bigEndian: true));

    internal override void SkipValue(ref CodecReader input) => input.ReadRaw(16);

    internal override void EncodeKey(CodecWriter output, Datum value)
    {
        output.WriteByte(Tag);
        WriteValue(output, value);
    }

    internal override Datum DecodeKey(ref ReadOnlySpan<byte> source, byte tag) =>
        Datum.FromUuid(new Guid(Take(ref source, 16), bigEndian: true));
}

public readonly partial struct Datum
{
    /// <summary>Creates a UUID value.</summary>
    public static Datum FromUuid(Guid value) => new(DatumType.Uuid, value, 0);

    /// <summary>The UUID.</summary>
    public Guid AsUuid() => (Guid)Of(DatumType.Uuid)._object!;
}
