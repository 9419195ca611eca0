using System.Security.Cryptography;
using OrleansGeo.Expressions;

namespace OrleansGeo.Tests.Sql.Values;

/// <summary>Indexes store sort keys. If an update of ICU4N fails these tests, follow docs/adr/0067 instead of changing them.</summary>
public sealed class CollationKeyTests
{
    [Fact]
    public void A_sort_key_keeps_its_bytes() =>
        Assert.Equal(("153.80", "292B1401459606"), (IcuOrder.Version, Convert.ToHexString(Of("und-u-ks-level2").KeyOf("Äb1"))));

    [Long]
    [Theory]
    [InlineData("und-u-ks-level1", "5df250dd73f78c44")]
    [InlineData("und-u-ks-level2", "e66fb30acedee8d6")]
    [InlineData("und", "9af1310a32e8a2a0")]
    [InlineData("fr-CA-u-ks-level4-ka-shifted-kc-kn-kk-kf-upper", "262ec5731c4901ea")]
    [InlineData("und-u-ks-identic-kf-lower", "52f76f96b32a1e47")]
    public void The_keys_of_all_characters_keep_their_bytes(string locale, string expected)
    {
        var collation = Of(locale);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var codePoints in Enumerable.Range(1, 0x10FFFF).Where(static one => one is < 0xD800 or > 0xDFFF).Chunk(64))
        {
            hash.AppendData(collation.KeyOf(string.Concat(codePoints.Select(char.ConvertFromUtf32))));
        }

        Assert.Equal(expected, Convert.ToHexStringLower(hash.GetHashAndReset())[..16]);
    }

    // A filter compares texts, and an index their keys.
    [Long]
    [Theory]
    [InlineData("und-u-ks-level1-kc")]
    [InlineData("und-u-ks-level2")]
    [InlineData("und")]
    [InlineData("und-u-ks-level4-ka-shifted-kf-upper")]
    [InlineData("und-u-ka-shifted-kn")]
    [InlineData("und-u-ks-identic-kk-kb")]
    public void Keys_have_the_order_of_their_texts(string locale)
    {
        string[] parts =
            ["", "a", "A", "ä", "\u0308", "\u0323", "ß", "ss", "1", "02", "-", "\u0001", "😀", "한", "и\u0306", "й", "l·", "เก"];
        var ascii = Enumerable.Range(1, 127).Select(char.ConvertFromUtf32).SelectMany(static one => new[] { one, $"a{one}B", $"A{one}b" });
        var (collation, texts) = (Of(locale), parts.SelectMany(_ => parts, static (first, last) => first + last).Concat(ascii).ToList());
        var keys = texts.ConvertAll(collation.KeyOf);

        var wrong =
            from left in texts.Index()
            from right in texts.Index()
            where Math.Sign(collation.Order!.Compare(left.Item.AsMemory(), right.Item.AsMemory()))
                != Math.Sign(keys[left.Index].AsSpan().SequenceCompareTo(keys[right.Index]))
            select (left.Item, right.Item);

        Assert.Empty(wrong);
    }

    private static Collation Of(string locale) => Collation.OfIcu("public", "test", locale, isDeterministic: false);
}
