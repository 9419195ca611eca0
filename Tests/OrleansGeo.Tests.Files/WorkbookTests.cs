using System.IO.Compression;
using System.Security;
using System.Text;

namespace OrleansGeo.Tests.Files;

/// <summary>Workbooks of Excel. In the samples, the styles 1, 2 and 3 are a date, a date with a time, and by default 00000.</summary>
public sealed class WorkbookTests
{
    private const string Main = "http://schemas.openxmlformats.org/spreadsheetml/2006/main";
    private const string Relations = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";

    [Fact]
    public void Cells_keep_their_types()
    {
        var file = Sample.Open(Workbook(("Orders", [
            Texts("Orders of May"), "", Texts("zip", "price", "day", "at", "paid", "note"),
            Number("1067", 3) + Number("1.234") + Number("45322", 1) + Number("45322.5", 2) + "<c t=\"b\"><v>1</v></c>"
                + Texts("a\tb\\n\n\"c"),
            Number("80331", 3) + "<c><f>B4*2</f><v>2.468</v></c>" + Number("45323", 1) + Number("45323", 2)])), null);
        Assert.Equal(
            "01067|1.234|2024-01-31|2024-01-31T12:00:00|true|a\tb\\n\n\"c / 80331|2.468|2024-02-01|2024-02-01T00:00:00|null|null",
            file.Show());
        Assert.Equal("String,Decimal,Date,DateTime,Bool,String", string.Join(',', file.Table.Columns.Select(static column => column.Type)));
        Assert.Equal((FileFormat.Xlsx, 3), (file.Format, file.HeaderLine));
        Assert.Equal([4, 5], file.Read().Select(static row => row.Line));
    }

    [Theory]
    [InlineData(@"00000\-0000", "21341234", "02134-1234")]
    [InlineData("000-00-0000", "1234", "000-00-1234")]
    [InlineData("[<=99999]00000;00000-0000", "2134", "02134")]
    [InlineData(@"[<=9999999]###\-####;\(###\)\ ###\-####", "2125551234", "(212) 555-1234")]
    [InlineData("0#\" \"##\" \"##", "12345", "01 23 45")]
    [InlineData("00\".\"000\"/\"00", "123456789", "1234.567/89")]
    [InlineData("\"INV-\"0", "7", "INV-7")]
    [InlineData("[Red]\"A\"000_);@", "-7", "-A007")]
    [InlineData("00000-0000", "1.5", "1.5")]
    [InlineData("#,##0", "1234", "1234")]
    [InlineData(@"#\ ###\ ##0", "1234", "1234")]
    [InlineData("0\" kg\"", "12", "12")]
    [InlineData("\"EUR \"0", "12", "12")]
    [InlineData("00%", "1", "1")]
    [InlineData("0.00", "2.5", "2.5")]
    public void Code_is_read_as_it_is_shown_but_a_column_of_numbers_gets_its_number(string format, string number, string text)
    {
        var content = Workbook(format, ("S", [Texts("id", "v"), Texts(@"a\=1") + Number(number, 3)]));
        Assert.Equal($@"a\=1|{text}", Sample.Open(content, "id:string,v:string").Show());
        Assert.Equal($@"a\=1|{text}", Sample.Open(content, null).Show());
        Assert.Equal($@"a\=1|{number}", Sample.Open(content, "id:string,v:decimal").Show());
    }

    [Fact]
    public void Padded_fraction_is_a_code_only_in_a_column_of_texts()
    {
        var content = Workbook("000.00", ("S", [Texts("id", "v"), Texts("a") + Number("1.5", 3)]));
        Assert.Equal(("a|001.50", "a|1.5"), (Sample.Open(content, "id:string,v:string").Show(), Sample.Open(content, null).Show()));
    }

    [Fact]
    public void One_of_several_sheets_must_be_chosen()
    {
        var content = Workbook(("Empty", []), ("May", [Texts("id"), Texts("a")]), ("June", [Texts("id"), Texts("b")]));
        Assert.Equal("line 1: the workbook has the sheets \"May\", \"June\"; choose one, as with sheet=May", Refusal(content).Message);
        Assert.Equal("b", Sample.Open(content, options: "sheet=June").Show());
        Assert.Equal("sheet", Refusal(content, "sheet=July").Option);
    }

    [Fact]
    public void Totals_are_found_as_in_CSV() => Assert.Equal("totals", Refusal(Workbook(
        ("S", [Texts("id", "n"), Texts("a") + Number("1"), Texts("b") + Number("2"), Texts("Total") + Number("3")]))).Option);

    [Fact]
    public void Cell_with_an_error_has_a_note() => Assert.Contains(
        "#DIV/0!",
        Assert.Single(Sample.Open(Workbook(("S", [Texts("id", "n", "note"), Texts("a") + "<c t=\"e\"><v>#N/A</v></c>"]))).Notes),
        StringComparison.Ordinal);

    [Fact]
    public void Damaged_workbook_is_refused()
    {
        Assert.Contains("damaged", Refusal(Workbook(("S", [Texts("id"), "<c><v>"]))).Message, StringComparison.Ordinal);
        Assert.Contains("damaged", Refusal(Workbook(("S", [Texts("id")]))[..^30]).Message, StringComparison.Ordinal);
        Assert.Contains("an archive", Refusal(Zip([("rows.csv", "id\na\n")])).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Small_workbook_that_unpacks_to_a_huge_one_is_refused() => Assert.Contains(
        "too large", Refusal(Workbook(("S", [Texts("id"), Texts(new string('x', 24 << 20))]))).Message, StringComparison.Ordinal);

    private static FileRefusedException Refusal(byte[] content, string options = "") =>
        Assert.Throws<FileRefusedException>(() => Sample.Open(content, options: options));

    private static string Texts(params string[] texts) =>
        string.Concat(texts.Select(static text => $"<c t=\"inlineStr\"><is><t xml:space=\"preserve\">{text}</t></is></c>"));

    private static string Number(string number, int style = 0) => $"<c s=\"{style}\"><v>{number}</v></c>";

    private static byte[] Workbook(params (string Name, string[] Rows)[] sheets) => Workbook("00000", sheets);

    private static byte[] Workbook(string format, params (string Name, string[] Rows)[] sheets) => Zip(
    [
        ("xl/workbook.xml", $"<workbook xmlns=\"{Main}\" xmlns:r=\"{Relations}\"><sheets>"
            + string.Concat(sheets.Select(static (sheet, at) => $"<sheet name=\"{sheet.Name}\" sheetId=\"{at + 1}\" r:id=\"s{at}\"/>"))
            + "</sheets></workbook>"),
        ("xl/_rels/workbook.xml.rels", "<Relationships xmlns=\"http://schemas.openxmlformats.org/package/2006/relationships\">"
            + string.Concat(sheets.Select(static (_, at) => Relation($"s{at}", "worksheet", $"worksheets/s{at}.xml")))
            + Relation("styles", "styles", "styles.xml") + "</Relationships>"),
        ("xl/styles.xml", $"<styleSheet xmlns=\"{Main}\"><numFmts>"
            + $"<numFmt numFmtId=\"164\" formatCode=\"{SecurityElement.Escape(format)}\"/></numFmts><cellXfs>"
            + string.Concat(new[] { 0, 14, 22, 164 }.Select(static id => $"<xf numFmtId=\"{id}\" applyNumberFormat=\"1\"/>"))
            + "</cellXfs></styleSheet>"),
        .. sheets.Select(static (sheet, at) => ($"xl/worksheets/s{at}.xml", $"<worksheet xmlns=\"{Main}\"><sheetData>"
            + string.Concat(sheet.Rows.Select(static (cells, row) => $"<row r=\"{row + 1}\">{cells}</row>")) + "</sheetData></worksheet>")),
    ]);

    private static string Relation(string id, string type, string target) =>
        $"<Relationship Id=\"{id}\" Type=\"{Relations}/{type}\" Target=\"{target}\"/>";

    private static byte[] Zip((string Path, string Text)[] parts)
    {
        using var content = new MemoryStream();
        using (var archive = new ZipArchive(content, ZipArchiveMode.Create))
        {
            foreach (var (path, text) in parts)
            {
                using var part = archive.CreateEntry(path).Open();
                part.Write(Encoding.UTF8.GetBytes(text));
            }
        }

        return content.ToArray();
    }
}
