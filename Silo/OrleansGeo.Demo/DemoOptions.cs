using System.Net;

namespace OrleansGeo.Demo;

/// <summary>The options of the demo.</summary>
public sealed record DemoOptions
{
    /// <summary>The default port of the load balancer.</summary>
    public const int DefaultPort = 7100;

    /// <summary>The default SQL port of the load balancer.</summary>
    public const int DefaultSqlPort = 7500;

    /// <summary>The port of the load balancer. Node k listens on the k-th port after it.</summary>
    public int HttpPort { get; init; } = DefaultPort;

    /// <summary>
    /// The SQL port of the load balancer. Node k listens on the k-th port after it. With 0, all use any free ports. With null, they do so
    /// only if the default ports are taken.
    /// </summary>
    public int? SqlPort { get; init; } = 0;

    /// <summary>Node k accepts Orleans clients on the k-th port after this one, on loopback; null to accept none.</summary>
    public int? GatewayPort { get; init; }

    /// <summary>The address on which the load balancer and all nodes listen.</summary>
    public IPAddress Bind { get; init; } = IPAddress.Loopback;

    /// <summary>The data directory of the nodes; null to keep the data in memory.</summary>
    public string? Data { get; init; }

    /// <summary>The directory of the backup locations; null for a temporary one that ends with the demo.</summary>
    public string? Backups { get; init; }

    /// <summary>The region of the load balancer.</summary>
    public string FrontRegion { get; init; } = "us-east1";

    /// <summary>
    /// The collector to which metrics and spans are sent over HTTP; null to use OpenTelemetry's environment variables, if they are set.
    /// </summary>
    public Uri? OtlpEndpoint { get; init; }

    /// <summary>How long old versions of rows are kept; null for the default of nodes.</summary>
    public TimeSpan? KeepVersions { get; init; }

    /// <summary>
    /// The time without contact before a node's replicas are rebuilt elsewhere. The default is short, so that users can watch it.
    /// </summary>
    public TimeSpan TimeUntilDead { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The data to load: <c>iso</c> or null.</summary>
    public string? Load { get; init; }

    /// <summary>The script to run; null to serve until stopped.</summary>
    public string? Script { get; init; }
}

/// <summary>The demo cannot start with its options. The message is one sentence for the user.</summary>
public sealed class DemoRefusedException(string message) : Exception(message);
