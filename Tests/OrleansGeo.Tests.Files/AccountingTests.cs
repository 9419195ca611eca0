namespace OrleansGeo.Tests.Files;

/// <summary>Titles, totals and footers: a line is a row, or the report says why it is not, or the file is refused.</summary>
public sealed class AccountingTests
{
    private const string Towns = "town:string,people:int64";
    private const string Rows = "town,people\nAlpha,10\nBeta,20\n";

    [Theory]
    [InlineData(Rows + ",\nSource: statistics office,\n", "lastLine=3")]
    [InlineData(Rows + "Source: statistics office,\n", "lastLine=3")]
    [InlineData(Rows + "\n\"Counted in May, by hand\",\nOffice,\n", "lastLine=3")]
    [InlineData(Rows + "\"Note: counted, then\",\n\nrounded,\n", "lastLine=3")]
    [InlineData(Rows + "* provisional,\n", "lastLine=3")]
    [InlineData(Rows + "Total,30\n\nProvisional figures,\n", "lastLine=3")]
    [InlineData(Rows + "Total,30\n\nProvisional figures\n", "totals=skip")]
    [InlineData(Rows + "Gesamtergebnis,30\n", "totals=skip")]
    [InlineData(Rows + "All towns,30\n", "totals=skip")]
    [InlineData("town,people\nTotal,30\nAlpha,10\nBeta,20\n", "totals=skip")]
    [InlineData("town,people\nAlpha,10\nNorth total,10\nBeta,20\nSouth total,20\nGrand total,30\n", "totals=skip")]
    [InlineData("\"town\",\"people\"\n\"Alpha\",10\n\"Beta\",20\n\"Total\",30\n", "totals=skip")]
    public void Line_that_may_not_be_a_row_is_refused_with_the_option_that_leaves_it_out(string text, string cure)
    {
        foreach (var columns in new[] { Towns, null })
        {
            var refusal = Sample.Refusal(text, columns);
            Assert.Equal(FileRefusedException.AmbiguousCode, refusal.Code);
            Assert.Contains($"choose with {cure} or", refusal.Message, StringComparison.Ordinal);
            var rows = Sample.Open(text, columns, cure).Read().Where(static row => row.Error is null);
            Assert.Equal(["Alpha", "Beta"], rows.Select(static row => row.Values[0].Value.AsString()));
        }
    }

    [Theory]
    [InlineData("year,n\n2023,1\n2024,2\nestimate,\n", "lastLine")]
    [InlineData("town,n\nAlpha,1\nBeta,2\n,3\n", "totals")]
    public void Last_line_that_would_change_the_key_of_a_new_table_is_refused(string text, string option) =>
        Assert.Equal(option, Sample.Refusal(text, null).Option);

    [Theory]
    [InlineData(Rows + "Gamma,\n")]
    [InlineData(Rows + "\nGamma,30\n")]
    [InlineData(Rows + "Total Recall,7\n")]
    [InlineData(Rows + "\"Total\",30\n")]
    [InlineData("town,people\n\nAlpha,10\n\nBeta,20\n\nGamma,\n")]
    [InlineData("town,people\nPart 1: north,10\nPart 2: south,20\nPart 3: west,\n")]
    public void Ordinary_last_row_is_read_without_a_note(string text)
    {
        var file = Sample.Open(text, Towns);
        Assert.Equal(3, file.Read().Count(static row => row.Error is null));
        Assert.Empty(file.Notes);
    }

    [Theory]
    [InlineData(Rows + "C,3\nD,4\nE,5\nCountry,42\n", "Line 7 has the sum")]
    [InlineData(Rows + "\"Source: office, May\",\n", "in line 4")]
    [InlineData("town,people,area\nNorth,,\na,1,1\nb,1,1\nc,1,1\nd,1,1\n", "\"North\" in line 2", ",area:int64")]
    public void Unusual_row_is_read_with_a_note(string text, string note, string otherColumns = "") =>
        Assert.Contains(note, Assert.Single(Sample.Open(text, Towns + otherColumns).Notes), StringComparison.Ordinal);

    [Theory]
    [InlineData("id,note\n--,----\na,x\n")]
    [InlineData(" id | note\n----+-----\n a  | x\n")]
    [InlineData("| id | note |\n|:---|------|\n| a  | x    |\n")]
    public void Rule_below_the_header_is_left_out(string text)
    {
        foreach (var file in new[] { Sample.Open(text), Sample.Open(text, null) })
        {
            Assert.Equal(("a|x", new SkippedLines(SkipReason.Rule, 1, 2)), (file.Show(), Assert.Single(file.Skipped)));
        }
    }

    [Theory]
    [InlineData("id,note\n1,Ann\n2,Bob\nid,note,n\n3,Cy,5\n", Sample.Columns)]
    [InlineData("id,note\na,Ann\nid,note,n\nc,Cy,5\n", Sample.Columns)]
    [InlineData("id\na\nb\nid,note\nc,Cy\n", Sample.Columns)]
    [InlineData("1,Ann\n2,Bob\nid,note,n\n3,Cy,5\n", Sample.Columns)]
    [InlineData("# code\tname\nAA\tAlpha\nBB\tBeta\n", null)]
    [InlineData("# Codes\n# code,name\nAA,Alpha\nBB,Beta\n", null)]
    [InlineData("00000000-0000-4000-8000-000000000001,Ann\n00000000-0000-4000-8000-000000000002,Bob\n", null)]
    [InlineData("Ann,ann@example.org\nBob,bob@example.org\n", null)]
    [InlineData("AB-12,Ann\nCD-34,Bob\n", null)]
    [InlineData("Ann,Oslo\nBob,Rome\nCy,Oslo\n", null)]
    [InlineData("town,area,people\n,km2,thousands\nAlpha,1,10\nBeta,2,20\n", null)]
    [InlineData("Towns,counted,\ntown,land,people\nAlpha,a,10\nBeta,b,20\n", null)]
    [InlineData("AA   Alpha\nBB   Beta town\n", null)]
    [InlineData("town,people,people,people\nname,men,women,all\nAlpha,a,b,c\n", null)]
    [InlineData("404: Not Found", null)]
    public void Rows_are_not_taken_for_a_title_or_a_header(string text, string? columns) =>
        Assert.Equal("header", Sample.Refusal(text, columns).Option);

    [Theory]
    [InlineData("\n")]
    [InlineData("\r\n")]
    public void Every_line_is_the_header_or_a_row_or_counted_as_skipped(string end)
    {
        string[] lines =
        [
            "Towns", "", "town,people", "----,------", "Alpha,10", "% checked", "\"Be", "ta\",20", ",", "\"\",\"\"", "Wrong", "Total,30",
            "", "\"Source", "office",
        ];
        var file = Sample.Open(string.Join(end, lines), Towns, "comment=%&totals=skip&lastLine=12");
        Assert.Equal([5, 7, 11], file.Read().Select(static row => row.Line));
        Assert.Equal(
            "title 2 1, empty 2 9, comment 1 6, rule 1 4, totals 1 12, footer 3 13",
            string.Join(", ", file.Skipped.Select(static one => $"{one.Word} {one.Count} {one.FirstLine}")));
    }

    [Fact]
    public void Header_without_a_line_end_is_no_row() => Assert.Empty(Sample.Open("id,note").Read());

    [Fact]
    public void Short_last_line_names_the_option_for_a_footer() =>
        Assert.EndsWith("use lastLine=3", Sample.Open(Rows + "(2 rows)\n", Towns).Show(), StringComparison.Ordinal);
}
