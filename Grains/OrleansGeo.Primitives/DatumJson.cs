using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;

namespace OrleansGeo.Primitives;

/// <summary>
/// Converts values to and from JSON in requests and responses. It also defines the canonical text of JSON columns: members sorted by code
/// point, no whitespace, no unnecessary escapes, and numbers as in <see cref="DatumNumber.ToString"/>. Two JSON values are equal if their
/// canonical texts are.
/// </summary>
public static class DatumJson
{
    /// <summary>The maximum nesting depth of arrays and objects; deeper values are refused.</summary>
    public const int DepthMax = 64;

    /// <summary>Returns the canonical text. Throws <see cref="ArgumentException"/> where <see cref="TryCanonicalise"/> fails.</summary>
    public static string Canonicalise(JsonElement element) =>
        TryCanonicalise(element, out var text, out var why) ? text : throw new ArgumentException(why, nameof(element));

    /// <summary>
    /// Gets the canonical text. Returns false, with the reason, for unpaired surrogates, a repeated member, more than
    /// <see cref="DepthMax"/> levels, and numbers beyond the limits of <see cref="DatumNumber"/>.
    /// </summary>
    public static bool TryCanonicalise(JsonElement element, [NotNullWhen(true)] out string? text, out string why)
    {
        var output = new StringBuilder();
        var done = TryAppend(output, element, 0, out why);
        text = done ? output.ToString() : null;
        return done;
    }

    /// <summary>Writes a value or null.</summary>
    public static void Write(Utf8JsonWriter writer, Datum value)
    {
        if (value.IsNull)
        {
            writer.WriteNullValue();
        }
        else
        {
            ColumnType.Of(value.Type).WriteJson(writer, value);
        }
    }

    /// <summary>
    /// Reads a value of the given type. A JSON null is <see cref="Datum.Null"/> for every type, including <c>json</c>. Numbers are read
    /// from their original digits, so none is rounded in between. If the result is false, <paramref name="why"/> says what was expected.
    /// </summary>
    public static bool TryRead(DatumType type, JsonElement element, out Datum value, out string why)
    {
        (value, why) = (default, "");
        return element.ValueKind == JsonValueKind.Null || ColumnType.Of(type).TryReadJson(element, out value, out why);
    }

    /// <summary>
    /// Compares two canonical texts. The order is null, false, true, numbers by exact value, strings by code point, arrays element by
    /// element, then objects as sorted lists of members, name before value. If one list is a prefix of the other, the shorter one is first.
    /// </summary>
    public static int Compare(string a, string b)
    {
        if (string.Equals(a, b, StringComparison.Ordinal))
        {
            return 0;
        }

        using var left = JsonDocument.Parse(a);
        using var right = JsonDocument.Parse(b);
        return Compare(left.RootElement, right.RootElement);
    }

    private static int Compare(JsonElement a, JsonElement b)
    {
        var rank = Rank(a.ValueKind);
        var byRank = rank.CompareTo(Rank(b.ValueKind));
        if (byRank != 0)
        {
            return byRank;
        }

        return a.ValueKind switch
        {
            JsonValueKind.Number => ExactNumber(a).CompareTo(ExactNumber(b)),
            JsonValueKind.String => DatumText.CompareCodePoints(a.GetString(), b.GetString()),
            JsonValueKind.Array => CompareArrays(a, b),
            JsonValueKind.Object => CompareObjects(a, b),
            _ => 0,
        };
    }

    private static int CompareArrays(JsonElement a, JsonElement b)
    {
        using var right = b.EnumerateArray();
        foreach (var item in a.EnumerateArray())
        {
            if (!right.MoveNext())
            {
                return 1;
            }

            var order = Compare(item, right.Current);
            if (order != 0)
            {
                return order;
            }
        }

        return right.MoveNext() ? -1 : 0;
    }

    private static int CompareObjects(JsonElement a, JsonElement b)
    {
        using var right = b.EnumerateObject();
        foreach (var member in a.EnumerateObject())
        {
            if (!right.MoveNext())
            {
                return 1;
            }

            var byName = DatumText.CompareCodePoints(member.Name, right.Current.Name);
            var order = byName != 0 ? byName : Compare(member.Value, right.Current.Value);
            if (order != 0)
            {
                return order;
            }
        }

        return right.MoveNext() ? -1 : 0;
    }

    private static int Rank(JsonValueKind kind) => kind switch
    {
        JsonValueKind.Null => 0,
        JsonValueKind.False => 1,
        JsonValueKind.True => 2,
        JsonValueKind.Number => 3,
        JsonValueKind.String => 4,
        JsonValueKind.Array => 5,
        _ => 6,
    };

    private static DatumNumber ExactNumber(JsonElement element)
    {
        var read = DatumNumber.TryParse(element.GetRawText(), out var number);
        Invariant.Holds(read);
        return number;
    }

    internal static string KindName(JsonValueKind kind) => kind switch
    {
        JsonValueKind.Null => "null",
        JsonValueKind.True or JsonValueKind.False => "a bool",
        JsonValueKind.Number => "a number",
        JsonValueKind.String => "a string",
        JsonValueKind.Array => "an array",
        JsonValueKind.Object => "an object",
        _ => "nothing",
    };

    private static bool TryAppend(StringBuilder output, JsonElement element, int depth, out string why)
    {
        why = "";
        switch (element.ValueKind)
        {
            case JsonValueKind.Null or JsonValueKind.True or JsonValueKind.False:
                output.Append(element.ValueKind switch { JsonValueKind.Null => "null", JsonValueKind.True => "true", _ => "false" });
                return true;
            case JsonValueKind.Number:
                return TryAppendNumber(output, element.GetRawText(), out why);
            case JsonValueKind.String when TryGetString(element, out var text):
                AppendString(output, text);
                return true;
            case JsonValueKind.String:
                why = "a JSON string has an unpaired surrogate";
                return false;
            case JsonValueKind.Array or JsonValueKind.Object when depth >= DepthMax:
                why = $"a JSON value has more than {DepthMax} levels";
                return false;
            case JsonValueKind.Array:
                return TryAppendArray(output, element, depth, out why);
            case JsonValueKind.Object:
                return TryAppendObject(output, element, depth, out why);
            default:
                why = "expected a JSON value, got nothing";
                return false;
        }
    }

    private static bool TryAppendNumber(StringBuilder output, string raw, out string why)
    {
        if (!DatumNumber.TryParse(raw, out var number))
        {
            why = $"a number in JSON may have at most {DatumNumber.DigitsMax} digits and an exponent of at most {DatumNumber.ExponentMax}; "
                + $"got {DatumText.Quote(raw)}";
            return false;
        }

        output.Append(number.ToString());
        why = "";
        return true;
    }

    private static bool TryAppendArray(StringBuilder output, JsonElement element, int depth, out string why)
    {
        why = "";
        output.Append('[');
        var first = true;
        foreach (var item in element.EnumerateArray())
        {
            if (!first)
            {
                output.Append(',');
            }

            first = false;
            if (!TryAppend(output, item, depth + 1, out why))
            {
                return false;
            }
        }

        output.Append(']');
        return true;
    }

    private static bool TryAppendObject(StringBuilder output, JsonElement element, int depth, out string why)
    {
        var members = new List<(string Name, JsonElement Value)>();
        foreach (var member in element.EnumerateObject())
        {
            if (!TryGetName(member, out var name))
            {
                why = "the name of a JSON member has an unpaired surrogate";
                return false;
            }

            members.Add((name, member.Value));
        }

        members.Sort(static (x, y) => DatumText.CompareCodePoints(x.Name, y.Name));
        output.Append('{');
        for (var i = 0; i < members.Count; i++)
        {
            if (i > 0 && string.Equals(members[i].Name, members[i - 1].Name, StringComparison.Ordinal))
            {
                why = $"the JSON member {DatumText.Quote(members[i].Name)} is given twice";
                return false;
            }

            output.Append(i > 0 ? "," : "");
            AppendString(output, members[i].Name);
            output.Append(':');
            if (!TryAppend(output, members[i].Value, depth + 1, out why))
            {
                return false;
            }
        }

        output.Append('}');
        why = "";
        return true;
    }

    /// <summary>Appends a string in quotes, with only the escapes that RFC 8259 requires.</summary>
    internal static void AppendString(StringBuilder output, string text)
    {
        output.Append('"');
        foreach (var c in text)
        {
            _ = c switch
            {
                '"' => output.Append("\\\""),
                '\\' => output.Append("\\\\"),
                '\n' => output.Append("\\n"),
                '\r' => output.Append("\\r"),
                '\t' => output.Append("\\t"),
                < ' ' => output.Append($"\\u{(int)c:x4}"),
                _ => output.Append(c),
            };
        }

        output.Append('"');
    }

    // JsonElement reports an unpaired surrogate such as "\ud800" only with an exception.
    internal static bool TryGetString(JsonElement element, [NotNullWhen(true)] out string? text)
    {
        try
        {
            text = element.GetString()!;
            return true;
        }
        catch (InvalidOperationException)
        {
            text = null;
            return false;
        }
    }

    private static bool TryGetName(JsonProperty member, [NotNullWhen(true)] out string? name)
    {
        try
        {
            name = member.Name;
            return true;
        }
        catch (InvalidOperationException)
        {
            name = null;
            return false;
        }
    }
}
