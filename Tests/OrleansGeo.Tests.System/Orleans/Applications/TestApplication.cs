using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Configuration;
using Orleans.Hosting;
using OrleansGeo.Grains;
using OrleansGeo.Requests;
using OrleansGeo.Rights;
using OrleansGeo.Sdk;
using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Orleans.Applications;

/// <summary>Silos and clients of one application, on a cluster in memory with three regions.</summary>
internal sealed class TestApplication(GeoTopology topology = GeoTopology.OneCluster, Action<ISiloBuilder>? configure = null)
    : IAsyncDisposable
{
    public const string East = "us-east1";
    public const string West = "us-west1";
    public const string Europe = "europe-west1";

    private readonly GeoMemoryCluster _geo = new("app", East, West, Europe);
    private readonly List<IHost> _hosts = [];

    public GeoClient Client => new(_geo.Store, new() { Timeout = Eventually.Limit });

    public GeoDatabase Database => Client.Database(_geo.Database);

    public GeoDatabase DatabaseIn(string region) =>
        new GeoClient(_geo.StoreIn(region), new() { Timeout = Eventually.Limit }).Database("app");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Raises the timeouts that a busy machine would exceed.</summary>
    public static void AllowStalls(IServiceCollection services) => services
        .PostConfigure<ClusterMembershipOptions>(static membership =>
            membership.ProbeTimeout = membership.MinProbeTimeout = membership.MaxProbeTimeout = TimeSpan.FromSeconds(15))
        .PostConfigure<GeoClientOptions>(static client => client.Timeout = Eventually.Limit);

    public Task<IHost> StartSiloAsync(string region, RightLevel right = RightLevel.Admin) => StartAsync(builder =>
        builder.UseOrleans(silo =>
        {
            silo.UseOrleansGeo(StoreIn(region, right), _geo.Database, region, topology)
                .ConfigureEndpoints(IPAddress.Loopback, FreePorts.Next(), FreePorts.Next())
                .Configure<ReminderOptions>(static reminders =>
                    reminders.MinimumReminderPeriod = reminders.RefreshReminderListPeriod = TimeSpan.FromSeconds(1));
            configure?.Invoke(silo);
        }));

    public Task<IHost> StartClientAsync(string region, RightLevel right = RightLevel.Read, Action<IClientBuilder>? add = null) =>
        StartAsync(builder => builder.UseOrleansClient(client =>
        {
            client.UseOrleansGeo(StoreIn(region, right), _geo.Database, region, topology);
            add?.Invoke(client);
        }));

    /// <summary>Stops a silo without deactivating its grains or handing anything over.</summary>
    public async Task KillAsync(IHost silo)
    {
        _hosts.Remove(silo);
        await Task.WhenAny(silo.StopAsync(new CancellationToken(canceled: true)));
        silo.Dispose();
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_hosts.ToList().Select(KillAsync));
        await _geo.DisposeAsync();
    }

    private LimitedStore StoreIn(string region, RightLevel right) => new(_geo.StoreIn(region), right);

    private async Task<IHost> StartAsync(Action<HostApplicationBuilder> add)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        add(builder);
        AllowStalls(builder.Services);
        await _geo.Started;
        _hosts.Add(builder.Build());
        await _hosts[^1].StartAsync(Cancellation);
        return _hosts[^1];
    }

    // The store as a key with one right for the database sees it.
    private sealed class LimitedStore(IGeoStore store, RightLevel right) : GuardedStore(store)
    {
        protected override RequestSource? Source => null;

        protected override IRequestLog? Log => null;

        protected override bool Has(StoreRight needed) => needed.Database == "app" && needed.Level <= right;

        protected override string Refuse(StoreRight needed) => $"the test does not grant {needed}";

        protected override TransactionBegin WithCaller(TransactionBegin begin) => begin;
    }
}

internal static class HostGrains
{
    public static TGrain Grain<TGrain>(this IHost host, string key)
        where TGrain : IGrainWithStringKey => host.Services.GetRequiredService<IGrainFactory>().GetGrain<TGrain>(key);
}
