using System.Buffers;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace OrleansGeo.Files.Records;

/// <summary>A member of a JSON row. Its cell has no field yet.</summary>
internal readonly record struct Member(string Name, Cell Cell)
{
    public static Member Of(string name, JsonElement value) =>
        new(name, new(0, CellKind.Json, value.ValueKind == JsonValueKind.String ? value.GetString() : null, value));
}

/// <summary>
/// Reads the values that exports of MongoDB and DynamoDB wrap in an object with their type, such as <c>{"$oid": "…"}</c> and
/// <c>{"N": "5"}</c>. A column of the type json gets MongoDB's values as they are.
/// </summary>
internal sealed partial class DatabaseJson(FileTable? table)
{
    private readonly ColumnNames? _names = table is null ? null : new(table);

    /// <summary>Returns whether the first member of a file has a type of one of these databases.</summary>
    public static bool BeginsWithTypedRow(string head) => TypedRow().IsMatch(head);

    public static JsonElement StringOf(string text) => Build(writer => writer.WriteStringValue(text));

    public IEnumerable<Member> MembersOf(JsonElement row, long line, ReadLog log)
    {
        // A row of a table has only objects if all its columns have JSON.
        var item = Only(row) is ("Item", { ValueKind: JsonValueKind.Object } inner) ? inner : row;
        if (item.EnumerateObject().All(static member => IsAttribute(member.Value)) && item.GetPropertyCount() > 0
            && !row.EnumerateObject().All(member => IsJsonColumn(member.Name)))
        {
            log.Note("DynamoDB", "The rows are in the format of DynamoDB. Their values are read without its types, such as S and N.");
            return item.EnumerateObject().Select(static member => Member.Of(member.Name, Build(writer => Write(writer, member.Value))));
        }

        return row.EnumerateObject().Select(member =>
        {
            if (Only(member.Value) is not (['$', ..] tag, var value) || IsJsonColumn(member.Name) || Unwrap(tag, value) is not { } cell)
            {
                return Member.Of(member.Name, member.Value);
            }

            if (!log.HasNote("MongoDB"))
            {
                log.Note("MongoDB", $"Values in the format of MongoDB are read without their types, such as {tag} in line {line}. "
                    + "Inside objects and arrays they keep them.");
            }

            return new(member.Name, cell);
        });
    }

    private bool IsJsonColumn(string name) => _names?.Find(name) is >= 0 and var at && table!.Columns[at].Type == DatumType.Json;

    private static (string Name, JsonElement Value)? Only(JsonElement value) =>
        value.ValueKind == JsonValueKind.Object && value.GetPropertyCount() == 1 && value.EnumerateObject().First() is var only
            ? (only.Name, only.Value)
            : null;

    // A cell without JSON is read like one of CSV, so that a new table gets a timestamp for it.
    private static Cell? Unwrap(string tag, JsonElement value) => (tag, value.ValueKind) switch
    {
        ("$oid" or "$symbol", JsonValueKind.String) => Member.Of("", value).Cell,
        ("$numberInt" or "$numberLong" or "$numberDouble", JsonValueKind.String) =>
            Member.Of("", Build(writer => WriteNumber(writer, value))).Cell,
        ("$date" or "$uuid" or "$numberDecimal", JsonValueKind.String) => new(0, CellKind.Quoted, value.GetString()),
        ("$date", _) when long.TryParse($"{Only(value)?.Value ?? value}", CultureInfo.InvariantCulture, out var ms)
            && ms is >= -62_135_596_800_000 and <= 253_402_300_799_999 =>
            new(0, CellKind.Quoted, DateTime.UnixEpoch.AddMilliseconds(ms).ToString("O", CultureInfo.InvariantCulture)),
        ("$binary", JsonValueKind.Object) when value.TryGetProperty("base64", out var bytes) => Member.Of("", bytes).Cell,
        _ => null,
    };

    private static bool IsAttribute(JsonElement attribute) => Only(attribute) switch
    {
        ("S" or "N" or "B", var value) => value.ValueKind == JsonValueKind.String,
        ("BOOL" or "NULL", var value) => value.ValueKind is JsonValueKind.True or JsonValueKind.False,
        ("SS" or "NS" or "BS", { ValueKind: JsonValueKind.Array } set) =>
            set.EnumerateArray().All(static one => one.ValueKind == JsonValueKind.String),
        ("L", { ValueKind: JsonValueKind.Array } list) => list.EnumerateArray().All(IsAttribute),
        ("M", { ValueKind: JsonValueKind.Object } map) => map.EnumerateObject().All(static member => IsAttribute(member.Value)),
        _ => false,
    };

    private static void Write(Utf8JsonWriter writer, JsonElement attribute)
    {
        var (tag, value) = Only(attribute)!.Value;
        switch (tag)
        {
            case "NULL":
                writer.WriteNullValue();
                break;
            case "N":
                WriteNumber(writer, value);
                break;
            case "L" or "NS":
                writer.WriteStartArray();
                foreach (var item in value.EnumerateArray())
                {
                    (tag == "L" ? (Action<Utf8JsonWriter, JsonElement>)Write : WriteNumber)(writer, item);
                }

                writer.WriteEndArray();
                break;
            case "M":
                writer.WriteStartObject();
                foreach (var member in value.EnumerateObject())
                {
                    writer.WritePropertyName(member.Name);
                    Write(writer, member.Value);
                }

                writer.WriteEndObject();
                break;
            default:
                value.WriteTo(writer);
                break;
        }
    }

    // NaN and Infinity stay strings.
    private static void WriteNumber(Utf8JsonWriter writer, JsonElement text) =>
        (Number().IsMatch(text.GetString()!) ? JsonElement.Parse(text.GetString()!) : text).WriteTo(writer);

    private static JsonElement Build(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            write(writer);
        }

        return JsonElement.Parse(buffer.WrittenSpan);
    }

    [GeneratedRegex("""^\s*\{\s*(?:"Item"\s*:\s*\{\s*)?"[^"]*"\s*:\s*\{\s*"(?:[SNBML]|BOOL|NULL|[SNB]S|\$\w+)"\s*:""")]
    private static partial Regex TypedRow();

    [GeneratedRegex(@"^-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][-+]?[0-9]+)?\z")]
    private static partial Regex Number();
}
