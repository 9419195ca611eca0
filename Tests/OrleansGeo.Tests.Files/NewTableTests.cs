namespace OrleansGeo.Tests.Files;

/// <summary>The table that is proposed for a file.</summary>
public sealed class NewTableTests
{
    [Theory]
    [InlineData("1|-2|", "int64")]
    [InlineData("3|1,200|1,234,567", "int64")]
    [InlineData("0,5|1,200", "decimal")]
    [InlineData("1|2.50", "decimal")]
    [InlineData("1.234,5|2", "decimal")]
    [InlineData("true|FALSE", "bool")]
    [InlineData("2024-01-31|31.01.2024", "date")]
    [InlineData("2024-01-31|2024-01-31 12:00", "datetime")]
    [InlineData("2024-01-31T12:00:00Z", "timestamp")]
    [InlineData("123e4567-e89b-12d3-a456-426614174000", "uuid")]
    [InlineData("1|007", "string")]
    [InlineData("1|NA", "string")]
    [InlineData("+4930123", "string")]
    [InlineData("89490200001234567890", "string")]
    [InlineData("0.12345678901234567890123456789012", "string")]
    [InlineData("12E3", "string")]
    [InlineData("192.168.100.200", "string")]
    [InlineData("NO|no", "string")]
    [InlineData("2024-01-31T12:00:00Z|2024-01-31 12:00", "string")]
    [InlineData("|", "string")]
    public void Type_holds_every_value_without_loss(string values, string type)
    {
        var file = Sample.Open("id;v\n" + string.Concat(values.Split('|').Select(static (value, i) => $"a{i};{value}\n")), null);
        Assert.Equal($"id:string,v:{type}", Describe(file));
        Assert.All(file.Read(), static row => Assert.Null(row.Error));
    }

    [Theory]
    [InlineData("1|null", "int64")]
    [InlineData("1|0.1", "float64")]
    [InlineData("9007199254740993|0.5", "decimal")]
    [InlineData("\"004\"|\"5\"", "string")]
    [InlineData("1|\"a\"", "json")]
    [InlineData("1e300|1.00000000000000000001", "json")]
    [InlineData("[1]|{}", "json")]
    public void Json_values_keep_their_types(string values, string type) => Assert.Equal(
        $"id:int64,v:{type}",
        Describe(Sample.Open(string.Concat(values.Split('|').Select(static (value, i) => $"{{\"id\":{i},\"v\":{value}}}\n")), null)));

    [Theory]
    [InlineData("Report;;\n\nFirst Name;Größe (cm);2nd\na;1,5;x\nb;2,5;y\n", "", "First_Name:string,Grosse_cm:decimal,column_2nd:string")]
    [InlineData("# Source: a, b\nname,名前\na,b\n", "", "name:string,column_2:string")]
    [InlineData("version,n\n1.1,1\n1.10,2\n", "", "version:string,n:int64")]
    [InlineData("name\nAda\n", "", "name:string")]
    [InlineData("name,zip\na,12345\n", "types=ZIP:string", "name:string,zip:string")]
    public void Columns_get_valid_names(string text, string options, string columns) =>
        Assert.Equal(columns, Describe(Sample.Open(text, null, options)));

    [Theory]
    [InlineData("a,b,c", "", "0")]
    [InlineData("a,ID,c", "", "1")]
    [InlineData("a,ID,c", "primaryKey=c,a", "2,0")]
    public void Key_is_given_or_is_id_or_the_first_column(string text, string options, string key) =>
        Assert.Equal(key, string.Join(',', Sample.Open(text, null, options).Table.Key));

    [Theory]
    [InlineData("a,b,c\nx,1,p\nx,2,p\n", "", "a,b")]
    [InlineData("a,b,c\nx,1,p\nx,1,q\n", "", "a,b,c")]
    [InlineData("a,id,c\nx,1,p\ny,1,p\n", "", "id,a")]
    [InlineData("a,gap,price,c\nx,,0.5,p\nx,1,1.5,q\n", "", "a,c")]
    [InlineData("day,b\n2024-01-31,x\n31.01.2024,y\n", "", "day,b")]
    [InlineData("a,price\nx,0.5\nx,1.5\n", "", "id")]
    [InlineData("ID,b\nx,1\nx,1\n", "", "row_id")]
    [InlineData("{\"a\":1}\n{\"a\":1}\n", "", "id")]
    [InlineData("a,b\nx,1\nx,1\n", "mode=put", "a")]
    [InlineData("id,b\nx,1\nx,2\n", "mode=put", "id")]
    [InlineData("id,b\nx,1\nx,2\n", "mode=merge", "id")]
    [InlineData("a,b\nx,1\nx,2\n", "primaryKey=a", "a")]
    public void Repeated_key_is_replaced_unless_options_prevent_it_and_has_a_note(string text, string options, string key)
    {
        var file = Sample.Open(text, null, options);
        Assert.Equal(key, string.Join(',', file.Table.Key.Select(at => file.Table.Columns[at].Name)));
        Assert.Contains(" repeats line ", Assert.Single(file.Notes), StringComparison.Ordinal);
        Assert.All(file.Read(), static row => Assert.Null(row.Error));
    }

    [Fact]
    public void Increments_may_repeat_their_key()
    {
        var file = Sample.Open("a,b\nx,1\nx,2\n", null, "mode=increment");
        Assert.Equal(0, Assert.Single(file.Table.Key));
        Assert.Empty(file.Notes);
    }

    [Theory]
    [InlineData("a,1\nb,2\n", "header")]
    [InlineData("name\nSmith, John\nDoe, Jane\n", "header")]
    [InlineData("#code,name\nAD,Andorra\nAE,Emirates\n", "header")]
    [InlineData("name;price, net\na;1,5\nb;2,5\n", "delimiter")]
    [InlineData("id,day\na,01/02/2024\n", "dateOrder")]
    [InlineData("id;n\na;1.234\n", "decimal")]
    public void Ambiguous_file_makes_no_table(string text, string option)
    {
        var refusal = Sample.Refusal(text, null);
        Assert.Equal((FileRefusedException.AmbiguousCode, option), (refusal.Code, refusal.Option));
    }

    private static string Describe(RowFile file) =>
        string.Join(',', file.Table.Columns.Select(static column => $"{column.Name}:{ColumnType.NameOf(column.Type)}"));
}
