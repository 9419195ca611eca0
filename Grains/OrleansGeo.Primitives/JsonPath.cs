using System.Globalization;
using System.Text.Json;

namespace OrleansGeo.Primitives;

/// <summary>Finds values inside the text of a JSON value, and returns them in canonical form.</summary>
public static class JsonPath
{
    /// <summary>
    /// Returns the value at a path; null if there is none, or if it is a JSON null. As in RFC 6901, a step is the name of a member in an
    /// object, and a position from 0 in an array.
    /// </summary>
    public static Datum Find(string json, ImmutableArray<string> path)
    {
        using var document = JsonDocument.Parse(json);
        var element = document.RootElement;
        foreach (var step in path)
        {
            if (element.ValueKind == JsonValueKind.Object && element.TryGetProperty(step, out var member))
            {
                element = member;
            }
            else if (element.ValueKind == JsonValueKind.Array
                && int.TryParse(step, NumberStyles.None, CultureInfo.InvariantCulture, out var position)
                && position < element.GetArrayLength())
            {
                element = element[position];
            }
            else
            {
                return Datum.Null;
            }
        }

        // Clients of the binary format can store text that has no canonical form. It must not reach the comparison, which requires one.
        var writer = new CanonicalJson(keepsScale: false, allowsRepeats: true);
        return element.ValueKind != JsonValueKind.Null && writer.TryWrite(element, out var text, out _) ? Datum.FromJson(text) : Datum.Null;
    }

    /// <summary>True if two canonical texts are both numbers, strings, booleans, arrays or objects.</summary>
    public static bool HaveSameType(string a, string b) => TypeOf(a[0]) == TypeOf(b[0]);

    private static char TypeOf(char first) => first switch
    {
        '-' or (>= '0' and <= '9') => '0',
        'f' => 't',
        _ => first,
    };
}
