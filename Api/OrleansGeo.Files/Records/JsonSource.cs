using System.Text.Json;
using OrleansGeo.Files.Text;

namespace OrleansGeo.Files.Records;

/// <summary>The records of a JSON file, at the place that its <see cref="JsonLayout"/> names.</summary>
internal sealed class JsonSource(TextFile file, JsonLayout layout, FileTable? table, ImportOptions options) : RecordSource
{
    private const int NamedMembersMax = 10;

    // A column that keeps the text of JSON also keeps repeated members. All other columns refuse them.
    private readonly JsonDocumentOptions _json = new()
    {
        AllowDuplicateProperties = table?.Columns.Any(static column => column.Form == ValueForm.Verbatim) == true,
        AllowTrailingCommas = true,
        MaxDepth = DatumJson.DepthMax + 2,
    };

    private readonly Dictionary<string, int> _fields = new(StringComparer.Ordinal);
    private readonly DatabaseJson _typed = new(table);

    public override FileFormat Format => layout.Shape == JsonShape.Lines ? FileFormat.Ndjson : FileFormat.Json;

    public override IEnumerable<FileRecord> Read()
    {
        using var text = file.Read();
        var pass = new Pass(new(text), new(), []);
        var scanner = pass.Scanner;
        for (var isFirst = true; scanner.PeekAfterSpaces() >= 0; isFirst = false)
        {
            if (layout.Shape is JsonShape.Lines or JsonShape.Objects)
            {
                yield return Parse(scanner.Line, layout.Shape == JsonShape.Lines ? scanner.TakeLine() : scanner.TakeValue(), pass.Log);
                continue;
            }

            if (!isFirst && options.Rows is null)
            {
                throw layout.Shape == JsonShape.Array
                    ? FileRefusedException.Unreadable(scanner.Line, "the file must end after its array of rows")
                    : JsonLayout.Ambiguous(1, file.ReadHead(), layout.Path, options);
            }

            foreach (var record in ReadAt(layout.Path, pass))
            {
                yield return record;
            }
        }

        if (pass.LeftOut.Count > 0)
        {
            pass.Log.Note("members", $"These members beside the rows are left out: {string.Join(", ", pass.LeftOut)}.");
        }

        Log = pass.Log;
    }

    // Reads the rows at a path below the next value.
    private IEnumerable<FileRecord> ReadAt(string path, Pass pass) =>
        path.Length > 0 ? ReadMembers(path, pass)
        : pass.Scanner.TryTake('[') ? ReadArray(pass)
        : [Parse(pass.Scanner.Line, pass.Scanner.TakeValue(), pass.Log)];

    private IEnumerable<FileRecord> ReadArray(Pass pass)
    {
        var scanner = pass.Scanner;
        while (scanner.PeekAfterSpaces() is >= 0 and not ']')
        {
            yield return Parse(scanner.Line, scanner.TakeValue(), pass.Log);
            TakeComma(scanner, ']');
        }

        TakeEnd(scanner, ']');
    }

    private IEnumerable<FileRecord> ReadMembers(string path, Pass pass)
    {
        var (scanner, line, isFound) = (pass.Scanner, pass.Scanner.Line, path == JsonLayout.EachMember);
        var isObject = scanner.TryTake('{');
        while (isObject && scanner.PeekAfterSpaces() is >= 0 and not '}')
        {
            var name = TakeName(scanner);
            if (path == JsonLayout.EachMember)
            {
                yield return Parse(scanner.Line, scanner.TakeValue(), pass.Log, name);
            }
            else if (path == name || path.StartsWith($"{name}.", StringComparison.Ordinal))
            {
                isFound = true;
                foreach (var record in ReadAt(path[name.Length..].TrimStart('.'), pass))
                {
                    yield return record;
                }
            }
            else
            {
                LeaveOut(name, pass);
            }

            TakeComma(scanner, '}');
        }

        if (!isObject || !isFound)
        {
            throw FileRefusedException.Unreadable(line, $"expected an object with the member {DatumText.Quote(path)}", option: "rows");
        }

        TakeEnd(scanner, '}');
    }

    private void LeaveOut(string member, Pass pass)
    {
        if (options.Rows is null)
        {
            throw JsonLayout.Ambiguous(1, file.ReadHead(), layout.Path, options);
        }

        pass.Scanner.TakeValue();
        if (pass.LeftOut.Count < NamedMembersMax)
        {
            pass.LeftOut.Add(DatumText.Quote(member));
        }
    }

    private static string TakeName(JsonScanner scanner)
    {
        var line = scanner.Line;
        try
        {
            if (JsonElement.Parse(scanner.TakeValue()).GetString() is { } name && scanner.TryTake(':') && scanner.PeekAfterSpaces() >= 0)
            {
                return name;
            }
        }
        catch (Exception wrong) when (wrong is JsonException or InvalidOperationException or ArgumentException)
        {
            // The error below says what is expected.
        }

        throw FileRefusedException.Unreadable(line, "expected a name in quotes, a colon and a value");
    }

    private static void TakeComma(JsonScanner scanner, char end)
    {
        if (!scanner.TryTake(',') && scanner.PeekAfterSpaces() is >= 0 and var next && next != end)
        {
            throw FileRefusedException.Unreadable(scanner.Line, $"a comma is missing between two {(end == ']' ? "rows" : "members")}");
        }
    }

    private static void TakeEnd(JsonScanner scanner, char end)
    {
        if (!scanner.TryTake(end))
        {
            throw FileRefusedException.Unreadable(
                scanner.Line, $"the file ends before its {(end == ']' ? "array" : "object")} is closed, so it is incomplete");
        }
    }

    // A row that is a member of an object has the name of the member as its key.
    private FileRecord Parse(long line, ReadOnlySpan<char> text, ReadLog log, string? key = null)
    {
        try
        {
            var row = JsonElement.Parse(text, _json);
            var members = row.ValueKind switch
            {
                JsonValueKind.Object => WithTexts(row, _typed.MembersOf(row, line, log)),
                JsonValueKind.Array when row.GetArrayLength() == options.Names.Length => options.Names.Zip(row.EnumerateArray(), Member.Of),
                _ => key is null ? null : [Member.Of("value", row)],
            };
            if (members is null)
            {
                var advice = row.ValueKind == JsonValueKind.Array
                    ? $"; to read arrays, give {row.GetArrayLength()} names with {options.Spell("names", "NAME,NAME")}"
                    : "";
                return new(line, [], $"a row must be a JSON object, such as {{\"id\": \"ada\"}}{advice}");
            }

            return ToRecord(line, key is null ? members : members.Prepend(Member.Of("_key", DatabaseJson.StringOf(key))));
        }
        catch (JsonException wrong)
        {
            // The parser counts lines from the beginning of the row.
            return new(line, [], $"the row is not one JSON object: {wrong.Message.Split(" LineNumber:")[0].TrimEnd('.')}");
        }
        catch (Exception wrong) when (wrong is InvalidOperationException or ArgumentException)
        {
            return new(line, [], "a text of the row has an unpaired surrogate");
        }
    }

    private static IEnumerable<Member> WithTexts(JsonElement row, IEnumerable<Member> members) =>
        row.TryGetProperty(JsonTexts.InRow, out var texts) && texts.ValueKind == JsonValueKind.Object
            ? members.Where(static one => one.Name != JsonTexts.InRow)
                .Select(one => one with
                {
                    Cell = one.Cell with { JsonText = JsonTexts.Find(texts, JsonTexts.ColumnOf(one.Name), one.Cell.Json) },
                })
            : members;

    private FileRecord ToRecord(long line, IEnumerable<Member> members)
    {
        var cells = new List<Cell>();
        foreach (var (name, cell) in members)
        {
            if (!_fields.TryGetValue(name, out var field))
            {
                if (Names.Count == FieldsMax || name.Length > ColumnNames.CharsMax)
                {
                    return new(line, [], $"the file has more than {FieldsMax:N0} names of members, or a very long one");
                }

                _fields[name] = field = Names.Count;
                Names.Add(JsonTexts.ColumnOf(name));
            }

            cells.Add(cell with { Field = field });
        }

        return new(line, [.. cells]);
    }

    /// <summary>The state of one pass over the file.</summary>
    private sealed record Pass(JsonScanner Scanner, ReadLog Log, HashSet<string> LeftOut);
}
