using System.Text.RegularExpressions;

namespace OrleansGeo.Tests.Architecture;

/// <summary>
/// Checks of the text of one source file. Each returns its findings with file and line. Analyzers check the length of functions and TODO
/// comments: see .editorconfig.
/// </summary>
public static partial class Measures
{
    public const int FileLines = 500;
    public const int TypeLines = 1_000;
    public const int Columns = 140;

    public static IEnumerable<string> LongFile(TextFile file) =>
        LinesOf(file) is var lines && lines > FileLines ? [$"{file.Path} has {lines} lines; the limit is {FileLines}"] : [];

    /// <summary>
    /// Returns the partial types that are too long with all their files, as <c>Project.Type</c> with the number of lines.
    /// </summary>
    public static Dictionary<string, int> LongTypes(IEnumerable<TextFile> files) => files
        .SelectMany(static file => PartialType().Matches(file.Text)
            .Select(match => (Name: $"{file.Path.Split('/')[1]}.{match.Groups["name"].Value}", Lines: LinesOf(file))))
        .AggregateBy(static part => part.Name, 0, static (lines, part) => lines + part.Lines)
        .Where(static type => type.Value > TypeLines).ToDictionary();

    public static IEnumerable<string> LongLines(TextFile file) =>
        Find(file, line => line.Length > Columns, $"has more than {Columns} columns");

    public static IEnumerable<string> EmptyNames(TextFile file) =>
        Find(file, line => !IsComment(line) && EmptyName().IsMatch(line), "has a type name that is not specific");

    public static IEnumerable<string> CommentedOutCode(TextFile file) =>
        Find(file, static line => IsPlainComment(line) && CodeInComment().IsMatch(line.TrimStart(' ', '/')), "has code in a comment");

    /// <summary>The order of 'dotnet format', which needs most of a minute to check it.</summary>
    public static IEnumerable<string> UnsortedUsings(TextFile file)
    {
        // Namespaces come first, then static types, then aliases. Within the first two, System comes first.
        var usings = Using().Matches(file.Text).Select(static match =>
            (Kind: match.Groups["alias"].Success ? 2 : match.Groups["static"].Success ? 1 : 0, Name: match.Groups["name"].Value)).ToArray();
        var sorted = usings.OrderBy(static one => one.Kind).ThenBy(static one => one.Name.Split('.')[0] != "System")
            .ThenBy(static one => one.Name, StringComparer.OrdinalIgnoreCase);
        return usings.SequenceEqual(sorted) ? [] : [$"{file.Path} has using directives that are not sorted; run 'dotnet format'"];
    }

    public static IEnumerable<string> Waits(TextFile file) =>
        Find(file, line => !IsComment(line) && Waiting().IsMatch(line), "waits or reads the time");

    private static IEnumerable<string> Find(TextFile file, Func<string, bool> isFound, string finding) =>
        file.Lines.Index().Where(line => isFound(line.Item)).Select(line => $"{file.Path}:{line.Index + 1} {finding}: {line.Item.Trim()}");

    private static int LinesOf(TextFile file) => file.Lines.Count - (file.Text.EndsWith('\n') ? 1 : 0);

    private static bool IsComment(string line) => line.TrimStart().StartsWith("//", StringComparison.Ordinal);

    private static bool IsPlainComment(string line) => IsComment(line) && !line.TrimStart().StartsWith("///", StringComparison.Ordinal);

    [GeneratedRegex(@"^\s*(\w+\s+)*(class|struct|record|interface|enum)\s+\w*(Helper|Manager|Util|Utility|Utilities)s?\b")]
    private static partial Regex EmptyName();

    [GeneratedRegex(@"^(\w+ )*partial (class|interface|struct|record( struct)?) (?<name>\w+)",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex PartialType();

    [GeneratedRegex(@"\b(Task|ValueTask|await|async|lock|TimeProvider|DateTime|DateTimeOffset|Stopwatch|CancellationToken|Prng)\b")]
    private static partial Regex Waiting();

    [GeneratedRegex(@"^using (?<static>static )?(?<name>[\w.]+)(?<alias> = .+)?;$", RegexOptions.Multiline)]
    private static partial Regex Using();

    // Matches whole statements and the heads of blocks. Prose with a semicolon at its end has no parenthesis or = in the same place.
    [GeneratedRegex("""
        ^(await\s+)?[\w.]+(<[\w<>, ]+>)?\([^ ]?.*\);$
        |^[\w.<>\[\],?]+(\s+\w+)?\s*[-+*/|&^?]*=\s*[^=].*;$
        |^(return|throw|yield|break|continue|goto)\b[^,]*;$
        |^(public|private|internal|protected|static|using)\b.*[;{)]$
        |^(if|for|foreach|while|switch|lock|catch)\s*\(.*\)\s*\{?$
        |^[{}]\s*;?$
        |^(else|try|finally)\s*\{?$
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex CodeInComment();
}
