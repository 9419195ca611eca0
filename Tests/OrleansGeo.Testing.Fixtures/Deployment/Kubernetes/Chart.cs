using YamlDotNet.RepresentationModel;

namespace OrleansGeo.Tests.Deployment.Kubernetes;

/// <summary>The chart in <c>infra/helm</c>, rendered by helm. Tests are skipped if helm is not installed.</summary>
public static class Chart
{
    /// <summary>The values of three regions, each with three zones.</summary>
    public const string Three = """
        image: registry.example/orleansgeo:0.1.0
        host: geo.example
        regions:
          - name: us-east1
            zones: [us-east1-a, us-east1-b, us-east1-c]
            pods: 10.1.0.0/16
            postgres: {host: 10.0.1.5}
          - name: us-west1
            zones: [us-west1-a, us-west1-b, us-west1-c]
            pods: 10.2.0.0/16
            postgres: {host: pg.us-west1.example, external: true}
          - name: europe-west1
            zones: [europe-west1-a, europe-west1-b, europe-west1-c]
            pods: 10.3.0.0/16
            postgres: {host: 10.0.3.5}

        """;

    private static readonly Lazy<string> s_secrets = new(static () => CreateSecrets(Three));

    /// <summary>The secrets of <see cref="Three"/>, as values.</summary>
    public static string Secrets => s_secrets.Value;

    /// <summary>Returns new secrets for a cluster, as values.</summary>
    public static string CreateSecrets(string values) => OutputOf(Helm("template", values, "createSecrets: true"));

    /// <summary>Renders a region of <see cref="Three"/>, with further values.</summary>
    public static IReadOnlyList<YamlNode> Region(string region, string values = "") => Render(Three, Secrets, $"region: {region}", values);

    /// <summary>Renders the chart with the texts of several files of values.</summary>
    public static IReadOnlyList<YamlNode> Render(params string[] values) => Manifests.Parse(OutputOf(Helm("template", values)));

    /// <summary>Runs a command of helm on the chart, with the texts of several files of values.</summary>
    public static (int Code, string Output, string Errors) Helm(string command, params string[] values)
    {
        var files = Array.ConvertAll(values, static _ => Path.GetTempFileName());
        try
        {
            foreach (var (file, text) in files.Zip(values))
            {
                File.WriteAllText(file, text);
            }

            return InstalledTool.Run(
                "helm", [.. command.Split(' '), SourceTree.PathOf("infra/helm"), "-n", "geo", .. files.Select(static file => $"-f={file}")],
                "the chart was not rendered or looked at");
        }
        finally
        {
            Array.ForEach(files, File.Delete);
        }
    }

    private static string OutputOf((int Code, string Output, string Errors) run)
    {
        Assert.True(run.Code == 0, run.Errors);
        return run.Output;
    }
}
