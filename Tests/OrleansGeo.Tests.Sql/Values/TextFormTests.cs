using OrleansGeo.Sql;

namespace OrleansGeo.Tests.Sql.Values;

public sealed class TextFormTests
{
    private static readonly EvaluationContext s_context = new() { TimeZones = SystemTimeZones.Instance };

    // The first name lists all zones. That memory must not count for a parser.
    public TextFormTests() => Assert.Null(SystemTimeZones.Instance.Find("Mars/Olympus"));

    [Theory]
    [InlineData("date", "2024-02-29", "Friday, Jan 8 1999", "20240229", "-infinity", "08-Jan-1999 10:00")]
    [InlineData("time", "04:05:06.789", "4:05 PM", "24:00", "040506", "2024-01-01 10:00+02")]
    [InlineData("timestamp", "2024-02-29 23:59:60", "0001-01-01T00:00:00.000001", "9999-12-31 23:59:59.999999", "today 10:00")]
    [InlineData("timestamptz", "2024-01-01T10:00:00Z", "2024-07-01 10:00 Europe/Berlin", "2024-01-01 10:00-08:30", "epoch")]
    [InlineData("interval", "-1 years 2 mons -3 days +04:05:06.5", "P1Y2M3DT4H5M6.5S", "@ 1-2 3 4:05 ago", "9223372036854775807 us")]
    [InlineData("jsonb", """{"a": [1.50, -2e3, true, null], "bb": {"c": "\u00e9\ud83d\ude00\n"}}""", "[[], {}]", "\"text\"")]
    public void Changed_text_is_refused_or_read_back_as_printed(string type, params string[] valid) => Fuzz(SqlType.Named(type), valid);

    [Fact]
    public void Changed_arrays_are_refused_or_read_back_as_printed()
    {
        Fuzz(SqlType.Text.ToArray(), ["""{a b, "c\"d" ,NULL,"NULL",\,,""}""", "{}"]);
        Fuzz(SqlType.Jsonb.ToArray(), ["""{"{\"a\": 1}",2,NULL}"""]);
    }

    [Fact]
    public void Changed_addresses_are_refused_or_read_back_as_printed()
    {
        Fuzz(SqlType.Inet, ["192.168.0.1/24", "2001:db8::1:0/64", "::ffff:1.2.3.4"]);
        Fuzz(SqlType.Cidr, ["10.1", "1:2::/32"]);
    }

    [Fact]
    public void Changed_amounts_are_refused_or_read_back_as_printed() => Fuzz(SqlType.Money, ["-$1,234.567", "(92233720368547758.08)"]);

    [Fact]
    public void JSON_is_accepted_up_to_its_depth()
    {
        Assert.Equal(Nested(Jsonb.DepthMax), JsonText.Format(JsonParser.Parse(Nested(Jsonb.DepthMax))));
        Assert.Equal(SqlStates.TooComplex, StateOf(() => JsonParser.Parse(Nested(1_000_000))));
        Assert.Equal(SqlStates.TooComplex, StateOf(() => Jsonb.OfElements([JsonParser.Parse(Nested(Jsonb.DepthMax))])));

        static string Nested(int depth) => new string('[', depth) + new string(']', depth);
    }

    [Fact]
    public void JSON_that_repeats_its_parts_reaches_the_limit_of_size() => Assert.Equal(
        SqlStates.LimitExceeded, StateOf(() => Enumerable.Range(0, 40).Aggregate(Jsonb.Null, (part, _) => Jsonb.OfElements([part, part]))));

    [Fact]
    public void Containment_of_large_JSON_arrays_stops_at_the_limit_of_steps()
    {
        var whole = Jsonb.OfElements([.. Enumerable.Repeat(Jsonb.Null, 100_000), Jsonb.True]);
        var part = Jsonb.OfElements(Enumerable.Repeat(Jsonb.True, 100_000));
        Assert.Equal(SqlStates.LimitExceeded, StateOf(() => JsonOrder.Contains(whole, part, new())));
    }

    private static string StateOf(Func<object> action) => Assert.Throws<SqlException>(action).State;

    private static void Fuzz(SqlType type, string[] valid) =>
        ParserProperty.Holds(type.Name, prng => valid[prng.Below(valid.Length)], text =>
        {
            try
            {
                return type.Format(type.Parse(text, s_context));
            }
            catch (SqlException refusal)
            {
                throw new RefusedException(refusal.Message);
            }
        });
}
