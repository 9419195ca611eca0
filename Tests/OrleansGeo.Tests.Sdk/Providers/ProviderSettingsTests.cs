using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.GrainDirectory;
using Orleans.Hosting;
using Orleans.Messaging;
using Orleans.Runtime;
using Orleans.Streams;
using OrleansGeo.Client;
using OrleansGeo.GrainInterfaces;
using OrleansGeo.Sdk;
using OrleansGeo.Sdk.Providers;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>Connection strings and sections of the configuration. No host starts.</summary>
public sealed class ProviderSettingsTests
{
    private const string Valid = "Endpoints=http://127.0.0.1:1;Database=shop";

    [Fact]
    public void Connection_string_sets_endpoints_region_and_key()
    {
        var services = new ServiceCollection();
        services.AddOrleansGeoClient(" endpoints = http://127.0.0.1:1, https://127.0.0.1:2 ;REGION=eu;ApiKey=a=b==;");
        using var host = services.BuildServiceProvider();
        var nodes = host.GetRequiredService<IOptions<HttpGeoStoreOptions>>().Value;
        Assert.Equal([new("http://127.0.0.1:1"), new("https://127.0.0.1:2")], nodes.Endpoints);
        Assert.Equal(("eu", "a=b=="), (nodes.Region, nodes.ApiKey));
    }

    [Theory]
    [InlineData("my.app", "\"my.app\"")]
    [InlineData("\"my.app\"", "\"my.app\"")]
    [InlineData("\" Bob's; \"", " Bob's; ")]
    public void Connection_string_names_its_database_as_SQL_does(string written, string stored) =>
        Assert.Equal(stored, GeoConnectionString.Parse($"Database={written};Endpoints=http://127.0.0.1:1").Database);

    [Theory]
    [InlineData("", "Endpoints is missing")]
    [InlineData("Endpoints=http://127.0.0.1:1", "Database is missing")]
    [InlineData("Endpoints=secret:7100;Database=shop", "must be addresses")]
    [InlineData("Endpoints=http://127.0.0.1:1,;Database=shop", "must be addresses")]
    [InlineData(Valid + ";secret", "part 3 must begin with")]
    [InlineData(Valid + ";Password=secret", "part 3 must begin with")]
    [InlineData(Valid + ";database=secret", "Database is given twice")]
    [InlineData(Valid + ";Region=", "Region needs a value")]
    [InlineData(Valid + ";ApiKey='secret'", "without quotes")]
    public void Invalid_connection_string_is_refused_without_its_values(string text, string why)
    {
        var refused = Assert.Throws<ArgumentException>(() => Builder().UseOrleans(silo => silo.UseOrleansGeo(text)));
        Assert.Contains(why, refused.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Configuration_selects_each_provider_of_a_silo()
    {
        string[] sections = ["Clustering", "Reminders", "GrainDirectory:geo", "GrainStorage:Default", "Streaming:a", "Streaming:b"];
        var builder = Builder(
        [
            $"ConnectionStrings:geo={Valid}", "Orleans:GrainStorage:Default:Table=states", "Orleans:Streaming:a:Queues=2",
            "Orleans:Streaming:b:ChangesOf=orders",
            .. sections.SelectMany(static name => new[] { $"Orleans:{name}:ProviderType=OrleansGeo", $"Orleans:{name}:ServiceKey=geo" }),
        ]);
        using var host = builder.UseOrleans(static _ => { }).Build();
        Assert.IsType<GeoMembershipTable>(host.Services.GetService<IMembershipTable>());
        Assert.IsType<GeoReminderTable>(host.Services.GetService<IReminderTable>());
        Assert.IsType<GeoGrainDirectory>(host.Services.GetKeyedService<IGrainDirectory>("geo"));
        var storage = host.Services.GetRequiredService<IOptionsMonitor<GeoGrainStorageOptions>>().Get("Default");
        Assert.Equal(("shop", "states", true), (storage.Database, storage.Table, storage.CreateTable));
        Assert.Equal(2, host.Services.GetRequiredKeyedService<IQueueAdapterFactory>("a").GetStreamQueueMapper().GetAllQueues().Count());
        Assert.Equal("shop", host.Services.GetRequiredService<IOptionsMonitor<GeoTableChangeOptions>>().Get("b").Database);
    }

    [Fact]
    public void Configuration_selects_the_gateways_of_a_client()
    {
        using var host = Builder("Orleans:Clustering:ProviderType=OrleansGeo", $"Orleans:Clustering:ConnectionString={Valid}")
            .UseOrleansClient(static _ => { }).Build();
        Assert.IsType<GeoGatewayListProvider>(host.Services.GetService<IGatewayListProvider>());
    }

    [Theory]
    [InlineData("Tabel=x", "Orleans:Reminders:Tabel is unknown")]
    [InlineData("ServiceKey=geo", "ConnectionStrings:geo, which is missing")]
    [InlineData("ConnectionString=Endpoints=http://127.0.0.1:2", "other Endpoints")]
    public void Invalid_section_is_refused(string setting, string why)
    {
        var builder = Builder("Orleans:Reminders:ProviderType=OrleansGeo", $"Orleans:Reminders:{setting}");
        var refused = Assert.Throws<OrleansConfigurationException>(() => builder.UseOrleans(static silo => silo.UseOrleansGeo(Valid)));
        Assert.Contains(why, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Clustering_on_a_silo_with_a_node_is_refused()
    {
        using var host = Builder().UseOrleans(static silo => silo.UseOrleansGeo(Valid).Services.AddSingleton(new NodeOnSilo("eu"))).Build();
        var refused = Assert.Throws<OrleansConfigurationException>(host.Services.GetService<IMembershipTable>);
        Assert.Contains("UseMajorityClustering", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Cluster_for_each_region_needs_a_region() => Assert.Contains(
        "needs a Region",
        Assert.Throws<ArgumentException>(
            static () => Builder().UseOrleans(static silo => silo.UseOrleansGeo(Valid, GeoTopology.ClusterPerRegion))).Message,
        StringComparison.Ordinal);

    [Theory]
    [InlineData(typeof(IGrainWithIntegerKey), 0)]
    [InlineData(typeof(IGrainWithStringKey), 1)]
    public void Region_in_the_key_needs_a_string_key_and_cannot_follow(Type grain, int followAfter) =>
        Assert.Throws<OrleansConfigurationException>(
            () => new HomeRegionAttribute { InKey = true, FollowAfter = followAfter }.Populate(null!, grain, default, []));

    private static HostApplicationBuilder Builder(params string[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddCommandLine(settings);
        return builder;
    }
}
