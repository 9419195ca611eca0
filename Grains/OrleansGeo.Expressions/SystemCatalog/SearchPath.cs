namespace OrleansGeo.Expressions;

/// <summary>The schemas in which a name without one is looked for: those of the setting search_path that exist.</summary>
internal sealed class SearchPath
{
    public const string Setting = "search_path";

    public const string DefaultText = "\"$user\", public";

    private const string Catalog = BuiltInObjects.CatalogSchema;

    // Every statement asks for its path.
    private static readonly Parsed?[] s_recent = new Parsed?[256];

    private SearchPath(ImmutableArray<string> listed) =>
        (Listed, Relations, Key) = (listed, listed.Contains(Catalog) ? listed : listed.Add(Catalog), string.Join('\0', listed));

    /// <summary>The path with public alone.</summary>
    public static SearchPath Public { get; } = new([QualifiedNames.Public]);

    /// <summary>The schemas of the setting. New tables go into the first.</summary>
    public ImmutableArray<string> Listed { get; }

    /// <summary>The order in which relations are looked for. pg_catalog is last, unless the setting has it.</summary>
    public ImmutableArray<string> Relations { get; }

    /// <summary>Equal for paths that find the same relations.</summary>
    public string Key { get; }

    /// <summary>Returns the path of a session.</summary>
    /// <param name="text">The setting; null for its default.</param>
    /// <param name="user">The name for which $user stands.</param>
    /// <param name="schemas">The schemas of the database, in their ordinal order.</param>
    public static SearchPath Of(string? text, string user, ImmutableArray<string> schemas)
    {
        if (text is null && !Has(schemas, user) && Has(schemas, QualifiedNames.Public))
        {
            return Public;
        }

        ref var slot = ref s_recent[(uint)HashCode.Combine(text, user, schemas) % s_recent.Length];
        var recent = slot;
        if (recent is null || (recent.Text, recent.User, recent.Schemas) != (text, user, schemas))
        {
            slot = recent = new(text, user, schemas, Parse(text ?? DefaultText, user, schemas));
        }

        return recent.Path;
    }

    /// <summary>True for the schemas of the system tables.</summary>
    public static bool IsBuiltIn(string schema) => schema is Catalog or BuiltInObjects.InformationSchema;

    /// <summary>Returns the names in a list with commas, which follow the rules of a statement; null if it is malformed.</summary>
    public static List<string>? TrySplit(string text)
    {
        var (names, rest) = (new List<string>(), text.Trim());
        for (var hasMore = rest.Length > 0; hasMore; rest = hasMore ? rest[1..].TrimStart() : rest)
        {
            var length = rest is ['"', ..] ? QuotedNames.LengthAtStart(rest)
                : rest.TakeWhile(static c => c != ',' && !char.IsWhiteSpace(c)).Count();
            var (name, after) = (rest[..length], rest[length..].TrimStart());
            if (length == 0 || after is [not ',', ..])
            {
                return null;
            }

            names.Add(NameLength.Truncate(name[0] == '"' ? QuotedNames.Unquote(name) : string.Concat(name.Select(LowerOf))));
            (rest, hasMore) = (after, after.Length > 0);
        }

        return names;
    }

    /// <summary>Returns the schemas in which a name is looked for, given its own or null.</summary>
    public ImmutableArray<string> For(string? schema) => schema is null ? Relations : [schema];

    private static SearchPath Parse(string text, string user, ImmutableArray<string> schemas) => new(
    [
        .. (TrySplit(text) ?? []).Select(name => name == "$user" ? user : name)
            .Where(name => IsBuiltIn(name) || Has(schemas, name)).Distinct(StringComparer.Ordinal),
    ]);

    private static bool Has(ImmutableArray<string> schemas, string name) => schemas.BinarySearch(name, StringComparer.Ordinal) >= 0;

    private static char LowerOf(char c) => char.IsAsciiLetterUpper(c) ? char.ToLowerInvariant(c) : c;

    private sealed record Parsed(string? Text, string User, ImmutableArray<string> Schemas, SearchPath Path);
}
