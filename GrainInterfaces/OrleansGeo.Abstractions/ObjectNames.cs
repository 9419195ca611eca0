namespace OrleansGeo;

/// <summary>The form of the names of databases, tables and columns.</summary>
internal static class ObjectNames
{
    /// <summary>Returns whether a name begins with a letter, and has only letters, digits, '-' and '_'.</summary>
    public static bool IsValid(string name, bool upperCase) =>
        name.Length is > 0 and <= GeoLimits.NameCharsMax && IsLetter(name[0], upperCase)
        && name.All(c => IsLetter(c, upperCase) || char.IsAsciiDigit(c) || c is '-' or '_');

    private static bool IsLetter(char c, bool upperCase) => char.IsAsciiLetterLower(c) || (upperCase && char.IsAsciiLetterUpper(c));
}
