using System.Text;

namespace OrleansGeo.Tests.Files;

/// <summary>Files of other programs: database dumps, other quotes and delimiters, and files that have no rows.</summary>
public sealed class DialectTests
{
    [Theory]
    [InlineData("id\tnote\na\ttwo\\nlines\nb\t\\N\nc\tC:\\\\temp\n\\.\n", "escapes=backslash", "a|two\nlines / b|null / c|C:\\temp")]
    [InlineData("id\tnote\na\t\"x\\ty\n", "escapes=backslash", "a|\"x\ty")]
    [InlineData("id,note\na,\\N\nb,x\\\\y\n", "escapes=backslash", "a|null / b|x\\y")]
    [InlineData("id\tnote\na\t\\N\nb\tC:\\data\n", "null=\\N", "a|null / b|C:\\data")]
    [InlineData("id,note\na,'it''s'\nb,'x'\n", "quote=single", "a|it's / b|x")]
    public void Other_syntax_is_refused_with_the_option_that_reads_it(string text, string cure, string rows)
    {
        if (!text.Contains('"', StringComparison.Ordinal))
        {
            var known = text.Replace("\\.\n", "", StringComparison.Ordinal);
            Assert.Contains($"choose with {cure} or", Sample.Refusal(known).Message, StringComparison.Ordinal);
        }

        Assert.Equal(rows, Sample.Open(text, options: cure).Show());
    }

    [Theory]
    [InlineData("id\tnote\na\tC:\\temp\n", "", "a|C:\\temp")]
    [InlineData("id\tnote\na\t\\new\nb\t\\old\n", "", "a|\\new / b|\\old")]
    [InlineData("id\tnote\na\t\\new\n", "escapes=none", "a|\\new")]
    [InlineData("id,note\na,x\\ny\n", "", "a|x\\ny")]
    [InlineData("id,note\na,x\\,y\n", "escapes=backslash", "a|x,y")]
    [InlineData("id,note\na,'x'\nb,y\n", "", "a|'x' / b|y")]
    [InlineData("id,note\na,'=1\n", "", "a|'=1")]
    [InlineData("\uFEFFid,note\na,'=1\nb,'tis\n", "", "a|=1 / b|'tis")]
    [InlineData("\uFEFFid,note\na,'=1\n", "escapes=none", "a|'=1")]
    [InlineData("'id','note'\n'a','x, y'\n", "", "a|x, y")]
    [InlineData("id~note\na~x\n", "", "a|x")]
    [InlineData("  id   n\n   a  10\n  bb   2\n", "", "a|10 / bb|2")]
    public void Syntax_that_the_file_shows_needs_no_option(string text, string options, string rows) =>
        Assert.Equal(rows, Sample.Open(text, options: options).Show());

    [Theory]
    [InlineData("id~name\n1~Ann\n2~Bob\n", "delimiter=~")]
    [InlineData("id^name\n1^Ann\n2^Bob\n", "delimiter=^")]
    [InlineData("id name\n1  Ann\n2  Bob\n", "delimiter=space")]
    public void New_table_asks_for_an_unusual_delimiter(string text, string cure)
    {
        Assert.Contains($"choose with {cure} or", Sample.Refusal(text, null).Message, StringComparison.Ordinal);
        Assert.Equal("1|Ann / 2|Bob", Sample.Open(text, null, cure).Show());
    }

    [Theory]
    [InlineData("full name\nAnn Lee\nBob Ray\n")]
    [InlineData("mail\nann@example.org\nbob@example.org\n")]
    public void One_column_stays_one(string text) => Assert.Single(Sample.Open(text, null).Table.Columns);

    [Theory]
    [InlineData("<!DOCTYPE html>\n<html>\n<body>Not found</body>\n</html>\n", "a web page")]
    [InlineData("\n<html lang=\"en\">\n", "a web page")]
    [InlineData("<?xml version=\"1.0\"?>\n<Error/>\n", "XML")]
    [InlineData("<Error><Code>AccessDenied</Code></Error>", "XML")]
    [InlineData("-- dump\nINSERT INTO t VALUES (1, 'a');\n", "a script of SQL")]
    [InlineData("BZh91AY&SY\u00FF", "compressed with bzip2")]
    [InlineData("\u00FD7zXZ\0", "compressed with xz")]
    [InlineData("PAR1\u0015\u0004", "in the format Parquet")]
    [InlineData("\u0089PNG\r\n\u001A\n\0\0\0\r", "not text")]
    public void File_of_another_kind_is_named(string latin1, string kind) => Assert.StartsWith(
        $"line 1: the file is {kind}",
        Assert.Throws<FileRefusedException>(() => Sample.Open(Encoding.Latin1.GetBytes(latin1), null)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData(true, 3)]
    [InlineData(false, 2)]
    public void Line_in_another_encoding_is_named(bool isUtf8First, int line)
    {
        byte[][] rows = [Encoding.UTF8.GetBytes("a,Müller\n"), Encoding.Latin1.GetBytes("b,Köln\n")];
        byte[] content = [.. "id,note\n"u8, .. rows[isUtf8First ? 0 : 1], .. rows[isUtf8First ? 1 : 0]];
        Assert.StartsWith(
            $"line {line}: the line is not UTF-8, but other lines are",
            Assert.Throws<FileRefusedException>(() => Sample.Open(content)).Message, StringComparison.Ordinal);
    }
}
