using System.CommandLine;
using OrleansGeo.Hosting;
using OrleansGeo.Ranges;
using OrleansGeo.Storage;

namespace OrleansGeo.Silo;

/// <summary>The commands that recover system data that lost its majority. They work on the data directory of a stopped node.</summary>
internal static class RecoveryCommands
{
    /// <summary>Creates the command that prints the report of a node.</summary>
    public static Command MakeReport() => OnStoppedNode(
        new("report", "prints the state of a stopped node's system data as one line, for 'geo-silo recover'"),
        static (_, storage, name) => Console.Out.WriteLineAsync(SystemRecovery.Report(storage, name)));

    /// <summary>Creates the command that makes a node part of the recovered cluster.</summary>
    public static Command MakeRecover()
    {
        var reports = new Option<string>("--reports")
        {
            Description = "file with the lines of 'geo-silo report' of all surviving nodes; - for standard input",
            Required = true,
        };
        var lost = new Option<string>("--lost")
        {
            Description = "names of all other nodes, separated by commas. They can never take part in the cluster again",
        };
        return OnStoppedNode(
            new("recover", "recovers system data that lost its majority; run it on each stopped surviving node") { reports, lost },
            async (parsed, storage, name) =>
            {
                var names = (parsed.GetValue(lost) ?? "").Split([',', ' '], StringSplitOptions.RemoveEmptyEntries);
                foreach (var line in await SystemRecovery.RecoverAsync(storage, name, await ReadAsync(parsed.GetValue(reports)!), names))
                {
                    Console.WriteLine(line);
                }
            });
    }

    private static Command OnStoppedNode(Command command, Func<ParseResult, IStorageEngine, string, Task> run)
    {
        var name = RunCommand.Text("--name", "name of the node");
        var data = RunCommand.Text("--data", "directory of the node's data");
        command.Add(name);
        command.Add(data);
        command.SetAction((parsed, _) => ExitCodes.OfAsync(async () =>
        {
            if (parsed.GetValue(name) is not { Length: > 0 } node || parsed.GetValue(data) is not { Length: > 0 } folder)
            {
                throw new SiloRefusedException("--name and --data are required, with the same values as for 'geo-silo run'.");
            }

            try
            {
                // Every RocksDB has this file. Opening another directory would create a store in it.
                if (!File.Exists(Path.Combine(folder, "CURRENT")))
                {
                    throw new SiloRefusedException($"The directory {folder} has no data of a node.");
                }

                using var storage = NodeStorage.Open(folder);
                await run(parsed, storage, node);
            }
            catch (RecoveryRefusedException refused)
            {
                throw new SiloRefusedException(refused.Message);
            }
            catch (Exception failure) when (
                EmbeddedData.IsRefusal(failure) || failure is StorageFailedException or IOException or UnauthorizedAccessException)
            {
                throw new SiloRefusedException($"The data directory {folder} cannot be used: {failure.Message}");
            }
        }));
        return command;
    }

    private static async Task<string> ReadAsync(string path)
    {
        try
        {
            if (path == "-")
            {
                return await Console.In.ReadToEndAsync();
            }

            return await File.ReadAllTextAsync(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new SiloRefusedException($"--reports {path} cannot be read: {failure.Message}");
        }
    }
}
