using System.CommandLine;
using OrleansGeo.Grains;

namespace OrleansGeo.Silo;

/// <summary>Creates a new cluster: the cluster file for its seed nodes, and the membership in its databases.</summary>
internal static class InitCommand
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(5);

    /// <summary>Creates the command with its options.</summary>
    public static Command Make()
    {
        var file = new Option<string>("--cluster-file")
        {
            Description = "the file to create; it contains the cluster's secret",
            Required = true,
        };
        var id = new Option<string?>("--cluster-id") { Description = "id of the cluster; generated if not given" };
        var seeds = new Option<string[]>("--seed")
        {
            Description = "one of the cluster's first nodes, as NAME=REGION/ZONE or NAME=REGION/ZONE@HTTP-ADDRESS; "
                + "node ids follow the order; leave it out to prepare the databases of a cluster whose file exists",
        };
        var clustering = RunCommand.Databases();
        var storages = RunCommand.Storages();
        var wait = new Option<bool>("--wait")
        {
            Description = "if a database cannot be prepared, prints the reason and tries again until it can",
        };
        var command = new Command("init", "creates a new cluster: the cluster file for its seed nodes, and the membership in its databases")
        {
            file, id, seeds, clustering, storages, wait,
        };
        command.SetAction((parsed, _) => ExitCodes.OfAsync(() => RunAsync(
            parsed.GetValue(file)!,
            parsed.GetValue(id),
            parsed.GetValue(seeds) ?? [],
            parsed.GetValue(clustering) ?? [],
            parsed.GetValue(storages) ?? [],
            parsed.GetValue(wait))));
        return command;
    }

    private static async Task RunAsync(string path, string? id, string[] seeds, string[] clustering, string[] storages, bool wait)
    {
        SiloRefusedException.ThrowIfAny([.. ClusterDatabases.Wrong(clustering), .. GrainStorages.Wrong(storages)]);
        var cluster = seeds.Length > 0 ? New(path, id, seeds) : Existing(path, id, clustering.Length + storages.Length);
        if (seeds.Length > 0 && clustering.Length == 0)
        {
            FirstStartFolder.Create(path, cluster);
        }

        while (true)
        {
            try
            {
                await PrepareAsync(cluster, clustering, storages);
                return;
            }
            catch (SiloRefusedException refused) when (wait)
            {
                await Console.Error.WriteLineAsync($"{ExitCodes.LinesOf(refused).TrimEnd('.')}. Trying again.");
                await Task.Delay(s_pause);
            }
        }
    }

    // Can be repeated safely.
    private static async Task PrepareAsync(ClusterFile cluster, string[] clustering, string[] storages)
    {
        if (clustering.Length > 1)
        {
            await ClusterDatabases.FoundAsync(cluster.ClusterId, clustering);
            Console.WriteLine($"the membership of cluster {cluster.ClusterId} is in {clustering.Length} databases");
        }
        else if (clustering.Length == 1)
        {
            var isPrepared = await ClusterDatabases.PrepareOneAsync(clustering[0]);
            Console.WriteLine($"the membership of cluster {cluster.ClusterId} is in one database");
            if (!isPrepared)
            {
                await ClusterDatabases.CheckOneAsync(clustering[0]);
                Console.WriteLine("the database already has clustering statements of another script; they are used unchanged");
            }
        }

        if (clustering.Length > 0)
        {
            await ControlDatabases.WriteAsync(cluster, ClusterDatabases.All(clustering), isNew: true);
            Console.WriteLine("the databases also have the cluster file: a silo with --clustering needs no file");
        }

        if (storages.Length > 0)
        {
            foreach (var name in await GrainStorages.PrepareAsync(storages))
            {
                Console.WriteLine($"the grain storage {name} already has statements of another script; they are used unchanged");
            }

            Console.WriteLine($"prepared grain storages: {storages.Length}");
        }
    }

    private static ClusterFile New(string path, string? id, string[] seeds)
    {
        var cluster = ClusterFile.New(id, seeds.Select(Parse));
        if (cluster.Wrong() is { } wrong)
        {
            throw new SiloRefusedException($"The cluster cannot be created: {wrong}");
        }

        cluster.Write(path);
        var nodes = cluster.Seeds.Length == 1 ? "1 node" : $"{cluster.Seeds.Length} nodes";
        Console.WriteLine($"created cluster {cluster.ClusterId} with {nodes}; copy the file {path} to each node");
        return cluster;
    }

    private static ClusterFile Existing(string path, string? id, int databases)
    {
        if (databases == 0 || !File.Exists(path))
        {
            throw new SiloRefusedException("--seed is required for a new cluster.");
        }

        var cluster = ClusterFile.Read(path);
        if (id is not null && id != cluster.ClusterId)
        {
            throw new SiloRefusedException($"The cluster file {path} belongs to cluster {cluster.ClusterId}, not to {id}.");
        }

        return cluster;
    }

    /// <summary>Parses one value of --seed.</summary>
    public static SeedNode Parse(string text, int position)
    {
        var named = text.Split('=', 2);
        var placed = named.Length == 2 ? named[1].Split('@', 2) : [];
        var labels = placed.Length > 0 ? placed[0].Split('/') : [];
        if (labels.Length != 2)
        {
            throw new SiloRefusedException($"--seed {text} is not NAME=REGION/ZONE or NAME=REGION/ZONE@HTTP-ADDRESS.");
        }

        return new(position + 1, named[0], labels[0], labels[1], placed.Length == 2 ? placed[1] : null);
    }
}
