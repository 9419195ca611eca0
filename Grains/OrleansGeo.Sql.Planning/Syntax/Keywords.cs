using System.Collections.Frozen;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Decides where a word may be a name. The classes of keywords are those of PostgreSQL 15's manual, appendix C.</summary>
internal static class Keywords
{
    private static readonly FrozenSet<string> s_reserved = Words("""
        all analyse analyze and any array as asc asymmetric both case cast check collate column constraint create current_catalog
        current_date current_role current_time current_timestamp current_user default deferrable desc distinct do else end except false
        fetch for foreign from grant group having in initially intersect into lateral leading limit localtime localtimestamp not null
        offset on only or order placing primary references returning select session_user some symmetric table then to trailing true union
        unique user using variadic when where window with
        """);

    private static readonly FrozenSet<string> s_neverColumns = Words("""
        authorization binary collation concurrently cross current_schema freeze full ilike inner is isnull join left like natural notnull
        outer overlaps right similar tablesample verbose
        """);

    private static readonly FrozenSet<string> s_neverFunctions = Words("""
        between bigint bit boolean char character coalesce dec decimal exists extract float greatest grouping inout int integer interval
        least national nchar none normalize nullif numeric out overlay position precision real row setof smallint substring time timestamp
        treat trim values varchar xmlattributes xmlconcat xmlelement xmlexists xmlforest xmlnamespaces xmlparse xmlpi xmlroot xmlserialize
        xmltable
        """);

    private static readonly FrozenSet<string> s_needAs = Words("""
        array as char character create day except fetch filter for from grant group having hour intersect into isnull limit minute month
        notnull offset on order over overlaps precision returning second to union varying where window with within without year
        """);

    private static readonly FrozenSet<string> s_otherStatements = Words("""
        abort alter analyse analyze begin call checkpoint close cluster comment commit copy create deallocate declare discard do drop
        end execute fetch grant import listen load lock merge move notify prepare reassign refresh reindex release reset revoke
        rollback savepoint security set show start unlisten vacuum
        """);

    /// <summary>Tells whether the token can name a column, a table or an alias of a table.</summary>
    public static bool IsName(Token token) => token.Kind == TokenKind.QuotedName
        || (token.Kind == TokenKind.Word && !s_reserved.Contains(token.Text) && !s_neverColumns.Contains(token.Text));

    public static bool IsFunctionOrTypeName(Token token) => token.Kind == TokenKind.QuotedName
        || (token.Kind == TokenKind.Word && !s_reserved.Contains(token.Text) && !s_neverFunctions.Contains(token.Text));

    /// <summary>Tells whether the token can name a result column without AS.</summary>
    public static bool IsBareLabel(Token token) =>
        token.Kind == TokenKind.QuotedName || (token.Kind == TokenKind.Word && !s_needAs.Contains(token.Text));

    /// <summary>Tells whether the token begins a statement of PostgreSQL that is neither a query nor a write.</summary>
    public static bool BeginsOtherStatement(Token token) => s_otherStatements.Contains(token.Word);

    private static FrozenSet<string> Words(string text) =>
        text.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries).ToFrozenSet(StringComparer.Ordinal);
}
