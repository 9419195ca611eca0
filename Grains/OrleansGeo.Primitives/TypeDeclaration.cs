using System.Globalization;
using System.Text.RegularExpressions;

namespace OrleansGeo.Primitives;

/// <summary>An enum or domain in the declared type of a column.</summary>
public sealed class NamedType
{
    internal NamedType(int oid, string name, IReadOnlyList<string>? labels, bool hasDefault) =>
        (Oid, Name, Labels, HasDefault) = (oid, name, labels, hasDefault);

    /// <summary>Its id. It never changes, and leads to the record of the type.</summary>
    public int Oid { get; }

    /// <summary>Its name with its schema, as SQL writes it.</summary>
    public string Name { get; }

    /// <summary>The labels of an enum, in their order; null for a domain.</summary>
    public IReadOnlyList<string>? Labels { get; }

    /// <summary>True for a domain with a default.</summary>
    public bool HasDefault { get; }
}

/// <summary>
/// Reads the enums and domains in the declared type of a column, for code that has no parser of SQL. The catalog stores a declaration in
/// one form, such as <c>text ENUM public.mood OID 16393 ('sad', 'ok') DOMAIN public.feeling OID 16394 NOT NULL</c>.
/// </summary>
public static partial class TypeDeclaration
{
    /// <summary>The regular expression for a name of SQL, with or without quotes.</summary>
    public const string NamePattern = "((\"[^\"]*\")+|[^\". ]+)";

    private const string StringPattern = "('[^']*')+";

    /// <summary>Returns the enums and domains, each after the one that it is based on. The last is the type of the column.</summary>
    public static IReadOnlyList<NamedType> NamedIn(string? declaration)
    {
        if (declaration?.Contains(" OID ", StringComparison.Ordinal) != true)
        {
            return [];
        }

        return [.. Parts().Matches(declaration).Select(static match => match.Groups).Where(static one => one["oid"].Success).Select(Read)];
    }

    /// <summary>Returns a name that matches <see cref="NamePattern"/> without its quotes.</summary>
    public static string Unquote(string name) =>
        name is ['"', .. var inner, '"'] ? inner.Replace("\"\"", "\"", StringComparison.Ordinal) : name;

    private static NamedType Read(GroupCollection parts)
    {
        var labels = parts["label"].Captures.Select(static label => label.Value[1..^1].Replace("''", "'", StringComparison.Ordinal));
        return new(
            int.CreateSaturating(long.Parse(parts["oid"].ValueSpan, CultureInfo.InvariantCulture)), parts["name"].Value,
            parts["enum"].Success ? [.. labels] : null, parts["default"].Success);
    }

    // The last two alternatives skip strings and quoted names, which may contain the same words.
    [GeneratedRegex(
        $$"""((?<enum>ENUM)|DOMAIN) (?<name>{{NamePattern}}\.{{NamePattern}}) OID (?<oid>[0-9]{1,10})"""
            + $"""( \(((?<label>{StringPattern})(, )?)*\))?( NOT NULL)?(?<default> DEFAULT)?|'[^']*'|"[^"]*["]""",
        RegexOptions.ExplicitCapture)]
    private static partial Regex Parts();
}
