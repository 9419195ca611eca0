using System.Buffers;
using System.Text;
using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Files.Records;

namespace OrleansGeo.Cli.Moving;

/// <summary>A row in the text format of <c>COPY</c>. Equal rows have equal lines, on PostgreSQL and on OrleansGeo.</summary>
internal static class CopyLine
{
    private const int ShownCharactersMax = 200;
    private const string Special = "\\\b\f\n\r\t\v";
    private const string Letters = @"\bfnrtv";
    private static readonly SearchValues<char> s_special = SearchValues.Create(Special);

    /// <summary>UTF-8 without a byte order mark.</summary>
    public static UTF8Encoding Encoding { get; } = new(encoderShouldEmitUTF8Identifier: false);

    /// <summary>Returns the line of some values, without its end.</summary>
    public static string Of(IEnumerable<string?> values) => string.Join('\t', values.Select(FieldOf));

    /// <summary>Returns the values of a line that <c>COPY TO</c> or <see cref="Of"/> has written.</summary>
    public static string?[] Split(string line) => Array.ConvertAll(line.Split('\t'), BackslashEscapes.Decode);

    /// <summary>Does the same for the bytes of a line. A byte that is not UTF-8 becomes U+FFFD.</summary>
    public static string?[] Split(ReadOnlySpan<byte> line) => Split(Encoding.GetString(line));

    /// <summary>Returns the first fields of a line.</summary>
    public static ReadOnlySpan<byte> First(ReadOnlySpan<byte> line, int fields)
    {
        var end = -1;
        for (var field = 0; field < fields; field++)
        {
            if (line[(end + 1)..].IndexOf((byte)'\t') is not (>= 0 and var length))
            {
                return line;
            }

            end += length + 1;
        }

        return line[..Math.Max(end, 0)];
    }

    /// <summary>Returns the data of <c>COPY</c> that has some lines.</summary>
    public static MemoryStream DataOf(IEnumerable<string> lines) => DataOf(lines.Select(Encoding.GetBytes));

    /// <inheritdoc cref="DataOf(IEnumerable{string})"/>
    public static MemoryStream DataOf(IEnumerable<byte[]> lines)
    {
        var data = new MemoryStream();
        foreach (var line in lines)
        {
            data.Write(line);
            data.WriteByte((byte)'\n');
        }

        data.Position = 0;
        return data;
    }

    /// <summary>Names a row for users, given values that begin with the stored ones.</summary>
    public static string Show(SourceTable table, IReadOnlyList<string?> row) => ShowKey(table, table.KeyOf(row));

    /// <summary>Names a row for users, given the line of its <see cref="SourceTable.Naming"/>.</summary>
    public static string ShowKey(SourceTable table, string key)
    {
        var values = SqlText.Shorten(key, ShownCharactersMax).Replace("\t", ", ", StringComparison.Ordinal);
        return $"({string.Join(", ", table.Naming)}) = ({values})";
    }

    private static string FieldOf(string? value)
    {
        if (value is null || !value.AsSpan().ContainsAny(s_special))
        {
            return value ?? BackslashEscapes.Null;
        }

        var field = new StringBuilder(value.Length + 16);
        foreach (var c in value)
        {
            _ = Special.IndexOf(c, StringComparison.Ordinal) is >= 0 and var at ? field.Append('\\').Append(Letters[at]) : field.Append(c);
        }

        return field.ToString();
    }
}
