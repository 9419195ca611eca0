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
        end execute fetch grant import listen load lock move notify prepare reassign refresh reindex release reset revoke
        rollback savepoint security set show start unlisten vacuum
        """);

    /// <summary>The keywords that can be any name. Only pg_get_keywords lists them.</summary>
    public static FrozenSet<string> Unreserved => field ??= Identifiers.Words("""
        abort absolute access action add admin after aggregate also alter always asensitive assertion assignment at atomic attach attribute
        backward before begin breadth by cache call called cascade cascaded catalog chain characteristics checkpoint class close cluster
        columns comment comments commit committed compression configuration conflict connection constraints content continue conversion copy
        cost csv cube current cursor cycle data database day deallocate declare defaults deferred definer delete delimiter delimiters
        depends depth detach dictionary disable discard document domain double drop each enable encoding encrypted enum escape event exclude
        excluding exclusive execute explain expression extension external family filter finalize first following force forward function
        functions generated global granted groups handler header hold hour identity if immediate immutable implicit import include including
        increment index indexes inherit inherits inline input insensitive insert instead invoker isolation key label language large last
        leakproof level listen load local location lock locked logged mapping match matched materialized maxvalue merge method minute
        minvalue mode month move name names new next nfc nfd nfkc nfkd no normalized nothing notify nowait nulls object of off oids old
        operator option options ordinality others over overriding owned owner parallel parameter parser partial partition passing password
        plans policy preceding prepare prepared preserve prior privileges procedural procedure procedures program publication quote range
        read reassign recheck recursive ref referencing refresh reindex relative release rename repeatable replace replica reset restart
        restrict return returns revoke role rollback rollup routine routines rows rule savepoint schema schemas scroll search second
        security sequence sequences serializable server session set sets share show simple skip snapshot sql stable standalone start
        statement statistics stdin stdout storage stored strict strip subscription support sysid system tables tablespace temp template
        temporary text ties transaction transform trigger truncate trusted type types uescape unbounded uncommitted unencrypted unknown
        unlisten unlogged until update vacuum valid validate validator value varying version view views volatile whitespace within without
        work wrapper write xml year yes zone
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
