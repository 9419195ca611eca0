using System.CommandLine;
using OrleansGeo.Silo.Tokens;

namespace OrleansGeo.Silo;

/// <summary>The command that runs a node until a signal stops it. The default of each option is its environment variable.</summary>
internal static class RunCommand
{
    /// <summary>Creates the command with its options.</summary>
    /// <param name="run">Receives the parsed settings. Runs the process by default; tests pass their own function.</param>
    public static Command Make(Func<SiloSettings, Task<int>>? run = null)
    {
        var defaults = new SiloSettings();
        SettingOption[] options = [.. NodeOptions(defaults), .. OperationOptions(defaults), .. SecurityOptions(), .. TokenOptions()];
        var command = new Command("run", "runs a node in the foreground");
        Array.ForEach(options, one => command.Add(one.Option));
        command.SetAction((parsed, _) =>
            (run ?? SiloProcess.RunAsync)(options.Aggregate(defaults, (settings, one) => one.Apply(settings, parsed))));
        return command;
    }

    private static SettingOption[] NodeOptions(SiloSettings defaults) =>
    [
        Text("--name", "stable name of the silo; a node that replaces a lost one gets this name with ~2, ~3 and so on")
            .Sets(static (settings, name) => settings with { Name = name }),
        Text("--region", "region label").Sets(static (settings, region) => settings with { Region = region }),
        Text("--zone", "zone label").Sets(static (settings, zone) => settings with { Zone = zone }),
        Text("--data", "directory of the node's data").Sets(static (settings, folder) => settings with { Data = folder }),
        Flag("--first-start", "lets a seed with an empty data directory begin the cluster, also without the record of 'geo-silo init'")
            .Sets(static (settings, isSet) => settings with { FirstStart = isSet }),
        Flag("--join", "makes an empty data directory join the running cluster as a new node, even at the first start of a seed")
            .Sets(static (settings, isSet) => settings with { Join = isSet }),
        Lines("--migrate-without", "a permanently lost node, for which a node with data of an old release does not wait")
            .Sets(static (settings, names) => settings with { MigrateWithout = names ?? [] }),
        Text("--advertise-http", "for a node that joins: address of its REST interface for others, as http://HOST:PORT")
            .Sets(static (settings, url) => settings with { AdvertiseHttp = url }),
        Text("--cluster-file", "the file that 'geo-silo init' created; by default read from the databases of --clustering")
            .Sets(static (settings, path) => settings with { ClusterFile = path }),
        Text("--address", "address for other silos", defaults.Address)
            .Sets(static (settings, address) => settings with { Address = address! }),
        Number("--silo-port", "port for other silos", defaults.SiloPort)
            .Sets(static (settings, port) => settings with { SiloPort = port!.Value }),
        Number("--gateway-port", "port for Orleans clients; 0 for none", defaults.GatewayPort)
            .Sets(static (settings, port) => settings with { GatewayPort = port!.Value }),
        Text("--http-address", "address of the REST interface", defaults.HttpAddress)
            .Sets(static (settings, address) => settings with { HttpAddress = address! }),
        Number("--http-port", "port of the REST interface", defaults.HttpPort)
            .Sets(static (settings, port) => settings with { HttpPort = port!.Value }),
        Number("--sql-port", "port for the clients of PostgreSQL, at --http-address; 0 for none", defaults.SqlPort)
            .Sets(static (settings, port) => settings with { SqlPort = port!.Value }),
        Number("--drain-seconds", "seconds for which a stopping node still answers, so that load balancers notice that it is not ready", 0)
            .Sets(static (settings, seconds) => settings with { DrainSeconds = seconds!.Value }),
        Number("--restart-wait-seconds", "seconds for which a node serves after SIGTERM, until no other node is restarting or missing", 0)
            .Sets(static (settings, seconds) => settings with { RestartWaitSeconds = seconds!.Value }),
    ];

    private static SettingOption[] OperationOptions(SiloSettings defaults) =>
    [
        Number(
            "--keep-versions-hours",
            "how many hours old versions of rows are kept and can be read; must be the same on all nodes",
            defaults.KeepVersionsHours)
            .Sets(static (settings, hours) => settings with { KeepVersionsHours = hours!.Value }),
        Number(
            "--time-until-dead-seconds",
            "seconds without contact before a node's replicas are rebuilt elsewhere; must be the same on all nodes",
            defaults.TimeUntilDeadSeconds)
            .Sets(static (settings, seconds) => settings with { TimeUntilDeadSeconds = seconds!.Value }),
        Number(
            "--merge-after-seconds",
            "seconds with few requests after which a small range is merged with its neighbour; 0 for never",
            defaults.MergeAfterSeconds)
            .Sets(static (settings, seconds) => settings with { MergeAfterSeconds = seconds!.Value }),
        Number(
            "--verify-hours",
            "hours in which the node reads all its files and compares the replicas of its ranges; 0 for never",
            defaults.VerifyHours)
            .Sets(static (settings, hours) => settings with { VerifyHours = hours!.Value }),
        Number(
            "--min-free-disk-mb",
            "free disk space in MiB below which the node leads no range and accepts no new data; at most 1/8 of the disk, 0 for no limit",
            defaults.MinFreeDiskMb)
            .Sets(static (settings, mb) => settings with { MinFreeDiskMb = mb!.Value }),
        Number(
            "--spill-disk-mb",
            "disk space in MiB for the rows that statements of SQL cannot hold in memory; one statement may have half of it",
            defaults.SpillDiskMb)
            .Sets(static (settings, mb) => settings with { SpillDiskMb = mb!.Value }),
        Number(
            "--memory-mb",
            "memory in MiB that the process may use, such as the limit of its container; the cache for data grows with it",
            null)
            .Sets(static (settings, mb) => settings with { MemoryMb = mb }),
        Text("--log-format", $"{SiloLogging.Text} for people, {SiloLogging.Json} for collectors", defaults.LogFormat)
            .Sets(static (settings, format) => settings with { LogFormat = format! }),
        Text("--log-level", $"lowest level that is logged: {string.Join(", ", SiloLogging.Levels.Keys)}", defaults.LogLevel)
            .Sets(static (settings, level) => settings with { LogLevel = level! }),
        Text(
            "--audit-log",
            "file for the audit log: changes of schemas, placement, nodes, API keys and operations, as JSON; "
            + "by default they are in the log")
            .Sets(static (settings, path) => settings with { AuditLog = path }),
        Number(
            "--slow-request-ms", "duration in milliseconds from which a request is logged as slow; 0 to log none", defaults.SlowRequestMs)
            .Sets(static (settings, ms) => settings with { SlowRequestMs = ms!.Value }),
        Switch("--dashboard", $"serves the Orleans dashboard at {SiloDashboard.Path} of the REST interface; use it on all nodes or on none")
            .Sets(static (settings, isSet) => settings with { Dashboard = isSet }),
        Databases().Sets(static (settings, databases) => settings with { Clustering = databases ?? [] }),
        Storages().Sets(static (settings, storages) => settings with { GrainStorage = storages ?? [] }),
        Text(
            "--service-id",
            "Orleans' service id, under which grain storages store their states; must be the same on all silos and clients",
            defaults.ServiceId)
            .Sets(static (settings, id) => settings with { ServiceId = id! }),
        Number("--primary-silo-port", "on one machine without PostgreSQL: the silo port of the silo that stores the membership", null)
            .Sets(static (settings, port) => settings with { PrimarySiloPort = port }),
        Lines("--backup-location", "a place for backups that nodes share: NAME=FOLDER, or NAME=s3://BUCKET/PREFIX?endpoint=URL&keys=FILE")
            .Sets(static (settings, locations) => settings with { BackupLocation = locations ?? [] }),
        Flag("--no-streams", "sends all messages between this node and others through Orleans, which is slower")
            .Sets(static (settings, isSet) => settings with { NoStreams = isSet }),
    ];

    private static SettingOption[] SecurityOptions() =>
    [
        Text(
            "--api-keys",
            "file of the API keys that REST accepts, as written by 'geo-silo key'; "
            + "like the other files here it is reloaded when it changes")
            .SetsSecurity(static (security, path) => security with { ApiKeys = path }),
        Text("--https-certificate", "certificate of the REST interface, in PEM")
            .SetsSecurity(static (security, path) => security with { HttpsCertificate = path }),
        Text("--https-key", "private key of --https-certificate, in PEM")
            .SetsSecurity(static (security, path) => security with { HttpsKey = path }),
        Text("--tls-certificate", "certificate for connections with other silos and Orleans clients, in PEM; they must present one too")
            .SetsSecurity(static (security, path) => security with { TlsCertificate = path }),
        Text("--tls-key", "private key of --tls-certificate, in PEM")
            .SetsSecurity(static (security, path) => security with { TlsKey = path }),
        Text("--tls-authority", "certificate of the cluster's authority, which signed the certificates of all silos and clients, in PEM")
            .SetsSecurity(static (security, path) => security with { TlsAuthority = path }),
        Switch("--insecure", "allows other machines to reach the node without API keys or certificates")
            .SetsSecurity(static (security, isSet) => security with { Insecure = isSet }),
    ];

    private static SettingOption[] TokenOptions() =>
    [
        Text("--token-issuer", "address of the identity provider whose tokens REST accepts, as in their claim iss")
            .SetsTokens(static (tokens, issuer) => tokens with { Issuer = issuer }),
        Text("--token-audience", "the audience that tokens must have")
            .SetsTokens(static (tokens, audience) => tokens with { Audience = audience }),
        Text("--token-type", "the header typ that tokens must have; at+jwt (RFC 9068) keeps ID tokens out")
            .SetsTokens(static (tokens, type) => tokens with { Type = type }),
        Text("--token-subject-claim", "the claim that names the caller in logs and limits", TokenSettings.None.SubjectClaim)
            .SetsTokens(static (tokens, claim) => tokens with { SubjectClaim = claim! }),
        Text("--token-grants-claim", "the claim that lists grants, such as write:shop")
            .SetsTokens(static (tokens, claim) => tokens with { GrantsClaim = claim }),
        Text("--token-roles-claim", "the claim that lists roles or groups", TokenSettings.None.RolesClaim)
            .SetsTokens(static (tokens, claim) => tokens with { RolesClaim = claim! }),
        Lines("--token-role", "the grants of a role or group: ROLE=GRANT,GRANT")
            .SetsTokens(static (tokens, roles) => roles is [_, ..] ? tokens with { Roles = roles } : tokens),
        Text("--token-console-client", "the client id with which the console signs users in at the identity provider")
            .SetsTokens(static (tokens, client) => tokens with { ConsoleClient = client }),
        Text("--token-console-scope", "the scopes that the console asks for, separated by spaces", TokenSettings.None.ConsoleScope)
            .SetsTokens(static (tokens, scope) => tokens with { ConsoleScope = scope! }),
    ];

    private static SettingOption SetsTokens<T>(this Option<T> option, Func<TokenSettings, T?, TokenSettings> set) =>
        option.SetsSecurity((security, value) => security with { Tokens = set(security.Tokens, value) });

    private static SettingOption Sets<T>(this Option<T> option, Func<SiloSettings, T?, SiloSettings> set) =>
        new(option, (settings, parsed) => set(settings, parsed.GetValue(option)));

    private static SettingOption SetsSecurity<T>(this Option<T> option, Func<SecuritySettings, T?, SecuritySettings> set) =>
        option.Sets((settings, value) => settings with { Security = set(settings.Security, value) });

    /// <summary>Creates the option for the membership databases. Its environment variable has one database per line.</summary>
    internal static Option<string[]> Databases() => Lines(
        "--clustering",
        "the PostgreSQL of the membership: the connection string of one, or at least three that store it by majority, each as "
            + ClusterDatabases.Form);

    /// <summary>Creates the option for grain storages. Its environment variable has one storage per line.</summary>
    internal static Option<string[]> Storages() => Lines(
        "--grain-storage",
        $"a PostgreSQL database for the states of your own grains, with the storage name that the grains use: {ClusterDatabases.Form}");

    // Has no environment variable.
    private static Option<bool> Flag(string name, string description) => new(name) { Description = description };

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
    private static Option<bool> Switch(string name, string description) => new(name)
    {
        Description = $"{description} [{Variable(name)}=true]",
        DefaultValueFactory = _ => Environment.GetEnvironmentVariable(Variable(name)) == "true",
    };

    /// <summary>Creates an option with a whole number.</summary>
    internal static Option<int?> Number(string name, string description, int? fallback) => new(name)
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

    /// <summary>An option, and the function that puts its parsed value into the settings.</summary>
    private sealed record SettingOption(Option Option, Func<SiloSettings, ParseResult, SiloSettings> Apply);
}
