using OrleansGeo.Tables;
using OrleansGeo.Tests.Sdk.Samples;

namespace OrleansGeo.Tests.Sdk;

/// <summary>Changes of regions and indexes from C#, on a real embedded cluster.</summary>
public sealed class PlacementTests(EmbeddedFixture cluster) : IClassFixture<EmbeddedFixture>
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task EnsureDatabase_creates_a_database_once_and_does_not_change_it()
    {
        var client = cluster.Client(cluster.HomeStore);
        var spec = new DatabaseSpec("fresh", EmbeddedFixture.Home, [EmbeddedFixture.Home]);
        var made = await client.EnsureDatabaseAsync(spec, Cancellation);
        await made.EnsureTableAsync<City>("cities", cancellation: Cancellation);
        await client.EnsureDatabaseAsync(spec with { Survive = SurvivalGoal.Region }, Cancellation);
        var there = await client.Store.GetDatabaseAsync("fresh", RequestOptions.Default, Cancellation);
        Assert.Equal((SurvivalGoal.Zone, "cities"), (there.Value!.Spec.Survive, Assert.Single(there.Value.Tables)));
        var wrong = spec with { Name = "no name" };
        await Assert.ThrowsAsync<GeoRequestException>(() => client.EnsureDatabaseAsync(wrong, Cancellation));
    }

    [Fact]
    public async Task Dropping_and_adding_a_region_waits_for_the_data()
    {
        var client = cluster.Client(cluster.HomeStore);
        var geo = client.Database("geo");
        await geo.EnsureTableAsync<City>("orders", cancellation: Cancellation);
        var dropped = await geo.ChangeAsync(new DatabaseChange.DropRegion(EmbeddedFixture.Away), Cancellation);
        Assert.Equal(OperationState.Done, (await client.AwaitAsync(dropped, Cancellation)).State);
        var added = await MovingData.RunAsync(client, geo, Cancellation);
        Assert.Equal((OperationState.Done, "add-region"), (added.State, added.Kind));
        var late = await Assert.ThrowsAsync<GeoRequestException>(() => client.SteerAsync(added, OperationCommand.Pause, Cancellation));
        Assert.Equal("operation-ended", late.Error.Code);
        var move = new TableMove(new TableLocality.Regional(EmbeddedFixture.Away));
        var refused = await Assert.ThrowsAsync<GeoRequestException>(() => geo.MoveTableAsync("orders", move, Cancellation));
        Assert.Contains("needs 3 zones", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Adding_an_index_returns_when_the_index_can_be_read()
    {
        var client = cluster.Client(cluster.HomeStore);
        var geo = client.Database("geo");
        await geo.EnsureTableAsync<City>("cities-by", cancellation: Cancellation);
        var index = new IndexSpec("by-key", ["id"]);
        await geo.EnsureIndexAsync("cities-by", index, Cancellation);
        await geo.EnsureIndexAsync("cities-by", index, Cancellation);
        var other = await Assert.ThrowsAnyAsync<GeoException>(
            () => geo.EnsureIndexAsync("cities-by", index with { Unique = true }, Cancellation));
        Assert.Equal("index-exists", other.Error.Code);
        Assert.Equal((OperationState.Done, 0), await VerifiedAsync());
        Assert.Equal("drop-index", (await geo.DropIndexAsync("cities-by", "by-key", Cancellation)).Kind);

        async Task<(OperationState, long)> VerifiedAsync() =>
            await geo.VerifyIndexAsync("cities-by", "by-key", Cancellation) is var verified ? (verified.State, verified.Faults) : default;
    }
}
