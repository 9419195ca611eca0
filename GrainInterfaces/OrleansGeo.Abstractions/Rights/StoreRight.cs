namespace OrleansGeo.Rights;

/// <summary>The levels of rights. Each includes those before it.</summary>
internal enum RightLevel : byte
{
    Observe = 1,
    Read,
    Write,
    Admin,
}

/// <summary>A right that an API key or a certificate grants, or that a request needs.</summary>
/// <param name="Level">The level.</param>
/// <param name="Database">The database; null for all databases and for everything outside databases.</param>
internal readonly record struct StoreRight(RightLevel Level, string? Database)
{
    /// <summary>The code of the error for a caller that lacks a right.</summary>
    public const string RefusalCode = "not-allowed";

    private const string All = "*";

    private string Verb => Level.ToString().ToLowerInvariant();

    /// <summary>Parses a text such as <c>read:shop</c>, <c>admin:*</c> or <c>observe</c>. Returns null if it is invalid.</summary>
    /// <remarks>
    /// The database has its name of SQL, in which all but ASCII letters, digits, '-', '_' and '~' is percent-encoded. So no name can be
    /// taken for a pattern, a table or a list.
    /// </remarks>
    public static StoreRight? Parse(string text) => text.Split(':') switch
    {
        ["observe"] => new(RightLevel.Observe, null),
        ["read", var database] => Parse(RightLevel.Read, database),
        ["write", var database] => Parse(RightLevel.Write, database),
        ["admin", var database] => Parse(RightLevel.Admin, database),
        _ => null,
    };

    /// <summary>Returns whether a caller with this right also has the needed one.</summary>
    public bool Includes(StoreRight needed) => needed.Level <= Level && (Database is null || Database == needed.Database);

    public override string ToString() => Level == RightLevel.Observe ? Verb : $"{Verb}:{(Database is null ? All : Encode(Database))}";

    private static StoreRight? Parse(RightLevel level, string text)
    {
        if (text == All)
        {
            return new(level, null);
        }

        var database = QualifiedNames.PartOf(Uri.UnescapeDataString(text));
        return ObjectNames.IsValid(database, NameKind.Database) && Encode(database).Equals(text, StringComparison.OrdinalIgnoreCase)
            ? new(level, database)
            : null;
    }

    private static string Encode(string database) =>
        Uri.EscapeDataString(QualifiedNames.NameOf(database)).Replace(".", "%2E", StringComparison.Ordinal);
}
