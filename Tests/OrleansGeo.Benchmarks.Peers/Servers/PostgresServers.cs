using Npgsql;
using OrleansGeo.Testing;

namespace OrleansGeo.Benchmarks.Peers.Servers;

/// <summary>A PostgreSQL with two standbys. A commit waits until one of them has synced it.</summary>
internal sealed class PostgresServers : PeerServers
{
    // The first two are PostgreSQL's defaults, with room for the connections of the standbys.
    private const string Settings =
        "-c shared_buffers=128MB -c max_connections=120 -c synchronous_commit=on -c \"synchronous_standby_names=ANY 1 (s1, s2)\"";

    private readonly List<PostgresServer> _servers = [];

    public override ImmutableArray<int> Processes => [.. _servers.Select(static server => server.Id)];

    public override string SqlConnection => _servers[0].ConnectionString;

    public override ImmutableArray<string> AddressesOf(PeerInterface one) => [SqlConnection];

    public override void Dispose() => _servers.ForEach(static server => server.Dispose());

    protected override async Task StartAsync(string folder, CancellationToken cancellation)
    {
        if (PostgresServer.Missing is { } missing)
        {
            throw new BenchFailedException(missing);
        }

        var place = new PostgresPlace("127.0.0.1", "127.0.0.1", "127.0.0.1/32", []) { Folder = folder, Settings = Settings };
        try
        {
            _servers.Add(PostgresServer.Start(place));
            _servers.Add(_servers[0].StartStandby("s1"));
            _servers.Add(_servers[0].StartStandby("s2"));
        }
        catch (InvalidOperationException failure)
        {
            throw new BenchFailedException(
                "PostgreSQL did not start. Its user must be able to reach the folder. --dir /var/tmp/geo is one that all users can reach.\n"
                + failure.Message);
        }

        await using var source = NpgsqlDataSource.Create(_servers[0].ConnectionString);
        Version = (string)(await ReadAsync(source, "SHOW server_version", cancellation))!;
        while (await ReadAsync(source, "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'", cancellation) is not 2L)
        {
            await Task.Delay(50, cancellation);
        }

        await ReadAsync(source, "CREATE TABLE kv (k bigint PRIMARY KEY, v bytea NOT NULL, n bigint)", cancellation);
    }

    private static async Task<object?> ReadAsync(NpgsqlDataSource source, string sql, CancellationToken cancellation)
    {
        await using var command = source.CreateCommand(sql);
        return await command.ExecuteScalarAsync(cancellation);
    }
}
