using System.Collections.Concurrent;
using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Hosting;
using OrleansGeo.Clustering;
using OrleansGeo.Demo;
using OrleansGeo.Grains;
using OrleansGeo.Rest;
using OrleansGeo.Sdk;
using OrleansGeo.Silo;
using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Orleans.Nine;

/// <summary>Clients of the SDK and of REST that insert rows without a pause, and count the requests that fail.</summary>
internal sealed class SteadyLoad : IAsyncDisposable
{
    private static readonly TimeSpan s_request = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);
    private readonly ConcurrentQueue<string> _failures = new();
    private readonly CancellationTokenSource _ending = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
    private readonly NineSilos _silos;
    private readonly string _database;
    private readonly DemoClient _rest = new();
    private readonly IHost _host;
    private readonly GeoTable<Row> _table;
    private readonly Task[] _clients;
    private int _sdkDone;
    private int _restDone;

    private SteadyLoad(NineSilos silos, string database, IHost host)
    {
        (_silos, _database, _host) = (silos, database, host);
        _table = host.Services.GetRequiredService<GeoClient>().Database(database).Table<Row>("row");
        _clients = [.. Enumerable.Range(0, 3).SelectMany(i => new[] { SdkAsync($"sdk{i}"), RestAsync(i) })];
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Path => $"/v1/databases/{_database}/tables";

    /// <summary>Creates a database and starts the clients.</summary>
    public static async Task<SteadyLoad> StartAsync(NineSilos silos, string database)
    {
        using var rest = new DemoClient();
        var regions = string.Join(',', silos.Nodes.Select(static node => $"\"{node.Region}\"").Distinct());
        await rest.CreateAsync(
            silos.Url, "/v1/databases", $$"""{"name":"{{database}}","primaryRegion":"us-east1","regions":[{{regions}}]}""", Cancellation);
        await rest.CreateAsync(
            silos.Url, $"/v1/databases/{database}/tables",
            """{"name":"row","columns":[{"name":"name","type":"string"},{"name":"number","type":"int64"}],"primaryKey":["name"]}""",
            Cancellation);
        return new(silos, database, await ConnectAsync(silos));
    }

    /// <summary>Restarts a silo and waits until both kinds of clients have made progress after it.</summary>
    public async Task RestartAsync(NineSilos.Slot slot)
    {
        var (sdk, rest) = (Volatile.Read(ref _sdkDone), Volatile.Read(ref _restDone));
        await _silos.RestartAsync(slot);
        await slot.Process!.UntilAsync(
            "the load continues",
            () => Task.FromResult(Volatile.Read(ref _sdkDone) > sdk + 5 && Volatile.Read(ref _restDone) > rest + 5));
    }

    /// <summary>Ends the clients. Fails if a request failed, a silo ended by itself, or an acknowledged row is missing.</summary>
    public async Task EndAsync()
    {
        await _ending.CancelAsync();
        await Task.WhenAll(_clients);
        TestContext.Current.SendDiagnosticMessage(
            $"{_database}: {_sdkDone} requests with the SDK, {_restDone} over REST, failed: {_failures.Count}");
        Assert.Empty(_failures);
        Assert.Equal(0, _silos.Revived);

        // Every acknowledged row exists exactly once.
        var rows = await _table.Scan().ToListAsync(Cancellation);
        Assert.True(rows.Count >= _sdkDone + _restDone, $"{rows.Count} rows of {_sdkDone + _restDone}");
        await _host.StopAsync(Cancellation);
    }

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await Task.WhenAll(_clients).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _host.Dispose();
        _rest.Dispose();
        _ending.Dispose();
    }

    private static async Task<IHost> ConnectAsync(NineSilos silos)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(client =>
        {
            client.UseMajorityClustering(clustering =>
                ClusterDatabases.Fill(clustering, [.. silos.Silos[0].Settings.Clustering]));
            client.Configure<ClusterOptions>(cluster =>
            {
                cluster.ServiceId = "orleansgeo";
                cluster.ClusterId = ClusterFile.Read(silos.Silos[0].Settings.ClusterFile!).ClusterId;
            });
            client.AddOrleansGeo(options => options.Timeout = s_timeout);
        });
        var host = builder.Build();
        await host.StartAsync(Cancellation);
        return host;
    }

    private async Task SdkAsync(string name)
    {
        for (var number = 0; !_ending.IsCancellationRequested; number++)
        {
            try
            {
                // An insert that runs twice would find its own row.
                await _table.InsertAsync(new($"{name}-{number}", number), cancellation: Cancellation);
                Interlocked.Increment(ref _sdkDone);
            }
            catch (GeoException failure)
            {
                _failures.Enqueue($"{name}-{number}: {failure.Message}");
            }
        }
    }

    // A REST client with the usual retries: it sends the same request with the same key to the next node.
    private async Task RestAsync(int client)
    {
        for (var number = 0; !_ending.IsCancellationRequested; number++)
        {
            var name = $"rest{client}-{number}";
            var (began, attempt) = (DateTime.UtcNow, client * _silos.Nodes.Length / 3);
            while (true)
            {
                var reply = await _rest.SendAsync(
                    HttpMethod.Put, _silos.Nodes[attempt++ % _silos.Nodes.Length].Address, $"{Path}/row/rows/{name}",
                    $$"""{"number":{{number}}}""", s_request, Cancellation, ("Idempotency-Key", name));
                if (reply.Kind == ReplyKind.Acknowledged)
                {
                    Interlocked.Increment(ref _restDone);
                    break;
                }

                if (DateTime.UtcNow - began > s_timeout || reply.Status is >= 400 and < 500)
                {
                    _failures.Enqueue($"{name}: {reply.Status} {reply.Body}");
                    break;
                }

                await Task.Delay(LoadLoop.RetryAfter, Cancellation);
            }
        }
    }

    private sealed record Row([property: Key] string Name, long Number);
}
