namespace OrleansGeo.Expressions;

/// <summary>The schemas in which a name without one is looked for: those of the setting search_path that exist.</summary>
internal sealed class SearchPath
{
    public const string Setting = "search_path";

    public const string DefaultText = "\"$user\", public";

    private const string Catalog = BuiltInObjects.CatalogSchema;

    // Every statement asks for its path.
    private static readonly Parsed?[] s_recent = new Parsed?[256];

    private SearchPath(ImmutableArray<string> listed, string? temporary)
    {
        var relations = listed.Contains(Catalog) ? listed : listed.Add(Catalog);
        (Listed, Temporary, Key) = (listed, temporary, string.Join('\0', listed));
        Relations = temporary is null || listed.Contains(temporary) ? relations : relations.Insert(0, temporary);
        KeyWithTemporary = temporary is null ? Key : $"{Key}\0\0{temporary}";
    }

    /// <summary>The path with public alone.</summary>
    public static SearchPath Public { get; } = new([QualifiedNames.Public], temporary: null);

    /// <summary>The schemas of the setting. New tables go into the first.</summary>
    public ImmutableArray<string> Listed { get; }

    /// <summary>
    /// The order in which names are looked for. Unless the setting has them, pg_temp is first and pg_catalog last. The names that
    /// pg_catalog has are found there first; see <see cref="ForRelation"/>.
    /// </summary>
    public ImmutableArray<string> Relations { get; }

    /// <summary>The schema of the temporary tables of the session; null if it has never created one.</summary>
    public string? Temporary { get; }

    /// <summary>Equal for paths that find the same relations, as long as their sessions have no temporary ones.</summary>
    public string Key { get; }

    /// <summary>Equal for paths that always find the same relations.</summary>
    public string KeyWithTemporary { get; }

    /// <summary>Returns the path of a session.</summary>
    /// <param name="text">The setting; null for its default.</param>
    /// <param name="user">The name for which $user stands.</param>
    /// <param name="schemas">The schemas of the database, in their ordinal order.</param>
    /// <param name="temporary">See <see cref="Temporary"/>.</param>
    public static SearchPath Of(string? text, string user, ImmutableArray<string> schemas, string? temporary = null)
    {
        if (text is null && temporary is null && !Has(schemas, user) && Has(schemas, QualifiedNames.Public))
        {
            return Public;
        }

        ref var slot = ref s_recent[(uint)HashCode.Combine(text, user, schemas, temporary) % s_recent.Length];
        var recent = slot;
        if (recent is null || (recent.Text, recent.User, recent.Schemas, recent.Path.Temporary) != (text, user, schemas, temporary))
        {
            slot = recent = new(text, user, schemas, Parse(text ?? DefaultText, user, schemas, temporary));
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
    public ImmutableArray<string> For(string? schema) => schema is null ? Relations
        : HasTemporary(schema) ? [Temporary!]
        : TemporaryNames.IsSchema(schema) ? []
        : [schema];

    /// <summary>Does the same for a table, view, index or sequence. One of pg_catalog hides those in later schemas.</summary>
    public ImmutableArray<string> ForRelation(string? schema, string name)
    {
        if (schema is not null || !CatalogRelations.Contains(name))
        {
            return For(schema);
        }

        if (Listed.Contains(Catalog))
        {
            return Relations[..(Relations.IndexOf(Catalog) + 1)];
        }

        return Temporary is null || Listed.Contains(Temporary) ? [Catalog] : [Temporary, Catalog];
    }

    /// <summary>True for a name of the temporary schema of the session, also before that exists.</summary>
    public bool MeansTemporary(string schema) => schema == TemporaryNames.Alias || schema == Temporary;

    /// <summary>Does the same, but only if it exists.</summary>
    public bool HasTemporary(string schema) => Temporary is not null && MeansTemporary(schema);

    // Before it exists, pg_temp matters only as the place for new tables.
    private static SearchPath Parse(string text, string user, ImmutableArray<string> schemas, string? temporary)
    {
        var names = (TrySplit(text) ?? []).Select(name => name switch
        {
            "$user" => user,
            TemporaryNames.Alias => temporary ?? name,
            _ => name,
        });
        var found = names.Where(name => IsBuiltIn(name) || Has(schemas, name) || name == (temporary ?? TemporaryNames.Alias))
            .Where(static (name, i) => i == 0 || name != TemporaryNames.Alias);
        return new([.. found.Distinct(StringComparer.Ordinal)], temporary);
    }

    private static bool Has(ImmutableArray<string> schemas, string name) => schemas.BinarySearch(name, StringComparer.Ordinal) >= 0;

    private static char LowerOf(char c) => char.IsAsciiLetterUpper(c) ? char.ToLowerInvariant(c) : c;

    private sealed record Parsed(string? Text, string User, ImmutableArray<string> Schemas, SearchPath Path);
}
