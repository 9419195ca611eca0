using System.Collections.Frozen;
using System.Text;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Catalog;

/// <summary>
/// Quotes the names in the definitions that pg_dump copies, for its option --quote-all-identifiers. Other connections cannot have that
/// setting, because it would also change quote_ident and the like.
/// </summary>
internal static class DumpQuotes
{
    // These can be names without quotes, but are also parts of types and expressions.
    private static readonly FrozenSet<string> s_syntax = Identifiers.Words("""
        at day double escape hour minute month operator second unknown varying without year zone
        """);

    /// <summary>Returns the value that a SET of a dump gives to the setting; null for any other SET.</summary>
    public static string? TryRead(string name, string? value, ImmutableSortedDictionary<string, string> settings) =>
        name == SessionSettings.QuotesAll && value is not null && DumpCatalog.IsWantedBy(settings) ? SettingForms.ReadFlag(value) : null;

    /// <summary>Quotes the names of a generated text, whose keywords are in capitals.</summary>
    public static string InGenerated(string text) => Quote(text, word => !char.IsAsciiLetterUpper(text[word.Offset]));

    /// <summary>Quotes the names of a type or an expression. A name that may be a keyword there stays as it is.</summary>
    public static string InWritten(string text) =>
        Quote(text, static word => Keywords.IsName(word) && Keywords.IsFunctionOrTypeName(word) && !s_syntax.Contains(word.Text));

    private static string Quote(string text, Func<Token, bool> isName)
    {
        var (result, copied) = (new StringBuilder(), 0);
        foreach (var word in Lexer.Split(text).Where(token => token.Kind == TokenKind.Word && isName(token)))
        {
            result.Append(text, copied, word.Offset - copied).Append(QuotedNames.Quote(word.Text));
            copied = word.End;
        }

        return result.Append(text, copied, text.Length - copied).ToString();
    }
}
