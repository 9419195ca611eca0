namespace OrleansGeo.Tests.Files;

/// <summary>The table that is proposed for a file.</summary>
public sealed class NewTableTests
{
    [Theory]
    [InlineData("1|-2|", "int64")]
    [InlineData("3|1,200|1,234,567", "int64")]
    [InlineData("0,5|1,200", "decimal")]
    [InlineData("1|2.50", "decimal")]
    [InlineData(".097|-.25", "decimal")]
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
    [InlineData("Nord 262,ND2,N262\nCaravelle,CRV,S210\nBoeing,,\n")]
    [InlineData("Autobahn,A7\nRing,M1\nCoast,E6\n")]
    public void First_line_with_a_code_like_those_below_it_is_ambiguous(string text) =>
        Assert.Equal("header", Sample.Refusal(text, null).Option);

    [Theory]
    [InlineData("Ann,Oslo\nBob,Rome\n", "", "use names=NAME,NAME")]
    [InlineData("Ann,Oslo\nBob,Rome\n", "header=1", null)]
    [InlineData("name,homeTown\nBob,Rome\n", "", null)]
    [InlineData("Andorra,AD\nAlbania,AL\n", "", "use names=NAME,NAME")]
    [InlineData("ISO,Area\nDEU,357\nFRA,644\n", "", null)]
    [InlineData("country,digits\nBhutan,\"2,2\"\nFrance,2\n", "", "types=digits:string")]
    [InlineData("gene\texons\nA\t1,2\nB\t3\n", "", "types=exons:string")]
    [InlineData("country,digits\nBhutan,\"2,2\"\n", "decimal=comma", null)]
    [InlineData("country,digits\nBhutan,\"2,2\"\n", "types=digits:decimal", null)]
    [InlineData("town;area\nBerlin;891,12\n", "", null)]
    public void Guess_that_the_file_cannot_confirm_gets_a_note(string text, string options, string? cure)
    {
        var notes = Sample.Open(text, null, options).Notes;
        Assert.Equal(cure is null ? 0 : 1, notes.Count);
        Assert.All(notes, note => Assert.Contains(cure!, note, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(";G;G\n;m;w\n1980;1;2\n1981;3;4\n1982;5;6\n", "header=1", "header=2", 3)]
    [InlineData(",a\nUnit,$\nNo. Obs,3\nID,A1\n2020-01-01,1\n2020-02-01,2\n2020-03-01,3\n2020-04-01,4\n", "", "header=4", 4)]
    public void Texts_above_all_values_may_belong_to_the_header(string text, string options, string cure, int rows)
    {
        Assert.Contains(Sample.Open(text, null, options).Notes, note => note.EndsWith($"{cure}.", StringComparison.Ordinal));
        var cured = Sample.Open(text, null, cure);
        Assert.Equal((rows, 0), (cured.Read().Count(), cured.Notes.Count));
    }

    [Theory]
    [InlineData("9.5|10.25|-2.5|10.0", "", "decimal", null)]
    [InlineData("9.50|10.25", "", "decimal", "types=k:string")]
    [InlineData("1.9|1.10", "", "string", "types=k:decimal")]
    [InlineData("6/19/17|1/11/99", "", "string", "yearsFrom=1970")]
    [InlineData("6/19/17|1/11/99", "yearsFrom=1970", "date", null)]
    public void Key_has_the_type_of_its_values_or_a_note(string values, string options, string type, string? cure)
    {
        var file = Sample.Open("k,n\n" + string.Concat(values.Split('|').Select(static value => $"{value},1\n")), null, options);
        Assert.Equal(($"k:{type},n:int64", cure is null ? 0 : 1), (Describe(file), file.Notes.Count));
        Assert.All(file.Notes, note => Assert.Contains(cure!, note, StringComparison.Ordinal));
    }

    [Fact]
    public void Amount_of_money_is_not_proposed_as_a_word_for_null() => Assert.DoesNotContain(
        "null", Assert.Single(Sample.Open("k,v\na,500\nb,\"$1,000\"\nc,300\n", null).Notes), StringComparison.Ordinal);

    [Fact]
    public void Last_column_without_a_name_is_kept_if_it_has_values()
    {
        const string Text = "country,rate,n,,\nAlbania,5,1,y,\nAlgeria,4,2,,\n";
        const string Table = "country:string,rate:int64,n:int64,column_4:string";
        Assert.Equal(Table, Describe(Sample.Open(Text, null)));
        Assert.Equal("Albania|5|1|y / Algeria|4|2|null", Sample.Open(Text, Table).Show());
    }

    [Theory]
    [InlineData("")]
    [InlineData("names=id,note")]
    public void Commas_in_a_text_of_several_lines_are_not_taken_as_delimiters(string options) =>
        Assert.Equal("delimiter", Sample.Refusal("1\t\"a, b\nc, d\ne, f\"\n", null, options).Option);

    [Fact]
    public void Columns_of_fixed_width_get_no_advice_that_shifts_values()
    {
        var rows = Sample.Open("Rank Team    Conf\n   1 Ohio St B10\n   2 Oregon  P12\n", null, "delimiter=space").Read();
        Assert.EndsWith("save columns of fixed width as CSV first", rows.First().Error, StringComparison.Ordinal);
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
    [InlineData(",name,v\n0,a,1\n1,b,2\n", "", "column_1:int64,name:string,v:int64")]
    [InlineData(",v\n0,1\n1,2\n", "", "column_1:int64,v:int64")]
    [InlineData("id,Change %,Change\n1,2.5,5\n", "", "id:int64,Change_pct:decimal,Change:int64")]
    [InlineData("a,a,a_2\n1,2,3\n", "", "a:int64,a_3:int64,a_2:int64")]
    [InlineData("{\"_id\":\"a\",\"id\":5}", "", "id_2:string,id:int64")]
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

    [Theory]
    [InlineData(",name,v\n0,a,1\n")]
    [InlineData("id,Change %,Change,Change\n1,2.5,5,6\n")]
    [InlineData("{\"_id\":\"a\",\"id\":5}")]
    public void File_fits_the_table_that_was_made_from_it(string text)
    {
        var proposed = Sample.Open(text, null);
        using var content = new MemoryStream(System.Text.Encoding.UTF8.GetBytes(text));
        var again = RowFile.Open(content, proposed.Table, new(static _ => null), TestContext.Current.CancellationToken);
        Assert.Equal(Assert.Single(proposed.Read()).Values, Assert.Single(again.Read()).Values);
        Assert.Equal(proposed.Table.Columns.Length, Assert.Single(again.Read()).Values.Length);
    }

    [Theory]
    [InlineData("a,b\nx,1\n,5\ny,2\n", "is empty in some rows")]
    [InlineData("{\"a\":[1],\"b\":1}\n{\"a\":[2],\"b\":1}", "has JSON")]
    public void Key_is_generated_if_the_first_column_cannot_be_one(string text, string reason)
    {
        var file = Sample.Open(text, null);
        Assert.StartsWith($"Column a {reason}. So the key is the generated column id", Assert.Single(file.Notes), StringComparison.Ordinal);
        Assert.All(file.Read(), static row => Assert.Null(row.Error));
    }

    [Fact]
    public void Text_among_numbers_has_a_note() => Assert.Matches(
        "Column n is a string because of \"NA\" in line 3.* null=NA", Assert.Single(Sample.Open("id,n\n1,5\n2,NA\n3,12\n", null).Notes));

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
