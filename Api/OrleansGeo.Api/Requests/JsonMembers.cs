using System.Text.Json;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Requests;

/// <summary>
/// Reads the members of a JSON object strictly. Unknown, repeated or missing members and wrong types are errors that name the path. Only
/// the first error is kept. Values that are read after it are meaningless, so callers check <see cref="Finish"/> once at the end.
/// </summary>
internal sealed class JsonMembers
{
    /// <summary>
    /// The maximum number of members of an object; no valid object has as many. Reading stops there, because each name is compared with all
    /// earlier ones.
    /// </summary>
    public const int MembersMax = 64;

    // Lists of names contain regions or columns.
    private const int NamesMax = GeoLimits.ColumnsMax;

    private readonly List<(string Name, JsonElement Value, bool Taken)> _members = [];
    private readonly string _path;

    /// <summary>Reads the members of an object at a path. The empty path is the body.</summary>
    public JsonMembers(JsonElement element, string path = "")
    {
        _path = path;
        if (element.ValueKind != JsonValueKind.Object)
        {
            Error = WrongType(path.Length == 0 ? "body" : path, "an object", element);
            return;
        }

        foreach (var property in element.EnumerateObject())
        {
            if (Error is not null)
            {
                break;
            }

            if (_members.Count == MembersMax)
            {
                Refuse(Refusal.Wrong(
                    path.Length == 0 ? "body" : path, "too-many-members",
                    $"{(path.Length == 0 ? "The body" : $"'{path}'")} has more than {MembersMax} members."));
            }
            else if (!TryName(property, out var name))
            {
                Refuse(Refusal.Malformed(path.Length == 0 ? "body" : path, "bad-text", "The name of a member has an unpaired surrogate."));
            }
            else if (IndexOf(name) >= 0)
            {
                Refuse(name, "duplicate-member", "is given twice.");
            }
            else
            {
                _members.Add((name, property.Value, false));
            }
        }
    }

    /// <summary>The first error.</summary>
    public GeoError? Error { get; private set; }

    /// <summary>The path of the object. The empty path is the body.</summary>
    public string Path => _path;

    /// <summary>Returns the path of a member.</summary>
    public string PathOf(string name) => _path.Length == 0 ? name : $"{_path}.{name}";

    /// <summary>Records an error, unless there is an earlier one.</summary>
    public void Refuse(GeoError? error) => Error ??= error;

    /// <summary>Records that a member is invalid. The fault continues a sentence that begins with the member's path.</summary>
    public void Refuse(string name, string code, string fault) => Refuse(Refusal.Wrong(PathOf(name), code, $"'{PathOf(name)}' {fault}"));

    /// <summary>Reads the name of a member. Returns false if it is not valid Unicode text.</summary>
    public static bool TryName(JsonProperty property, out string name)
    {
        try
        {
            name = property.Name;
            return DatumText.IsWellFormed(name);
        }
        catch (InvalidOperationException)
        {
            // The JSON reader throws this for an escaped unpaired surrogate.
            name = "";
            return false;
        }
    }

    /// <summary>Returns a member; null if it is missing or null.</summary>
    public JsonElement? Element(string name, bool required = false)
    {
        var at = IndexOf(name);
        if (at >= 0)
        {
            _members[at] = _members[at] with { Taken = true };
            if (_members[at].Value.ValueKind != JsonValueKind.Null)
            {
                return _members[at].Value;
            }
        }

        if (required)
        {
            Refuse(name, "missing-member", "is missing.");
        }

        return null;
    }

    /// <summary>Returns whether a member exists and is not null.</summary>
    public bool Has(string name) => IndexOf(name) is >= 0 and var at && _members[at].Value.ValueKind != JsonValueKind.Null;

    /// <summary>Returns whether a member exists, even if it is null.</summary>
    public bool IsGiven(string name) => IndexOf(name) >= 0;

    /// <summary>Returns all members, which must be texts.</summary>
    public KeyValuePair<string, string>[] AllTexts() =>
        Array.ConvertAll(_members.ToArray(), member => KeyValuePair.Create(member.Name, RequiredText(member.Name)));

    /// <summary>Returns a text member; null if it is missing or null.</summary>
    public string? Text(string name, bool required = false) => Element(name, required) is { } value ? ToText(value, PathOf(name)) : null;

    /// <summary>Returns a text member that must be given; empty after an error.</summary>
    public string RequiredText(string name) => Text(name, required: true) ?? "";

    /// <summary>Returns a member that must be a valid name of an object; null if it is missing or null.</summary>
    public string? Name(string name, NameKind kind, bool required = false)
    {
        var text = Text(name, required);
        Refuse(SpecReader.WrongName(text, PathOf(name), kind));
        return text;
    }

    /// <summary>Returns a member that must be a whole number in a range; null if it is missing, null or invalid.</summary>
    public long? Number(string name, long min, long max, string code, string? fault = null, bool required = false)
    {
        if (Element(name, required) is not { } given)
        {
            return null;
        }

        if (given.ValueKind == JsonValueKind.Number && given.TryGetInt64(out var number) && number >= min && number <= max)
        {
            return number;
        }

        Refuse(name, code, fault ?? $"must be a whole number between {min} and {max}.");
        return null;
    }

    /// <summary>Returns a member that must be a version or an RFC 3339 time; null if it is missing or null.</summary>
    public HlcTimestamp? Timestamp(string name, bool required = false)
    {
        if (Text(name, required) is not { } text)
        {
            return null;
        }

        if (!ConsistencyHeader.TryTimestamp(text, out var timestamp))
        {
            Refuse(name, "bad-timestamp", $"must be a version or an RFC 3339 time, not {DatumText.Quote(text)}.");
        }

        return timestamp;
    }

    /// <summary>Reads a member that is an object; null if it is missing or null.</summary>
    public T? Object<T>(string name, Func<JsonMembers, T> read)
        where T : class => Element(name) is { } value ? ReadObject(value, PathOf(name), read) : null;

    /// <summary>Reads the elements of an array as objects. Reading stops at the first error.</summary>
    public ImmutableArray<T> Objects<T>(IEnumerable<(JsonElement Value, string Path)> items, Func<JsonMembers, T> read) =>
        [.. items.TakeWhile(_ => Error is null).Select(item => ReadObject(item.Value, item.Path, read))];

    /// <summary>Rejects a member that is known but not supported.</summary>
    public void NotSupported(string name, string detail)
    {
        if (Element(name) is not null)
        {
            Refuse(Refusal.NotSupported(PathOf(name), detail));
        }
    }

    /// <summary>Returns a Boolean member; null if it is missing or null.</summary>
    public bool? Flag(string name)
    {
        if (Element(name) is not { } value)
        {
            return null;
        }

        if (value.ValueKind is not (JsonValueKind.True or JsonValueKind.False))
        {
            Refuse(WrongType(PathOf(name), "true or false", value));
        }

        return value.ValueKind == JsonValueKind.True;
    }

    /// <summary>Returns the value of a member that must be one of some words; null if it is missing or null.</summary>
    public T? Choice<T>(string name, params (string Word, T Value)[] choices)
        where T : struct
    {
        if (Text(name) is not { } text)
        {
            return null;
        }

        foreach (var (word, value) in choices)
        {
            if (string.Equals(word, text, StringComparison.Ordinal))
            {
                return value;
            }
        }

        var words = string.Join(", ", choices.Select(static choice => choice.Word));
        Refuse(name, "unknown-value", $"must be one of {words}, not {DatumText.Quote(text)}.");
        return null;
    }

    /// <summary>
    /// Returns the elements of an array with their paths; none if it is missing or too long. A path is created only when its element is
    /// read, so an array with millions of elements is rejected at little cost.
    /// </summary>
    public IEnumerable<(JsonElement Value, string Path)> Items(
        string name, bool required = false, int countMax = int.MaxValue, Func<GeoError>? tooMany = null)
    {
        if (Element(name, required) is not { } list)
        {
            return [];
        }

        var path = PathOf(name);
        if (list.ValueKind != JsonValueKind.Array)
        {
            Refuse(WrongType(path, "a list", list));
            return [];
        }

        if (list.GetArrayLength() > countMax)
        {
            Refuse(tooMany?.Invoke() ?? Refusal.Wrong(path, "too-many-items", $"'{path}' has more than {countMax} items."));
            return [];
        }

        return list.EnumerateArray().Select((value, index) => (value, $"{path}[{index}]"));
    }

    /// <summary>Returns a list of names.</summary>
    public ImmutableArray<string> Texts(string name, bool required = false) =>
        [.. Items(name, required, NamesMax).Select(item => ToText(item.Value, item.Path) ?? "")];

    /// <summary>Returns the first error, or an error for a member that was not read. Returns null if the object is valid.</summary>
    public GeoError? Finish()
    {
        foreach (var (name, _, taken) in _members)
        {
            if (!taken)
            {
                Refuse(name, "unknown-member", "is unknown.");
            }
        }

        return Error;
    }

    /// <summary>Returns the error for a value of the wrong JSON type.</summary>
    public static GeoError WrongType(string path, string expected, JsonElement got) =>
        Refusal.Wrong(path, "wrong-type", $"'{path}': expected {expected}, got {KindName(got.ValueKind)}.");

    private T ReadObject<T>(JsonElement value, string path, Func<JsonMembers, T> read)
    {
        var members = new JsonMembers(value, path);
        var result = read(members);
        Refuse(members.Finish());
        return result;
    }

    private string? ToText(JsonElement value, string path)
    {
        if (value.ValueKind != JsonValueKind.String)
        {
            Refuse(WrongType(path, "a string", value));
            return null;
        }

        if (DatumJson.TryRead(DatumType.String, value, out var text, out var why))
        {
            return text.AsString();
        }

        Refuse(Refusal.Wrong(path, "bad-text", $"'{path}': {why}."));
        return null;
    }

    private int IndexOf(string name) => _members.FindIndex(member => string.Equals(member.Name, name, StringComparison.Ordinal));

    private static string KindName(JsonValueKind kind) => kind switch
    {
        JsonValueKind.Object => "an object",
        JsonValueKind.Array => "a list",
        JsonValueKind.String => "a string",
        JsonValueKind.Number => "a number",
        JsonValueKind.True => "true",
        JsonValueKind.False => "false",
        _ => "null",
    };
}
