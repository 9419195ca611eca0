using System.Text;
using System.Text.Json;

namespace OrleansGeo.Primitives;

/// <summary>A JSON value as a text. For keys, see <see cref="JsonKeys"/>.</summary>
internal sealed class JsonType() : ColumnType(DatumType.Json)
{
    private static readonly UTF8Encoding s_strictUtf8 = new(false, true);

    public override string Expected => "a JSON value";

    internal override (byte First, byte Last) KeyTags => JsonKeys.Tags;

    internal override int Compare(Datum a, Datum b) => DatumJson.Compare(a.AsJson(), b.AsJson());

    internal override string Format(Datum value) => value.AsJson();

    internal override bool TryParse(ReadOnlySpan<char> text, out Datum value) => TryParse(text, ValueForm.Canonical, out value, out _);

    internal override bool TryParse(ReadOnlySpan<char> text, ValueForm form, out Datum value, out string why)
    {
        value = default;
        if (!DatumText.IsWellFormed(text))
        {
            why = $"expected {Expected}, got text with an unpaired surrogate";
            return false;
        }

        try
        {
            var whole = text.ToString();
            using var document = JsonDocument.Parse(whole);
            var isRead = DatumJson.TryRead(DatumType.Json, document.RootElement, form, out value, out why);

            // The element lacks the white space around it.
            value = form == ValueForm.Verbatim && !value.IsNull ? Datum.FromJson(whole) : value;
            return isRead;
        }
        catch (JsonException)
        {
            why = $"expected {Expected}, got {DatumText.Quote(text)}";
            return false;
        }
    }

    // Files and feeds have one row on each line. In JSON, a line break can only be white space.
    internal override void WriteJson(Utf8JsonWriter writer, Datum value) =>
        writer.WriteRawValue(value.AsJson().Replace('\n', ' ').Replace('\r', ' '), skipInputValidation: true);

    internal override bool TryReadJson(JsonElement element, ValueForm form, out Datum value, out string why)
    {
        value = DatumJson.TryGetText(element, form, out var text, out why) ? Datum.FromJson(text) : default;
        return !value.IsNull;
    }

    internal override void WriteValue(CodecWriter output, Datum value) => output.WriteString(value.AsJson());

    // Responses copy the text unchanged, so refuse invalid JSON here. The reader checks the UTF-8 bytes without building a document.
    internal override Datum ReadValue(ref CodecReader input)
    {
        var utf8 = input.ReadBytes();
        try
        {
            var json = new Utf8JsonReader(utf8, new JsonReaderOptions { MaxDepth = DatumJson.DepthMax });
            while (json.Read())
            {
            }

            return Datum.FromJson(s_strictUtf8.GetString(utf8));
        }
        catch (Exception e) when (e is JsonException or DecoderFallbackException)
        {
            throw new CodecException("a JSON value of a row is not JSON");
        }
    }

    internal override void SkipValue(ref CodecReader input) => input.ReadBytes();

    internal override void EncodeKey(CodecWriter output, Datum value) => JsonKeys.Encode(output, value.AsJson());

    internal override Datum DecodeKey(ref ReadOnlySpan<byte> source, byte tag) => Datum.FromJson(JsonKeys.Decode(ref source, tag));
}
