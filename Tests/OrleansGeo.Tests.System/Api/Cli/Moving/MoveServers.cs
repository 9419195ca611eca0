using OrleansGeo.Demo;
using OrleansGeo.Silo;
using OrleansGeo.Tests.Orleans.Clustering;

namespace OrleansGeo.Tests.Api.Cli.Moving;

/// <summary>A PostgreSQL with logical replication, and a silo. Each starts when a test of the class first needs it.</summary>
public sealed class MoveServers : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-move-");
    private readonly int _sqlPort = FreePorts.Next();
    private readonly int _httpPort = FreePorts.Next();
    private PostgresServer? _postgres;
    private GeoSiloProcess? _silo;

    /// <summary>Starts a PostgreSQL whose users need their passwords, except postgres.</summary>
    public static PostgresServer StartPostgres(string? programs = null, string settings = "")
    {
        Assert.SkipWhen(PostgresServer.Missing is not null, PostgresServer.Missing ?? "");
        var server = PostgresServer.Start(new("127.0.0.1", "127.0.0.1", "127.0.0.1/32", [])
        {
            Programs = programs,
            Settings = $"-c wal_level=logical -c max_prepared_transactions=1 {settings}",
        });
        server.Stop();
        File.WriteAllText(
            Path.Combine(server.Data, "pg_hba.conf"), "host all,replication postgres all trust\nhost all all all scram-sha-256\n");
        server.Launch();
        return server;
    }

    /// <summary>Returns the folder with the programs of the newest PostgreSQL, or skips the test.</summary>
    public static string NewPrograms()
    {
        var programs = Environment.GetEnvironmentVariable("GEO_NEW_POSTGRES");
        Assert.SkipWhen(programs is null, "NOT TESTED: GEO_NEW_POSTGRES does not name the folder with the programs of PostgreSQL 18.");
        return programs;
    }

    /// <summary>Creates a source with some objects. Its target is the silo, unless a demo is given.</summary>
    internal async Task<TestMove> CreateAsync(
        string script, DemoHost? demo = null, PostgresServer? postgres = null, string database = "LOCALE 'C.utf8'")
    {
        postgres ??= _postgres ??= StartPostgres();
        if (demo is null && _silo is null)
        {
            var settings = DevCommand.Prepare(
                new() { HttpPort = _httpPort, GatewayPort = 0 }, _folder.CreateSubdirectory("data").FullName, null);
            _silo = GeoSiloProcess.Start(settings, [], new Dictionary<string, string> { ["GEO_SQL_PORT"] = $"{_sqlPort}" });
            await _silo.ReadyAsync();
        }

        var name = $"m{Guid.NewGuid():N}"[..12];
        var move = new TestMove(
            name, postgres.Port, demo?.Url ?? new($"http://127.0.0.1:{_httpPort}"), demo?.SqlAddress.Port ?? _sqlPort,
            _folder.CreateSubdirectory(name).FullName)
        {
            PgDump = postgres.PathOf("pg_dump"),
        };
        await move.CreateSourceAsync(script, database);
        return move;
    }

    /// <summary>Kills the silo. No further move can use it.</summary>
    public Task KillSiloAsync() => _silo!.KillAsync();

    public void Dispose()
    {
        _silo?.Dispose();
        _postgres?.Dispose();
        _folder.Delete(recursive: true);
    }
}
