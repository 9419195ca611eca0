using OrleansGeo.Requests;

namespace OrleansGeo.Sql.Sessions;

/// <summary>Estimates the memory for the syntax trees and plans of a request, before its texts are parsed. Pure.</summary>
internal static class TextMemory
{
    private const int TokenBytes = 400;

    // The copies of a text: its literals, its fingerprint, and the part that is sent to another node.
    private const int CharBytes = 6;

    // A shorter text is not read, so that small statements stay cheap. It is taken to have a token for every four characters.
    private const int ShortChars = 512;

    /// <summary>Returns the estimate for a request; null if it has no SQL.</summary>
    /// <param name="request">The request.</param>
    /// <param name="countsParameters">False if the port that has received the parameters counts them.</param>
    public static long? Of(object request, bool countsParameters) => request switch
    {
        ExecuteSqlBatch batch => Of(batch.Batch.Commands, countsParameters),
        ExecuteSql one => Of(one.Sql.Text) + (countsParameters ? HeapSize.Of(one.Sql.Parameters) : 0),
        StepSqlBlock step => Of(step.Statements),
        StepSqlBlockWithReads step => Of(step.Statements),
        DescribeSql describe => Of(describe.Text),
        _ => null,
    };

    public static long Of(string text)
    {
        // A longer text is refused unread.
        if (text.Length > SqlText.CharsMax)
        {
            return 0;
        }

        var tokens = text.Length <= ShortChars
            ? text.Length / 4
            : CountTokens(text, skipsStrings: true) ?? CountTokens(text, skipsStrings: false)!.Value;
        return ((long)CharBytes * text.Length) + ((long)TokenBytes * tokens);
    }

    // Commands run one after the other, so the longest stands for all.
    private static long Of(ImmutableArray<SqlCommand> commands, bool countsParameters)
    {
        var (longest, bytes) = ("", 0L);
        foreach (var command in commands)
        {
            longest = command.Text.Length > longest.Length ? command.Text : longest;
            bytes += countsParameters ? HeapSize.Of(command.Parameters) : 0;
        }

        return bytes + Of(longest);
    }

    private static long Of(ImmutableArray<SqlText> statements)
    {
        var (longest, bytes) = ("", 0L);
        foreach (var statement in statements)
        {
            longest = statement.Text.Length > longest.Length ? statement.Text : longest;
            bytes += HeapSize.Of(statement.Parameters);
        }

        return bytes + Of(longest);
    }

    // Returns null if a string does not end, as after an apostrophe in a comment. The lexer would allocate what is to be estimated.
    private static int? CountTokens(ReadOnlySpan<char> text, bool skipsStrings)
    {
        var (tokens, isInWord) = (0, false);
        for (var i = 0; i < text.Length; i++)
        {
            var isLetter = char.IsLetterOrDigit(text[i]) || text[i] == '_';
            if (isLetter ? !isInWord : !char.IsWhiteSpace(text[i]))
            {
                tokens++;
            }

            isInWord = isLetter;
            if (skipsStrings && text[i] == '\'')
            {
                var length = text[(i + 1)..].IndexOf('\'');
                if (length < 0)
                {
                    return null;
                }

                i += length + 1;
            }
        }

        return Math.Min(tokens, Planning.Syntax.SyntaxLimits.TokensMax);
    }
}
