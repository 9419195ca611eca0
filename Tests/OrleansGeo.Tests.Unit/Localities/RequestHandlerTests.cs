using OrleansGeo.Tests.Unit.Parsers;

namespace OrleansGeo.Tests.Unit.Localities;

public sealed class RequestHandlerTests
{
    [Fact]
    public void Every_operation_of_a_store_has_a_handler()
    {
        var store = new FakeCluster().Store;
        Assert.All(StoreSamples.Operations, operation => Assert.Equal("bad-timeout", StoreSamples.ErrorWithoutTime(store, operation).Code));
    }
}
