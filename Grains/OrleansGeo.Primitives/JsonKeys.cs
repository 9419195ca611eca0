using System.Text;
using System.Text.Json;
using static OrleansGeo.Primitives.KeyBytes;

namespace OrleansGeo.Primitives;

/// <summary>
/// JSON values in keys, in the order defined by <see cref="DatumJson"/>: elements and members after their tags, then 0x00, which is below
/// every tag.
/// </summary>
internal static class JsonKeys
{
    private const byte TagNull = 0x50;
    private const byte TagFalse = 0x51;
    private const byte TagTrue = 0x52;
    private const byte TagNumber = 0x54;
    private const byte TagString = 0x56;
    private const byte TagArray = 0x57;
    private const byte TagObject = 0x58;
    private const byte TagMember = 0x01;
    private const byte EndOfList = 0x00;

    public static (byte First, byte Last) Tags => (TagNull, TagObject);

    public static void Encode(CodecWriter output, string text)
    {
        using var document = JsonDocument.Parse(text);
        Encode(output, document.RootElement);
    }

    private static void Encode(CodecWriter output, JsonElement element)
    {
        switch (element.ValueKind)
        {
            case JsonValueKind.Null:
                output.WriteByte(TagNull);
                break;
            case JsonValueKind.False or JsonValueKind.True:
                output.WriteByte(element.ValueKind == JsonValueKind.True ? TagTrue : TagFalse);
                break;
            case JsonValueKind.Number:
                var isNumber = DatumNumber.TryParse(element.GetRawText(), out var number);
                Invariant.Holds(isNumber);
                NumberKeys.Encode(output, TagNumber, number);
                break;
            case JsonValueKind.String:
                output.WriteByte(TagString);
                EncodeText(output, element.GetString()!);
                break;
            case JsonValueKind.Array:
                output.WriteByte(TagArray);
                foreach (var item in element.EnumerateArray())
                {
                    Encode(output, item);
                }

                output.WriteByte(EndOfList);
                break;
            default:
                EncodeMembers(output, element);
                break;
        }
    }

    private static void EncodeMembers(CodecWriter output, JsonElement element)
    {
        output.WriteByte(TagObject);
        foreach (var (name, value) in CanonicalJson.MembersOf(element))
        {
            output.WriteByte(TagMember);
            EncodeText(output, name);
            Encode(output, value);
        }

        output.WriteByte(EndOfList);
    }

    public static string Decode(ref ReadOnlySpan<byte> source, byte tag)
    {
        var output = new StringBuilder();
        Decode(ref source, tag, output, 0);
        return output.ToString();
    }

    private static void Decode(ref ReadOnlySpan<byte> source, byte tag, StringBuilder output, int depth)
    {
        switch (tag)
        {
            case TagNull:
                output.Append("null");
                break;
            case TagFalse or TagTrue:
                output.Append(tag == TagTrue ? "true" : "false");
                break;
            case >= TagNumber - 1 and <= TagNumber + 1:
                output.Append(NumberKeys.Decode(ref source, tag - TagNumber).ToString());
                break;
            case TagString:
                DatumJson.AppendString(output, DecodeText(ref source));
                break;
            case TagArray or TagObject when depth >= DatumJson.DepthMax:
                throw new CodecException($"a JSON value in a key has more than {DatumJson.DepthMax} levels");
            case TagArray:
                DecodeItems(ref source, output, depth + 1);
                break;
            case TagObject:
                DecodeMembers(ref source, output, depth + 1);
                break;
            default:
                throw new CodecException($"a JSON value in a key begins with the unknown byte 0x{tag:x2}");
        }
    }

    private static void DecodeItems(ref ReadOnlySpan<byte> source, StringBuilder output, int depth)
    {
        output.Append('[');
        var first = true;
        for (var tag = TakeByte(ref source); tag != EndOfList; tag = TakeByte(ref source))
        {
            output.Append(first ? "" : ",");
            first = false;
            Decode(ref source, tag, output, depth);
        }

        output.Append(']');
    }

    private static void DecodeMembers(ref ReadOnlySpan<byte> source, StringBuilder output, int depth)
    {
        output.Append('{');
        string? previous = null;
        for (var tag = TakeByte(ref source); tag != EndOfList; tag = TakeByte(ref source))
        {
            if (tag != TagMember)
            {
                throw new CodecException($"a JSON member in a key begins with the unknown byte 0x{tag:x2}");
            }

            var name = DecodeText(ref source);
            CodecException.ThrowIf(
                previous is not null && DatumText.CompareCodePoints(previous, name) >= 0,
                "the members of a JSON object in a key are not sorted");
            output.Append(previous is null ? "" : ",");
            previous = name;
            DatumJson.AppendString(output, name);
            output.Append(':');
            Decode(ref source, TakeByte(ref source), output, depth);
        }

        output.Append('}');
    }
}
