using System.Text.Json;

namespace OrleansGeo.Primitives;

/// <summary>True or false. In keys it is only a tag.</summary>
internal sealed class BoolType() : ColumnType(DatumType.Bool)
{
    private const byte TagFalse = 0x3C;
    private const byte TagTrue = 0x3D;

    public override string Expected => "a bool, true or false";

    internal override (byte First, byte Last) KeyTags => (TagFalse, TagTrue);

    internal override string Format(Datum value) => value.AsBool() ? "true" : "false";

    internal override bool TryParse(ReadOnlySpan<char> text, out Datum value)
    {
        var read = text is "true" or "false";
        value = read ? Datum.FromBool(text is "true") : default;
        return read;
    }

    internal override void WriteJson(Utf8JsonWriter writer, Datum value) => writer.WriteBooleanValue(value.AsBool());

    internal override bool TryReadJson(JsonElement element, ValueForm form, out Datum value, out string why)
    {
        var isBool = element.ValueKind is JsonValueKind.True or JsonValueKind.False;
        (value, why) = isBool ? (Datum.FromBool(element.GetBoolean()), "") : (default, Unexpected(element));
        return isBool;
    }

    internal override void WriteValue(CodecWriter output, Datum value) => output.WriteBool(value.AsBool());

    internal override Datum ReadValue(ref CodecReader input) => Datum.FromBool(input.ReadBool());

    internal override void EncodeKey(CodecWriter output, Datum value) => output.WriteByte(value.AsBool() ? TagTrue : TagFalse);

    internal override Datum DecodeKey(ref ReadOnlySpan<byte> source, byte tag) => Datum.FromBool(tag == TagTrue);
}
