using System.Buffers;
using System.Text;
using System.Text.Json;
using OrleansGeo.Files.Records;

namespace OrleansGeo.Files.Values;

/// <summary>Converts the <see cref="ArrayLiteral"/> in a cell of an array column to the JSON array that is stored.</summary>
internal sealed class ArrayReader(FileColumn column, ImportOptions options)
{
    private readonly ColumnReader _elements = new(
        column with { Type = column.Declared!.Stored, Declared = column.Declared with { IsArray = false } }, options, isPointUsual: true);

    /// <summary>Whether a text is meant as such an array, and not as one of JSON.</summary>
    public static bool Recognises(string? text) => text.AsSpan().TrimStart() is ['{', ..];

    /// <summary>Notes what the elements of a text show about the convention of their dates.</summary>
    public void Observe(long line, string text)
    {
        foreach (var element in (_elements.IsTime ? ArrayLiteral.Read(text) : null)?.OfType<string>() ?? [])
        {
            _elements.Observe(line, element);
        }
    }

    /// <summary>Throws if dates or times have two readings.</summary>
    public void Settle() => _elements.Settle(Reading.None);

    /// <summary>Returns the text of the JSON array; null and the reason if there is none.</summary>
    public string? ToJson(string text, ref string why)
    {
        if (ArrayLiteral.Read(text) is not { } elements)
        {
            why = $"expected an array of one dimension, such as {{a,\"b c\"}} or [\"a\",\"b c\"], got {DatumText.Quote(text)}";
            return null;
        }

        var json = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(json);
        writer.WriteStartArray();
        foreach (var element in elements)
        {
            if (!TryRead(element, out var value, out why))
            {
                why = $"an element of the array: {why}";
                return null;
            }

            DatumJson.Write(writer, value);
        }

        writer.WriteEndArray();
        writer.Flush();
        return Encoding.UTF8.GetString(json.WrittenSpan);
    }

    // Numbers have a decimal point and bytes are hexadecimal, whatever the rest of the file has.
    private bool TryRead(string? text, out Datum value, out string why)
    {
        var type = _elements.Column.Type;
        (value, why) = (Datum.Null, "");
        if (text is null)
        {
            return true;
        }

        if (type == DatumType.Bytes)
        {
            why = $@"expected bytes such as \x01ff, got {DatumText.Quote(text)}";
            return text is ['\\', 'x', ..] && BytesText.Read(text).Second is { } base64
                && DatumText.TryParse(type, base64, out value, out why);
        }

        return _elements.IsNumber || type == DatumType.String || string.IsNullOrWhiteSpace(text)
            ? DatumText.TryParse(type, text, column.Form, out value, out why)
            : _elements.TryRead(new(0, CellKind.Quoted, text), out value, out why);
    }
}
