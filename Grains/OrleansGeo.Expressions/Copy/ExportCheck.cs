namespace OrleansGeo.Expressions;

/// <summary>
/// Refuses the values of an export of REST that COPY would store as other values: bytes in base64, and texts that an apostrophe keeps
/// from being run by a spreadsheet. Only data with a header is checked, because every export has one.
/// </summary>
internal sealed class ExportCheck(ImmutableArray<CopyColumn> columns, bool hasByteOrderMark)
{
    private const string FormulaSigns = "=+-@\t\r\n＝＋－＠";

    // Null while a column has no bytes.
    private readonly bool?[] _hasOnlyBase64 = new bool?[columns.Length];

    public void Observe(int column, string text)
    {
        if (hasByteOrderMark && text.StartsWith('\'') && text.AsSpan().TrimStart('\'').TrimStart(' ') is [var sign, ..]
            && FormulaSigns.Contains(sign))
        {
            throw CopyDecoder.Malformed(
                "the text has the apostrophe of an export for spreadsheets; load the file with an import, which removes it, "
                + "or save it without a byte order mark to keep it");
        }

        if (columns[column].Type.Kind == TypeKind.Bytea && text.Length > 0 && _hasOnlyBase64[column] != false)
        {
            _hasOnlyBase64[column] = IsBase64(text);
        }
    }

    /// <summary>Throws if all values of a bytea column were base64.</summary>
    public void End()
    {
        if (Array.IndexOf(_hasOnlyBase64, true) is >= 0 and var column)
        {
            throw CopyDecoder.Malformed(
                $"all values of the column \"{columns[column].Name}\" are base64, and COPY would store their letters; "
                + @"write bytes as \x01ff, as an export does with bytes=hex, or load the file with an import");
        }
    }

    private static bool IsBase64(string text)
    {
        var bytes = new byte[text.Length / 4 * 3];
        return Convert.TryFromBase64String(text, bytes, out var count) && Convert.ToBase64String(bytes, 0, count) == text;
    }
}
