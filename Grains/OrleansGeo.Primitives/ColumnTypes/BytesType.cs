using System.Text.Json;
using static OrleansGeo.Primitives.KeyBytes;

namespace OrleansGeo.Primitives;

/// <summary>Arbitrary bytes, with base64 as their text. Keys write 0x00 as 0x00 0xFF, and end with 0x00 0x01.</summary>
internal sealed class BytesType() : ColumnType(DatumType.Bytes)
{
    private const byte Tag = 0x48;

    public override string Expected => "bytes in base64";

    internal override (byte First, byte Last) KeyTags => (Tag, Tag);

    internal override int Compare(Datum a, Datum b) => a.AsBytes().AsSpan().SequenceCompareTo(b.AsBytes());

    internal override string Format(Datum value) => Convert.ToBase64String(value.AsBytes());

    internal override bool TryParse(ReadOnlySpan<char> text, out Datum value)
    {
        value = default;
        var body = text.Length % 4 == 0 && text.EndsWith("=") ? text[..^(text.EndsWith("==") ? 2 : 1)] : text;
        // The platform ignores spaces. Replace them with a character that it refuses.
        var padded = new char[(body.Length + 3) / 4 * 4];
        padded.AsSpan().Fill('=');
        for (var i = 0; i < body.Length; i++)
        {
            padded[i] = body[i] switch
            {
                '-' => '+',
                '_' => '/',
                var c when char.IsAsciiLetterOrDigit(c) || c is '+' or '/' => c,
                _ => '*',
            };
        }

        if (Base64Text.Decode(padded) is not { } bytes)
        {
            return false;
        }

        value = Datum.FromBytes(bytes);
        return true;
    }

    internal override void WriteJson(Utf8JsonWriter writer, Datum value) => writer.WriteBase64StringValue(value.AsBytes());

    internal override void WriteValue(CodecWriter output, Datum value) => output.WriteBytes(value.AsBytes());

    internal override Datum ReadValue(ref CodecReader input) => Datum.FromBytes(input.ReadBytes().ToArray());

    internal override void SkipValue(ref CodecReader input) => input.ReadBytes();

    internal override void EncodeKey(CodecWriter output, Datum value)
    {
        output.WriteByte(Tag);
        EscapedBytes.Write(output, value.AsBytes());
    }

    internal override Datum DecodeKey(ref ReadOnlySpan<byte> source, byte tag) => Datum.FromBytes(DecodeBytes(ref source));
}
