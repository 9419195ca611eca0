using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Api;
using OrleansGeo.Api.Postgres;
using OrleansGeo.Requests;
using OrleansGeo.Security;
using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Api.Postgres;

/// <summary>A cluster in virtual time with the database shop.</summary>
public sealed class ShopCluster : IAsyncLifetime
{
    private int _tables;

    public VirtualCluster Cluster { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Cluster = await VirtualCluster.StartAsync(VirtualCluster.OneRegion);
        var created = await Cluster.StoreOf(1).CreateDatabaseAsync(new("shop", "us-east1", ["us-east1"]), RequestOptions.Default, default);
        Assert.Null(created.Error);
    }

    /// <summary>Creates a table with the key id and the text name, and returns its name.</summary>
    public async Task<string> NewTableAsync()
    {
        var table = $"t{Interlocked.Increment(ref _tables)}";
        var created = await Cluster.StoreOf(1).ExecuteSqlAsync(
            "shop", new($"CREATE TABLE {table} (id int PRIMARY KEY, name text)", []), ReadBound.Strong, new(TimeSpan.FromMinutes(1)),
            default);
        Assert.Null(created.Error);
        return table;
    }

    public ValueTask DisposeAsync()
    {
        Cluster.Dispose();
        return default;
    }
}

/// <summary>A SQL port on loopback. It records the requests to its store, and a test can answer them itself.</summary>
internal sealed class PostgresHost(IGeoStore store) : IForwardingStore, IAsyncDisposable
{
    private ListenOptions _listen = null!;

    public WebApplication App { get; private set; } = null!;

    public int Port => _listen.IPEndPoint!.Port;

    public ConcurrentQueue<(object Request, RequestOptions Options)> Requests { get; } = [];

    /// <summary>Runs before each request. An error that it returns replaces the answer of the store.</summary>
    public Func<object, CancellationToken, Task<GeoError?>>? Intercept { get; set; }

    /// <summary>The token of the last batch.</summary>
    public CancellationToken LastCancellation { get; private set; }

    /// <summary>Returns an interception that answers a command only when it is cancelled.</summary>
    public static Func<object, CancellationToken, Task<GeoError?>> HoldUntilCancelled(string text) => async (request, cancellation) =>
    {
        if (!HasText(request, text))
        {
            return null;
        }

        await Task.Delay(Timeout.Infinite, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return new(GeoErrorKind.DeadlineExceeded, "cancelled", "cancelled");
    };

    public static async Task<PostgresHost> StartAsync(
        ShopCluster shop, Action<IServiceCollection>? services = null, CertificateFiles? tls = null, int node = 1)
    {
        var host = new PostgresHost(shop.Cluster.StoreOf(node));
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.Services.AddSingleton<IGeoStore>(host).AddLogging().AddGeoApi();
        services?.Invoke(builder.Services);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(
            IPAddress.Loopback, 0,
            listen => host._listen = tls is null ? listen.UseGeoPostgres() : listen.UseGeoPostgres(tls.Certificate, tls.Key)));
        host.App = builder.Build();
        await host.App.StartAsync();
        return host;
    }

    /// <summary>Opens a session without TLS, and forgets the requests so far.</summary>
    public async Task<RawClient> ConnectAsync()
    {
        var client = await RawClient.OpenAsync(Port);
        Assert.EndsWith("ready I", await client.Startup("user", "ann", "database", "shop").ReadAsync(), StringComparison.Ordinal);
        Requests.Clear();
        return client;
    }

    public Task UntilSentAsync(string text) =>
        Eventually.HoldsAsync($"{text} is sent", () => Requests.Any(one => HasText(one.Request, text)));

    public ValueTask DisposeAsync() => App.DisposeAsync();

    async Task<GeoResult<T>> IForwardingStore.AskAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
    {
        LastCancellation = request is ExecuteSqlBatch ? cancellation : LastCancellation;
        Requests.Enqueue((request, options));
        return Intercept is { } intercept && await intercept(request, cancellation) is { } error
            ? new(null, error, ResponseMeta.Local())
            : await request.CallAsync(store, options, cancellation);
    }

    private static bool HasText(object request, string text) =>
        request is ExecuteSqlBatch { Batch.Commands: [var only] } && only.Text == text;
}
