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
    public static string Canonicalise(JsonElement element)
    {
        if (!TryCanonicalise(element, out var text, out var why))
        {
            throw new ArgumentException(why, nameof(element));
        }

        return text;
    }

    /// <summary>
    /// Gets the canonical text. Returns false, with the reason, for unpaired surrogates, a repeated member, more than
    /// <see cref="DepthMax"/> levels, and numbers beyond the limits of <see cref="DatumNumber"/>.
    /// </summary>
    public static bool TryCanonicalise(JsonElement element, [NotNullWhen(true)] out string? text, out string why) =>
        TryGetText(element, ValueForm.Canonical, out text, out why);

    /// <summary>Does the same for any form. Only <see cref="ValueForm.Verbatim"/> allows a repeated member.</summary>
    public static bool TryGetText(JsonElement element, ValueForm form, [NotNullWhen(true)] out string? text, out string why)
    {
        var writer = new CanonicalJson(keepsScale: form != ValueForm.Canonical, allowsRepeats: form == ValueForm.Verbatim);
        if (!writer.TryWrite(element, out text, out why))
        {
            return false;
        }

        text = form == ValueForm.Verbatim ? element.GetRawText() : text;
        return true;
    }

    /// <summary>Writes a value or null. It stays on one line: line breaks in a JSON value become spaces.</summary>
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
    public static bool TryRead(DatumType type, JsonElement element, out Datum value, out string why) =>
        TryRead(type, element, ValueForm.Canonical, out value, out why);

    /// <summary>Does the same for a column of any form.</summary>
    public static bool TryRead(DatumType type, JsonElement element, ValueForm form, out Datum value, out string why)
    {
        (value, why) = (default, "");
        return element.ValueKind == JsonValueKind.Null || ColumnType.Of(type).TryReadJson(element, form, out value, out why);
    }

    /// <summary>
    /// Compares two texts of any form. The order is null, false, true, numbers by exact value, strings by code point, arrays element by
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
        using var right = CanonicalJson.MembersOf(b).GetEnumerator();
        foreach (var member in CanonicalJson.MembersOf(a))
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
}
