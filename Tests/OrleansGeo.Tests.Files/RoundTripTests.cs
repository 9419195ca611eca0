namespace OrleansGeo.Tests.Files;

/// <summary>Rows that are written and read again are the same.</summary>
public sealed class RoundTripTests
{
    private const string Columns = "id:string,s:string,n:int64,f:float64,d:decimal,b:bool,t:timestamp,day:date,at:datetime,x:bytes,j:json";

    private static readonly string[] s_texts =
    [
        "Total", "Source: a", "--", "\\N", "\\n", "'", "=1", "@",
        "", " ", "id", "s", "NA", "null", "#", "\"", "a,b", "a;b", "a\tb", "\r", "\n", "\r\n", "é😀", "\0", "\uFEFF", "{", "007", "sep=;",
    ];

    private static readonly Dictionary<DatumType, string[]> s_values = new()
    {
        [DatumType.Int64] = ["0", "-9223372036854775808", "1234"],
        [DatumType.Float64] = ["0.1", "1.234", "1e300", "-5e-324"],
        [DatumType.Decimal] = ["1.50", "1.000", "-79228162514264337593543950335"],
        [DatumType.Bool] = ["true", "false"],
        [DatumType.Timestamp] = ["0001-01-01T00:00:00Z", "2024-02-29T12:00:00.123456789Z"],
        [DatumType.Date] = ["0001-01-01", "2024-01-02"],
        [DatumType.DateTime] = ["2024-01-02T03:04:05.000000006"],
        [DatumType.Bytes] = ["", "AP8=", "AAAA", "+AA="],
        [DatumType.Json] = ["\"\"", "\"a,\\n\"", "{\"a\":[1,null]}", "1.234"],
    };

    public static TheoryData<FileFormat> Formats => [FileFormat.Csv, FileFormat.Tsv, FileFormat.Ndjson, FileFormat.Json];

    [Theory]
    [MemberData(nameof(Formats))]
    public void Every_value_survives_with_null_and_the_empty_text(FileFormat format)
    {
        foreach (var columns in new[] { Columns, "id:string", "id:string,s:string" })
        {
            var table = Sample.Table(columns);
            var rows = MakeRows(table, new(1), 3_000);
            var read = Sample.Open(Sample.Write(format, table, rows), columns).Read();
            Assert.Equal(rows.Select(Show), read.Select(static row => row.Error ?? Show(row.Values.Select(static one => one.Value))));
        }
    }

    // In a short file, few other values show what a doubtful one means.
    [Theory]
    [InlineData(FileFormat.Csv, false)]
    [InlineData(FileFormat.Csv, true)]
    [InlineData(FileFormat.Tsv, false)]
    [InlineData(FileFormat.Tsv, true)]
    [InlineData(FileFormat.Ndjson, false)]
    [InlineData(FileFormat.Json, false)]
    public void Short_export_needs_no_option(FileFormat format, bool isForSpreadsheet)
    {
        var prng = new Prng(2);
        string[] tables = [Columns, "id:string", "id:string,n:int64", "id:string,d:decimal", "id:bytes,s:string", "id:int64,j:json"];
        for (var i = 0; i < 900; i++)
        {
            var columns = tables[i % tables.Length];
            var table = Sample.Table(columns);
            var rows = MakeRows(table, prng, 1 + prng.Below(3));
            var read = Sample.Open(Sample.Write(format, table, rows, isForSpreadsheet), columns).Read();
            Assert.Equal(rows.Select(Show), read.Select(static row => row.Error ?? Show(row.Values.Select(static one => one.Value))));
        }
    }

    [Theory]
    [InlineData("=1+1", "\"'=1+1\"")]
    [InlineData("+49 30", "\"'+49 30\"")]
    [InlineData(" @A1", "\"' @A1\"")]
    [InlineData("'-x", "\"''-x\"")]
    [InlineData("a=b", "a=b")]
    public void Spreadsheet_gets_no_formula_but_negative_numbers(string text, string written) => Assert.Equal(
        $"\uFEFFid,n\n{written},-5\n",
        System.Text.Encoding.UTF8.GetString(
            Sample.Write(FileFormat.Csv, Sample.Table("id:string,n:int64"), [[Datum.FromString(text), Datum.FromInt64(-5)]], true)));

    [Theory]
    [MemberData(nameof(Formats))]
    public void Changed_file_is_refused_or_read_as_rows_that_survive(FileFormat format)
    {
        var table = Sample.Table(Columns);
        ParserProperty.Holds($"{format} file", prng => Sample.Write(format, table, MakeRows(table, prng, 3)), content =>
        {
            try
            {
                // A proposal for any file must not fail in another way either.
                Assert.All(Sample.Open(content, null).Read(), static row => Assert.True(row.Line > 0));
            }
            catch (FileRefusedException)
            {
                // Without a table, more files are ambiguous.
            }

            try
            {
                return Sample.Write(format, table, Sample.Open(content, Columns, "decimal=point").Read().Select(row => row.Error is null
                    ? table.Columns.Select((_, at) => row.Values.FirstOrDefault(one => one.Position == at).Value).ToArray()
                    : throw new RefusedException(row.Error)));
            }
            catch (FileRefusedException refusal)
            {
                throw new RefusedException(refusal.Message);
            }
        });
    }

    private static string Show(IEnumerable<Datum> row) => string.Join('|', row.Select(static value => $"{value.Type}:{value}"));

    private static List<Datum[]> MakeRows(FileTable table, Prng prng, int count) =>
        [.. Enumerable.Range(0, count).Select(_ => table.Columns.Select(column => MakeValue(column, prng)).ToArray())];

    private static Datum MakeValue(FileColumn column, Prng prng)
    {
        var text = column.Type == DatumType.String
            ? Pick(s_texts) + (prng.Below(2) == 0 ? "" : Pick(s_texts))
            : Pick(s_values[column.Type]);
        Assert.True(DatumText.TryParse(column.Type, text, out var value, out var why), why);
        return column.IsNullable && prng.Below(4) == 0 ? Datum.Null : value;

        string Pick(string[] texts) => texts[prng.Below(texts.Length)];
    }
}
