using System.Text;

namespace OrleansGeo.Tests.Deployment.Lab;

/// <summary>The operator of the cluster, who has one file of values, helm and kubectl.</summary>
internal sealed class LabUser(string kubeconfig, string folder, string network, LabLog log)
{
    private int _commands;

    /// <summary>The regions with their zones. These are the fewest with which tables can have both survival goals.</summary>
    public static IReadOnlyList<(string Name, string[] Zones)> Regions { get; } =
    [
        ("us-east1", ["us-east1-a", "us-east1-b", "us-east1-c"]), ("us-west1", ["us-west1-a", "us-west1-b"]),
        ("europe-west1", ["europe-west1-a"]),
    ];

    /// <summary>The value <c>image</c>.</summary>
    public string Image { get; set; } = "registry.example/orleansgeo:1";

    /// <summary>The value <c>nodes</c> of the last region.</summary>
    public int NodesOfLastRegion { get; set; } = 1;

    private static string Chart => SourceTree.PathOf("infra/helm");

    private string Values => Path.Combine(folder, "cluster.yaml");

    private string Secrets => Path.Combine(folder, "secrets.yaml");

    /// <summary>Creates the secrets, and installs each region.</summary>
    public async Task InstallAsync()
    {
        WriteValues();
        await File.WriteAllTextAsync(Secrets, await RunAsync("helm", "template", Chart, "-f", Values, "--set", "createSecrets=true"));
        await RunAsync("helm", "lint", "--strict", Chart, "-f", Values, "-f", Secrets, "--set", $"region={Regions[0].Name}");
        foreach (var (region, _) in Regions)
        {
            await HelmAsync("install", region, "--create-namespace");
        }
    }

    /// <summary>Applies the values to a region.</summary>
    public Task UpgradeAsync(string region)
    {
        WriteValues();
        return HelmAsync("upgrade", region);
    }

    public Task<string> KubectlAsync(string region, params string[] arguments) =>
        RunAsync("kubectl", ["--context", region, "-n", "geo", .. arguments]);

    /// <summary>Returns a file of a Secret of the first region.</summary>
    public async Task<string> ReadSecretAsync(string secret, string file) => Encoding.UTF8.GetString(Convert.FromBase64String(
        await KubectlAsync(Regions[0].Name, "get", "secret", secret, "-o", $"jsonpath={{.data.{file.Replace(".", "\\.")}}}")));

    private Task<string> HelmAsync(string command, string region, params string[] more) => RunAsync(
        "helm",
        [
            command, "geo", Chart, "--kube-context", region, "-n", "geo", "-f", Values, "-f", Secrets, "--set", $"region={region}",
            "--timeout", "15m", .. more,
        ]);

    // PostgreSQL needs a user that this machine knows. A lost node is forgotten after a minute, instead of five.
    private void WriteValues() => File.WriteAllText(Values, $$"""
        image: {{Image}}
        host: {{LabClient.Host}}
        memory: 2Gi
        env: {GEO_TIME_UNTIL_DEAD_SECONDS: "60"}
        postgres: {runAsUser: 65534}
        regions:
        {{string.Join('\n', Regions.Select(RegionValues))}}
        """);

    private string RegionValues((string Name, string[] Zones) region, int index) => $$"""
          - name: {{region.Name}}
            zones: [{{string.Join(", ", region.Zones)}}]
            nodes: {{(index == Regions.Count - 1 ? NodesOfLastRegion : 1)}}
            pods: {{network}}.{{index}}.0/24
            postgres: {host: {{network}}.{{index}}.250}
        """;

    private async Task<string> RunAsync(string program, params string[] arguments)
    {
        log.Note($"$ {program} {string.Join(' ', arguments)}");
        var start = LabPrograms.Command(program, arguments);
        (start.Environment["KUBECONFIG"], start.Environment["HOME"]) = (kubeconfig, folder);
        var output = Path.Combine(folder, $"{Interlocked.Increment(ref _commands)}.out");
        using var process = new LoggedProcess(start, output);
        await process.EndAsync(TestContext.Current.CancellationToken);
        var text = await File.ReadAllTextAsync(output);
        Assert.True(process.ExitCode == 0, $"{program} {string.Join(' ', arguments)} failed:\n{text}\n{log.Recent}");
        return text;
    }
}
