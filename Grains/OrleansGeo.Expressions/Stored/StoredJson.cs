using System.Buffers;
using System.Text;
using System.Text.Json;

namespace OrleansGeo.Expressions;

/// <summary>Converts jsonb and arrays to and from stored JSON. Elements have the form that their type has in rows.</summary>
internal static class StoredJson
{
    private static readonly JsonDocumentOptions s_options = new() { MaxDepth = DatumJson.DepthMax };

    /// <summary>Returns a JSON text in <see cref="ValueForm.Scaled"/>; null if it exceeds the limits of stored JSON.</summary>
    public static Datum? Of(string json)
    {
        try
        {
            var element = JsonElement.Parse(json, s_options);
            return DatumJson.TryGetText(element, ValueForm.Scaled, out var text, out _) ? Datum.FromJson(text) : null;
        }
        catch (JsonException)
        {
            // It is nested too deeply.
            return null;
        }
    }

    public static Datum? OfArray(SqlValue[] items, StoredType element)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(bytes))
        {
            writer.WriteStartArray();
            foreach (var item in items)
            {
                if (element.TryStore(item) is not { } stored)
                {
                    return null;
                }

                DatumJson.Write(writer, stored);
            }

            writer.WriteEndArray();
        }

        return Of(Encoding.UTF8.GetString(bytes.WrittenSpan));
    }

    /// <summary>Returns the elements of a JSON array.</summary>
    /// <exception cref="SqlException">It is not an array, or an element has another type.</exception>
    public static Datum[] ElementsOf(string json, DatumType type)
    {
        if (JsonElement.Parse(json) is not { ValueKind: JsonValueKind.Array } array)
        {
            throw Invalid("expected a JSON array");
        }

        return [.. array.EnumerateArray().Select(item => ElementOf(item, type))];
    }

    /// <summary>True if a JSON text has the escape of the character zero.</summary>
    public static bool HasZero(ReadOnlySpan<char> json)
    {
        while (json.IndexOf('\\') is >= 0 and var escape && escape + 1 < json.Length)
        {
            if (json[escape..].StartsWith(@"\u0000"))
            {
                return true;
            }

            json = json[(escape + 2)..];
        }

        return false;
    }

    private static Datum ElementOf(JsonElement item, DatumType type)
    {
        if (!DatumJson.TryRead(type, item, ValueForm.Scaled, out var value, out var why))
        {
            throw Invalid(why);
        }

        return value;
    }

    private static SqlException Invalid(string why) => new(SqlStates.InvalidTextRepresentation, $"the array is invalid: {why}");
}
