using OrleansGeo.Silo.Deploy;

namespace OrleansGeo.Tests.Deployment.Kubernetes;

/// <summary>The base of tests that run 'geo-silo deploy' in a folder of their own.</summary>
public abstract class DeployCommandFolder : IDisposable
{
    protected const string WithBackups = DeployedTrees.Three + """
            backups:
              - {name: eu, endpoint: "http://store.example:9000", bucket: rows-eu, secret: store}
        backups:
          - {name: main, endpoint: "https://s3.example", bucket: company, prefix: backups/geo, region: us-east-2}

        """;

    protected DirectoryInfo Folder { get; } = Directory.CreateTempSubdirectory("geo-deploy-");

    protected string Out => Path.Combine(Folder.FullName, "out");

    protected string Secrets => Path.Combine(Out, "secrets");

    public void Dispose()
    {
        Folder.Delete(recursive: true);
        GC.SuppressFinalize(this);
    }

    protected string Deploy(string description, bool forChart = false)
    {
        var file = Path.Combine(Folder.FullName, "cluster.yaml");
        File.WriteAllText(file, description);
        using var output = new StringWriter();
        DeployCommand.Run(file, Out, output, TimeProvider.System, forChart);
        return output.ToString();
    }

    protected Dictionary<string, string> Contents() =>
        Directory.GetFiles(Secrets, "*", SearchOption.AllDirectories).ToDictionary(static path => path, File.ReadAllText);
}
