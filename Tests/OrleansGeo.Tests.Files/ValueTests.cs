namespace OrleansGeo.Tests.Files;

/// <summary>Numbers, dates and booleans as people write them.</summary>
public sealed class ValueTests
{
    [Theory]
    [InlineData("decimal", "12,5|12.50|0,125|,5", "12.5|12.50|0.125|0.5")]
    [InlineData("decimal", "1.234,5|1.234|1,234", "1234.5|1234|1.234")]
    [InlineData("decimal", "1,234|1.234|1,234.5", "1234|1.234|1234.5")]
    [InlineData("decimal", "1 234,5|1\u00A0234|1'234.5|1.234.567", "1234.5|1234|1234.5|1234567")]
    [InlineData("float64", "\u22125|(5)|5-|+5|1,5E+03|１２", "-5|-5|-5|5|1500|12")]
    [InlineData("int64", "12.0|1e3|9223372036854775807|007", "12|1000|9223372036854775807|7")]
    [InlineData("bool", "TRUE|No|1|0|WAHR|f", "true|false|true|false|true|false")]
    [InlineData("date", "01/02/2024|31/01/2024", "2024-02-01|2024-01-31")]
    [InlineData("date", "1/2/2024|1/31/2024", "2024-01-02|2024-01-31")]
    [InlineData("date", "01.02.2024|2024/2/1|20240201|2024年2月1日", "2024-02-01|2024-02-01|2024-02-01|2024-02-01")]
    [InlineData("date", "1 Feb 2024|01-FEB-2024|February 1st, 2024|2/2/2024 0:00", "2024-02-01|2024-02-01|2024-02-01|2024-02-02")]
    [InlineData("datetime", "2024-02-01 12:30|1/31/2024 12:05:01 AM", "2024-02-01T12:30:00|2024-01-31T00:05:01")]
    [InlineData("timestamp", "2024-02-01 12:00:00,5+0530|2024-02-01 12:00:00-05", "2024-02-01T06:30:00.5Z|2024-02-01T17:00:00Z")]
    [InlineData("timestamp", "Thu, 01 Feb 2024 1:00 pm GMT", "2024-02-01T13:00:00Z")]
    [InlineData("bytes", "\\x010203|0x0102|0x010203", "AQID|AQI=|AQID")]
    [InlineData("bytes", "AQID|deadbeef|AAAA", "AQID|deadbeef|AAAA")]
    [InlineData("uuid", "{123E4567-E89B-12D3-A456-426614174000}", "123e4567-e89b-12d3-a456-426614174000")]
    [InlineData("<integer[]>", "{1,2}|{}|{ NULL , 3 }|[4]|null", "[1,2]|[]|[null,3]|[4]|null")]
    [InlineData("<text[]>", """{red,"dark blue"}|{"NULL",null,"","a\"\\"}""", """["red","dark blue"]|["NULL",null,"","a\"\\"]""")]
    [InlineData("<double precision>", "NaN|inf|-Infinity|-0", "NaN|Infinity|-Infinity|-0")]
    [InlineData("<numeric[]>", "{1.500,2}", """["1.500","2"]""")]
    [InlineData("<time without time zone>", "\"\"| 8:30 ", "null|8:30")]
    public void Clear_values_are_read(string type, string values, string expected) => Assert.Equal(expected, Read(type, values));

    [Theory]
    [InlineData("decimal", "1,23,4|1.2.3|12 5|$5|5%|about 5|#DIV/0!|--5|(-5)|1e|-|.")]
    [InlineData("float64", "NaN|inf|Infinity|1e999")]
    [InlineData("int64", "1.5|9223372036854775808")]
    [InlineData("bool", "2|x|true.")]
    [InlineData("date", "01/02/24|45323|31/02/2024|2024-02-01 12:00|2024-02-01T00:00:00Z|1 Foo 2024")]
    [InlineData("datetime", "2024-02-01T12:00:00Z|2024-02-01 24:00|2024-02-01 13:00 PM")]
    [InlineData("timestamp", "1706788800|2024-02-01 12:00 CST")]
    [InlineData("<integer[]>", "{a}|{1,}|{,}|{{1}}|{1|{\"\"}|{\"1\"2}|{\"1}")]
    [InlineData("<bytea[]>", "{AQID}")]
    public void Values_that_would_need_a_guess_or_lose_something_fail(string type, string values) =>
        Assert.All(Sample.Open(FileOf(values), $"id:int64,v:{type}").Read(), static row => Assert.Equal("v", row.Column));

    [Theory]
    [InlineData("decimal", "7|1.234", "1.234", "1234", "decimal=point", "decimal=comma")]
    [InlineData("int64", "7|1,000", "1000", "1.000", "decimal=point", "decimal=comma")]
    [InlineData("decimal", "1.5|1,234|2,5", "1234", "1.234", "decimal=point", "decimal=comma")]
    [InlineData("date", "2024-01-01|01/02/2024", "2024-02-01", "2024-01-02", "dateOrder=dmy", "dateOrder=mdy")]
    [InlineData("date", "13/01/2024|01/02/2024|01/13/2024", "2024-02-01", "2024-01-02", "dateOrder=dmy", "dateOrder=mdy")]
    [InlineData("date", "01.13.2024|01.02.2024", "2024-02-01", "2024-01-02", "dateOrder=dmy", "dateOrder=mdy")]
    public void Ambiguous_value_is_refused_with_both_readings(string type, string values, string first, string second, string a, string b)
    {
        Assert.Equal(
            $"line 3, column v: \"{values.Split('|')[1]}\" can be {first} or {second}; choose with {a} or {b}",
            Sample.Refusal(FileOf(values), $"id:int64,v:{type}").Message);
        Assert.Equal(first, Read(type, values, a).Split('|')[1]);
        Assert.Equal(type == "int64" ? "1" : second, Read(type, values, b).Split('|')[1]);
    }

    [Fact]
    public void Last_line_of_a_long_file_decides_about_its_first()
    {
        var text = "id;v\n1;1.234\n" + string.Concat(Enumerable.Repeat("2;7\n", 100_000));
        Assert.Equal("1234", Sample.Open(text + "3;0,5", "id:int64,v:decimal").Read().First().Values[1].Value.ToString());
        Assert.Equal("1.234", Sample.Open(text + "3;0.5", "id:int64,v:decimal").Read().First().Values[1].Value.ToString());
    }

    [Fact]
    public void Point_is_the_decimal_mark_between_commas_unless_contradicted()
    {
        Assert.Equal("1|1.234", Sample.Open("id,v\n1,1.234", "id:int64,v:decimal").Show());
        Assert.Equal("decimal", Sample.Refusal("id,v\n1,1.234\n2,\"0,5\"", "id:int64,v:decimal").Option);
        Assert.Equal("decimal", Sample.Refusal("id,v\n1,\"1,234\"", "id:int64,v:decimal").Option);
    }

    [Fact]
    public void Whole_numbers_have_no_usual_decimal_mark()
    {
        const string Text = "id,n\na,25.000\nb,730\n";
        Assert.Equal("decimal", Sample.Refusal(Text).Option);
        Assert.Equal("a|25000 / b|730", Sample.Open(Text, options: "decimal=comma").Show());
    }

    [Theory]
    [InlineData("int64", "a;1.5;2.000\nb;2.25;17.500", "decimal=comma")]
    [InlineData("int64", "a;1,5;2,000\nb;2,25;17,500", "decimal=point")]
    [InlineData("int64", "a;1;3.0\nb;2;17.500", "decimal=comma")]
    [InlineData("<numeric(9;0)>", "a;1.5;2.000\nb;2.25;17.500", "decimal=comma")]
    public void Fraction_among_whole_numbers_contradicts_the_decimal_mark_of_the_file(string type, string rows, string option)
    {
        var (text, columns) = ($"item;weight;sold\n{rows}", $"item:string,weight:decimal,sold:{type}");
        var refusal = Sample.Refusal(text, columns);
        Assert.Equal((3, "sold", "decimal"), (refusal.Line, refusal.Column, refusal.Option));
        Assert.EndsWith("|17500", Sample.Open(text, $"item:string,weight:string,sold:{type}", option).Show(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("6/19/17|1/11/99|1/1/70|1/1/69", "yearsFrom=1970", "2017-06-19|1999-01-11|1970-01-01|2069-01-01")]
    [InlineData("19.06.47|01.02.29", "yearsFrom=1930", "1947-06-19|2029-02-01")]
    [InlineData("19-Jun-17|Jun 19, 17|19 June 2017", "yearsFrom=1900", "1917-06-19|1917-06-19|2017-06-19")]
    [InlineData("17-06-19|99/12/31", "yearsFrom=1970&dateOrder=ymd", "2017-06-19|1999-12-31")]
    [InlineData("17-06-19", "yearsFrom=1970&dateOrder=dmy", "2019-06-17")]
    [InlineData("2024-01-31T00:00:00.000Z|2024-01-31T10:00:00Z", "timeZone=UTC", "2024-01-31|?")]
    [InlineData("2024-01-30T23:00:00Z", "timeZone=+01:00", "2024-01-31")]
    public void Options_let_a_date_have_a_short_year_or_a_zone(string values, string options, string expected) =>
        Assert.Equal(expected, Read("date", values, options));

    [Theory]
    [InlineData("date", "6/19/17", "", "use yearsFrom=1970")]
    [InlineData("date", "99-12-31", "yearsFrom=1970", "use dateOrder=ymd")]
    [InlineData("datetime", "2024-01-31T10:00:00Z", "", "use timeZone=UTC")]
    public void Row_that_needs_an_option_names_it(string type, string value, string options, string advice) =>
        Assert.Contains(advice, Sample.Open(FileOf(value), $"id:int64,v:{type}", options).Show(), StringComparison.Ordinal);

    [Fact]
    public void Short_year_that_may_be_first_is_ambiguous() => Assert.Equal(
        "line 2, column v: \"17-06-19\" can be 2019-06-17 or 2017-06-19; choose with dateOrder=dmy or dateOrder=ymd",
        Sample.Refusal(FileOf("17-06-19|24-01-05"), "id:int64,v:date", "yearsFrom=1970").Message);

    [Fact]
    public void Times_in_an_array_need_their_zone_too() =>
        Assert.Equal("timeZone", Sample.Refusal(FileOf("{2024-01-31 10:00}"), "id:int64,v:<timestamp with time zone[]>").Option);

    [Theory]
    [InlineData("time without time zone", "8:30|1:05 PM|24:00|23:59:59.9999999", "08:30:00|13:05:00|24:00:00|24:00:00")]
    [InlineData("time(1) without time zone", "8:30:00.25", "08:30:00.3")]
    [InlineData("timestamp(0) without time zone", "2024-01-01 0:00:00.5|1999-01-01 0:00:00.5", "2024-01-01T00:00:01|1999-01-01T00:00:00")]
    [InlineData("character(4)", "AB  | A", "AB| A")]
    public void Key_has_the_form_in_which_it_is_stored(string type, string values, string expected) => Assert.Equal(
        expected.Replace("|", " / ", StringComparison.Ordinal), Sample.Open($"k\n{values.Replace('|', '\n')}", $"k:<{type}>").Show());

    [Theory]
    [InlineData("id,v\n1,null", "", DatumType.Json)]
    [InlineData("id,v\n1,null", "null=null", DatumType.None)]
    [InlineData("""{"id":1,"v":null}""", "", DatumType.None)]
    [InlineData("""{"id":1,"v":null,"$jsonTexts":{"v":"null"}}""", "", DatumType.Json)]
    [InlineData("""{"id":1,"v":null,"$jsonTexts":{"v":"1"}}""", "", DatumType.None)]
    public void Null_of_JSON_differs_from_a_missing_value(string text, string options, DatumType type) =>
        Assert.Equal(type, Assert.Single(Sample.Open(text, "id:int64,v:json", options).Read()).Values[1].Value.Type);

    [Fact]
    public void Column_that_keeps_the_text_of_JSON_gets_no_invalid_one() =>
        Assert.Equal("v", Assert.Single(Sample.Open("""{"id":1,"v":[1,]}""", "id:int64,v:<json>").Read()).Column);

    [Theory]
    [InlineData("int64", @"\N")]
    [InlineData("json", """{"a": "x\\ny"}""")]
    [InlineData("<text[]>", """{"a\\\\b"}""")]
    public void Escapes_of_a_dump_are_doubted_in_columns_of_all_types(string type, string value) =>
        Assert.Equal("escapes", Sample.Refusal($"id\tv\n1\t{value}\n", $"id:int64,v:{type}").Option);

    [Theory]
    [InlineData("1\t\n", "names=id,v")]
    [InlineData("id\tv\n1\t\"a\"\n", "")]
    public void Value_that_a_dump_would_mean_otherwise_has_a_note(string text, string options) => Assert.Contains(
        "escapes=backslash", Assert.Single(Sample.Open(text, "id:int64,v:string", options).Notes), StringComparison.Ordinal);

    [Theory]
    [InlineData("0x010203", "AQID")]
    [InlineData("deadbeef", "3q2+7w==")]
    public void Bytes_that_can_be_hexadecimal_or_base64_need_the_option(string text, string decoded)
    {
        Assert.Equal("bytes", Sample.Refusal(FileOf(text), "id:int64,v:bytes").Option);
        Assert.Equal((decoded, text), (Read("bytes", text, "bytes=hex"), Read("bytes", text, "bytes=base64")));
    }

    [Theory]
    [InlineData("id:int64")]
    [InlineData("id:string")]
    [InlineData(null)]
    public void Number_that_a_spreadsheet_has_rounded_has_a_note(string? columns) =>
        Assert.Contains("digits are missing", Assert.Single(Sample.Open("id\n4.00638E+12\n", columns).Notes), StringComparison.Ordinal);

    [Fact]
    public void Column_follows_its_own_values_before_those_of_others()
    {
        const string Columns = "id:int64,a:decimal,b:decimal";
        Assert.Equal("1|0.5|1234", Sample.Open("id;a;b\n1;0,5;1.234", Columns).Show());
        Assert.Equal("1|0.5|1.234 / 2|null|0.5", Sample.Open("id;a;b\n1;0,5;1.234\n2;;0.5", Columns).Show());
    }

    [Fact]
    public void Value_that_contradicts_an_option_fails() => Assert.Equal("1.5|?", Read("decimal", "1,5|1.5", "decimal=comma"));

    [Fact]
    public void Timestamp_without_a_zone_needs_the_option()
    {
        Assert.Equal("timeZone", Sample.Refusal(FileOf("2024-02-01 12:00"), "id:int64,v:timestamp").Option);
        Assert.Equal("2024-02-01T00:00:00Z", Read("timestamp", "2024-02-01", "timeZone=UTC"));
        Assert.Equal("2024-02-01T17:30:00Z", Read("timestamp", "2024-02-01 12:00", "timeZone=-05:30"));
    }

    [Theory]
    [InlineData("date", "01/02/2024", "dateOrder")]
    [InlineData("timestamp", "2024-02-01 12:00", "timeZone")]
    [InlineData("decimal", "1.234", "decimal")]
    public void Spaces_after_a_value_do_not_hide_its_ambiguity(string type, string value, string option) =>
        Assert.Equal(option, Sample.Refusal(FileOf(value + new string(' ', 1_000)), $"id:int64,v:{type}").Option);

    [Theory]
    [InlineData("Europe/Berlin", "2024-01-01 12:00|2024-07-01 12:00", "2024-01-01T11:00:00Z|2024-07-01T10:00:00Z")]
    [InlineData("Europe/Berlin", "2024-03-31 02:30|2024-10-27 02:30|0001-01-01 00:00", "?|?|?")]
    [InlineData("America/Santiago", "2040-09-01 00:30|2040-09-02 00:30|2040-04-07 23:30", "2040-09-01T04:30:00Z|?|?")]
    [InlineData("Asia/Jerusalem", "2040-03-22 02:30|2040-03-23 02:30", "2040-03-22T00:30:00Z|?")]
    public void Local_times_that_clocks_skip_or_repeat_fail(string zone, string times, string instants)
    {
        Assert.SkipUnless(Directory.Exists("/usr/share/zoneinfo"), "the system has no time zones");
        Assert.Equal(instants, Read("timestamp", times, $"timeZone={zone}"));
    }

    private static string FileOf(string values) => "id;v\n" + string.Concat(values.Split('|').Select(static value => $"1;{value}\n"));

    private static string Read(string type, string values, string options = "") => string.Join(
        '|',
        Sample.Open(FileOf(values), $"id:int64,v:{type}", options).Read()
            .Select(static row => row.Error is null ? $"{row.Values[1].Value}" : "?"));
}
