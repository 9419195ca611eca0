using OrleansGeo.Tables;
using OrleansGeo.Tests.Sdk.Samples;

namespace OrleansGeo.Tests.Sdk;

/// <summary>Changes of regions and indexes from C#, on a real embedded cluster.</summary>
public sealed class PlacementTests(EmbeddedFixture cluster) : IClassFixture<EmbeddedFixture>
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task EnsureDatabase_creates_a_database_once_and_reports_later_differences()
    {
        var reported = new List<GeoMismatch>();
        var client = new GeoClient(cluster.HomeStore, cluster.Options with { OnMismatch = reported.Add });
        var spec = new DatabaseSpec("fresh", EmbeddedFixture.Home, [EmbeddedFixture.Home]);
        var made = await client.EnsureDatabaseAsync(spec, Cancellation);
        await made.EnsureTableAsync<City>("cities", cancellation: Cancellation);
        await client.EnsureDatabaseAsync(spec, Cancellation);
        await client.EnsureDatabaseAsync(spec with { Survive = SurvivalGoal.Region, Regions = ["b", "a"] }, Cancellation);
        Assert.Equal([new("fresh", null, "regions", "a, b", "us-east1"), new("fresh", null, "survive", "region", "zone")], reported);
        var there = await client.Store.GetDatabaseAsync("fresh", RequestOptions.Default, Cancellation);
        Assert.Equal((SurvivalGoal.Zone, "cities"), (there.Value!.Spec.Survive, Assert.Single(there.Value.Tables)));
        var wrong = spec with { Name = "no.name" };
        await Assert.ThrowsAsync<GeoRequestException>(() => client.EnsureDatabaseAsync(wrong, Cancellation));
    }

    [Fact]
    public async Task EnsureTable_reports_only_a_given_locality_that_the_table_lacks()
    {
        var reported = new List<GeoMismatch>();
        var client = new GeoClient(cluster.HomeStore, cluster.Options with { OnMismatch = reported.Add });
        var database = await client.EnsureDatabaseAsync(new("placed", EmbeddedFixture.Home, [EmbeddedFixture.Home]), Cancellation);
        TableLocality?[] asked =
            [null, null, new TableLocality.Regional(), new TableLocality.Regional(EmbeddedFixture.Home), new TableLocality.Global()];
        foreach (var locality in asked)
        {
            await database.EnsureTableAsync<City>("cities", locality, SurvivalGoal.Zone, cancellation: Cancellation);
        }

        Assert.Equal([new("placed", "cities", "locality", "global", "regional in the primary region")], reported);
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
