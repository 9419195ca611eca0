using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Providers;
using OrleansGeo.Benchmarks.Application;
using OrleansGeo.Sdk;

// One silo, which './geo bench orleans' starts and controls over HTTP. All providers have their default options.
const string Invariant = "Npgsql";

var settings = JsonSerializer.Deserialize<ApplicationSettings>(args[0])!;
var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
builder.Logging.ClearProviders().AddSimpleConsole(static log => log.SingleLine = true).SetMinimumLevel(LogLevel.Warning);
builder.WebHost.ConfigureKestrel(server => server.Listen(IPAddress.Loopback, settings.HttpPort));
builder.Services.AddSingleton<Arrivals>().AddSingleton<Callers>();
builder.UseOrleans(silo =>
{
    // The benchmark kills its silos. In a new cluster, the next silo does not wait for them.
    silo.Configure<ClusterOptions>(cluster => (cluster.ClusterId, cluster.ServiceId) = (Guid.NewGuid().ToString("N"), settings.Service))
        .ConfigureEndpoints(IPAddress.Loopback, settings.SiloPort, gatewayPort: 0);
    if (settings.UsesAdoNet)
    {
        UseAdoNet(silo, settings.Connection);
    }
    else
    {
        silo.UseOrleansGeo(settings.Connection).AddGeoStreams(ConsumerGrain.Streams);
    }
});

await using var app = builder.Build();
app.MapPost("/calls", static (Calls calls, Callers callers) => callers.RunAsync(calls));
app.MapGet("/outcome", static (Arrivals arrivals) => arrivals.Outcome);
app.MapGet("/ready", static (IHostApplicationLifetime host) => host.ApplicationStarted.IsCancellationRequested);
await app.RunAsync();

static void UseAdoNet(ISiloBuilder silo, string connection) => silo
    .UseAdoNetClustering(options => (options.Invariant, options.ConnectionString) = (Invariant, connection))
    .UseAdoNetReminderService(options => (options.Invariant, options.ConnectionString) = (Invariant, connection))
    .AddAdoNetGrainStorageAsDefault(options => (options.Invariant, options.ConnectionString) = (Invariant, connection))
    .AddAdoNetGrainStorage(
        ProviderConstants.DEFAULT_PUBSUB_PROVIDER_NAME, options => (options.Invariant, options.ConnectionString) = (Invariant, connection))
    .AddAdoNetStreams(
        ConsumerGrain.Streams, (AdoNetStreamOptions options) => (options.Invariant, options.ConnectionString) = (Invariant, connection));
