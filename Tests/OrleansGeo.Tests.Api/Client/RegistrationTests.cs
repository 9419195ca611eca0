using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using OrleansGeo.Client;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Api.Model;
using OrleansGeo.Tests.Api.Samples;

namespace OrleansGeo.Tests.Api.Client;

/// <summary>A client over HTTP in a program with dependency injection, and in one without.</summary>
public sealed class RegistrationTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Registered_client_calls_the_node_and_its_health_is_checked()
    {
        var model = new ModelGeoStore();
        await using var node = await LoopbackNode.StartAsync(model);
        using var host = Host(options =>
        {
            options.Endpoints.Add(new(node.Address));
            options.Region = "us-east1";
        });
        await host.StartAsync(Cancellation);
        var client = host.Services.GetRequiredService<GeoClient>();
        await client.EnsureDatabaseAsync(new("shop", "us-east1", ["us-east1"]), Cancellation);
        Assert.Equal("us-east1", model.LastOptions?.Region);
        Assert.Same(client.Store, host.Services.GetRequiredService<IGeoStore>());

        var checks = host.Services.GetRequiredService<HealthCheckService>();
        Assert.Equal(HealthStatus.Healthy, (await checks.CheckHealthAsync(Cancellation)).Entries["orleansgeo"].Status);
        await node.DisposeAsync();
        Assert.Equal(HealthStatus.Unhealthy, (await checks.CheckHealthAsync(Cancellation)).Entries["orleansgeo"].Status);
    }

    [Fact]
    public async Task Default_handler_that_repeats_requests_does_not_repeat_writes()
    {
        var model = new ModelGeoStore();
        await using var node = await LoopbackNode.StartAsync(model);
        var handler = new CountingHandler();
        var services = new ServiceCollection().WithoutTimeouts();
        services.AddOrleansGeoClient(options => options.Endpoints.Add(new(node.Address))).AddHttpMessageHandler(() => handler);
        services.ConfigureHttpClientDefaults(static http => http.AddHttpMessageHandler(static () => new RepeatingHandler()));
        await using var provider = services.BuildServiceProvider();
        var client = provider.GetRequiredService<GeoClient>();
        var table = await (await client.EnsureDatabaseAsync(new("shop", "us-east1", ["us-east1"]), Cancellation))
            .EnsureTableAsync<Stock>("stock", cancellation: Cancellation);
        await table.PutAsync(new("tea", 0), cancellation: Cancellation);
        var increment = new RowWrite(
            WriteKind.Increment, [Datum.FromString("tea")], [new("count", Datum.FromInt64(1))], Precondition.None);
        var before = handler.Count;
        Assert.True((await client.Store.WriteRowAsync(new("shop", "stock"), increment, RequestOptions.Default, Cancellation)).IsOk);
        Assert.Equal(1, (await table.GetAsync("tea", cancellation: Cancellation)).Value?.Count);
        Assert.True(handler.Count > before, "A handler that is added to this client must be used.");
    }

    [Fact]
    public void Registration_of_the_documentation_works()
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        RegisteredClient.Add(builder);
        using var host = builder.Build();
        Assert.NotNull(host.Services.GetRequiredService<GeoClient>());
    }

    [Fact]
    public async Task Host_does_not_start_with_invalid_options_and_names_all_errors()
    {
        using var host = Host(static options =>
        {
            options.Endpoints.Add(new("localhost:7100"));
            options.Endpoints.Add(new("http://localhost:7100"));
            options.Endpoints.Add(new("http://localhost:7100/"));
            options.Endpoints.Add(new("https://lb/eu"));
            options.Endpoints.Add(new("https://lb/eu/"));
            options.ApiKey = "two words";
        });
        var refused = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync(Cancellation));
        Assert.Equal(
            [
                "Endpoints[0] is 'localhost:7100'; an address begins with http:// or https://.",
                "Endpoints[2] is 'http://localhost:7100/', which is listed twice.",
                "Endpoints[4] is 'https://lb/eu/', which is listed twice.",
                "ApiKey must be the text that 'geo-silo key' printed, without spaces.",
            ],
            refused.Failures);
        using var empty = Host(static _ => { });
        refused = await Assert.ThrowsAsync<OptionsValidationException>(() => empty.StartAsync(Cancellation));
        Assert.Contains("Endpoints is empty", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Connect_refuses_an_invalid_address()
    {
        var refused = Assert.Throws<ArgumentException>(static () => GeoClient.Connect("localhost:7100"));
        Assert.Contains("an address begins with http://", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Program_of_the_documentation_works()
    {
        var model = new ModelGeoStore();
        await using var node = await LoopbackNode.StartAsync(model);
        var program = System.Reflection.Assembly.Load("OrleansGeo.Samples.Client").EntryPoint!;
        await Task.Run(() => program.Invoke(null, [new[] { node.Address }]), Cancellation);
        var tea = await model.ReadRowAsync(
            new("shop", "products"), [Datum.FromString("tea")], ReadBound.Strong, RequestOptions.Default, Cancellation);
        Assert.True(tea.IsOk, tea.Error?.Detail);
    }

    private static IHost Host(Action<HttpGeoStoreOptions> configure)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder.Services.WithoutTimeouts().AddOrleansGeoClient(configure);
        builder.Services.AddHealthChecks().AddOrleansGeo();
        return builder.Build();
    }

    private sealed record Stock(string Id, long Count);

    private sealed class CountingHandler : DelegatingHandler
    {
        private int _count;

        public int Count => _count;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Interlocked.Increment(ref _count);
            return base.SendAsync(request, cancellationToken);
        }
    }

    /// <summary>Sends each request twice, like a handler that repeats a request whose answer was lost.</summary>
    private sealed class RepeatingHandler : DelegatingHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            using var lost = await base.SendAsync(request, cancellationToken);
            return await base.SendAsync(request, cancellationToken);
        }
    }
}
