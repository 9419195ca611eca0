namespace OrleansGeo.Tests.Files;

/// <summary>JSON whose rows or values are inside other objects.</summary>
public sealed class WrappedJsonTests
{
    [Theory]
    [InlineData("""{"count":2,"results":[{"id":"a","n":1},{"id":"b","n":2}]}""", "results")]
    [InlineData("""{"results":[{"id":"a","n":1},{"id":"b","n":2}],"next":null}""", "results")]
    [InlineData("""{"data":{"tags":[{}],"items":[{"id":"a","n":1},{"id":"b","n":2}]},"ok":true}""", "data.items")]
    [InlineData("{\"page\":[{\"id\":\"a\",\"n\":1}]}\n{\"page\":[{\"id\":\"b\",\"n\":2}]}\n", "page")]
    [InlineData("{\"doc\":{\"id\":\"a\",\"n\":1}}\n{\"doc\":{\"id\":\"b\",\"n\":2}}\n", "doc")]
    public void Wrapper_is_refused_with_the_option_that_opens_it(string text, string path)
    {
        foreach (var columns in new[] { Sample.Columns, null })
        {
            Assert.EndsWith($"choose with rows={path} or format=ndjson", Sample.Refusal(text, columns).Message, StringComparison.Ordinal);
            Assert.Equal("a|1 / b|2", Sample.Open(text, columns, $"rows={path}").Show());
        }
    }

    [Fact]
    public void Members_beside_the_rows_have_a_note() => Assert.EndsWith(
        "left out: \"count\", \"next\".",
        Assert.Single(Sample.Open("""{"count":1,"results":[{"id":"a"}],"next":{"n":[1]}}""", "id:string", "rows=results").Notes),
        StringComparison.Ordinal);

    [Fact]
    public void Each_member_can_be_a_row()
    {
        const string Text = """{"a":{"n":1},"b":{"n":2}}""";
        Assert.Contains("rows=*", Sample.Refusal(Text, null).Message, StringComparison.Ordinal);
        Assert.Equal("a|1 / b|2", Sample.Open(Text, null, "rows=*").Show());
    }

    [Fact]
    public void Arrays_are_rows_with_names()
    {
        const string Text = """{"meta":1,"data":[["a",1],["b",2]]}""";
        Assert.Contains("give 2 names", Sample.Refusal(Text, null, "rows=data").Message, StringComparison.Ordinal);
        Assert.Equal("a|1 / b|2", Sample.Open(Text, null, "rows=data&names=id,n").Show());
    }

    [Theory]
    [InlineData("""{"id":"a","items":[{"n":1}]}""", "id:string,items:json", "")]
    [InlineData("""{"id":"a","items":[{"n":1}]}""", null, "format=ndjson")]
    [InlineData("{\"id\":\"a\",\"items\":[{\"n\":1}]}\n{\"id\":\"b\"}", null, "")]
    public void Row_with_an_array_stays_a_row(string text, string? columns, string options) =>
        Assert.StartsWith("""a|[{"n":1}]""", Sample.Open(text, columns, options).Show(), StringComparison.Ordinal);

    [Theory]
    [InlineData("""{"Item":{"id":{"S":"a"},"n":{"N":"5"},"j":{"M":{"l":{"L":[{"NULL":true},{"NS":["1"]}]}}}}}""")]
    [InlineData("""{"Items":[{"id":{"S":"a"},"n":{"N":"5"},"j":{"M":{"l":{"L":[{"NULL":true},{"NS":["1"]}]}}}}]}""")]
    [InlineData("""{"_id":{"$oid":"a"},"n":{"$numberLong":"5"},"j":{"l":[null,[1]]}}""")]
    public void Typed_values_of_other_databases_are_unwrapped_with_a_note(string text)
    {
        foreach (var file in new[] { Sample.Open(text, "id:string,n:int64,j:json"), Sample.Open(text, null) })
        {
            Assert.Equal(("""a|5|{"l":[null,[1]]}""", DatumType.Int64), (file.Show(), file.Table.Columns[1].Type));
            Assert.Matches("DynamoDB|MongoDB", Assert.Single(file.Notes));
        }
    }

    [Theory]
    [InlineData("\"2024-01-31T13:05:01Z\"")]
    [InlineData("1706706301000")]
    [InlineData("""{"$numberLong":"1706706301000"}""")]
    public void Date_of_MongoDB_is_a_timestamp_except_in_a_json_column(string date)
    {
        var text = $$$"""{"id":"a","at":{"$date":{{{date}}}}}""";
        var file = Sample.Open(text, null);
        Assert.Equal(("a|2024-01-31T13:05:01Z", DatumType.Timestamp), (file.Show(), file.Table.Columns[1].Type));
        Assert.Contains("$date", Sample.Open(text, "id:string,at:json").Show(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"id":1,"v":NaN}""", "", "line 1: the row is not one JSON object")]
    [InlineData("""{"a":[{"id":1}]}""", "rows=b", "line 1: expected an object with the member \"b\"")]
    [InlineData("""{"a":[{"id":1}],"b":1""", "rows=a", "line 1: the file ends before")]
    public void File_without_readable_rows_makes_no_table(string text, string options, string message) =>
        Assert.StartsWith(message, Sample.Refusal(text, null, options).Message, StringComparison.Ordinal);
}
