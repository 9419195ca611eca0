using System.Text;

namespace OrleansGeo.Tests.Files;

/// <summary>Names in other scripts, and the former names of renamed columns.</summary>
public sealed class NameTests
{
    private const string Numbered = "column_1:string,column_2:string,column_3:string";

    [Theory]
    [InlineData("Имя,Телефон\nИван,123\n")]
    [InlineData("Иван,Москва\nОльга,Тверь\n")]
    [InlineData("column_1,Телефон\nИван,123\n")]
    [InlineData("column_1,%\nИван,5\n")]
    public void Name_is_not_matched_by_position_in_an_existing_table(string text) =>
        Assert.Matches("names=NAME,NAME.* header=1", Sample.Refusal(text, Numbered).Message);

    [Fact]
    public void Member_is_not_matched_by_position_in_an_existing_table() => Assert.StartsWith(
        "line 1: t has no column", Sample.Open("{\"Имя\":\"Иван\",\"Телефон\":\"123\"}", Numbered).Show(), StringComparison.Ordinal);

    [Fact]
    public void Options_replace_a_header_in_another_script()
    {
        var row = Assert.Single(Sample.Open("Имя,Телефон\nИван,123\n", Numbered, "names=column_1,column_3&header=1").Read());
        Assert.Equal([new(0, Datum.FromString("Иван")), new FileValue(2, Datum.FromString("123"))], row.Values);
    }

    [Fact]
    public void Proposed_table_takes_the_names_of_its_own_file()
    {
        var file = Sample.Open("Цена,Имя\n5,Иван\n", null, "primaryKey=Имя&types=Цена:decimal");
        Assert.Equal(("5|Иван", 1, DatumType.Decimal), (file.Show(), file.Table.Key[0], file.Table.Columns[0].Type));
    }

    [Theory]
    [InlineData("\"id\",\"n\",\" \"\na,5,\n", "id:string,n:int64")]
    [InlineData("\"id\",\" \"\na,5\n", "id:string,column_2:int64")]
    [InlineData("\"id\",\" \"\na,5\n", "id:string, :int64")]
    public void Quoted_name_is_trimmed_unless_a_column_has_its_spaces(string text, string columns) =>
        Assert.Equal("a|5", Sample.Open(text, columns).Show());

    [Fact]
    public void Exact_names_keep_their_columns_beside_an_unknown_field()
    {
        var file = Sample.Open("a b,a_b,extra\nx,y,z\n", "a b:string,a_b:string,a_b_2:string", "ignoreUnknown=true");
        Assert.Equal([new(0, Datum.FromString("x")), new FileValue(1, Datum.FromString("y"))], Assert.Single(file.Read()).Values);
    }

    [Theory]
    [InlineData("id,qty\na,5\n", "a|5")]
    [InlineData("ID,Qty\na,5\n", "a|5")]
    [InlineData("id,amount,qty\na,5,5\nb,,\n", "a|5 / b")]
    [InlineData("{\"id\":\"a\",\"amount\":5,\"qty\":5}", "a|5")]
    [InlineData("{\"id\":\"a\",\"amount\":5,\"qty\":6}", "line 1: amount: the row has different values under the names of this column")]
    [InlineData("id,amount,qty\na,,5\n", "line 2: amount: the row has different values under the names of this column")]
    public void Former_name_is_read_like_the_current_one(string text, string rows)
    {
        var table = Sample.Table("id:string,amount:int64:default");
        table = table with { Columns = [table.Columns[0], table.Columns[1] with { FormerNames = ["qty"] }] };
        using var content = new MemoryStream(Encoding.UTF8.GetBytes(text));
        Assert.Equal(rows, RowFile.Open(content, table, new(static _ => null), TestContext.Current.CancellationToken).Show());
    }
}
