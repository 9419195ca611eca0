using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Runtime;
using OrleansGeo.Rights;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tables;
using static OrleansGeo.Tests.Orleans.Applications.TestApplication;

namespace OrleansGeo.Tests.Orleans.Applications;

/// <summary>Where the grains of one Orleans cluster over several regions run.</summary>
[Long]
public sealed class HomeRegionTests : IAsyncDisposable
{
    private readonly TestApplication _app = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    [Fact]
    public async Task Grain_runs_at_its_row_then_elsewhere_and_goes_home_again()
    {
        var (east, europe) = await StartAsync();
        Assert.Equal((1, Europe), await europe.Grain<IHomeVisitor>("ann").AddAsync(1));
        var ann = east.Grain<IHomeVisitor>("ann");
        await UntilSettledAsync();
        for (var i = 0; i < 100; i++)
        {
            await ann.DeactivateAsync();
            Assert.Equal((1, Europe), await ann.AddAsync(0));
        }

        Assert.Equal((2, Europe), await ann.AddAsync(1));

        await _app.KillAsync(europe);
        await UntilSeenAsync(east, Europe, false);
        Assert.Equal((3, East), await ann.AddAsync(1));

        // The tables exist by now, so this silo needs no right to create them.
        await _app.StartSiloAsync(Europe, RightLevel.Write);
        var count = 3;
        var back = await Eventually.GetAsync(
            "the grain goes home", () => ann.AddAsync(1), seen => seen.Count != ++count || seen.Region == Europe);
        Assert.Equal((count, Europe), back);
        await UntilStoredInAsync(Europe);
    }

    [Fact]
    public async Task New_grain_starts_in_the_region_of_its_caller_and_has_one_activation()
    {
        var (east, europe) = await StartAsync();
        var client = await _app.StartClientAsync(Europe);
        foreach (var key in "abcdefgh".Select(static letter => $"{letter}"))
        {
            Assert.Equal((1, East), await east.Grain<IPlainVisitor>(key).AddAsync(1));
            Assert.Equal((2, East), await europe.Grain<IPlainVisitor>(key).AddAsync(1));
            Assert.Equal((2, East), await east.Grain<IPlainVisitor>(key).AddAsync(0));
            Assert.Equal((0, Europe), await client.Grain<IHomeVisitor>(key).AddAsync(0));
        }
    }

    [Fact]
    public async Task State_follows_its_callers_without_a_failed_call()
    {
        var (east, europe) = await StartAsync();
        await east.Grain<ITravellingVisitor>("ann").AddAsync(1);
        var calls = 1;
        foreach (var (silo, region) in new[] { (europe, Europe), (east, East) })
        {
            using var arrived = new CancellationTokenSource();
            var load = Task.WhenAll(Enumerable.Range(0, 4).Select(async _ =>
            {
                while (!arrived.IsCancellationRequested)
                {
                    await silo.Grain<ITravellingVisitor>("ann").AddAsync(1);
                    Interlocked.Increment(ref calls);
                }
            }));
            await UntilStoredInAsync(region);
            await Eventually.GetAsync(
                "the grain follows", () => silo.Grain<ITravellingVisitor>("ann").AddAsync(0), seen => seen.Region == region);
            await arrived.CancelAsync();
            await load;
        }

        Assert.Equal(calls, (await east.Grain<ITravellingVisitor>("ann").AddAsync(0)).Count);
    }

    [Fact]
    public async Task Region_in_the_key_decides_the_silo_and_the_tables()
    {
        var (east, _) = await StartAsync();
        Assert.Equal((1, Europe), await east.Grain<IKeyedVisitor>("europe-west1/ann").AddAsync(1));
        foreach (var table in new[] { "grain_state_europe-west1", "orleans_activations_europe-west1" })
        {
            var found = await _app.Client.Store.GetTableAsync(
                new("app", table), ReadBound.Strong, RequestOptions.Default, Cancellation);
            Assert.Equal(new TableLocality.Regional(Europe), found.Value?.Spec.Locality);
        }

        Assert.Equal(1, await _app.Database.Table<GrainStateRow>("grain_state_europe-west1").CountAsync(cancellation: Cancellation));
        foreach (var (key, words) in new[] { ("ann", "must begin with a region"), ("mars/ann", "mars") })
        {
            var refused = await Assert.ThrowsAnyAsync<Exception>(() => east.Grain<IKeyedVisitor>(key).AddAsync(1));
            Assert.Contains(words, refused.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Grain_fails_rather_than_leave_its_super_region()
    {
        var geo = _app.Client;
        await geo.AwaitAsync(
            await _app.Database.ChangeAsync(new DatabaseChange.Set(Survive: SurvivalGoal.Zone), Cancellation), Cancellation);
        await geo.AwaitAsync(
            await _app.Database.ChangeAsync(new DatabaseChange.SetSuperRegion(new("eu", [Europe])), Cancellation), Cancellation);
        var (east, europe) = await StartAsync();
        await europe.Grain<ITravellingVisitor>("ann").AddAsync(1);
        await _app.KillAsync(europe);
        await UntilSeenAsync(east, Europe, false);
        var refused = await Assert.ThrowsAsync<SiloUnavailableException>(() => east.Grain<ITravellingVisitor>("ann").AddAsync(0));
        Assert.Contains("must stay in europe-west1", refused.Message, StringComparison.Ordinal);
    }

    private static Task UntilSeenAsync(IHost silo, string region, bool isThere) => Eventually.HoldsAsync(
        $"a silo of {region} is {(isThere ? "known" : "gone")}",
        () => silo.Services.GetRequiredService<SiloRegions>().CanHost(region, GrainType.Create("homevisitor")) == isThere);

    private async Task<(IHost East, IHost Europe)> StartAsync()
    {
        var (east, europe) = (await _app.StartSiloAsync(East), await _app.StartSiloAsync(Europe));
        await Task.WhenAll(UntilSeenAsync(east, Europe, true), UntilSeenAsync(europe, East, true));
        return (east, europe);
    }

    // The reads are stale, like those of the placement in each region.
    private async Task UntilStoredInAsync(string region) => await Task.WhenAll(new[] { East, Europe }.Select(reader => Eventually.GetAsync(
        $"{reader} sees the state in {region}",
        async () => await _app.DatabaseIn(reader).Table<Placed>("grain_state").Scan(null, ReadBound.BoundedStaleness(TimeSpan.FromHours(1)))
            .Select(static row => row.Region).ToListAsync(Cancellation),
        regions => regions.SequenceEqual([region]))));

    // Each replica learns of a write at its own time, so one stale read of a new row says nothing about the next one.
    private async Task UntilSettledAsync() => await Task.WhenAll(new[] { East, Europe }.Select(reader => Eventually.GetAsync(
        $"the replicas of {reader} are two seconds beyond the row",
        async () => await _app.DatabaseIn(reader).Table<Placed>("grain_state").Scan(null, ReadBound.BoundedStaleness(TimeSpan.FromHours(1)))
            .WithVersions(Cancellation).ToListAsync(Cancellation),
        static rows => rows is [var row] && row.ReadTimestamp >= row.Version.AddMillis(2_000))));

    private sealed record Placed(string Service, string GrainType, string GrainKey, string State, string Region);
}
