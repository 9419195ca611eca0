namespace OrleansGeo;

/// <summary>The kinds of names, each with its own form.</summary>
internal enum NameKind
{
    /// <summary>A backup, schedule or super region. Such names become parts of paths.</summary>
    Label,

    /// <summary>A database, as <see cref="QualifiedNames"/> writes it.</summary>
    Database,

    /// <summary>A table with its schema, as <see cref="QualifiedNames"/> writes it.</summary>
    Table,

    /// <summary>A column, index or constraint, exactly as SQL knows it.</summary>
    Member,
}

/// <summary>The forms of names. See docs/adr/0054. Pure.</summary>
internal static class ObjectNames
{
    private const string Quoting = "in double quotes exactly if it has one of . / @ \" or begins with " + QualifiedNames.UnfinishedPrefix;

    /// <summary>Returns whether a name has the form that <see cref="FormOf"/> describes.</summary>
    public static bool IsValid(string name, NameKind kind) => kind switch
    {
        NameKind.Label => IsLabel(name),
        NameKind.Database => QualifiedNames.NameOf(name) is var own && IsOfSql(own) && QualifiedNames.PartOf(own) == name,
        NameKind.Table => (QualifiedNames.SchemaOf(name), QualifiedNames.LocalOf(name)) is var (schema, local)
            && IsOfSql(schema) && IsOfSql(local) && QualifiedNames.Join(schema, local) == name,
        _ => IsOfSql(name),
    };

    /// <summary>Describes a valid name.</summary>
    public static string FormOf(NameKind kind) => kind switch
    {
        NameKind.Label => $"1 to {GeoLimits.NameCharsMax} lower-case letters, digits, '-' and '_', beginning with a letter",
        NameKind.Database => $"{FormOf(NameKind.Member)}, {Quoting}",
        NameKind.Table => $"{FormOf(NameKind.Database)}, after its schema and a dot unless that is public",
        _ => $"1 to {NameLength.BytesMax} bytes of UTF-8 without U+0000",
    };

    private static bool IsLabel(string name) => name.Length is > 0 and <= GeoLimits.NameCharsMax && char.IsAsciiLetterLower(name[0])
        && name.All(static c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '-' or '_');

    private static bool IsOfSql(string name) =>
        NameLength.Of(name) is > 0 and <= NameLength.BytesMax && !name.Contains('\0') && DatumText.IsWellFormed(name);
}
