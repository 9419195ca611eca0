using System.Text;
using System.Text.RegularExpressions;

namespace OrleansGeo.Files.Text;

/// <summary>Refuses files that have no rows in a known format, and says what they are.</summary>
internal static partial class ForeignFiles
{
    /// <summary>The length of the beginning that shows a binary file.</summary>
    public const int HeadBytes = 1024;

    private const string Convert = "convert it to CSV or JSON";

    // The first bytes of each format, as Latin-1.
    private static readonly (string Start, string Reason)[] s_formats =
    [
        ("\u001F\u008B", "compressed with gzip; decompress it"),
        ("\u00FD7zXZ", "compressed with xz; decompress it"),
        ("(\u00B5/\u00FD", "compressed with Zstandard; decompress it"),
        ("7z\u00BC\u00AF", "an archive of 7-Zip; unpack it"),
        ("Rar!\u001A", "a RAR archive; unpack it"),
        ("PAR1\u0015", $"in the format Parquet; {Convert}"),
        ("ARROW1\0", $"in the format Arrow; {Convert}"),
        ("Obj\u0001", $"in the format Avro; {Convert}"),
        ("SQLite format 3\0", "a database of SQLite; export a table as CSV"),
        ("PGDMP", "an archive of pg_dump; export a table with COPY"),
        ("%PDF-", "a PDF document"),
        .. "123456789".Select(static level => ($"BZh{level}1AY", "compressed with bzip2; decompress it")),
    ];

    public static void RefuseKnown(ReadOnlySpan<byte> head)
    {
        var text = Encoding.Latin1.GetString(head);
        if (Array.Find(s_formats, format => text.StartsWith(format.Start, StringComparison.Ordinal)).Reason is { } reason)
        {
            throw FileRefusedException.Unreadable(1, $"the file is {reason}");
        }
    }

    /// <summary>Refuses a file that is not Unicode and has control characters.</summary>
    public static void RefuseBinary(ReadOnlySpan<byte> head)
    {
        if (head.ContainsAnyInRange((byte)0, (byte)8))
        {
            throw FileRefusedException.Unreadable(1, "the file is not text; use CSV, JSON or a workbook");
        }
    }

    /// <summary>Refuses a text in another language, unless the options say that it is CSV.</summary>
    public static void RefuseOtherText(string head, ImportOptions options)
    {
        if (options is { Format: null, Delimiter: null } && OtherText().Match(head) is { Success: true, Groups: var kinds })
        {
            var kind = kinds["page"].Success ? "a web page; if it was downloaded, check its address"
                : kinds["markup"].Success ? $"XML; {Convert}"
                : "a script of SQL; export its table as CSV";
            throw FileRefusedException.Unreadable(
                1, $"the file is {kind}. If it is CSV, use {options.Spell("format", "csv")}", option: "format");
        }
    }

    [GeneratedRegex("""
        ^(?>\s*) (?: (?<page> <(?:!doctype\s+html|html|head|body|table|div|h1|script|meta)\b )
               | (?<markup> <[?!] | <[a-z][\w:.-]*(?:\s[^<>]*)?>\s*< )
               | (?>(?:(?:--|/\*)[^\r\n]*\s+)*)
                 (?:insert\s+into|(?:create|drop)\s+(?:table|database|schema)|begin\s+transaction|set\s+\w+\s*=) )
        """, RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace | RegexOptions.CultureInvariant)]
    private static partial Regex OtherText();
}
