using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace OrleansGeo.Files.Records;

/// <summary>How the rows of a JSON file follow each other.</summary>
internal enum JsonShape
{
    /// <summary>One row on each line.</summary>
    Lines,

    /// <summary>Indented rows after each other.</summary>
    Objects,

    /// <summary>One array of rows.</summary>
    Array,

    /// <summary>Objects that have the rows in a member.</summary>
    Wrapped,
}

/// <summary>The place of the rows in a JSON file.</summary>
/// <param name="Shape">The shape.</param>
/// <param name="Path">The members that lead to wrapped rows, separated by points.</param>
internal sealed partial record JsonLayout(JsonShape Shape, string Path = "")
{
    /// <summary>The last part of a path that makes a row from each member of an object.</summary>
    public const string EachMember = "*";

    private const int DepthMax = 4;
    private const int RowMembersMax = 100;

    /// <summary>Returns whether a text begins like JSON. A header of CSV may begin with a name in brackets.</summary>
    public static bool Recognises(string head) => Beginning().IsMatch(head) || Remark().IsMatch(head);

    /// <summary>Finds the layout from the beginning of a file. Throws if its first object can be a row, or a wrapper of rows.</summary>
    public static JsonLayout Find(string head, FileTable? table, ImportOptions options)
    {
        if (Remark().IsMatch(head))
        {
            throw FileRefusedException.Unreadable(1, "JSON cannot have comments or the fences of Markdown; remove these lines");
        }

        if (options.Rows is { } given)
        {
            return new(JsonShape.Wrapped, given);
        }

        if (head.AsSpan().TrimStart() is ['[', ..])
        {
            return new(JsonShape.Array);
        }

        var rows = new JsonLayout(IndentedObject().IsMatch(head) ? JsonShape.Objects : JsonShape.Lines);
        if (options.Format == FileFormat.Ndjson || Outline.Of(head) is not { } outline || IsRow(outline, table))
        {
            return rows;
        }

        // The only member of an object needs no option. Reading refuses the file if it has further members.
        if (outline.Arrays is [{ HasObjects: true } only] && only.Path == outline.Members[0])
        {
            return new(JsonShape.Wrapped, only.Path);
        }

        var path = outline switch
        {
            _ when DatabaseJson.BeginsWithTypedRow(head) => null,
            { IsAlone: true, Arrays.Count: > 0 } when !outline.HasManyAlike =>
                outline.Arrays.MaxBy(static array => (array.HasObjects, array.Rows)).Path,
            { Members: [var member], FirstIsObject: true } => member,
            { IsAlone: true, Members.Count: > RowMembersMax } or { IsAlone: true, Members.Count: > 1, Scalars: 0 } => EachMember,
            _ => null,
        };
        if (path is not null)
        {
            throw Ambiguous(1, head, path, options);
        }

        return rows;
    }

    public static FileRefusedException Ambiguous(long line, string text, string path, ImportOptions options) =>
        FileRefusedException.Ambiguous(
            line, null, string.Join(' ', text[..Math.Min(text.Length, 200)].Split(default(char[]), StringSplitOptions.RemoveEmptyEntries)),
            "rows",
            (path == EachMember ? "an object with a row in each member" : $"a wrapper of the rows in {path}", options.Spell("rows", path)),
            ("a row", options.Spell("format", "ndjson")));

    // The members of a row are columns of its table.
    private static bool IsRow(Outline outline, FileTable? table) => table is not null && new ColumnNames(table) is var names
        && (outline.Arrays.Count == 0
            ? outline.Members.Any(member => names.Find(member) >= 0)
            : outline.Arrays.All(array => names.Find(array.Member) >= 0)
                || (outline.Members[0] != outline.Arrays[0].Path && outline.Members.Any(member => table.Key.Contains(names.Find(member)))));

    [GeneratedRegex("""^\s*(?:\{|\[\s*[\[\]{"0-9]|\[\s*$)""")]
    private static partial Regex Beginning();

    [GeneratedRegex("""^(?:(?://|/\*|#|```)[^\r\n]*[\r\n]+)+(?:\[\s*)?\{\s*["}]""")]
    private static partial Regex Remark();

    [GeneratedRegex("""^\s*\{[^\r\n]*(?<=[{\[,])[ \t]*[\r\n]\s*["}]""")]
    private static partial Regex IndentedObject();

    /// <summary>The members of the first object of a file, as far as the head shows them, and its arrays that can have rows.</summary>
    private sealed class Outline
    {
        public List<string> Members { get; } = [];

        public List<(string Path, string Member, bool HasObjects, int Rows)> Arrays { get; } = [];

        public int Scalars { get; private set; }

        public bool FirstIsObject { get; private set; }

        /// <summary>True if the object has so many members, each with an object or an array, that they are rows.</summary>
        public bool HasManyAlike => Scalars == 0 && Members.Count > 10;

        /// <summary>False if another value follows the object.</summary>
        public bool IsAlone { get; private set; } = true;

        /// <summary>Returns null if the head does not begin with an object.</summary>
        public static Outline? Of(string head)
        {
            var (outline, bytes) = (new Outline(), Encoding.UTF8.GetBytes(head));
            var reader = new Utf8JsonReader(bytes, isFinalBlock: false, new(new() { AllowTrailingCommas = true }));
            try
            {
                if (reader.Read() && reader.TokenType == JsonTokenType.StartObject && outline.ReadObject(ref reader, ""))
                {
                    outline.IsAlone = !bytes.AsSpan((int)reader.BytesConsumed).ContainsAnyExcept(" \t\r\n"u8);
                }
            }
            catch (Exception wrong) when (wrong is JsonException or InvalidOperationException)
            {
                // Reading the rows reports the error with its line.
                outline.IsAlone = false;
            }

            return outline.Members.Count == 0 ? null : outline;
        }

        // Returns false if the head ends first.
        private bool ReadObject(ref Utf8JsonReader reader, string prefix)
        {
            while (reader.Read())
            {
                if (reader.TokenType == JsonTokenType.EndObject)
                {
                    return true;
                }

                var (path, isOuter) = (prefix + reader.GetString(), reader.CurrentDepth == 1);
                if (!reader.Read())
                {
                    return false;
                }

                if (isOuter)
                {
                    FirstIsObject |= Members.Count == 0 && reader.TokenType == JsonTokenType.StartObject;
                    Scalars += reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray ? 0 : 1;
                    Members.Add(path);
                }

                var isRead = reader.TokenType == JsonTokenType.StartArray ? ReadArray(ref reader, path)
                    : reader is { TokenType: JsonTokenType.StartObject, CurrentDepth: < DepthMax } ? ReadObject(ref reader, $"{path}.")
                    : reader.TrySkip();
                if (!isRead)
                {
                    return false;
                }
            }

            return false;
        }

        private bool ReadArray(ref Utf8JsonReader reader, string path)
        {
            var (first, rows, isRead) = (JsonTokenType.None, 0, false);
            while (reader.Read() && !(isRead = reader.TokenType == JsonTokenType.EndArray))
            {
                first = rows++ == 0 ? reader.TokenType : first;
                if (!reader.TrySkip())
                {
                    break;
                }
            }

            // An array that is longer than the head is the largest one.
            if (first is JsonTokenType.StartObject or JsonTokenType.StartArray)
            {
                Arrays.Add((path, Members[^1], first == JsonTokenType.StartObject, isRead ? rows : int.MaxValue));
            }

            return isRead;
        }
    }
}
