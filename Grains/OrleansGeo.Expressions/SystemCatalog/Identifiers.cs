using System.Collections.Frozen;

namespace OrleansGeo.Expressions;

/// <summary>The rules for names. The classes of keywords are those of PostgreSQL 15's manual, appendix C.</summary>
internal static class Identifiers
{
    public const int BytesMax = NameLength.BytesMax;

    public static readonly FrozenSet<string> Reserved = Words("""
        all analyse analyze and any array as asc asymmetric both case cast check collate column constraint create current_catalog
        current_date current_role current_time current_timestamp current_user default deferrable desc distinct do else end except false
        fetch for foreign from grant group having in initially intersect into lateral leading limit localtime localtimestamp not null
        offset on only or order placing primary references returning select session_user some symmetric table then to trailing true union
        unique user using variadic when where window with
        """);

    public static readonly FrozenSet<string> NeverColumns = Words("""
        authorization binary collation concurrently cross current_schema freeze full ilike inner is isnull join left like natural notnull
        outer overlaps right similar tablesample verbose
        """);

    public static readonly FrozenSet<string> NeverFunctions = Words("""
        between bigint bit boolean char character coalesce dec decimal exists extract float greatest grouping inout int integer interval
        least national nchar none normalize nullif numeric out overlay position precision real row setof smallint substring time timestamp
        treat trim values varchar xmlattributes xmlconcat xmlelement xmlexists xmlforest xmlnamespaces xmlparse xmlpi xmlroot xmlserialize
        xmltable
        """);

    /// <summary>Returns a name as a statement must write it, with quotes only where PostgreSQL adds them.</summary>
    public static string Quote(string name) =>
        name is [(>= 'a' and <= 'z') or '_', ..] && name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '_')
        && !Reserved.Contains(name) && !NeverColumns.Contains(name) && !NeverFunctions.Contains(name)
            ? name
            : QuotedNames.Quote(name);

    /// <summary>Returns a text as a literal.</summary>
    public static string QuoteText(string text) => $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";

    /// <summary>Returns the name of a built-in object in a text, without its quotes and without pg_catalog.</summary>
    public static string OfBuiltIn(string text)
    {
        const string Prefix = $"{BuiltInObjects.CatalogSchema}.";
        var name = text.Trim();
        name = name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase) ? name[Prefix.Length..] : name;
        return name is ['"', .. var quoted, '"'] ? quoted : name.ToLowerInvariant();
    }

    public static FrozenSet<string> Words(string text) =>
        text.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries).ToFrozenSet(StringComparer.Ordinal);
}
