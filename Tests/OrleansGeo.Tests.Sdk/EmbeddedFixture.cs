using OrleansGeo.Hosting;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Sdk;

/// <summary>Three nodes in the home region and one in another region, in virtual time, with a database in both regions.</summary>
public sealed class EmbeddedFixture : IAsyncLifetime
{
    public const string Home = "us-east1";
    public const string Away = "europe-west1";

    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(30));

    private static readonly WanTopology s_topology = new(
        [
            new(new(1), Home, $"{Home}-a"), new(new(2), Home, $"{Home}-b"), new(new(3), Home, $"{Home}-c"),
            new(new(4), Away, $"{Away}-a"),
        ],
        []);

    private VirtualCluster _cluster = null!;

    /// <summary>The store of a node in the home region.</summary>
    public IGeoStore HomeStore => _cluster.StoreOf(2);

    /// <summary>The store of the node in the other region.</summary>
    public IGeoStore AwayStore => _cluster.StoreOf(4);

    /// <summary>The options of a client in virtual time.</summary>
    public GeoClientOptions Options => new() { Timeout = TimeSpan.FromSeconds(60), Time = new ClientTime(_cluster) };

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _cluster = await VirtualCluster.StartAsync(s_topology);
        var made = await HomeStore.CreateDatabaseAsync(new("geo", Home, [Home, Away]), s_options, Cancellation);
        Assert.True(made.IsOk, made.Error?.Detail);
    }

    /// <summary>Returns a client of a store, in virtual time.</summary>
    public GeoClient Client(IGeoStore store, int timeoutSeconds = 60) =>
        new(store, Options with { Timeout = TimeSpan.FromSeconds(timeoutSeconds) });

    /// <summary>Opens the database through a store.</summary>
    public GeoDatabase Database(IGeoStore store) => Client(store).Database("geo");

    /// <summary>
    /// Splits the last range of a table at a key. The range comes from the store that made the earlier splits, whose list is current.
    /// </summary>
    public async Task SplitAsync(string table, RowKey at)
    {
        var ranges = await HomeStore.ListRangesAsync(new("geo", table), s_options, Cancellation);
        var split = await HomeStore.SplitRangeAsync(ranges.Value!.Items[^1].Id, at.Values, s_options, Cancellation);
        Assert.True(split.IsOk, split.Error?.Detail);
    }

    /// <summary>Cuts the connection between the regions.</summary>
    public Task PartAsync() => _cluster.ChangeNetworkAsync(static wan => wan.Partition(WanSide.Regions(Away), CutDirection.Both));

    public ValueTask DisposeAsync()
    {
        _cluster.Dispose();
        return ValueTask.CompletedTask;
    }

    public Task UntilAsync(string what, Func<Task<bool>> holds) => Eventually.HoldsAsync(what, holds, _cluster);
}
