using System.Text;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Finds the names of types in the text of an expression without subqueries.</summary>
internal static class TypeMentions
{
    /// <summary>Returns the text with other names for some types.</summary>
    /// <param name="replace">Gets the schema, or null, and the name. It returns the new text, or null to leave the name.</param>
    public static string Replace(string text, Func<string?, string, string?> replace)
    {
        var (tokens, result, copied) = (Lexer.Split(text), new StringBuilder(), 0);
        for (var i = 0; i < tokens.Count - 1; i++)
        {
            var (first, isInCast) = (tokens[i], i > 0 && (tokens[i - 1].Is("::") || tokens[i - 1].Is("as")));
            var isQualified = tokens[i + 1].Is(".") && i + 3 < tokens.Count;
            var beginsConstant = i == 0 || !tokens[i - 1].Is("time");
            i += isQualified ? 2 : 0;
            beginsConstant &= tokens[i + 1].Kind == TokenKind.String && Keywords.IsName(first) && !first.Is("escape");
            if (Keywords.IsFunctionOrTypeName(first) && (isInCast || beginsConstant)
                && replace(isQualified ? first.Text : null, tokens[i].Text) is { } name)
            {
                result.Append(text, copied, first.Offset - copied).Append(name);
                copied = tokens[i].End;
            }
        }

        return result.Append(text, copied, text.Length - copied).ToString();
    }
}
