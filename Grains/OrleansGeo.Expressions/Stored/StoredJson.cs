using System.Buffers;
using System.Text;
using System.Text.Json;

namespace OrleansGeo.Expressions;

/// <summary>Converts jsonb and arrays to and from stored JSON. Elements have the form that their type has in rows.</summary>
internal static class StoredJson
{
    private static readonly JsonDocumentOptions s_options = new() { MaxDepth = DatumJson.DepthMax };

    /// <summary>Returns the canonical form of a JSON text; null if it exceeds the limits of stored JSON.</summary>
    public static Datum? Of(string json)
    {
        try
        {
            return DatumJson.TryCanonicalise(JsonElement.Parse(json, s_options), out var text, out _) ? Datum.FromJson(text) : null;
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
    public static Datum[] ElementsOf(string json, DatumType type) => JsonElement.Parse(json) is { ValueKind: JsonValueKind.Array } array
        ? [.. array.EnumerateArray().Select(item => DatumJson.TryRead(type, item, out var value, out var why) ? value : throw Invalid(why))]
        : throw Invalid("expected a JSON array");

    private static SqlException Invalid(string why) => new(SqlStates.InvalidTextRepresentation, $"the array is invalid: {why}");
}
