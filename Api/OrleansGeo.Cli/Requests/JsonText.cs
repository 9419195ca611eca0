using System.Buffers;
using System.Collections;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace OrleansGeo.Cli.Requests;

/// <summary>
/// A JSON object, such as the body of a request. Texts have as few escapes as possible, because people read them in curl commands.
/// </summary>
/// <param name="members">
/// A value is a string, a number, a Boolean, a <see cref="Datum"/>, a <see cref="JsonElement"/>, another object, or a list of these. A
/// member whose value is null is left out; <see cref="Datum.Null"/> is the null of JSON.
/// </param>
internal sealed class JsonText((string Name, object? Value)[] members)
{
    private static readonly JsonWriterOptions s_options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static implicit operator string(JsonText json) => json.ToString();

    /// <summary>Creates an object with these members.</summary>
    public static JsonText Object(params (string Name, object? Value)[] members) => new(members);

    /// <summary>Returns the value for a list that is left out if it is empty.</summary>
    public static T[]? Optional<T>(T[]? values) => values is [_, ..] ? values : null;

    /// <summary>Returns the value for a text, which is the null of JSON if the text is <paramref name="none"/>.</summary>
    public static object? NullIf(string? text, string none) => text == none ? Datum.Null : (object?)text;

    public override string ToString()
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer, s_options))
        {
            WriteTo(writer);
        }

        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    private void WriteTo(Utf8JsonWriter writer)
    {
        writer.WriteStartObject();
        foreach (var (name, value) in members)
        {
            if (value is not null)
            {
                writer.WritePropertyName(name);
                Write(writer, value);
            }
        }

        writer.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter writer, object value)
    {
        switch (value)
        {
            case JsonText nested:
                nested.WriteTo(writer);
                break;
            case JsonElement element:
                element.WriteTo(writer);
                break;
            case IEnumerable items and not string:
                writer.WriteStartArray();
                foreach (var item in items)
                {
                    Write(writer, item);
                }

                writer.WriteEndArray();
                break;
            case string text:
                writer.WriteStringValue(text);
                break;
            case bool flag:
                writer.WriteBooleanValue(flag);
                break;
            case int or long:
                writer.WriteNumberValue(Convert.ToInt64(value));
                break;
            default:
                DatumJson.Write(writer, (Datum)value);
                break;
        }
    }
}
