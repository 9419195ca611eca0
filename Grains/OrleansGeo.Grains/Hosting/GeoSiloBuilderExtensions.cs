using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Runtime;
using Orleans.Runtime.Hosting;
using Orleans.Runtime.MembershipService.SiloMetadata;
using OrleansGeo.BackupLocations;
using OrleansGeo.GrainInterfaces;
using OrleansGeo.Hosting;
using OrleansGeo.Ranges;
using OrleansGeo.Reports;
using OrleansGeo.Requests;
using OrleansGeo.Rights;
using OrleansGeo.Sql;
using OrleansGeo.Storage.RocksDb;

namespace OrleansGeo.Grains;

/// <summary>Adds a node to a silo.</summary>
public static class GeoSiloBuilderExtensions
{
    /// <summary>The silo label of a node's region.</summary>
    public const string RegionLabel = "cloud.region";

    /// <summary>The silo label of a node's zone.</summary>
    public const string ZoneLabel = "cloud.availability_zone";

    // With only one connection to a silo, heartbeats would wait behind the chunks of snapshots.
    private const int ConnectionsPerSilo = 4;

    // Silos probe each other every 2 seconds, and a probe fails at once if there is no connection. So a silo is evicted after 10 to 16
    // seconds, and silos that the network cuts off for a shorter time need no restart.
    private const int MissedProbesMax = 6;

    // OrleansGeo does not rely on Orleans to detect failed silos. But these times determine how soon a failed silo can return: a silo that
    // starts needs an answer from every silo that is considered alive, and a silo that was cut off and evicted must learn of it. The
    // longest round trip of a wide-area network is much shorter than a probe's timeout.
    private static readonly TimeSpan s_probeTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_tableRefresh = TimeSpan.FromSeconds(5);

    /// <summary>The maximum time that a silo with a node needs to stop, without <see cref="GeoNodeSettings.DrainSeconds"/>.</summary>
    internal static TimeSpan StopTimeMax { get; } = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Adds a node to a silo, with its data in a directory. The node starts when the silo is active. The silo gets the node's name. Its
    /// clustering, endpoints and grains are not changed. To add REST, use <c>AddGeoApi</c> and <c>MapGeoApi</c> of <c>OrleansGeo.Api</c>.
    /// <para>
    /// A node that fails stops the whole program and sets <see cref="Environment.ExitCode"/>. Run the program under a supervisor that
    /// restarts it, and return the exit code from <c>Main</c>.
    /// </para>
    /// </summary>
    /// <exception cref="NodeRefusedException">
    /// A setting is missing or invalid. Errors that depend on files, such as an empty data directory, are thrown when the host starts,
    /// before the silo does.
    /// </exception>
    public static ISiloBuilder AddGeoNode(this ISiloBuilder silo, Action<GeoNodeSettings> configure)
    {
        var settings = new GeoNodeSettings();
        configure(settings);
        string[] wrong = [.. settings.WrongNode(), .. settings.WrongCluster()];
        if (wrong.Length > 0)
        {
            throw new NodeRefusedException(wrong);
        }

        return silo.AddGeoNode(settings, () => NodePreflight.Check(settings));
    }

    /// <summary>Adds a node to a silo. The settings must have been checked. The cluster is read when the host starts.</summary>
    internal static ISiloBuilder AddGeoNode(this ISiloBuilder silo, GeoNodeSettings settings, Func<ClusterSeed> seed)
    {
        var node = new NodeOptions
        {
            Name = settings.Name!,
            Region = settings.Region!,
            Zone = settings.Zone!,
            SnapshotChunkBytes = GeoNodeOptions.SnapshotChunkBytes,
            VersionRetentionMs = settings.KeepVersionsHours * 3_600_000L,
            TimeUntilDeadMicros = settings.TimeUntilDeadSeconds * 1_000_000L,
            MergeAfterMicros = settings.MergeAfterSeconds * 1_000_000L,
            VerifyMicros = settings.VerifyHours * 3_600_000_000L,
            FreeDiskBytesMin = (long)settings.MinFreeDiskMb << 20,

            // A sixteenth of the heap. More would make the garbage collector slow.
            NewestVersionsBytes = Math.Clamp(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 16, 16L << 20, 128L << 20),
            ColumnBatchBytes =
                NodeStorage.ColumnBatchBytesFor((long?)settings.MemoryMb << 20, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes),
            MigrateWithout = [.. settings.MigrateWithout],
            BackupLocations = BackupLocationSettings.Open(settings.BackupLocation),
        };
        silo.Configure<SiloOptions>(options => options.SiloName = node.Name);
        var drain = TimeSpan.FromSeconds(settings.DrainSeconds);
        silo.Services.PostConfigure<HostOptions>(host =>
        {
            // The time to drain is part of the time that a host has to stop.
            if (host.ShutdownTimeout != Timeout.InfiniteTimeSpan && host.ShutdownTimeout < drain + StopTimeMax)
            {
                host.ShutdownTimeout = drain + StopTimeMax;
            }
        });
        return silo.AddNode(node, settings.SlowRequestMs, settings.NoStreams, _ => new()
        {
            Node = node,
            Seed = seed(), // Runs the preflight, which sets IsFolderEmpty.
            IsFirstStart = settings.IsFolderEmpty,
            MakesCluster = settings.IsFolderEmpty && settings.FirstStart && string.IsNullOrWhiteSpace(settings.ClusterFile),
            HttpAddress = settings.AdvertiseHttp,
            OpenStorage = () => NodeStorage.Open(settings.Data!, StorageOptionsOf(settings)),
            DrainGrace = drain,
            Settings = settings,
        });
    }

    /// <summary>
    /// Adds a node to a silo: its grains, its connections with other nodes, and the node itself, which starts when the silo is active. This
    /// is for hosts that open the storage themselves. <see cref="AddGeoNode(ISiloBuilder, Action{GeoNodeSettings})"/> uses a directory.
    /// </summary>
    public static ISiloBuilder AddOrleansGeo(this ISiloBuilder silo, GeoNodeOptions options) =>
        silo.AddNode(options.Node, options.SlowRequestMs, options.NoStreams, _ => options);

    private static RocksDbOptions StorageOptionsOf(GeoNodeSettings settings) => settings.MemoryMb is { } limitMb
        ? NodeStorage.OptionsFor((long)limitMb << 20)
        : NodeStorage.OptionsWithin(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    private static ISiloBuilder AddNode(
        this ISiloBuilder silo, NodeOptions node, int slowRequestMs, bool noStreams, Func<IServiceProvider, GeoNodeOptions> options)
    {
        var labels = new Dictionary<string, string> { [RegionLabel] = node.Region, [ZoneLabel] = node.Zone };
        if (!noStreams)
        {
            labels[PeerStreams.Label] = "1";
        }

        silo.UseSiloMetadata(labels);
        silo.Configure<ConnectionOptions>(connections =>
        {
            connections.ConnectionsPerEndpoint = ConnectionsPerSilo;
            connections.OpenConnectionTimeout = TimeSpan.FromSeconds(2);
            connections.ConnectionRetryDelay = TimeSpan.FromMilliseconds(200);
        });
        silo.Configure<ClusterMembershipOptions>(membership =>
        {
            // ProbeTimeout is only the first value; Orleans adapts it between these bounds.
            membership.ProbeTimeout = membership.MinProbeTimeout = membership.MaxProbeTimeout = s_probeTimeout;
            membership.NumMissedProbesLimit = MissedProbesMax;
            membership.TableRefreshTimeout = s_tableRefresh;
        });
        silo.AddPlacementDirector<NodePlacement, NodeDirector>();
        silo.AddGrainDirectory(NoDirectory.Name, static (_, _) => new NoDirectory());
        silo.AddGrainService<PeerService>();
        silo.AddGrainService<BulkPeerService>();
        silo.Services.AddSingleton<IRequestLog>(services =>
            new RequestLog(services.GetRequiredService<ILoggerFactory>(), node.Name, slowRequestMs, TimeProvider.System));
        var warnings = new RecentWarnings(TimeProvider.System);
        silo.Services.AddSingleton<ILoggerProvider>(warnings);
        silo.Services.AddSingleton(services => WithHost(options(services), services, warnings));
        silo.Services.AddSingleton(static services => services.GetRequiredService<GeoNodeOptions>().Node.Memory!);
        silo.Services.AddSingleton(new NodeOnSilo(node.Region));
        silo.Services.AddSingleton<LocalNode>();
        silo.Services.AddSingleton<SiloDirectory>();
        silo.Services.AddSingleton(services => new NodeMetrics(
            node.Name, node.Region, node.Zone, services.GetService<IMeterFactory>()));
        silo.Services.AddSingleton<PeerServiceClient>();
        silo.Services.AddSingleton<BulkPeerServiceClient>();
        silo.Services.AddSingleton<PeerCarrier>();
        silo.Services.AddSingleton<PeerStreams>();
        silo.Services.AddSingleton<IPeerCarrier>(
            services => noStreams ? services.GetRequiredService<PeerCarrier>() : services.GetRequiredService<PeerStreams>());
        silo.Services.AddSingleton<StreamListener>();
        silo.Services.AddSingleton<LimitedClientSupport>();

        // After all other configuration, so that the streams are behind TLS.
        silo.Services.PostConfigure<SiloConnectionOptions>(static connections =>
        {
            connections.ConfigureSiloInboundConnection(static connection => connection.Use(
                next => context => connection.ApplicationServices.GetRequiredService<StreamListener>().AcceptPeerAsync(context, next)));
            connections.ConfigureGatewayInboundConnection(static connection => connection.Use(
                next => context => connection.ApplicationServices.GetRequiredService<StreamListener>().AcceptClientAsync(context, next)));
        });
        silo.Services.AddSingleton<ClusterJoinClient>();
        silo.Services.AddSingleton<DamagedData>();
        silo.Services.TryAddSingleton<INodeFailure, StopHostOnNodeFailure>();
        silo.Services.AddSingleton<NodeLifecycle>();
        silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(
            static services => services.GetRequiredService<NodeLifecycle>());
        silo.Services.AddHostedService(static services => services.GetRequiredService<NodeLifecycle>());
        silo.Services.TryAddSingleton<IGeoStore>(services =>
        {
            var local = services.GetRequiredService<LocalNode>();
            return new RestartableNodeStore(node.Name, () => local.Running?.Store);
        });
        return silo;
    }

    private static GeoNodeOptions WithHost(GeoNodeOptions options, IServiceProvider services, RecentWarnings warnings)
    {
        var process = new NodeProcess(
            ShownSettings.Of(options.Settings, options.Node), (long?)options.Settings?.MemoryMb << 20, warnings,
            services.GetService<MetricsPageSource>());

        // Files of statements stop well before the node would refuse writes, also if it has no such limit.
        var settings = options.Settings ?? new();
        var spilling = options.Node.Spilling with
        {
            Disk = new TemporaryFolder(settings.Data ?? Path.GetTempPath(), Math.Max(2 * options.Node.FreeDiskBytesMin, 1L << 30)),
            NodeBytesMax = (long)settings.SpillDiskMb << 20,
        };
        var node = options.Node with { Process = process, Spilling = spilling, Memory = MemoryOf(settings) };
        return options with { Log = services.GetRequiredService<IRequestLog>(), Node = node };
    }

    // Half of --memory-mb is for the heap. A node without that option may share its machine.
    private static NodeMemory MemoryOf(GeoNodeSettings settings)
    {
        var heapBytesMax = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        var heapBytes = ((long?)settings.MemoryMb << 20) / 2 ?? NodeMemory.DefaultHeapBytes;
        return NodeMemory.ForHeap(Math.Min(heapBytes, heapBytesMax), new HeapWatch(heapBytesMax, TimeProvider.System).IsFull);
    }

    // The supervisor restarts the process. Nothing is lost, because the node's votes and acknowledged writes are on disk.
    private sealed class StopHostOnNodeFailure(IHostApplicationLifetime lifetime) : INodeFailure
    {
        public void NodeFailed(Exception reason)
        {
            Environment.ExitCode = 1;
            lifetime.StopApplication();
        }
    }
}
