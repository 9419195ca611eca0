using System.Text;
using System.Text.RegularExpressions;

namespace OrleansGeo.Testing;

/// <summary>
/// A file of statements with the results that PostgreSQL gave. A statement ends with a semicolon at the end of a line, but the lines from
/// <c>BEGIN</c> to <c>COMMIT;</c> or <c>ROLLBACK;</c> are one request. The result follows in lines that begin with <c>&gt;</c>, which the
/// recording writes. Lines that begin with <c>--</c> are comments, except for these:
/// <list type="bullet">
/// <item><c>-- schema: Schemas/library.sql</c> names the script that creates the tables, relative to the file.</item>
/// <item><c>-- refused: 0A000</c> says that OrleansGeo answers the next statement with this error, unlike PostgreSQL.</item>
/// </list>
/// If code begins with <c>$$</c> at the end of a line, its semicolons end no statement.
/// </summary>
public sealed class Transcript
{
    private readonly string _path;
    private readonly List<string> _lastLines = [];

    public Transcript(string path)
    {
        _path = path;
        var sql = new List<string>();
        var number = 0;
        foreach (var line in File.ReadLines(path))
        {
            number++;
            if (sql.Count == 0 && line.StartsWith('>'))
            {
                Entries[^1].Result.Add(line[Math.Min(2, line.Length)..]);
            }
            else if (sql.Count == 0 && (line.Length == 0 || line.StartsWith("--")))
            {
                _lastLines.Add(line);
            }
            else
            {
                sql.Add(line);
                if (sql[0].StartsWith("BEGIN") ? line is "COMMIT;" or "ROLLBACK;" : line.EndsWith(';') && !IsWithinCode(sql))
                {
                    Entries.Add(new(number, [.. _lastLines], string.Join('\n', sql)));
                    sql.Clear();
                    _lastLines.Clear();
                }
            }
        }

        Assert.True(sql.Count == 0 && Entries.Count > 0, $"{path} does not end with a statement and its semicolon");
        SchemaPath = Entries[0].Directive("schema") is { } schema ? Path.Combine(Path.GetDirectoryName(path)!, schema) : null;
    }

    public List<TranscriptEntry> Entries { get; } = [];

    public string? SchemaPath { get; }

    /// <summary>The file with the tables that PostgreSQL had after the script of the schema.</summary>
    public string? TablesPath => Path.ChangeExtension(SchemaPath, ".tables");

    /// <summary>Fails with every statement whose result differs from the expected one.</summary>
    public async Task CheckAsync(Func<TranscriptEntry, Task<List<string>>> run, Func<TranscriptEntry, List<string>> expect)
    {
        var report = new StringBuilder();
        foreach (var entry in Entries)
        {
            var (expected, actual) = (expect(entry), await run(entry));
            if (!expected.SequenceEqual(actual.Select(WithoutMessage)))
            {
                var skipped = Math.Max(0, expected.Zip(actual).TakeWhile(pair => pair.First == pair.Second).Count() - 2);
                report.AppendLine($"{Path.GetFileName(_path)}:{entry.Line}: {entry.Sql}");
                report.AppendJoin("", expected.Skip(skipped).Take(12).Select(line => $"  expected {line}\n"));
                report.AppendJoin("", actual.Skip(skipped).Take(12).Select(line => $"  actual   {line}\n"));
            }
        }

        Assert.True(report.Length == 0, report.ToString());
    }

    public async Task RecordAsync(Func<TranscriptEntry, Task<List<string>>> run)
    {
        var lines = new List<string>();
        foreach (var entry in Entries)
        {
            lines.AddRange([.. entry.Comments, entry.Sql, .. (await run(entry)).Select(line => $"> {WithoutMessage(line)}".TrimEnd())]);
        }

        await File.WriteAllLinesAsync(_path, [.. lines, .. _lastLines]);
    }

    private static bool IsWithinCode(List<string> lines) =>
        lines.Exists(line => line.EndsWith("$$")) && lines.Sum(line => line.AsSpan().Count("$$")) % 2 == 1;

    private static string WithoutMessage(string line) =>
        line.StartsWith(ResultText.ErrorPrefix) ? line[..(ResultText.ErrorPrefix.Length + 5)] : line;
}

/// <summary>A statement of a transcript, with the lines before it and the lines of its result.</summary>
public sealed record TranscriptEntry(int Line, ImmutableArray<string> Comments, string Sql)
{
    public List<string> Result { get; } = [];

    public string? RefusedState => Directive("refused");

    /// <summary>The result that OrleansGeo must give.</summary>
    public List<string> Expected => RefusedState is { } state ? ResultText.Error(state) : Result;

    /// <summary>The statements of the request, without their semicolons.</summary>
    public ImmutableArray<string> Statements => [.. Sql[..^1].Split(";\n")];

    /// <summary>Returns the value of the line <c>-- name: value</c> before the statement, or null.</summary>
    public string? Directive(string name) => Comments.FirstOrDefault(line => line.StartsWith($"-- {name}: "))?.Split(": ", 2)[1];
}

/// <summary>The lines of a result: the columns with their types, the rows, and the number of rows that a write has changed.</summary>
public static class ResultText
{
    public const string ErrorPrefix = "ERROR ";

    public static List<string> Error(string state, string message = "") => [$"{ErrorPrefix}{state} {message}".TrimEnd()];

    /// <summary>Tells if a result is an error whose SQLSTATE begins with one of these texts, or any error if there are none.</summary>
    public static bool Fails(List<string> result, params string[] states) =>
        states.DefaultIfEmpty("").Any(state => result[0].StartsWith(ErrorPrefix + state));

    public static string StateOf(List<string> error) => error[0].Split(' ')[1];

    public static string Difference(string sql, List<string> expected, List<string> actual) =>
        $"{sql}\n  expected {string.Join(" / ", expected.Take(40))}\n  actual   {string.Join(" / ", actual.Take(40))}";

    /// <summary>Prints rows. They are sorted, unless the statement orders them itself.</summary>
    public static List<string> Rows(
        string sql, IEnumerable<(string Name, string Type)> columns, IEnumerable<IEnumerable<string?>> rows, long? changed = null)
    {
        var lines = rows.Select(row => string.Join(" | ", row.Select(Cell)));
        var header = string.Join(" | ", columns.Select(column => $"{column.Name}: {column.Type}"));
        List<string> result = [header, .. IsOrdered(sql) ? lines : lines.Order(StringComparer.Ordinal)];
        return changed is null ? result : [.. header.Length == 0 ? [] : result, $"changed {changed}"];
    }

    // Quotes keep the text NULL, empty text and outer spaces visible.
    private static string Cell(string? value) =>
        value is null ? "NULL"
        : value is "" or "NULL" or ['\'', ..] || value != value.Trim() || value.Any(char.IsControl) || value.StartsWith(ErrorPrefix)
            ? $"'{string.Concat(value.Select(c => char.IsControl(c) ? $"\\x{(int)c:x2}" : c.ToString()))}'"
            : value;

    private static bool IsOrdered(string sql)
    {
        var depth = 0;
        foreach (Match token in Regex.Matches(sql, @"'[^']*'|[()]|\bORDER\s+BY\b", RegexOptions.IgnoreCase))
        {
            depth += token.Value switch { "(" => 1, ")" => -1, _ => 0 };
            if (depth == 0 && char.IsLetter(token.Value[0]))
            {
                return true;
            }
        }

        return false;
    }
}
