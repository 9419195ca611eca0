using System.Security.Cryptography;
using System.Text;

namespace OrleansGeo.Tests.Unit.Primitives;

public sealed class LowerCaseTests
{
    // Indexes store the results. The hash is that of lower in PostgreSQL 15 with C.utf8, which has no U+0000 and changes U+0130.
    [Fact]
    public void The_mapping_of_all_code_points_never_changes()
    {
        var all = string.Concat(Enumerable.Range(1, 0x10FFFF).Where(Rune.IsValid).Except([0x130]).Select(char.ConvertFromUtf32));
        var lower = LowerCase.Of(all);
        Assert.Equal(CaseFolding.Fold(all), CaseFolding.Fold(lower));
        Assert.Equal(
            "9779f5d83be7e87714686ee76423c096f02abb74c17971a7338c3366749a60b2",
            Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(lower))));
        Assert.Equal("İ\uD800a", LowerCase.Of("İ\uD800A"));
    }
}
