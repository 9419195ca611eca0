using System.Text.RegularExpressions;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>The functions and literals of dates and times that nodes before cluster version 3 can bind in a check or default.</summary>
internal static partial class ReleasedTimeForms
{
    private const string Date = @"([a-z]+day|sun|mon|tue|wed|thu|fri|sat)?[\s,]*"
        + @"(\d{8}|\d{4}(?<s>[-/. ])(\d\d?|[a-z]{3,9})\k<s>\d\d?|(\d\d?(?<s>[-/. ])[a-z]{3,9}|[a-z]{3,9}(?<s>[-/. ])\d\d?),?\k<s>\d{4})";
    private const string Clock = @"(\d+:\d+(:\d+)?(\.\d*)?|\d{4}|\d{6})(\s*[ap]m)?";
    private const string Offset = @"((utc|gmt)?[+-]\s*\d+(:\d+){0,2}|z|zulu|utc?|uct|gmt|wet|[cme]es?t|mes?z|[bjkh]st|(ae|[ecmp])[sd]t)";

    /// <summary>Tells whether a stored expression has no other.</summary>
    public static bool Suffice(string text, Expression bound) => !bound.Contains(IsNewCall)
        && Lexer.Split(text).Where(static token => token.Kind == TokenKind.String)
            .SelectMany(static token => token.Text is ['{', ..] ? token.Text.Split('{', '}', ',', '"') : [token.Text])
            .All(literal => !bound.Contains(node => IsReadFrom(literal, node)) || Form().IsMatch(literal));

    private static bool IsNewCall(Expression node) => node is Call call && (call.Function.Name, call.Arguments.Length)
        is ("to_date" or "clock_timestamp", _) or ("to_timestamp", 2) or ("make_timestamptz", 7);

    private static bool IsReadFrom(string literal, Expression node) => node is Constant
        && (node.Type.Element ?? node.Type) is { Kind: >= TypeKind.Date and <= TypeKind.TimestampTz } type
        && StoredLiterals.TryRead(literal, type, new()) is not null;

    [GeneratedRegex(
        $@"^\s*(-?infinity|epoch|allballs|({Date})?[\s,]*t?({Clock})?\s*{Offset}?)\s*$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: -1)]
    private static partial Regex Form();
}
