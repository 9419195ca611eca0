using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Messaging;
using OrleansGeo.GrainInterfaces;
using OrleansGeo.Tables.Gateways;

namespace OrleansGeo.Sdk.Gateways;

/// <summary>
/// Provides the gateways of the client's region, selected from those that the configured clustering lists.
/// <para>
/// <b>How the provider learns the regions.</b> Orleans' gateway lists contain no regions, and a client cannot read the membership in
/// another way. But the cluster knows them: a silo has the name of its node, the membership has the gateway of each silo, and the system
/// tables have the region of each node. So the client first connects to only one gateway, the first that responds, and asks it for the
/// regions before the client's start completes. It asks again when the gateway list changes, and once a minute while the region of a
/// gateway is unknown. Regions in the membership would save this request. But Orleans' own provider cannot store them, and a second copy
/// could become wrong. A client with limited rights cannot ask the cluster, and uses <see cref="GatewayRegions"/>.
/// </para>
/// <para>
/// <b>When Orleans uses the list.</b> Orleans requests the list at each check, and immediately when none of its gateways is left, which it
/// detects by broken connections. So clients leave a region immediately if its processes crash. If the region is cut off while connections
/// stay open, they leave it at the next check. Orleans closes connections to gateways that are no longer on the list. If a call waited for
/// a response on such a connection, the <see cref="Tables.GeoClient"/> retries it after the timeout of the attempt, and it is executed only
/// once.
/// </para>
/// <para><b>Without the clustering's database</b> the provider keeps the last list, and continues to check the gateways on it.</para>
/// </summary>
internal sealed partial class RegionGatewayListProvider(
    IGatewayListProvider listed,
    RegionGatewayOptions options,
    IServiceProvider services,
    TimeProvider time,
    ILogger<RegionGatewayListProvider> log) : IGatewayListProvider, ILifecycleParticipant<IClusterClientLifecycle>, IDisposable
{
    // Reads the clustering's list no more often than Orleans itself would.
    private static readonly TimeSpan s_listPeriod = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_learnTimeout = TimeSpan.FromSeconds(5);

    private readonly RegionGateways _regions = new(options, TcpGatewayProbe.AskAsync, time);
    private readonly GatewayRegions? _direct = ClientCertificate.IsLimited(services) ? new(services, time) : null;
    private readonly SemaphoreSlim _lock = new(1);
    private readonly CancellationTokenSource _stopped = new();
    private IReadOnlyList<Uri> _gateways = [];
    private long _listedAt;
    private GatewayChoice _choice = new([], null);
    private IReadOnlyList<Uri> _learnedFor = [];
    private long _learnedAt;
    private bool _isConnected;
    private Task _learning = Task.CompletedTask;

    public TimeSpan MaxStaleness => options.CheckPeriod;

    [Obsolete("Orleans no longer reads this: it refreshes the list of every provider")]
    public bool IsUpdatable => true;

    // Newer versions of Orleans also have these methods with a cancellation token. The old ones exist in all versions.
#pragma warning disable CS0618
    public Task InitializeGatewayListProvider() => listed.InitializeGatewayListProvider();

    private Task<IList<Uri>> AskListAsync() => listed.GetGateways();
#pragma warning restore CS0618

    public async Task<IList<Uri>> GetGateways()
    {
        await _lock.WaitAsync(_stopped.Token);
        try
        {
            await ListAsync();
            if (_direct is not null && !_isConnected)
            {
                // Such a client has no lifecycle of Orleans.
                _isConnected = true;
                await LearnAsync();
            }

            var choice = await _regions.ChooseAsync(_gateways);
            if (choice.Region != _choice.Region)
            {
                RegionChosen(log, choice.Gateways.Count, choice.Region ?? "any");
            }

            _choice = choice;
            if (_isConnected && _learning.IsCompleted)
            {
                _learning = LearnAsync();
            }

            return [.. choice.Gateways];
        }
        finally
        {
            _lock.Release();
        }
    }

    public void Participate(IClusterClientLifecycle lifecycle) => lifecycle.Subscribe(
        nameof(RegionGatewayListProvider),
        ServiceLifecycleStage.Active,
        async _ =>
        {
            _isConnected = true;
            await (_learning = LearnAsync());
        },
        async _ =>
        {
            _isConnected = false;
            await _stopped.CancelAsync();
            await _learning;
        });

    public void Dispose()
    {
        _stopped.Dispose();
        _lock.Dispose();
    }

    private async Task ListAsync()
    {
        // The silos of a region that does not answer may have new addresses.
        var isFirst = _choice.Region is { } region && (options.Regions.Count == 0 || region == options.Regions[0]);
        if (_gateways.Count > 0 && isFirst && time.GetElapsedTime(_listedAt) < s_listPeriod)
        {
            return;
        }

        try
        {
            _gateways = [.. await AskListAsync()];
            _listedAt = time.GetTimestamp();
        }
        catch (Exception failure) when (_gateways.Count > 0)
        {
            ListFailed(log, failure);
        }
    }

    private async Task LearnAsync()
    {
        var gateways = _gateways;
        var isNew = !gateways.ToHashSet().SetEquals(_learnedFor);

        // A gateway that returns may be in the client's region, and only the gateway itself tells that to a limited client.
        var isDue = _direct is not null || time.GetElapsedTime(_learnedAt) >= s_listPeriod;
        if (!isNew && !(isDue && _regions.Unknown(gateways).Any()))
        {
            return;
        }

        try
        {
            // Orleans waits for the list, but not for this.
            await Task.Yield();
            _regions.Learn(await (_direct?.AskAsync(gateways) ?? AskRegionsAsync()));
            (_learnedFor, _learnedAt) = (gateways, time.GetTimestamp());
            if (isNew && _regions.Unknown(gateways).ToList() is { Count: > 0 } unknown)
            {
                RegionsUnknown(log, string.Join(", ", unknown.Select(static gateway => gateway.Authority)));
            }
        }
        catch (Exception failure)
        {
            // The next check tries again.
            if (!_stopped.IsCancellationRequested)
            {
                RegionsNotLearned(log, failure);
            }
        }
    }

    private async Task<IReadOnlyDictionary<string, string>> AskRegionsAsync()
    {
        var grains = services.GetRequiredService<IGrainFactory>();
        var silos = await grains.GetGrain<IManagementGrain>(0).GetDetailedHosts(onlyActive: true)
            .WaitAsync(s_learnTimeout, time, _stopped.Token);
        var nodes = await new GrainGeoStore(grains).ListNodesAsync(new(s_learnTimeout), _stopped.Token)
            .WaitAsync(s_learnTimeout, time, _stopped.Token);
        if (!nodes.IsOk)
        {
            throw new OrleansException($"The nodes cannot be listed: {nodes.Error.Detail}");
        }

        var regions = nodes.Value.Items.ToDictionary(static node => node.Name, static node => node.Region, StringComparer.Ordinal);
        return silos
            .Where(silo => silo.ProxyPort > 0 && regions.ContainsKey(silo.SiloName))
            .GroupBy(static silo => new IPEndPoint(silo.SiloAddress.Endpoint.Address, silo.ProxyPort).ToString())
            .ToDictionary(static gateway => gateway.Key, gateway => regions[gateway.Last().SiloName], StringComparer.Ordinal);
    }

    [LoggerMessage(1, LogLevel.Information, "The client uses the {Count} gateways of region {Region}")]
    private static partial void RegionChosen(ILogger logger, int count, string region);

    [LoggerMessage(2, LogLevel.Warning, "The clustering did not return its gateways; the previous list is used")]
    private static partial void ListFailed(ILogger logger, Exception failure);

    [LoggerMessage(3, LogLevel.Warning, "The regions of the gateways could not be read from the cluster; the next check tries again")]
    private static partial void RegionsNotLearned(ILogger logger, Exception failure);

    [LoggerMessage(
        4, LogLevel.Warning, "These gateways belong to no known node, so they are used only if no other gateway answers: {Gateways}")]
    private static partial void RegionsUnknown(ILogger logger, string gateways);
}
