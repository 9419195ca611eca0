using OrleansGeo.Wire;

namespace OrleansGeo.GrainInterfaces;

/// <summary>
/// The store for Orleans clients and silos. Requests go to the node that the caller is connected to.
/// </summary>
public sealed class GrainGeoStore(IGrainFactory grains) : RemoteGeoStore
{
    /// <inheritdoc />
    protected override async Task<byte[]> SendAsync(StoreArea area, string subject, byte[] request, CancellationToken cancellation)
    {
        var bytes = new Orleans.Concurrency.Immutable<byte[]>(request);

        // A grain key must not be empty or blank.
        var key = string.IsNullOrWhiteSpace(subject) ? "*" : subject;
        var answer = area switch
        {
            StoreArea.Read => grains.GetGrain<ILocalityGrain>(key).ReadAsync(bytes, cancellation),
            StoreArea.Write => grains.GetGrain<ILocalityGrain>(key).WriteAsync(bytes, cancellation),
            StoreArea.Catalog => grains.GetGrain<ILocalityGrain>(key).CatalogAsync(bytes, cancellation),
            _ => grains.GetGrain<IClusterGrain>("*").AskAsync(bytes, cancellation),
        };
        return (await answer).Value;
    }
}
