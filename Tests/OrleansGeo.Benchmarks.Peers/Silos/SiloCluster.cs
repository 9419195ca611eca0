using System.Globalization;
using OrleansGeo.Benchmarks.Peers.Servers;
using OrleansGeo.Tables;
using OrleansGeo.Testing;

namespace OrleansGeo.Benchmarks.Peers.Silos;

/// <summary>Processes of <c>geo-silo</c> with limited memory, in three zones of one region. All but the first can be killed.</summary>
/// <param name="folder">The folder for their data and logs.</param>
/// <param name="program">The assembly of <c>geo-silo</c>; null for that of this build.</param>
/// <param name="memoryMb">The memory of each silo. As in the manifests, half of it is for the heap of .NET.</param>
internal sealed class SiloCluster(string folder, string? program, int memoryMb) : IDisposable
{
    public static readonly RequestOptions Patient = new(TimeSpan.FromSeconds(60));

    private const string Region = "local";

    private readonly string _program = program ?? Path.Combine(AppContext.BaseDirectory, "OrleansGeo.Silo.dll");

    /// <summary>The three seeds, and the nodes that have joined.</summary>
    public ImmutableArray<BenchSilo> Silos { get; private set; } =
        [.. "abc".Select((zone, i) => new BenchSilo($"n{i + 1}", $"{Region}-{zone}", folder))];

    /// <summary>Further options of every silo.</summary>
    public ImmutableArray<string> SiloOptions { get; init; } = [];

    private string ClusterFile => Path.Combine(folder, "cluster.json");

    public static T Of<T>(GeoResult<T> result)
        where T : class => result.Value ?? throw new BenchFailedException($"a request failed: {result.Error}");

    /// <summary>Starts the seeds, and creates the table of the benchmarks.</summary>
    public async Task StartAsync(CancellationToken cancellation)
    {
        Directory.CreateDirectory(folder);
        Posix.Run(
        [
            ServerProcess.Dotnet, "exec", _program, "init", "--cluster-file", ClusterFile,
            .. Silos.SelectMany(static silo => new[] { "--seed", $"{silo.Name}={Region}/{silo.Zone}@{silo.Url}" }),
        ]);
        foreach (var silo in Silos)
        {
            Start(silo, "--first-start");
        }

        foreach (var silo in Silos)
        {
            await silo.UntilAnswersAsync("v1/cluster/health", cancellation);
        }

        await Silos[0].Client.EnsureDatabaseAsync(new(BenchCluster.Database, Region, [Region]), cancellation);
        Of(await Silos[0].Client.Store.CreateTableAsync(
            BenchCluster.Database, BenchCluster.SpecOf(new TableLocality.Regional()), Patient, cancellation));
    }

    /// <summary>Starts the process of a silo, and does not wait for it.</summary>
    public void Start(BenchSilo silo, params string[] options) => silo.Start(
    [
        "env", $"DOTNET_GCHeapHardLimit={(long)memoryMb << 19:X}", ServerProcess.Dotnet, "exec", _program, "run", "--name", silo.Name,
        "--region", Region, "--zone", silo.Zone, "--data", silo.Data, "--cluster-file", ClusterFile, "--memory-mb", Text(memoryMb),
        "--silo-port", Text(silo.SiloPort), "--gateway-port", "0", "--http-port", Text(silo.HttpPort),
        "--primary-silo-port", Text(Silos[0].SiloPort), .. SiloOptions, .. options,
    ]);

    /// <summary>Lets a new node join in a zone.</summary>
    public async Task<BenchSilo> JoinAsync(string zone, CancellationToken cancellation)
    {
        var silo = new BenchSilo($"n{Silos.Length + 1}", zone, folder);
        Silos = Silos.Add(silo);
        Start(silo, "--join", "--advertise-http", silo.Url);
        await silo.UntilAnswersAsync("readyz", cancellation);
        return silo;
    }

    public void Dispose()
    {
        foreach (var silo in Silos)
        {
            silo.Dispose();
        }
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
