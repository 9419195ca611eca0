using System.Diagnostics;
using OrleansGeo.Tests.Orleans.Clustering;

namespace OrleansGeo.Tests.Api.Postgres;

/// <summary>A process of <c>geo-silo dev</c> with the heap of the smallest node that the chart allows.</summary>
public sealed class CappedNode : IAsyncLifetime
{
    private const long HeapBytes = 1L << 30;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-capped-");
    private Running _process = null!;

    public int SqlPort { get; } = FreePorts.Next();

    public int HttpPort { get; } = FreePorts.Next();

    public string Output => _process.Output;

    public async ValueTask InitializeAsync()
    {
        string[] arguments = ["dev", "--sql-port", $"{SqlPort}", "--http-port", $"{HttpPort}", "--gateway-port", "0"];
        _process = new(new(GeoSiloProcess.Program, arguments)
        {
            WorkingDirectory = _folder.FullName,
            Environment = { ["DOTNET_GCHeapHardLimit"] = $"{HeapBytes:x}" },
        });
        await _process.UntilAsync("it is ready", () => Task.FromResult(Output.Contains("Ctrl-C", StringComparison.Ordinal)));
        await using var first = await ConnectAsync("postgres");
        await RunAsync(first, "CREATE DATABASE shop");
        await using var client = await ConnectAsync();
        await RunAsync(client, "CREATE TABLE notes (id int PRIMARY KEY, body text); CREATE TABLE large (id int PRIMARY KEY, body text)");
        await RunAsync(client, "INSERT INTO notes VALUES (0, '')");
        await RunAsync(client, $"""
            CREATE TABLE watched (id int PRIMARY KEY, body text);
            CREATE FUNCTION wait() RETURNS trigger LANGUAGE plpgsql AS $$
                BEGIN PERFORM pg_advisory_xact_lock_shared({LimitLoads.Gate}); RETURN NULL; END $$;
            CREATE TRIGGER waits AFTER INSERT ON watched FOR EACH ROW EXECUTE FUNCTION wait()
            """);
        for (var id = 1; id <= 32; id++)
        {
            await RunAsync(client, $"INSERT INTO large VALUES ({id}, repeat('x', 4000000))");
        }
    }

    /// <summary>Sends a query that must succeed, and returns its answers.</summary>
    public static async Task<string> RunAsync(RawClient client, string sql)
    {
        var answers = await client.Query(sql).ReadAsync();
        var isDone = answers.Contains("ready", StringComparison.Ordinal) && !answers.Contains("ERROR", StringComparison.Ordinal);
        Assert.True(isDone, $"{sql}: {string.Join(' ', client.Error)}");
        return answers;
    }

    public async Task<RawClient> ConnectAsync(string database = "shop")
    {
        var client = await RawClient.OpenAsync(SqlPort);
        Assert.EndsWith("ready I", await client.Startup("user", "ann", "database", database).ReadAsync(), StringComparison.Ordinal);
        return client;
    }

    public async ValueTask DisposeAsync()
    {
        await _process.KillAsync();
        _process.Dispose();
        _folder.Delete(recursive: true);
    }

    private sealed class Running(ProcessStartInfo start) : ProductProcess("node", start, Eventually.Limit);
}
