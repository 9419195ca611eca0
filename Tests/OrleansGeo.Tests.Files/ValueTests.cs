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
    public void Clear_values_are_read(string type, string values, string expected) => Assert.Equal(expected, Read(type, values));

    [Theory]
    [InlineData("decimal", "1,23,4|1.2.3|12 5|$5|5%|about 5|#DIV/0!|--5|(-5)|1e|-|.")]
    [InlineData("float64", "NaN|inf|Infinity|1e999")]
    [InlineData("int64", "1.5|9223372036854775808")]
    [InlineData("bool", "2|x|true.")]
    [InlineData("date", "01/02/24|45323|31/02/2024|2024-02-01 12:00|2024-02-01T00:00:00Z|1 Foo 2024")]
    [InlineData("datetime", "2024-02-01T12:00:00Z|2024-02-01 24:00|2024-02-01 13:00 PM")]
    [InlineData("timestamp", "1706788800|2024-02-01 12:00 CST")]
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

    [Fact]
    public void Local_times_that_clocks_skip_or_repeat_fail()
    {
        Assert.SkipUnless(TimeZoneInfo.TryFindSystemTimeZoneById("Europe/Berlin", out _), "the system has no time zones");
        Assert.Equal(
            "2024-01-01T11:00:00Z|2024-07-01T10:00:00Z|?|?",
            Read("timestamp", "2024-01-01 12:00|2024-07-01 12:00|2024-03-31 02:30|2024-10-27 02:30", "timeZone=Europe/Berlin"));
    }

    private static string FileOf(string values) => "id;v\n" + string.Concat(values.Split('|').Select(static value => $"1;{value}\n"));

    private static string Read(string type, string values, string options = "") => string.Join(
        '|',
        Sample.Open(FileOf(values), $"id:int64,v:{type}", options).Read()
            .Select(static row => row.Error is null ? $"{row.Values[1].Value}" : "?"));
}
