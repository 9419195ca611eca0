using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using System.Text.Json;

namespace OrleansGeo.Primitives;

/// <summary>Writes the canonical text of one JSON value. See <see cref="DatumJson"/>.</summary>
/// <param name="keepsScale">Numbers are written as <see cref="ValueForm.Scaled"/>.</param>
/// <param name="allowsRepeats">Of members with the same name the last one counts. Otherwise they are refused.</param>
internal sealed class CanonicalJson(bool keepsScale, bool allowsRepeats)
{
    // The most digits after the point that a number without trailing zeros can have.
    private const int ScaleMax = DatumNumber.DigitsMax + DatumNumber.ExponentMax;

    private string _why = "";

    /// <summary>The order of the members of an object.</summary>
    public static Comparer<string> NameOrder { get; } = Comparer<string>.Create(static (x, y) => DatumText.CompareCodePoints(x, y));

    /// <summary>The text so far.</summary>
    public StringBuilder Output { get; } = new();

    /// <summary>Returns the canonical text for any form. A text that has none stays: clients of the binary format can send one.</summary>
    public static string Of(string json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            var writer = new CanonicalJson(keepsScale: false, allowsRepeats: true);
            return writer.TryWrite(document.RootElement, out var text, out _) ? text : json;
        }
        catch (JsonException)
        {
            return json;
        }
    }

    /// <summary>False if a text of <see cref="ValueForm.Scaled"/> is certainly canonical. It does not parse the text.</summary>
    public static bool MayBeScaled(ReadOnlySpan<char> json)
    {
        while (json.IndexOfAny('.', '-') is >= 0 and var mark)
        {
            var rest = json[(mark + 1)..];
            var digits = rest.IndexOfAnyExceptInRange('0', '9') is >= 0 and var end ? rest[..end] : rest;
            var endsNumber = rest[digits.Length..] is [] or [',' or ']' or '}', ..];
            if (endsNumber && (json[mark] == '.' ? digits is [.., '0'] : digits is ['0']))
            {
                return true;
            }

            json = rest;
        }

        return false;
    }

    /// <summary>Returns the members of an object, sorted by name. Of members with the same name only the last remains.</summary>
    public static List<(string Name, JsonElement Value)> MembersOf(JsonElement element)
    {
        var (members, isSorted) = (new List<(string Name, JsonElement Value)>(element.GetPropertyCount()), true);
        foreach (var member in element.EnumerateObject())
        {
            var name = member.Name;
            isSorted &= members.Count == 0 || DatumText.CompareCodePoints(members[^1].Name, name) < 0;
            members.Add((name, member.Value));
        }

        if (isSorted)
        {
            return members;
        }

        members.Sort(static (x, y) => DatumText.CompareCodePoints(x.Name, y.Name));
        if (!members.Zip(members.Skip(1)).Any(static pair => pair.First.Name == pair.Second.Name))
        {
            return members;
        }

        // The sort has not kept the order of members with the same name.
        return
        [
            .. element.EnumerateObject().Select(static member => (member.Name, member.Value)).Reverse()
                .DistinctBy(static member => member.Name, StringComparer.Ordinal).OrderBy(static member => member.Name, NameOrder),
        ];
    }

    public bool TryWrite(JsonElement element, [NotNullWhen(true)] out string? text, out string why)
    {
        text = TryAppend(element, depth: 0) ? Output.ToString() : null;
        why = _why;
        return text is not null;
    }

    /// <summary>Appends a value at a depth of the text; <see cref="ArgumentException"/> if it has no canonical text.</summary>
    public void Append(JsonElement element, int depth)
    {
        if (!TryAppend(element, depth))
        {
            throw new ArgumentException(_why, nameof(element));
        }
    }

    private bool TryAppend(JsonElement element, int depth)
    {
        switch (element.ValueKind)
        {
            case JsonValueKind.Null or JsonValueKind.True or JsonValueKind.False:
                Output.Append(element.ValueKind switch { JsonValueKind.Null => "null", JsonValueKind.True => "true", _ => "false" });
                return true;
            case JsonValueKind.Number when element.TryGetInt32(out var whole) && whole != 0:
                Output.Append(CultureInfo.InvariantCulture, $"{whole}");
                return true;
            case JsonValueKind.Number:
                return TryAppendNumber(element.GetRawText());
            case JsonValueKind.String when DatumJson.TryGetString(element, out var text):
                DatumJson.AppendString(Output, text);
                return true;
            case JsonValueKind.String:
                return Refuse("a JSON string has an unpaired surrogate");
            case JsonValueKind.Array or JsonValueKind.Object when depth >= DatumJson.DepthMax:
                return Refuse($"a JSON value has more than {DatumJson.DepthMax} levels");
            case JsonValueKind.Array:
                return TryAppendArray(element, depth);
            case JsonValueKind.Object:
                return TryAppendObject(element, depth);
            default:
                return Refuse("expected a JSON value, got nothing");
        }
    }

    private bool TryAppendNumber(string raw)
    {
        if (!DatumNumber.TryParse(raw, out var number) || (keepsScale ? DatumNumber.ScaleOf(raw) : 0) is not (<= ScaleMax and var scale))
        {
            return Refuse(
                $"a number in JSON may have at most {DatumNumber.DigitsMax} digits and an exponent of at most {DatumNumber.ExponentMax}; "
                + $"got {DatumText.Quote(raw)}");
        }

        Output.Append(keepsScale && number.IsZero && raw[0] == '-' ? "-" : "");
        Output.Append(scale > number.Scale ? number.ToPlainText(scale) : number.ToString());
        return true;
    }

    private bool TryAppendArray(JsonElement element, int depth)
    {
        Output.Append('[');
        var separator = "";
        foreach (var item in element.EnumerateArray())
        {
            Output.Append(separator);
            separator = ",";
            if (!TryAppend(item, depth + 1))
            {
                return false;
            }
        }

        Output.Append(']');
        return true;
    }

    private bool TryAppendObject(JsonElement element, int depth)
    {
        List<(string Name, JsonElement Value)> members;
        try
        {
            members = MembersOf(element);
        }
        catch (InvalidOperationException)
        {
            return Refuse("the name of a JSON member has an unpaired surrogate");
        }

        if (!allowsRepeats && members.Count < element.GetPropertyCount())
        {
            var repeated = element.EnumerateObject().CountBy(static member => member.Name, StringComparer.Ordinal).First(IsRepeated);
            return Refuse($"the JSON member {DatumText.Quote(repeated.Key)} is given twice");
        }

        Output.Append('{');
        for (var i = 0; i < members.Count; i++)
        {
            Output.Append(i > 0 ? "," : "");
            DatumJson.AppendString(Output, members[i].Name);
            Output.Append(':');
            if (!TryAppend(members[i].Value, depth + 1))
            {
                return false;
            }
        }

        Output.Append('}');
        return true;

        static bool IsRepeated(KeyValuePair<string, int> name) => name.Value > 1;
    }

    private bool Refuse(string why)
    {
        _why = why;
        return false;
    }
}
