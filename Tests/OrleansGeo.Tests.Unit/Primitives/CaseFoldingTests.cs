using System.Security.Cryptography;
using System.Text;

namespace OrleansGeo.Tests.Unit.Primitives;

public sealed class CaseFoldingTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData("Ann@Example.ORG", "ann@example.org")]
    [InlineData("ΟΔΟΣ οδος", "οδοσ οδοσ")]
    [InlineData("STRAẞE Straße STRASSE", "straße straße strasse")]
    [InlineData("İIıi", "İiıi")]
    [InlineData("\u212A\U00010400\U0001F600", "k\U00010428\U0001F600")]
    public void Letters_that_differ_in_case_are_folded_to_one(string text, string folded) => Assert.Equal(folded, CaseFolding.Fold(text));

    // Indexes store folded text. With another mapping, their entries could be neither found nor removed.
    [Fact]
    public void The_mapping_of_all_code_points_never_changes()
    {
        var all = string.Concat(Enumerable.Range(0, 0x110000).Where(Rune.IsValid).Select(char.ConvertFromUtf32));
        var folded = CaseFolding.Fold(all);
        Assert.Equal(folded, CaseFolding.Fold(folded));
        Assert.Equal(
            "728daaad03f614c5171406a2d2e7993663eb05ab7c4dd5f0a4081a8975e69b09",
            Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(folded))));
    }
}
