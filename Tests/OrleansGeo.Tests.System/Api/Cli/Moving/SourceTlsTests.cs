using Npgsql;
using OrleansGeo.Cli;
using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Tests.Deployment.Certificates;

namespace OrleansGeo.Tests.Api.Cli.Moving;

/// <summary>The address of a source means what it means to psql.</summary>
public sealed class SourceTlsTests
{
    private const string Query = "SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()";
    private const string Refused = "refused";

    [Fact]
    public async Task Every_mode_accepts_the_servers_that_psql_accepts_and_uses_TLS_when_psql_does()
    {
        using TestAuthority right = new(), wrong = new();
        using var postgres = await StartAsync(right);
        string[] urls =
        [
            .. from user in (string[])["postgres", "secure", "plain"]
               from host in (string[])["localhost", "127.0.0.2"]
               from mode in (string[])["disable", "allow", "prefer", "require", "verify-ca", "verify-full"]
               from file in (string[])[right.Path, wrong.Path, right.Path + ".missing"]
               select $"postgres://{user}@{host}:{postgres.Port}/postgres?sslmode={mode}&sslrootcert={file}",
            .. from user in (string[])["postgres", "clear:a", "scram:a"]
               from mode in (string[])["disable", "require"]
               select $"postgres://{user}@localhost:{postgres.Port}/postgres?sslmode={mode}&channel_binding=require",
        ];

        var (expected, found) = (new List<string>(), new List<string>());
        foreach (var url in urls)
        {
            var psql = InstalledTool.Run("psql", ["-XAtw", "-c", Query, url], "addresses were not compared with it");
            expected.Add($"{url}: {(psql.Code == 0 ? psql.Output.Trim() : Refused)}");
            found.Add($"{url}: {await ConnectAsync(url)}");
        }

        Assert.Empty(found.Except(expected, StringComparer.Ordinal));
        Assert.All((string[])[": t", ": f", Refused], end => Assert.Contains(expected, one => one.EndsWith(end, StringComparison.Ordinal)));
    }

    private static async Task<PostgresServer> StartAsync(TestAuthority authority)
    {
        Assert.SkipWhen(PostgresServer.Missing is not null, PostgresServer.Missing ?? "");
        var postgres = PostgresServer.Start(new("127.0.0.1", "127.0.0.1,127.0.0.2", "127.0.0.1/32", []));
        await using (var connection = new NpgsqlConnection($"{postgres.ConnectionString};Pooling=false"))
        {
            await connection.OpenAsync(TestContext.Current.CancellationToken);
            await TestMove.QueryAsync(connection, "CREATE ROLE secure LOGIN; CREATE ROLE plain LOGIN");
            await TestMove.QueryAsync(connection, "CREATE ROLE clear LOGIN PASSWORD 'a'; CREATE ROLE scram LOGIN PASSWORD 'a'");
            await TestMove.QueryAsync(connection, "ALTER SYSTEM SET ssl = on");
        }

        postgres.Stop();
        var key = authority.IssueTo(new($"{postgres.Data}/server.crt", $"{postgres.Data}/server.key", authority.Path), "server").Key;
        Posix.Run(["chown", $"--reference={postgres.Data}", key]);
        Posix.Run(["chmod", "600", key]);
        await File.WriteAllLinesAsync(
            $"{postgres.Data}/pg_hba.conf",
            [
                "host all postgres all trust", "hostssl all secure all trust", "hostnossl all plain all trust",
                "host all clear all password", "host all scram all scram-sha-256",
            ],
            TestContext.Current.CancellationToken);
        postgres.Launch();
        return postgres;
    }

    private static async Task<string?> ConnectAsync(string url)
    {
        try
        {
            var source = await SourceDatabase.FindAsync(SourceAddress.Parse(url, static _ => null), TestContext.Current.CancellationToken);
            await using var connection = await source.OpenAsync(TestContext.Current.CancellationToken);
            return await connection.ValueAsync(Query);
        }
        catch (Exception failed) when (failed is NpgsqlException or CommandFailedException)
        {
            return Refused;
        }
    }
}
