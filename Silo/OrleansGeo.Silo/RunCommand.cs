using System.CommandLine;

namespace OrleansGeo.Silo;

/// <summary>The command that runs a node until a signal stops it. The default of each option is its environment variable.</summary>
internal static class RunCommand
{
    /// <summary>Creates the command with its options.</summary>
    /// <param name="run">Receives the parsed settings. Runs the process by default; tests pass their own function.</param>
    public static Command Make(Func<SiloSettings, Task<int>>? run = null)
    {
        var defaults = new SiloSettings();
        var name = Text("--name", "stable name of the node");
        var region = Text("--region", "region label");
        var zone = Text("--zone", "zone label");
        var data = Text("--data", "directory of the node's data");
        var first = new Option<bool>("--first-start")
        {
            Description = "allows a seed node to start with an empty data directory. The other seeds refuse one that lost its data",
        };
        var join = Join();
        var advertised = Text("--advertise-http", "for a node that joins: address of its REST interface for others, as http://HOST:PORT");
        var file = Text("--cluster-file", "the file that 'geo-silo init' created; by default read from the databases of --clustering");
        var address = Text("--address", "address for other silos", defaults.Address);
        var siloPort = Number("--silo-port", "port for other silos", defaults.SiloPort);
        var gatewayPort = Number("--gateway-port", "port for Orleans clients; 0 for none", defaults.GatewayPort);
        var httpAddress = Text("--http-address", "address of the REST interface", defaults.HttpAddress);
        var httpPort = Number("--http-port", "port of the REST interface", defaults.HttpPort);
        var drain = Number(
            "--drain-seconds", "seconds for which a stopping node still answers, so that load balancers notice that it is not ready", 0);
        var (keep, dead, space, dashboard) = (KeepVersions(defaults), TimeUntilDead(defaults), FreeDisk(defaults), Dashboard());
        var logFormat = Text("--log-format", $"{SiloLogging.Text} for people, {SiloLogging.Json} for collectors", defaults.LogFormat);
        var logLevel = Text("--log-level", $"lowest level that is logged: {string.Join(", ", SiloLogging.Levels.Keys)}", defaults.LogLevel);
        var (audit, slow, memory, merge) = (AuditLog(), SlowRequests(defaults), Memory(), MergeAfter(defaults));
        var (clustering, storage, service, backups) = (Databases(), Storages(), ServiceId(defaults), BackupLocations());
        var primary = Number(
            "--primary-silo-port", "on one machine without PostgreSQL: the silo port of the silo that stores the membership", null);
        var (security, noStreams) = (new SecurityOptions(), NoStreams());
        var command = new Command("run", "runs a node in the foreground")
        {
            name, region, zone, data, first, join, advertised, file, address, siloPort, gatewayPort, httpAddress, httpPort, drain,
            keep, dead, merge, space, memory, logFormat, logLevel, audit, slow, dashboard, clustering, storage, service, primary, backups,
            noStreams,
        };
        security.AddTo(command);
        command.SetAction((parsed, _) => (run ?? SiloProcess.RunAsync)(new()
        {
            Name = parsed.GetValue(name),
            Region = parsed.GetValue(region),
            Zone = parsed.GetValue(zone),
            Data = parsed.GetValue(data),
            FirstStart = parsed.GetValue(first),
            Join = parsed.GetValue(join),
            AdvertiseHttp = parsed.GetValue(advertised),
            ClusterFile = parsed.GetValue(file),
            Address = parsed.GetValue(address)!,
            SiloPort = parsed.GetValue(siloPort)!.Value,
            GatewayPort = parsed.GetValue(gatewayPort)!.Value,
            HttpAddress = parsed.GetValue(httpAddress)!,
            HttpPort = parsed.GetValue(httpPort)!.Value,
            DrainSeconds = parsed.GetValue(drain)!.Value,
            NoStreams = parsed.GetValue(noStreams),
            KeepVersionsHours = parsed.GetValue(keep)!.Value,
            TimeUntilDeadSeconds = parsed.GetValue(dead)!.Value,
            MergeAfterSeconds = parsed.GetValue(merge)!.Value,
            MinFreeDiskMb = parsed.GetValue(space)!.Value,
            MemoryMb = parsed.GetValue(memory),
            LogFormat = parsed.GetValue(logFormat)!,
            LogLevel = parsed.GetValue(logLevel)!,
            AuditLog = parsed.GetValue(audit),
            SlowRequestMs = parsed.GetValue(slow)!.Value,
            Dashboard = parsed.GetValue(dashboard),
            Clustering = parsed.GetValue(clustering) ?? [],
            GrainStorage = parsed.GetValue(storage) ?? [],
            BackupLocation = parsed.GetValue(backups) ?? [],
            ServiceId = parsed.GetValue(service)!,
            PrimarySiloPort = parsed.GetValue(primary),
            Security = security.Read(parsed),
        }));
        return command;
    }

    private static Option<bool> Join() => new("--join")
    {
        Description = "for a node that is not in the cluster file: if its data directory is empty, it asks the running cluster to join",
    };

    private static Option<int?> KeepVersions(SiloSettings defaults) => Number(
        "--keep-versions-hours",
        "how many hours old versions of rows are kept and can be read; must be the same on all nodes",
        defaults.KeepVersionsHours);

    private static Option<int?> TimeUntilDead(SiloSettings defaults) => Number(
        "--time-until-dead-seconds",
        "seconds without contact before a node's replicas are rebuilt elsewhere; must be the same on all nodes",
        defaults.TimeUntilDeadSeconds);

    private static Option<int?> MergeAfter(SiloSettings defaults) => Number(
        "--merge-after-seconds",
        "seconds with few requests after which a small range is merged with its neighbour; 0 for never. All nodes must know this option",
        defaults.MergeAfterSeconds);

    private static Option<int?> FreeDisk(SiloSettings defaults) => Number(
        "--min-free-disk-mb",
        "free disk space in MiB below which the node leads no range and accepts no new data; at most 1/8 of the disk, 0 for no limit",
        defaults.MinFreeDiskMb);

    private static Option<string?> AuditLog() => Text(
        "--audit-log",
        "file for the audit log: changes of schemas, placement, nodes, API keys and operations, as JSON; by default they are in the log");

    private static Option<int?> SlowRequests(SiloSettings defaults) => Number(
        "--slow-request-ms", "duration in milliseconds from which a request is logged as slow; 0 to log none", defaults.SlowRequestMs);

    private static Option<int?> Memory() => Number(
        "--memory-mb",
        "memory in MiB that the process may use, such as the limit of its container; the cache for data grows with it",
        null);

    private static Option<string?> ServiceId(SiloSettings defaults) => Text(
        "--service-id",
        "Orleans' service id, under which grain storages store their states; must be the same on all silos and clients",
        defaults.ServiceId);

    private static Option<bool> NoStreams() =>
        new("--no-streams") { Description = "sends all messages between this node and others through Orleans, which is slower" };

    private static Option<bool> Dashboard() => Switch(
        "--dashboard", $"serves the Orleans dashboard at {SiloDashboard.Path} of the REST interface; use it on all nodes or on none");

    /// <summary>Creates the option for the membership databases. Its environment variable has one database per line.</summary>
    internal static Option<string[]> Databases() => Lines(
        "--clustering",
        "the PostgreSQL of the membership: the connection string of one, or at least three that store it by majority, each as "
            + ClusterDatabases.Form);

    /// <summary>Creates the option for grain storages. Its environment variable has one storage per line.</summary>
    internal static Option<string[]> Storages() => Lines(
        "--grain-storage",
        $"a PostgreSQL database for the states of your own grains, with the storage name that the grains use: {ClusterDatabases.Form}");

    private static Option<string[]> BackupLocations() => Lines(
        "--backup-location", "a place for backups that nodes share: NAME=FOLDER, or NAME=s3://BUCKET/PREFIX?endpoint=URL&keys=FILE");

    private static Option<string[]> Lines(string name, string description) => new(name)
    {
        Description = $"{description} [{Variable(name)}, one per line]",
        DefaultValueFactory = _ => (Environment.GetEnvironmentVariable(Variable(name)) ?? "")
            .Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries),
    };

    /// <summary>Creates an option with a text value.</summary>
    internal static Option<string?> Text(string name, string description, string? fallback = null) => new(name)
    {
        Description = $"{description} [{Variable(name)}]",
        DefaultValueFactory = _ => Environment.GetEnvironmentVariable(Variable(name)) is { Length: > 0 } text ? text : fallback,
    };

    /// <summary>Creates an option without a value.</summary>
    internal static Option<bool> Switch(string name, string description) => new(name)
    {
        Description = $"{description} [{Variable(name)}=true]",
        DefaultValueFactory = _ => Environment.GetEnvironmentVariable(Variable(name)) == "true",
    };

    private static Option<int?> Number(string name, string description, int? fallback) => new(name)
    {
        Description = $"{description} [{Variable(name)}]",
        DefaultValueFactory = result =>
        {
            if (Environment.GetEnvironmentVariable(Variable(name)) is not { Length: > 0 } text)
            {
                return fallback;
            }

            if (!int.TryParse(text, out var number))
            {
                result.AddError($"{Variable(name)} is {text}, which is not a number.");
            }

            return number;
        },
    };

    /// <summary>Returns the environment variable of an option.</summary>
    internal static string Variable(string option) => "GEO_" + option[2..].Replace('-', '_').ToUpperInvariant();
}
