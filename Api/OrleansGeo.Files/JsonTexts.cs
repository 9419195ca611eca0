using System.Text.Json;

namespace OrleansGeo.Files;

/// <summary>
/// The exact texts of JSON values that a member of a row cannot show. JSON's own null looks like a missing value there, and a text loses
/// its line breaks and the spaces around it. An object beside the values has these texts by the names of their columns.
/// </summary>
internal static class JsonTexts
{
    /// <summary>The name of the object inside a row of a file. No column has such a name.</summary>
    public const string InRow = "$jsonTexts";

    /// <summary>The name of the object beside a row of a request or response.</summary>
    public const string BesideRow = "jsonTexts";

    /// <summary>Whether a value needs its text.</summary>
    public static bool IsNeededFor(Datum value) => value.Type == DatumType.Json && value.AsJson() is var text
        && (text == "null" || text.AsSpan().Trim().Length < text.Length || text.AsSpan().ContainsAny('\r', '\n'));

    /// <summary>Writes the object as a member, unless no value needs its text.</summary>
    public static void Write(Utf8JsonWriter writer, string member, IReadOnlyList<KeyValuePair<string, Datum>> values)
    {
        var isOpen = false;
        for (var i = 0; i < values.Count; i++)
        {
            var (column, value) = values[i];
            if (!IsNeededFor(value))
            {
                continue;
            }

            if (!isOpen)
            {
                writer.WriteStartObject(member);
                isOpen = true;
            }

            writer.WriteString(column, value.AsJson());
        }

        if (isOpen)
        {
            writer.WriteEndObject();
        }
    }

    /// <summary>Reads the text of a value for a column of JSON. The text null is JSON's own null, as in PostgreSQL.</summary>
    public static bool TryParse(string text, ValueForm form, out Datum value, out string why)
    {
        var isRead = DatumText.TryParse(DatumType.Json, text, form, out value, out why);
        value = isRead && value.IsNull ? Datum.FromJson(form == ValueForm.Verbatim ? text : "null") : value;
        return isRead;
    }

    /// <summary>
    /// Returns the text that such an object has for a column; null if it has none. A text that differs from the value in the row is
    /// ignored, because a program that has changed the row may not know the object.
    /// </summary>
    public static string? Find(JsonElement texts, string column, JsonElement value)
    {
        if (texts.ValueKind != JsonValueKind.Object || !texts.TryGetProperty(column, out var given))
        {
            return null;
        }

        try
        {
            return given.GetString() is { } text && JsonElement.DeepEquals(JsonElement.Parse(text), value) ? text : null;
        }
        catch (Exception wrong) when (wrong is JsonException or InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }

    /// <summary>Returns the member of a row for a column. It has one more '$' if it could be taken for <see cref="InRow"/>.</summary>
    public static string MemberOf(string column) => LooksLikeInRow(column) ? $"${column}" : column;

    /// <summary>Reverses <see cref="MemberOf"/>.</summary>
    public static string ColumnOf(string member) => member is ['$', '$', ..] && LooksLikeInRow(member) ? member[1..] : member;

    private static bool LooksLikeInRow(string name) => name is ['$', ..] && name.AsSpan().TrimStart('$') is BesideRow;
}
