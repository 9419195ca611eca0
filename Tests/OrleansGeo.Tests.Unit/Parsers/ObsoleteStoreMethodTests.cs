#pragma warning disable CS0618 // These tests keep obsolete members working.
using OrleansGeo.Wire;

namespace OrleansGeo.Tests.Unit.Parsers;

public sealed class ObsoleteStoreMethodTests
{
    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(1));

    [Theory]
    [InlineData(NodeWish.Drain, NodeLifecycleAction.Drain)]
    [InlineData(NodeWish.Leave, NodeLifecycleAction.Leave)]
    public async Task Both_overloads_of_ChangeNodeAsync_send_the_same_request(NodeWish wish, NodeLifecycleAction action)
    {
        var (old, current) = (new RecordingStore(), new RecordingStore());
        await old.ChangeNodeAsync("n1", wish, true, s_options, TestContext.Current.CancellationToken);
        await current.ChangeNodeAsync("n1", action, true, s_options, TestContext.Current.CancellationToken);
        Assert.Equal(current.Last, old.Last);
    }

    [Fact]
    public async Task A_store_with_only_the_obsolete_overload_receives_requests()
    {
        var request = new RecordingStore();
        await request.ChangeNodeAsync("n1", NodeLifecycleAction.Leave, true, s_options, TestContext.Current.CancellationToken);
        var store = new OldStore();
        await StoreWire.AnswerAsync(store, request.Area, request.Last!, TestContext.Current.CancellationToken);
        Assert.Equal(("n1", NodeWish.Leave, true), store.Last);
    }

    private sealed class OldStore : IGeoStore
    {
        public (string Node, NodeWish Wish, bool IsWanted)? Last { get; private set; }

        public Task<GeoResult<NodeInfo>> ChangeNodeAsync(
            string node, NodeWish wish, bool isWanted, RequestOptions options, CancellationToken cancellation)
        {
            Last = (node, wish, isWanted);
            return Task.FromResult(new GeoResult<NodeInfo>(null, new(GeoErrorKind.NotFound, "no-node", "none"), ResponseMeta.Local()));
        }
    }
}
