using System.Diagnostics;
using Npgsql;
using OrleansGeo.Grains;
using OrleansGeo.Silo;
using YamlDotNet.RepresentationModel;

namespace OrleansGeo.Tests.Deployment.Kubernetes;

/// <summary>The command of the chart's PostgreSQL pod, as a process with the programs of this machine.</summary>
[Long]
public sealed class ChartDatabaseTests : IDisposable
{
    private readonly string _root =
        Directory.CreateDirectory(Path.Combine(PostgresServer.Temporary, $"geo-pg-{Guid.NewGuid():N}")).FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Database_keeps_its_data_takes_new_passwords_and_limits_clients()
    {
        Assert.SkipWhen(PostgresServer.Missing is not null, PostgresServer.Missing ?? "");
        var port = FreePorts.Next();
        var values = $$"""
            image: geo:1
            host: geo.example
            region: home
            regions: [{name: home, zones: [a], pods: 10.1.0.0/16, postgres: {host: 127.0.0.1, port: {{port}} } }]
            """;
        var secrets = Chart.CreateSecrets(values);
        var first = Chart.Render(values, secrets);
        var silos = Here(first.NodeSets()[0].Variable("GEO_CLUSTERING")!.Trim());
        await RunAsync(first, port, async () =>
        {
            await ClusterDatabases.PrepareOneAsync(silos);
            await ControlDatabases.WriteAsync(ClusterFile.Parse(first.FileOf("geo-cluster-file", "cluster.json"), ""), [new("", silos)]);
        });

        var changed = Chart.Render(values, secrets, """secrets: {passwords: {home: "a:b\\'c$(d)"}, clientPassword: other}""");
        await RunAsync(changed, port, async () =>
        {
            Assert.Null(await FailureAsync(silos, "SELECT * FROM geo_control"));
            var clients = $"{silos};Username=geo_clients;Password=other";
            Assert.Null(await FailureAsync(clients, "SELECT * FROM geo_silos, orleansquery"));
            Assert.Equal(PostgresErrorCodes.InsufficientPrivilege, await FailureAsync(clients, "SELECT * FROM geo_control"));
            Assert.Equal(PostgresErrorCodes.InsufficientPrivilege, await FailureAsync(clients, "DELETE FROM geo_silos"));
            Assert.Equal(PostgresErrorCodes.InvalidAuthorizationSpecification, await FailureAsync($"{clients};SSL Mode=Disable", "SELECT"));
        });
    }

    private static async Task<string?> FailureAsync(string connection, string statement)
    {
        await using var source = NpgsqlDataSource.Create(connection);
        await using var command = source.CreateCommand(statement);
        var failure = await Record.ExceptionAsync(() => command.ExecuteNonQueryAsync(TestContext.Current.CancellationToken));
        return failure is null ? null : Assert.IsType<PostgresException>(failure).SqlState;
    }

    private async Task RunAsync(IReadOnlyList<YamlNode> resources, int port, Func<Task> use)
    {
        foreach (var (folder, secret) in new[] { ("postgres", "postgres-tls"), ("passwords", "postgres"), ("databases", "databases") })
        {
            var path = Directory.CreateDirectory(Here($"/etc/geo/{folder}")).FullName;
            foreach (var file in resources.One("Secret", $"geo-{secret}").Map("data").Keys)
            {
                File.WriteAllText($"{path}/{file}", resources.FileOf($"geo-{secret}", file));
                Posix.Run(["chmod", "600", $"{path}/{file}"]);
            }
        }

        Directory.CreateDirectory(Here("/var/lib/geo"));
        using var pod = new Pod(CommandOf(resources.One("StatefulSet", "geo-postgres"), port));
        try
        {
            await pod.UntilAsync("it is ready", () => Task.FromResult(pod.Output.Contains("ready to accept connections")));
            await use();
        }
        finally
        {
            Posix.Signal(pod.Id, "TERM", mayFail: true);
            await pod.EndAsync();
        }

        Assert.Contains("received fast shutdown request", pod.Output);
    }

    private ProcessStartInfo CommandOf(YamlNode set, int port)
    {
        var command = set.Container().Items("command").Select(static word => word.ToString()).ToList();
        if (Environment.UserName == "root")
        {
            Posix.Run(["chown", "-R", "nobody", _root]);
            command.InsertRange(0, ["setpriv", "--reuid=nobody", "--clear-groups"]);
        }

        var start = new ProcessStartInfo(command[0], command[1..]) { WorkingDirectory = _root };
        foreach (var variable in set.Container().Items("env"))
        {
            start.Environment[variable.Text("name")!] = Here(variable.Text("value") ?? "127.0.0.1");
        }

        start.Environment["PGPORT"] = $"{port}";
        start.Environment["PATH"] += $":{Path.GetDirectoryName(PostgresServer.Binary("initdb"))}";
        return start;
    }

    private string Here(string text) => text.Replace("/etc/geo", $"{_root}/etc", StringComparison.Ordinal)
        .Replace("/var/lib/geo", $"{_root}/data", StringComparison.Ordinal);

    private sealed class Pod(ProcessStartInfo start) : ProductProcess("postgres", start, TimeSpan.FromMinutes(2));
}
