using System.Text;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>
/// Converts the key of a grain, which may be any bytes, to a text of its own. Decoding turns invalid UTF-8 into U+FFFD, so a key whose
/// text has that character is stored in hexadecimal digits after a mark.
/// </summary>
internal static class GrainKeyText
{
    private const char Replacement = '\uFFFD';
    private const string Mark = "\uFFFDhex:";

    public static string Of(IdSpan key) => Decode(key) is var text && text.Contains(Replacement, StringComparison.Ordinal)
        ? Mark + Convert.ToHexString(key.AsSpan())
        : text;

    /// <summary>Returns the first key values of the rows of a grain, which belong to a service or a cluster.</summary>
    public static RowKey RowKeyOf(string owner, GrainId grain) => RowKey.Of(owner, grain.Type.ToString()!, Of(grain.Key));

    public static IdSpan Parse(string text) =>
        new(text.StartsWith(Mark, StringComparison.Ordinal) ? Convert.FromHexString(text[Mark.Length..]) : Encoding.UTF8.GetBytes(text));

    /// <summary>Returns the text under which 0.1.0 stored a key, if that is not its text today.</summary>
    /// <param name="key">The key.</param>
    /// <param name="text">Its text today.</param>
    public static string? FormerOf(IdSpan key, string text) =>
        text.StartsWith(Mark, StringComparison.Ordinal) && Decode(key) is var former && !former.StartsWith(Mark, StringComparison.Ordinal)
            ? former
            : null;

    private static string Decode(IdSpan key) => Encoding.UTF8.GetString(key.AsSpan());
}
