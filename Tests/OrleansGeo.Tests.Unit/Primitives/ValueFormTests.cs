namespace OrleansGeo.Tests.Unit.Primitives;

/// <summary>Values keep their spelling in rows, but not in equality, order and keys.</summary>
public sealed class ValueFormTests
{
    // Groups ascend. The texts of a group are equal, and the first is that of their key.
    [Theory]
    [InlineData(DatumType.Float64, "-Infinity; -1E+308; 0|-0; 5E-324; 1E+308; Infinity; NaN")]
    [InlineData(
        DatumType.Decimal,
        "-Infinity; -1; 0|0.00000000000000000000000000000000; 1.5|1.50|1.500000000000000000000000000000; Infinity; NaN")]
    [InlineData(DatumType.Json, """0|-0.0; 1|1.00| 1e0 ; [1.5]|[ 1.50 ]; {"a":1,"b":2}|{"b":2,"a":3,"a":1.0}; {"a":2}""")]
    public void Equal_values_have_one_key_and_keep_their_texts(DatumType type, string groups)
    {
        var values = groups.Split("; ").Index()
            .SelectMany(group => group.Item.Split('|').Select(text => (Rank: group.Index, Text: text, Plain: group.Item.Split('|')[0])))
            .Select(one => (one.Rank, one.Text, one.Plain, Value: Parse(type, one.Text))).ToList();
        foreach (var (rank, text, plain, value) in values)
        {
            Assert.Equal(text, RowCodec.Decode(RowCodec.Encode([new(1, value)]))[0].Value.ToString());
            ReadOnlySpan<byte> key = KeyEncoding.EncodeTuple(value);
            KeyEncoding.Decode(ref key, out var decoded);
            Assert.Equal((plain, plain, text != plain), (decoded.ToString(), value.AsKey().ToString(), value.IsChangedByKey));
            foreach (var (otherRank, _, _, other) in values)
            {
                var order = rank.CompareTo(otherRank);
                Assert.Equal(order, Math.Sign(value.CompareTo(other)));
                Assert.Equal(order, Math.Sign(KeyEncoding.EncodeTuple(value).AsSpan().SequenceCompareTo(KeyEncoding.EncodeTuple(other))));
                Assert.Equal(order == 0, value == other && value.GetHashCode() == other.GetHashCode());
            }
        }
    }

    [Fact]
    public void The_keys_of_infinite_decimals_are_beyond_the_longest_numbers()
    {
        string[] texts = ["-Infinity", $"-{new string('9', 400)}", new string('9', 400), "Infinity"];
        var keys = texts.Select(static text => Convert.ToHexString(KeyEncoding.EncodeTuple(Parse(DatumType.Decimal, text)))).ToList();
        Assert.Equal(keys.Order(StringComparer.Ordinal), keys);
    }

    [Fact]
    public void Scaled_json_converts_to_the_canonical_text()
    {
        var source = new DatumSource(7);
        for (var i = 0; i < 2_000; i++)
        {
            var raw = source.RawJson();
            Assert.Equal(
                Parse(DatumType.Json, raw, ValueForm.Canonical).ToString(),
                Parse(DatumType.Json, raw, ValueForm.Scaled).WithoutScaledForm().ToString());
        }
    }

    private static Datum Parse(DatumType type, string text, ValueForm form = ValueForm.Verbatim)
    {
        Assert.True(DatumText.TryParse(type, text, form, out var value, out var why), why);
        return value;
    }
}
