using static OrleansGeo.Primitives.KeyBytes;

namespace OrleansGeo.Primitives;

/// <summary>Unicode text. In keys it is UTF-8, written like <see cref="BytesType"/>.</summary>
internal sealed class StringType() : ColumnType(DatumType.String)
{
    private const byte Tag = 0x10;

    public override string Expected => "a string of Unicode text";

    internal override (byte First, byte Last) KeyTags => (Tag, Tag);

    internal override int Compare(Datum a, Datum b) => DatumText.CompareCodePoints(a.AsString(), b.AsString());

    internal override string Format(Datum value) => value.AsString();

    internal override bool TryParse(ReadOnlySpan<char> text, out Datum value)
    {
        var isText = DatumText.IsWellFormed(text);
        value = isText ? Datum.FromString(text.ToString()) : default;
        return isText;
    }

    internal override void WriteValue(CodecWriter output, Datum value) => output.WriteString(value.AsString());

    internal override Datum ReadValue(ref CodecReader input) => Datum.FromString(input.ReadString());

    internal override void SkipValue(ref CodecReader input) => input.ReadBytes();

    internal override void EncodeKey(CodecWriter output, Datum value)
    {
        output.WriteByte(Tag);
        EncodeText(output, value.AsString());
    }

    internal override Datum DecodeKey(ref ReadOnlySpan<byte> source, byte tag) => Datum.FromString(DecodeText(ref source));
}
