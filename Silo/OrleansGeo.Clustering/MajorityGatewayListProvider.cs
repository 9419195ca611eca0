using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Messaging;
using Orleans.Runtime;
using OrleansGeo.Membership;

namespace OrleansGeo.Clustering;

/// <summary>
/// Provides the gateways of the active silos. They are read from the membership whenever the client asks, once or twice per refresh
/// period. Without a majority of the databases a call throws, and Orleans keeps the gateways that it knows. The provider never
/// writes, so its role needs only the right to read.
/// </summary>
public sealed class MajorityGatewayListProvider(MembershipRegister register, IOptions<GatewayOptions> options) : IGatewayListProvider
{
    /// <inheritdoc />
    public TimeSpan MaxStaleness => options.Value.GatewayListRefreshPeriod;

    /// <inheritdoc />
    [Obsolete("Orleans no longer reads this: it refreshes the list of every provider")]
    public bool IsUpdatable => true;

    /// <inheritdoc />
    public Task InitializeGatewayListProvider() => register.PeekAsync();

    /// <inheritdoc />
    public async Task<IList<Uri>> GetGateways() =>
    [
        .. (await register.PeekAsync()).Rows.Values
            .Where(row => row.Status == MembershipTable.ActiveStatus && row.ProxyPort > 0)
            .Select(UriOf),
    ];

    private static Uri UriOf(MemberRow row)
    {
        var silo = SiloAddress.FromParsableString(row.Silo);
        return SiloAddress.New(silo.Endpoint.Address, row.ProxyPort, silo.Generation).ToGatewayUri();
    }
}
