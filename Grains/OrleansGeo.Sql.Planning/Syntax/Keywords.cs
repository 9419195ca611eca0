using System.Collections.Frozen;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Decides where a word may be a name. The classes of keywords are those of PostgreSQL 15's manual, appendix C.</summary>
internal static class Keywords
{
    private static readonly FrozenSet<string> s_needAs = Identifiers.Words("""
        array as char character create day except fetch filter for from grant group having hour intersect into isnull limit minute month
        notnull offset on order over overlaps precision returning second to union varying where window with within without year
        """);

    private static readonly FrozenSet<string> s_otherStatements = Identifiers.Words("""
        abort alter analyse analyze begin call checkpoint close cluster comment commit copy create deallocate declare discard do drop
        end execute fetch grant import listen load lock merge move notify prepare reassign refresh reindex release reset revoke
        rollback savepoint security set show start unlisten vacuum
        """);

    /// <summary>Tells whether the token can name a column, a table or an alias of a table.</summary>
    public static bool IsName(Token token) => token.Kind == TokenKind.QuotedName
        || (token.Kind == TokenKind.Word && !Identifiers.Reserved.Contains(token.Text) && !Identifiers.NeverColumns.Contains(token.Text));

    public static bool IsFunctionOrTypeName(Token token) => token.Kind == TokenKind.QuotedName
        || (token.Kind == TokenKind.Word && !Identifiers.Reserved.Contains(token.Text) && !Identifiers.NeverFunctions.Contains(token.Text));

    /// <summary>Tells whether the token can name a result column without AS.</summary>
    public static bool IsBareLabel(Token token) =>
        token.Kind == TokenKind.QuotedName || (token.Kind == TokenKind.Word && !s_needAs.Contains(token.Text));

    /// <summary>Tells whether the token begins a statement of PostgreSQL that is neither a query nor a write.</summary>
    public static bool BeginsOtherStatement(Token token) => s_otherStatements.Contains(token.Word);
}
