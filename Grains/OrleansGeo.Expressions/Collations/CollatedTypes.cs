using System.Globalization;
using System.Text.RegularExpressions;
using OrleansGeo.Primitives;

namespace OrleansGeo.Expressions;

/// <summary>Reads the <see cref="SqlType.Declaration"/> of a string or an array of strings that has a collation.</summary>
internal static partial class CollatedTypes
{
    /// <summary>Returns null for the declaration of any other type.</summary>
    /// <exception cref="SqlException">The type or the collation is not supported.</exception>
    public static SqlType? Parse(string declaration)
    {
        if (Declaration().Match(declaration) is not { Success: true, Groups: var parts })
        {
            return null;
        }

        int[] length = parts["length"].Success ? [int.Parse(parts["length"].ValueSpan, CultureInfo.InvariantCulture)] : [];
        var scalar = SqlType.Named(parts["type"].Value, length);
        return CollationRules.Declare(parts["array"].Success ? scalar.ToArray() : scalar, CollationOf(parts));
    }

    private static Collation? CollationOf(GroupCollection parts)
    {
        var name = TypeDeclaration.Unquote(parts["name"].Value);
        if (!parts["schema"].Success)
        {
            return PredefinedCollations.TryFind(name, out var predefined) ? predefined : null;
        }

        var version = parts["version"];
        var collation = Collation.OfIcu(TypeDeclaration.Unquote(parts["schema"].Value), name, parts["locale"].Value, !version.Success);
        return version.Success ? collation.WithVersion(version.Value) : collation;
    }

    [GeneratedRegex(
        $$"""^(?<type>[a-z]+( varying)?)(\((?<length>[0-9]{1,8})\))?(?<array>\[\])? COLLATE """
            + $$"""((?<schema>{{TypeDeclaration.NamePattern}})\.)?(?<name>{{TypeDeclaration.NamePattern}})"""
            + """( \(provider = icu, locale = '(?<locale>[^']*)'(, deterministic = false, version = '(?<version>[^']*)')?\))?$""",
        RegexOptions.ExplicitCapture)]
    private static partial Regex Declaration();
}
