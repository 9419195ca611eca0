using System.Diagnostics;
using OrleansGeo.Silo;

namespace OrleansGeo.Tests.Deployment.Packages;

/// <summary>The check with which the workflow of a release begins.</summary>
public sealed class ReleaseTests
{
    [Theory]
    [InlineData("vVERSION", true)]
    [InlineData("VERSION", false)]
    [InlineData("vVERSION-rc.1", false)]
    [InlineData("v999.0.0", false)]
    public async Task Only_the_tag_of_the_built_version_is_released(string tag, bool isAccepted)
    {
        var version = FileVersionInfo.GetVersionInfo(typeof(SiloSettings).Assembly.Location).ProductVersion!.Split('+')[0];
        using var check = new Check(tag.Replace("VERSION", version, StringComparison.Ordinal));
        Assert.Equal(isAccepted ? 0 : 1, await check.EndAsync());
        Assert.EndsWith(isAccepted ? version : $"use the tag v{version}.", check.Output.Trim(), StringComparison.Ordinal);
    }

    private sealed class Check(string tag)
        : ProductProcess("check", new(SourceTree.PathOf(".ci/release-version"), [tag]), Eventually.Limit);
}
