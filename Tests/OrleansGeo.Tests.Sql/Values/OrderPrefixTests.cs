namespace OrleansGeo.Tests.Sql.Values;

/// <summary>The prefixes by which a sort saves comparisons.</summary>
public sealed class OrderPrefixTests
{
    [Theory]
    [InlineData("int8", "-9223372036854775808|-1|0|1|9223372036854775807")]
    [InlineData("float8", "-Infinity|-1e300|-1|-1e-300|-0|0|1e-300|1|Infinity|NaN")]
    [InlineData("numeric", "-Infinity|-1e30|-1.0000001|-1|-1.00|-0.0000001|0|0.0000001|1|1.000|9223372036854.775808|1e30|Infinity|NaN")]
    [InlineData("text", "|a|a |aa|abcdefgh|abcdefghi|aþz|aÿ|aÿz|aĀ|aĀa|a\uFFFF|a😀|b")]
    [InlineData("bpchar", "| |a|a  |a\t|a b")]
    [InlineData("timestamp", "-infinity|1999-12-31|2000-01-01|infinity")]
    [InlineData("uuid", "00000000000000000000000000000001|00000000000000010000000000000000|ffffffffffffffff0000000000000000")]
    public void A_prefix_never_contradicts_the_order(string typeName, string texts)
    {
        var type = SqlType.Named(typeName, []);
        var values = Array.ConvertAll(texts.Split('|'), text => type.Behavior.Parse(text, new()));

        Assert.All(values, x => Assert.All(values, y =>
            Assert.True(type.Behavior.OrderPrefix(x) >= type.Behavior.OrderPrefix(y) || type.Compare(x, y) < 0)));
        Assert.True(type.Behavior.OrderPrefix(values[0]) < type.Behavior.OrderPrefix(values[^1]));
    }
}
