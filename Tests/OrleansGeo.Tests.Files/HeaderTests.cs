namespace OrleansGeo.Tests.Files;

/// <summary>Headers whose names are years or dates, and files with another table above their header.</summary>
public sealed class HeaderTests
{
    private const string Wide = "id,a,b,c,d,e\n1,v,w,x,y,z\n2,q,r,s,t,u\n3,k,l,m,n,o\n4,f,g,h,i,j\n";
    private const string WideColumns = "id:int64,a:string,b:string,c:string,d:string,e:string";

    [Theory]
    [InlineData("County,Population,2012,2013\nAdams,1000,5,6\nBent,250,7,8\n", "County Population column_2012 column_2013")]
    [InlineData("County,Population,2012,2013\nAdams,1000,2012,2050\nBent,250,1999,2013\n", "County Population column_2012 column_2013")]
    [InlineData("County,Population,2012\nAdams,1000,5\nBent,,7\n", "County Population column_2012")]
    [InlineData("County;2020;2010;2000\nAdams;1,5;;3\nBent;4;5;6\n", "County column_2020 column_2010 column_2000")]
    [InlineData("\"County\",\"2012\",\"2013\"\n\"Adams\",\"high\",\"low\"\n", "County column_2012 column_2013")]
    [InlineData("County,2020-01-31\nAdams,5\nBent,7\n", "County column_2020-01-31")]
    [InlineData("Counties,,,\n,,,\nCounty,Population,2012,2013\nAdams,1000,5,6\n", "County Population column_2012 column_2013")]
    public void Years_and_dates_can_be_names_of_columns(string text, string names)
    {
        var file = Sample.Open(text, null);
        Assert.Equal(names, string.Join(' ', file.Table.Columns.Select(static column => column.Name)));
        Assert.StartsWith("Adams|", file.Show(), StringComparison.Ordinal);

        // The same file can be imported again into the table that was made from it.
        var columns = string.Join(',', file.Table.Columns.Select(static column => $"{column.Name}:{column.Type}"));
        Assert.Equal(file.Show(), Sample.Open(text, columns).Show());
    }

    [Theory]
    [InlineData("Obama,Chicago,2009,2017\nBush,Dallas,2001,2009\nClinton,Hope,1993,2001\n")]
    [InlineData("Ann,2012,2013\nBob,1999,2004\n")]
    [InlineData("Adams,2012\nBent,35\nClay,48211\n")]
    [InlineData("Adams,2012,1850\nBent,35,7\n")]
    [InlineData("Adams,17,2012,2013\nBent,35,7,8\n")]
    [InlineData("Adams,n/a,2012\nBent,35,2013\nClay,36,2014\n")]
    [InlineData("Adams,2020-01-31\nBent,2020-02-29\n")]
    [InlineData("2012,2013\n5,6\n")]
    [InlineData("County,2012,2013\n")]
    public void First_line_with_years_that_may_be_values_is_ambiguous(string text) =>
        Assert.Equal("header", Sample.Refusal(text, null).Option);

    [Fact]
    public void Names_of_groups_above_a_header_with_years_are_ambiguous() => Assert.EndsWith(
        "header=1 or header=2",
        Sample.Refusal("Place,People,Births,Deaths\nCounty,Population,2012,2013\nAdams,1000,5,6\nBent,250,7,8\n", null).Message,
        StringComparison.Ordinal);

    [Theory]
    [InlineData("name,qty\napple,3\npear,4\n\n", 1, 3)]
    [InlineData("name,qty,,,,\napple,3,,,,\n,,,,,\n", 1, 2)]
    [InlineData("code,name\nx,Apple\ny,Pear\n\nStock\n\n", 1, 3)]
    [InlineData("Fruit\n\nname,qty,price\napple,3,0.5\npear,4,0.7\n\n", 3, 5)]
    [InlineData("name,qty,price,kind\napple,3,0.5,red\n\n", 1, 2)]
    [InlineData("name,qty,price,kind,,\napple,3,0.5,red,,\n,,,,,\n", 1, 2)]
    [InlineData("qty\n3\n4\n\n", 1, 3)]
    public void Table_above_the_header_is_ambiguous_and_both_can_be_chosen(string above, int header, int lastLine)
    {
        var lower = above.Count(static c => c == '\n') + 1;
        foreach (var columns in (string?[])[null, WideColumns])
        {
            var refusal = Sample.Refusal(above + Wide, columns);
            Assert.Equal((FileRefusedException.AmbiguousCode, "header", header), (refusal.Code, refusal.Option, refusal.Line));
            Assert.EndsWith($"header={header} and lastLine={lastLine}, or header={lower}", refusal.Message, StringComparison.Ordinal);
            Assert.StartsWith("1|v|w|x|y|z / 2|", Sample.Open(above + Wide, columns, $"header={lower}").Show(), StringComparison.Ordinal);
        }

        var upper = Sample.Open(above + Wide, null, $"header={header}&lastLine={lastLine}").Read();
        Assert.Equal(lastLine - header, upper.Count(static row => row.Error is null));
    }

    [Theory]
    [InlineData("Stock\nof May\n2024\n\n")]
    [InlineData("Date,2024-05-01\n\n")]
    [InlineData("Date:,2024-05-01\nSource:,shop\n\n")]
    [InlineData("Stock, May 2024\nAcme, Inc.\n\n")]
    [InlineData("# name,qty\n# apple,3\n")]
    public void Title_of_several_lines_or_with_labels_is_left_out(string title) =>
        Assert.All((string?[])[null, WideColumns], columns => Assert.Equal(4, Sample.Open(title + Wide, columns).Read().Count()));
}
