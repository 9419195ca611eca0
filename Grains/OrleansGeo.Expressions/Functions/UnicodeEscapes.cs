using System.Globalization;
using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>Replaces escapes such as <c>\00e9</c> by their characters, for unistr and for quotes after <c>U&amp;</c>.</summary>
internal static class UnicodeEscapes
{
    public static void AddTo(FunctionCatalog catalog) => catalog.Add(
        "unistr", [SqlType.Text], SqlType.Text, static call => SqlValue.Text(Decode(call[0].AsText, '\\', isFunction: true)));

    public static string Decode(ReadOnlySpan<char> rest, char escape, bool isFunction)
    {
        var result = new StringBuilder();
        while (!rest.IsEmpty)
        {
            if (rest[0] != escape || rest[1..].StartsWith(escape))
            {
                result.Append(rest[0]);
                rest = rest[(rest[0] == escape ? 2 : 1)..];
                continue;
            }

            var (start, end) = rest switch
            {
                [_, '+', ..] => (2, 8),
                [_, 'u', ..] when isFunction => (2, 6),
                [_, 'U', ..] when isFunction => (2, 10),
                _ => (1, 5),
            };
            if (end > rest.Length || !int.TryParse(rest[start..end], NumberStyles.AllowHexSpecifier, null, out var code))
            {
                throw new SqlException(SqlStates.SyntaxError, "invalid Unicode escape");
            }

            result.Append(code switch
            {
                <= 0 or > 0x10FFFF => throw new SqlException(
                    isFunction ? SqlStates.InvalidParameterValue : SqlStates.SyntaxError, $"invalid Unicode code point: {code:X4}"),
                <= char.MaxValue => char.ToString((char)code),
                _ => char.ConvertFromUtf32(code),
            });
            rest = rest[end..];
        }

        var text = result.ToString();
        SqlException.ThrowIf(!DatumText.IsWellFormed(text), SqlStates.SyntaxError, "invalid surrogate pair");
        return text;
    }
}
