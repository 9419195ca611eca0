using System.CommandLine;
using OrleansGeo.Grains;

namespace OrleansGeo.Silo.Deploy;

/// <summary>Writes everything that a cluster on Kubernetes needs: manifests, secrets, SQL and the commands to run.</summary>
internal static class DeployCommand
{
    private const string Secrets = "secrets";

    /// <summary>Creates the command with its options.</summary>
    public static Command Make()
    {
        var file = new Argument<string>("file") { Description = "the description of the cluster, in YAML" };
        var folder = new Option<string>("--out")
        {
            Description = "the folder to write to, outside of repositories. Existing secrets in it are kept",
            Required = true,
        };
        var helm = new Option<bool>("--helm") { Description = "also writes the values that move the cluster to the Helm chart" };
        var command = new Command("deploy", "writes manifests, secrets, SQL and the next steps for a cluster on Kubernetes")
        {
            file, folder, helm,
        };
        command.SetAction((parsed, _) => ExitCodes.OfAsync(() =>
        {
            var path = Path.GetFullPath(parsed.GetValue(folder)!);
            Run(parsed.GetValue(file)!, path, Console.Out, TimeProvider.System, parsed.GetValue(helm));
            return Task.CompletedTask;
        }));
        return command;
    }

    /// <summary>Runs the command.</summary>
    /// <exception cref="SiloRefusedException">The description is not valid, or the folder cannot be used.</exception>
    public static void Run(string file, string folder, TextWriter output, TimeProvider time, bool forChart = false)
    {
        var description = DescriptionReader.Read(file);
        var secretFolder = new SecretFolder(Path.Combine(folder, Secrets));
        secretFolder.CheckNotInRepository();
        var secrets = new ClusterSecrets(secretFolder, time);
        var isNew = secrets.Existing is null;
        CheckDatabases(description, folder, isNew);
        try
        {
            var cluster = secrets.Create(description);
            var files = new GeneratedFiles(folder);
            var tree = new ManifestTree(description, cluster, files);
            tree.AddFiles();
            files.Add(NextSteps.Path, NextSteps.Of(description, cluster, tree));
            secrets.AddFiles(description, files, Secrets);
            if (forChart)
            {
                files.Add("helm/cluster.yaml", ChartValues.ToYaml(ChartValues.Of(description, tree)));
                files.Add($"{Secrets}/helm.yaml", ChartValues.ToYaml(secrets.ChartValues(description)), isSecret: true);
            }

            var differences = files.Write(ManifestTree.Folder);
            Report(output, cluster, isNew, secretFolder.Created, differences);
            WarnOfMissingSeeds(output, description, cluster);
            secrets.Warnings.ForEach(output.WriteLine);
            output.WriteLine($"next: {Path.Combine(folder, NextSteps.Path)}");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new SiloRefusedException($"{folder} cannot be written: {failure.Message}");
        }
    }

    // The set of membership databases is fixed when their register is created.
    private static void CheckDatabases(ClusterDescription description, string folder, bool isNew)
    {
        var path = Path.Combine(folder, ManifestTree.DatabasesPath);
        if (isNew || !File.Exists(path))
        {
            return;
        }

        var before = File.ReadLines(path).Select(static line => ClusterDatabases.Named(line)?.Name ?? "").Order(StringComparer.Ordinal);
        var now = ManifestTree.DatabasesOf(description).Select(static line => ClusterDatabases.Named(line)?.Name ?? "");
        if (!before.SequenceEqual(now.Order(StringComparer.Ordinal)))
        {
            throw new SiloRefusedException(
                $"The membership databases of an existing cluster cannot change; they are those of {string.Join(", ", before)}. Add a "
                + $"region without postgres. If the cluster was never started, delete {folder} to begin again.");
        }
    }

    private static void Report(
        TextWriter output, ClusterFile cluster, bool isNew, List<string> secrets, IReadOnlyList<string> differences)
    {
        output.WriteLine($"{(isNew ? "created" : "kept")} cluster {cluster.ClusterId} with {cluster.Seeds.Length} first nodes");
        foreach (var secret in secrets.Where(_ => !isNew))
        {
            output.WriteLine($"created {Secrets}/{secret}");
        }

        foreach (var line in differences.Where(line => !isNew || !line.StartsWith("created", StringComparison.Ordinal)))
        {
            output.WriteLine(line);
        }

        if (!isNew && differences.Count == 0 && secrets.Count == 0)
        {
            output.WriteLine("nothing differs from the last run");
        }
    }

    private static void WarnOfMissingSeeds(TextWriter output, ClusterDescription description, ClusterFile cluster)
    {
        var described = description.Seeds.Select(static seed => seed.Split('=')[0]).ToHashSet(StringComparer.Ordinal);
        foreach (var seed in cluster.Seeds.Where(seed => !described.Contains(seed.Name)))
        {
            output.WriteLine(
                $"The zone {seed.Zone} is not described any more, but has the node {seed.Name}: decommission the node, then delete its "
                + "StatefulSet.");
        }
    }
}
