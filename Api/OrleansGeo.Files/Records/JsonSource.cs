using System.Text.Json;
using System.Text.RegularExpressions;
using OrleansGeo.Files.Text;

namespace OrleansGeo.Files.Records;

/// <summary>
/// The records of a JSON file: objects on one line each, indented objects after each other, an array of objects, or an object whose only
/// member is such an array.
/// </summary>
internal sealed partial class JsonSource : RecordSource
{
    private static readonly JsonDocumentOptions s_json = new()
    {
        AllowDuplicateProperties = false,
        AllowTrailingCommas = true,
        MaxDepth = DatumJson.DepthMax + 2,
    };

    private readonly TextFile _file;
    private readonly Shape _shape;
    private readonly int _start;
    private readonly ImportOptions _options;
    private readonly Dictionary<string, int> _fields = new(StringComparer.Ordinal);

    public JsonSource(TextFile file, string head, FileTable? table, ImportOptions options)
    {
        (_file, _options) = (file, options);
        if (Remark().IsMatch(head))
        {
            throw FileRefusedException.Unreadable(1, "JSON cannot have comments or the fences of Markdown; remove these lines");
        }

        var wrapper = Wrapper().Match(head);
        var isWrapped = wrapper.Success && options.Format != FileFormat.Ndjson
            && (table is null || new ColumnNames(table).Find(wrapper.Groups["name"].Value) < 0);
        (_shape, _start) = isWrapped ? (Shape.WrappedArray, wrapper.Length)
            : head.AsSpan().TrimStart() is ['[', ..] ? (Shape.Array, head.IndexOf('[', StringComparison.Ordinal) + 1)
            : (IndentedObject().IsMatch(head) ? Shape.Objects : Shape.Lines, 0);
    }

    private enum Shape
    {
        Lines,
        Objects,
        Array,
        WrappedArray,
    }

    public override FileFormat Format => _shape == Shape.Lines ? FileFormat.Ndjson : FileFormat.Json;

    /// <summary>Returns whether a text begins like JSON. A header of CSV may begin with a name in brackets.</summary>
    public static bool Recognises(string head) => Beginning().IsMatch(head) || Remark().IsMatch(head);

    public override IEnumerable<FileRecord> Read()
    {
        using var text = _file.Read();
        var scanner = new JsonScanner(text);
        scanner.Skip(_start);
        var isArray = _shape is Shape.Array or Shape.WrappedArray;
        while (scanner.PeekAfterSpaces() is >= 0 and var next && !(isArray && next == ']'))
        {
            var line = scanner.Line;
            yield return Parse(line, _shape == Shape.Lines ? scanner.TakeLine() : scanner.TakeValue());
            if (isArray && !scanner.TryTake(',') && scanner.PeekAfterSpaces() is >= 0 and not ']')
            {
                throw FileRefusedException.Unreadable(scanner.Line, "a comma is missing between two rows");
            }
        }

        if (isArray && !scanner.TryTake(']'))
        {
            throw FileRefusedException.Unreadable(scanner.Line, "the file ends before its array is closed, so it is incomplete");
        }

        if ((_shape == Shape.WrappedArray && !scanner.TryTake('}')) || scanner.PeekAfterSpaces() >= 0)
        {
            throw FileRefusedException.Unreadable(scanner.Line, "the file must end after its array of rows"
                + (_shape == Shape.Array ? "" : $". If the outer object is a row, use {_options.Spell("format", "ndjson")}"));
        }
    }

    private FileRecord Parse(long line, ReadOnlySpan<char> text)
    {
        try
        {
            var row = JsonElement.Parse(text, s_json);
            if (row.ValueKind != JsonValueKind.Object)
            {
                return new(line, [], "a row must be a JSON object, such as {\"id\": \"ada\"}");
            }

            var (cells, count) = (new Cell[Math.Min(row.GetPropertyCount(), FieldsMax)], 0);
            foreach (var member in row.EnumerateObject())
            {
                if (FieldOf(member.Name) is not { } field)
                {
                    return new(line, [], $"the file has more than {FieldsMax:N0} names of members, or a very long one");
                }

                var content = member.Value.ValueKind == JsonValueKind.String ? member.Value.GetString() : null;
                cells[count++] = new(field, CellKind.Json, content, member.Value);
            }

            return new(line, cells);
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

    private int? FieldOf(string name)
    {
        if (!_fields.TryGetValue(name, out var field))
        {
            if (Names.Count == FieldsMax || name.Length > ColumnNames.CharsMax)
            {
                return null;
            }

            _fields[name] = field = Names.Count;
            Names.Add(name);
        }

        return field;
    }

    [GeneratedRegex("""^\s*(?:\{|\[\s*[\[\]{"0-9]|\[\s*$)""")]
    private static partial Regex Beginning();

    [GeneratedRegex("""^(?:(?://|/\*|#|```)[^\r\n]*[\r\n]+)+(?:\[\s*)?\{\s*["}]""")]
    private static partial Regex Remark();

    [GeneratedRegex("""^\s*\{\s*"(?<name>[^"\\]*)"\s*:\s*\[(?=\s*\{)""")]
    private static partial Regex Wrapper();

    [GeneratedRegex("""^\s*\{[^\r\n]*(?<=[{\[,])[ \t]*[\r\n]\s*["}]""")]
    private static partial Regex IndentedObject();
}
