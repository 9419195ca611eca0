using OrleansGeo.Silo.Deploy;

namespace OrleansGeo.Tests.Deployment.Kubernetes;

/// <summary>Clusters of one, two and three regions that 'geo-silo deploy' wrote to a temporary folder.</summary>
public static class DeployedTrees
{
    /// <summary>A description of three regions, each with three zones.</summary>
    public const string Three = """
        image: registry.example/orleansgeo:0.1.0
        host: geo.example
        storage: 200Gi
        regions:
          - name: us-east1
            zones: [us-east1-a, us-east1-b, us-east1-c]
            pods: 10.1.0.0/16
            postgres: {host: pg.us-east1.example}
          - name: us-west1
            zones: [us-west1-a, us-west1-b, us-west1-c]
            pods: 10.2.0.0/16
            postgres: {host: pg.us-west1.example}
          - name: europe-west1
            zones: [europe-west1-a, europe-west1-b, europe-west1-c]
            pods: 10.3.0.0/16
            nodes: 2
            postgres: {host: pg.europe-west1.example}

        """;

    // The third region is for witnesses only. Its zone has the same name as zones of the others.
    private const string Two = """
        image: registry.example/orleansgeo@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
        host: geo.example
        regions:
          - {name: north, zones: ["1", "2"], pods: 10.1.0.0/16, postgres: {host: pg.north.example}, cpu: 4, memory: 16Gi}
          - {name: south, zones: ["1", "2"], pods: 10.2.0.0/16, postgres: {host: pg.south.example}, storageClass: fast}
          - {name: witness, zones: "1", pods: 10.3.0.0/16, postgres: {host: pg.witness.example, port: 6432}, storage: 20Gi}

        """;

    private const string One = """
        image: registry.example:5000/orleansgeo:0.1.0
        host: geo.example
        regions:
          - {name: home, zones: [home-a, home-b, home-c], pods: 10.1.0.0/16, postgres: {host: pg.example}}

        """;

    private static readonly Dictionary<string, string> s_descriptions = new(StringComparer.Ordinal)
    {
        ["one"] = One,
        ["two"] = Two,
        ["three"] = Three,
    };

    private static readonly Lazy<string> s_folder = new(Create);

    /// <summary>The names of the clusters.</summary>
    public static IReadOnlyCollection<string> Names => s_descriptions.Keys;

    /// <summary>Returns the folder of a cluster.</summary>
    public static string FolderOf(string name) => Path.Combine(s_folder.Value, name);

    /// <summary>Returns the number of zones in the region of an overlay.</summary>
    public static int ZonesOf(string name, string overlay) =>
        overlay.EndsWith("/witness", StringComparison.Ordinal) ? 1 : name == "two" ? 2 : 3;

    private static string Create()
    {
        var folder = Directory.CreateTempSubdirectory("geo-deployed-").FullName;
        AppDomain.CurrentDomain.ProcessExit += (_, _) => Directory.Delete(folder, recursive: true);
        foreach (var (name, description) in s_descriptions)
        {
            var file = Path.Combine(folder, $"{name}.yaml");
            File.WriteAllText(file, description);
            DeployCommand.Run(file, Path.Combine(folder, name), TextWriter.Null, TimeProvider.System);
        }

        return folder;
    }
}
