using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Tests.Api.Conformance;
using OrleansGeo.Tests.Orleans.Sdk;

namespace OrleansGeo.Tests.Orleans;

/// <summary>Runs the conformance tests on silos, where time is real.</summary>
public abstract class SiloStoreConformance : GeoStoreConformance
{
    protected override async Task<IGeoStore> CreateAsync()
    {
        var store = await StartAsync();
        while ((await store.GetReadinessAsync(Options, Cancellation)).Value?.Ready != true)
        {
            Cancellation.ThrowIfCancellationRequested();
        }

        return new PatientStore(store, GeoTestCluster.Seed.TokenSecret);
    }

    protected abstract Task<IGeoStore> StartAsync();

    // The leaders close time with a short delay. After a change of leader, timestamps of writes can be ahead by the support duration of the
    // old leader, which is long in these tests.
    protected override async Task AdvanceAsync(TimeSpan by)
    {
        var ahead = ((PatientStore)Store).Seen.WallMillis - DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        await Task.Delay(by + TimeSpan.FromMilliseconds(Math.Max(0, ahead)), Cancellation);
        while (await IsBehindAsync())
        {
            Cancellation.ThrowIfCancellationRequested();
        }
    }

    private async Task<bool> IsBehindAsync()
    {
        var ranges = await Store.ListRangesAsync(null, Options, Cancellation);
        return ranges.Value?.Items.Any(range => range.SizeBytes is not null && range.ClosedLagMs is not < 1_000) != false;
    }
}

/// <summary>Three silos and a client outside them. Orleans carries all messages and requests.</summary>
public sealed class OrleansStoreConformance : SiloStoreConformance
{
    private GeoTestCluster _cluster = null!;

    protected override async Task<IGeoStore> StartAsync()
    {
        _cluster = await GeoTestCluster.StartEmptyAsync();
        return _cluster.Client;
    }

    protected override ValueTask CloseAsync() => _cluster.DisposeAsync();
}

/// <summary>Three silos over TCP, of which one is called. Streams carry messages and requests between their nodes.</summary>
public sealed class StreamStoreConformance : SiloStoreConformance
{
    private TcpCluster _cluster = null!;

    protected override async Task<IGeoStore> StartAsync()
    {
        _cluster = await TcpCluster.StartAsync("us-east1-a", "us-east1-b", "us-east1-c");
        return _cluster.Services.Last().GetRequiredService<IGeoStore>();
    }

    protected override ValueTask CloseAsync() => _cluster.DisposeAsync();
}
