using Orleans.Messaging;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>Provides the gateways of the active silos. While the table cannot be read, Orleans keeps the gateways that it knows.</summary>
internal sealed class GeoGatewayListProvider(GeoMembershipTable membership, TimeSpan refreshPeriod) : IGatewayListProvider
{
    public TimeSpan MaxStaleness => refreshPeriod;

    [Obsolete("Orleans refreshes the list of every provider")]
    public bool IsUpdatable => true;

    public Task InitializeGatewayListProvider() => Task.CompletedTask;

    public Task<IList<Uri>> GetGateways() => GetGatewaysAsync();

    public async Task<IList<Uri>> GetGatewaysAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            var members = (await membership.ReadAllAsync(cancellationToken)).Members.Select(static member => member.Item1);
            return [.. members.Where(static silo => silo is { Status: SiloStatus.Active, ProxyPort: > 0 }).Select(UriOf)];
        }
        catch (GeoException failure) when (failure is GeoUnavailableException or { Error.Code: "table-not-found" })
        {
            // A client that is starting retries after this exception. The first silo creates the table.
            throw new SiloUnavailableException($"The gateways cannot be read: {failure.Message}", failure);
        }
    }

    private static Uri UriOf(MembershipEntry silo) =>
        SiloAddress.New(silo.SiloAddress.Endpoint.Address, silo.ProxyPort, silo.SiloAddress.Generation).ToGatewayUri();
}
