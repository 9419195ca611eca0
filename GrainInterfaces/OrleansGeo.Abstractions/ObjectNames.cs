namespace OrleansGeo;

/// <summary>
/// The form of names. Those of tables, columns, indexes and checks are wide, because tools of SQL need that. Those of databases and
/// backups are not, because they become parts of grants and of paths.
/// </summary>
internal static class ObjectNames
{
    /// <summary>Returns whether a name has the form that <see cref="FormOf"/> describes.</summary>
    public static bool IsValid(string name, bool isWide) =>
        name.Length is > 0 and <= GeoLimits.NameCharsMax && MayBegin(name[0], isWide)
        && name.All(c => MayBegin(c, isWide) || char.IsAsciiDigit(c) || c is '-' or '_');

    /// <summary>Returns whether a name is a wide one, with or without a schema other than public.</summary>
    public static bool IsOfTable(string name) => IsValid(QualifiedNames.SchemaOf(name), isWide: true)
        && IsValid(QualifiedNames.LocalOf(name), isWide: true) && !name.StartsWith($"{QualifiedNames.Public}.", StringComparison.Ordinal);

    /// <summary>Describes the characters of a name.</summary>
    public static string FormOf(bool isWide) => isWide
        ? "letters, digits, '-', '_' and '~', not beginning with a digit or '-'"
        : "lower-case letters, digits, '-' and '_', beginning with a letter";

    private static bool MayBegin(char c, bool isWide) =>
        char.IsAsciiLetterLower(c) || (isWide && (char.IsAsciiLetterUpper(c) || c is '_' or '~'));
}
