using System.Diagnostics;
using System.Text.Json;
using OrleansGeo.Api.Access;
using OrleansGeo.Silo;
using OrleansGeo.Tests.Membership.Postgres;

namespace OrleansGeo.Tests.Orleans.Clustering;

/// <summary>geo-silo with the limits of its image: no library of Kerberos, and no home folder that it can write.</summary>
[Collection(PostgresServers.Name)]
public sealed class ContainerStartTests(PostgresFixture fixture) : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-container-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Start_prints_nothing_about_Kerberos_or_data_protection(int databases)
    {
        await PostgresDatabases.ForgetClustersAsync(fixture.Servers);
        var settings = SettingsOf(databases == 1 ? [fixture.Servers[0].ConnectionString] : PostgresDatabases.Clustering(fixture.Servers));
        var environment = await CreateEnvironmentAsync();
        var init = new ProcessStartInfo(
            GeoSiloProcess.Program, ["init", "--cluster-file", settings.ClusterFile!, "--seed", "n1=r1/r1-a"]);
        foreach (var (name, value) in environment.Append(new("GEO_CLUSTERING", string.Join('\n', settings.Clustering))))
        {
            init.Environment[name] = value;
        }

        using var prepared = new InitProcess(init);
        Assert.True(await prepared.EndAsync() == ExitCodes.Done, prepared.Output);
        using var silo = GeoSiloProcess.Start(settings, [], environment);
        await silo.ServesAsync();
        Assert.Contains("\"status\":401", await silo.ReasonNotReadyAsync(), StringComparison.Ordinal);
        await silo.StopAsync();

        Assert.Multiple(
            () => Assert.DoesNotContain("libgssapi", prepared.Output, StringComparison.Ordinal),
            () => Assert.DoesNotContain("DataProtection", silo.Output, StringComparison.Ordinal),
            () => Assert.All(silo.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries), static line => JsonElement.Parse(line)));
    }

    private SiloSettings SettingsOf(IReadOnlyList<string> clustering) => new()
    {
        Name = "n1",
        Region = "r1",
        Zone = "r1-a",
        Data = Path.Combine(_folder.FullName, "n1"),
        FirstStart = true,
        ClusterFile = Path.Combine(_folder.FullName, "cluster.json"),
        SiloPort = FreePorts.Next(),
        GatewayPort = FreePorts.Next(),
        HttpPort = FreePorts.Next(),
        Clustering = clustering,
    };

    // The loader finds the empty file first, and fails as if there were no library. No user can create a folder below a file.
    private async Task<Dictionary<string, string>> CreateEnvironmentAsync()
    {
        var (library, keys) = (Path.Combine(_folder.FullName, "libgssapi_krb5.so.2"), Path.Combine(_folder.FullName, "keys"));
        await File.WriteAllTextAsync(library, "", TestContext.Current.CancellationToken);
        Assert.True(Grant.TryParse("observe", out var grant));
        ApiKeyFile.Add(keys, ApiKey.New("observer", [grant]).Key);
        return new() { ["LD_LIBRARY_PATH"] = _folder.FullName, ["HOME"] = library, ["GEO_API_KEYS"] = keys, ["GEO_LOG_FORMAT"] = "json" };
    }

    private sealed class InitProcess(ProcessStartInfo start) : ProductProcess("init", start, TimeSpan.FromSeconds(90));
}
