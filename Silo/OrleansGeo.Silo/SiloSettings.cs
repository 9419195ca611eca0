using System.Net;
using System.Text.Json;
using OrleansGeo.Grains;

namespace OrleansGeo.Silo;

/// <summary>The settings of the process, as text and numbers. <see cref="Wrong"/> validates them.</summary>
internal sealed record SiloSettings : GeoNodeSettings
{
    private const int PortMax = 65_535;
    private const int RestartWaitSecondsMax = 86_400;

    /// <summary>The address at which other silos reach this one, and on which it listens.</summary>
    public string Address { get; init; } = "127.0.0.1";

    /// <summary>Port for other silos.</summary>
    public int SiloPort { get; init; } = 11_111;

    /// <summary>Port for Orleans clients; 0 for none.</summary>
    public int GatewayPort { get; init; } = 30_000;

    /// <summary>The address of the REST interface.</summary>
    public string HttpAddress { get; init; } = "127.0.0.1";

    /// <summary>Port of the REST interface.</summary>
    public int HttpPort { get; init; } = 7_100;

    /// <summary>Port for the clients of PostgreSQL, at <see cref="HttpAddress"/>; 0 for none.</summary>
    public int SqlPort { get; init; }

    /// <summary>Seconds for which a node waits for the restart permit after SIGTERM (<see cref="RestartWait"/>); 0 for none.</summary>
    public int RestartWaitSeconds { get; init; }

    /// <summary>The log format: a constant of <see cref="SiloLogging"/>.</summary>
    public string LogFormat { get; init; } = SiloLogging.Text;

    /// <summary>The lowest level of this product's logs that is written.</summary>
    public string LogLevel { get; init; } = "information";

    /// <summary>The file of the audit log; null to write its entries to the log of the process.</summary>
    public string? AuditLog { get; init; }

    /// <summary>Whether the node serves the Orleans dashboard (<see cref="SiloDashboard"/>).</summary>
    public bool Dashboard { get; init; }

    /// <summary>
    /// The PostgreSQL databases that store the membership (<see cref="ClusterDatabases"/>). None are needed if all silos are on one
    /// machine.
    /// </summary>
    public IReadOnlyList<string> Clustering { get; init; } = [];

    /// <summary>Grain storages in PostgreSQL for the grains of users (<see cref="GrainStorages"/>).</summary>
    public IReadOnlyList<string> GrainStorage { get; init; } = [];

    /// <summary>Orleans' service id. Grain storages find only the states that were written with the same id.</summary>
    public string ServiceId { get; init; } = "orleansgeo";

    /// <summary>Without PostgreSQL: the silo port of the silo on this machine that keeps the membership in memory.</summary>
    public int? PrimarySiloPort { get; init; }

    /// <summary>API keys and certificates.</summary>
    public SecuritySettings Security { get; init; } = new();

    /// <summary>Returns one error message for each invalid setting.</summary>
    public IEnumerable<string> Wrong() =>
    [
        .. WrongNode(), .. WrongCluster(), .. WrongEndpoints(), .. SiloLogging.Wrong(this), .. WrongClustering(),
        .. GrainStorages.Wrong(GrainStorage), .. Security.Wrong(this), .. WrongRestartWait(),
    ];

    internal override string NameOf(string setting) => "--" + JsonNamingPolicy.KebabCaseLower.ConvertName(setting);

    /// <summary>The cluster file is optional if there are membership databases, which have it too.</summary>
    internal override IEnumerable<string> WrongCluster() =>
        string.IsNullOrWhiteSpace(ClusterFile) && Clustering.Count == 0
            ? ["--cluster-file is required without --clustering."]
            : [];

    private IEnumerable<string> WrongRestartWait() => RestartWaitSeconds is < 0 or > RestartWaitSecondsMax
        ? [$"--restart-wait-seconds is {RestartWaitSeconds}; it must be between 0 and {RestartWaitSecondsMax}."]
        : [];

    private IEnumerable<string> WrongEndpoints()
    {
        foreach (var (option, port, first) in Ports())
        {
            if (port < first || port > PortMax)
            {
                yield return $"{option} is {port}; a port must be between {first} and {PortMax}.";
            }
        }

        foreach (var same in Ports().Where(port => port.Port != 0).GroupBy(port => port.Port).Where(same => same.Count() > 1))
        {
            yield return $"{string.Join(" and ", same.Select(port => port.Option))} are both {same.Key}.";
        }

        foreach (var (option, address) in new[] { ("--address", Address), ("--http-address", HttpAddress) })
        {
            if (!IPAddress.TryParse(address, out _))
            {
                yield return $"{option} is {address}, which is not an IP address.";
            }
        }
    }

    private IEnumerable<string> WrongClustering()
    {
        if (string.IsNullOrWhiteSpace(ServiceId))
        {
            yield return "--service-id must not be empty.";
        }

        foreach (var wrong in ClusterDatabases.Wrong(Clustering))
        {
            yield return wrong;
        }

        if (Clustering.Count > 0 && PrimarySiloPort is not null)
        {
            yield return "--clustering and --primary-silo-port cannot be used together.";
        }

        if (Clustering.Count == 0 && IPAddress.TryParse(Address, out var here) && !IPAddress.IsLoopback(here))
        {
            yield return "--clustering is required if nodes run on several machines.";
        }
    }

    private IEnumerable<(string Option, int Port, int First)> Ports() =>
        [("--silo-port", SiloPort, 1), ("--gateway-port", GatewayPort, 0), ("--http-port", HttpPort, 1), ("--sql-port", SqlPort, 0)];
}
