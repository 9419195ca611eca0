using OrleansGeo.Hosting;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Sdk;

/// <summary>Three nodes in the home region and one in another region, in virtual time, with a database in both regions.</summary>
public class EmbeddedFixture : IAsyncLifetime
{
    public const string Home = "us-east1";
    public const string Away = "europe-west1";

    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(30));

    private VirtualCluster _cluster = null!;

    /// <summary>The store of a node in the home region.</summary>
    public IGeoStore HomeStore => _cluster.StoreOf(2);

    /// <summary>The store of the node in the other region.</summary>
    public IGeoStore AwayStore => _cluster.StoreOf(4);

    /// <summary>The options of a client in virtual time.</summary>
    public GeoClientOptions Options => new() { Timeout = TimeSpan.FromSeconds(60), Time = new ClientTime(_cluster) };

    /// <summary>A letter for each zone of the other region.</summary>
    protected virtual string AwayZones => "a";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        var places = "abc".Select(static zone => (Region: Home, Zone: zone))
            .Concat(AwayZones.Select(static zone => (Region: Away, Zone: zone)));
        _cluster = await VirtualCluster.StartAsync(
            new([.. places.Select(static (place, i) => new WanNode(new(i + 1), place.Region, $"{place.Region}-{place.Zone}"))], []));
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
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }

    /// <summary>Lets virtual time pass.</summary>
    public Task PauseAsync(TimeSpan time) => _cluster.PauseAsync(time);

    public Task UntilAsync(string what, Func<Task<bool>> holds) => Eventually.HoldsAsync(what, holds, _cluster);
}

/// <summary>The same with three zones in both regions, as a table needs that is regional by row.</summary>
public sealed class TwoRegionsFixture : EmbeddedFixture
{
    protected override string AwayZones => "abc";
}
