namespace OrleansGeo.Tests.Orleans.Nine;

/// <summary>The networks of the tests with nine silos.</summary>
[Collection(NineSiloCluster.Name)]
[Long]
public sealed class RegionNetworkTests
{
    [Fact]
    public void Networks_that_exist_together_have_different_addresses()
    {
        Assert.SkipWhen(RegionNetwork.Missing is not null, RegionNetwork.Missing ?? "");
        using var first = new RegionNetwork();
        using var second = new RegionNetwork();
        Assert.NotEqual(first.Prefix, second.Prefix);
    }
}
