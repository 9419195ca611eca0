using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Rows;

/// <summary>Reads the description of a column on the command line: <c>NAME:TYPE</c>, then <c>:required</c> and <c>=DEFAULT</c>.</summary>
internal static class ColumnText
{
    public const string Form = "NAME:TYPE[:required][=DEFAULT], such as born:int64 or paid:bool=false";

    public const string RandomUuid = "gen_random_uuid()";

    /// <summary>Returns the column as JSON for a request. The text must be valid.</summary>
    public static JsonText ToJson(string text)
    {
        var (name, type, isRequired, value) = Parse(text);
        return JsonText.Object(
            ("name", name), ("type", ColumnType.NameOf(type)), ("nullable", isRequired ? false : null),
            ("default", value is null ? null : DefaultOf(name, type, value)));
    }

    /// <summary>Returns the name of the column.</summary>
    public static string NameOf(string text) => Parse(text).Name;

    /// <summary>Reads the word for a type; null if there is no such type.</summary>
    public static DatumType? TypeOf(string word) => ColumnType.Find(word)?.Type;

    private static (string Name, DatumType Type, bool IsRequired, string? Default) Parse(string text)
    {
        var equals = QuotedNames.IndexOf(text, '=');
        var parts = QuotedNames.Split(equals < 0 ? text : text[..equals], ':');
        if (parts is not ([_, _] or [_, _, "required"]) || parts[0].Length == 0)
        {
            throw CommandFailedException.Usage($"a column has the form {Form}; '{text}' has not");
        }

        var type = TypeOf(parts[1]) ?? throw CommandFailedException.Usage($"'{text}' has no type of a column: the types are "
            + string.Join(", ", ColumnType.All.Select(static known => known.Name)));
        return (QuotedNames.Unquote(parts[0]), type, parts.Length == 3, equals < 0 ? null : text[(equals + 1)..]);
    }

    /// <summary>Reads the default of a column. A function is returned as a string.</summary>
    public static Datum DefaultOf(string name, DatumType type, string text)
    {
        if ((type, text) is (DatumType.Uuid, RandomUuid) or (DatumType.Timestamp or DatumType.DateTime or DatumType.Date, "now()"))
        {
            return Datum.FromString(text);
        }

        if (DatumText.TryParse(type, text, out var value, out var why))
        {
            return value;
        }

        throw CommandFailedException.Usage($"the default of {name}: {why}");
    }
}
