using System.Globalization;
using System.Text;
using Npgsql;
using OrleansGeo.Benchmarks.Application;
using OrleansGeo.Benchmarks.Peers.Servers;

namespace OrleansGeo.Benchmarks.Peers.Providers;

/// <summary>The servers in which the application keeps its data.</summary>
/// <param name="servers">The running servers, which the caller ends.</param>
internal sealed class ProviderStore(PeerServers servers)
{
    private const int ImportRows = 100_000;

    private static readonly ImmutableArray<string> s_scripts =
        ["membership-single.sql", "grain-storage.sql", "reminders.sql", "streams.sql"];

    public bool UsesAdoNet => servers is PostgresServers;

    public string Name => UsesAdoNet ? "AdoNet" : "OrleansGeo";

    public ImmutableArray<int> Processes => servers.Processes;

    // Orleans' own scripts keep their plans in functions. The plain statements of ours would be planned at each call, unless prepared.
    public string Connection => UsesAdoNet
        ? new NpgsqlConnectionStringBuilder(servers.SqlConnection) { Pooling = true, MaxAutoPrepare = 32 }.ConnectionString
        : $"Endpoints={string.Join(',', servers.Silos)};Region={GeoServers.Region};Database={BenchCluster.Database}";

    public string Description => servers switch
    {
        PostgresServers => $"PostgreSQL {servers.Version} with two standbys; a commit waits until the primary and one of them have synced "
            + "it. Npgsql prepares the statements. The grain directory is Orleans' default, in the memory of the silo.",
        GeoDevServer => $"version {servers.Version} over HTTP, on the one node of `geo-silo dev`. It has no replicas, so it does less "
            + "than a PostgreSQL with standbys. The grain directory is in the store.",
        _ => $"version {servers.Version} over HTTP, on three silos; a commit waits until two of them have synced it. The grain directory "
            + "is in the store.",
    };

    /// <summary>Creates the tables of the AdoNet providers. Those of OrleansGeo create their own.</summary>
    public async Task CreateTablesAsync(CancellationToken cancellation)
    {
        foreach (var name in s_scripts.Where(_ => UsesAdoNet))
        {
            using var script = new StreamReader(typeof(ProviderStore).Assembly.GetManifestResourceStream(name)!);
            await using var source = NpgsqlDataSource.Create(servers.SqlConnection);
            await using var command = source.CreateCommand(await script.ReadToEndAsync(cancellation));
            await command.ExecuteNonQueryAsync(cancellation);
        }
    }

    /// <summary>Imports daily reminders for the grains from number 0. Their first ticks are spread over the day after tomorrow.</summary>
    public async Task ImportRemindersAsync(string service, int count, CancellationToken cancellation)
    {
        var first = DateTime.UtcNow.AddDays(2);
        foreach (var numbers in Enumerable.Range(0, count).Chunk(ImportRows))
        {
            var header = UsesAdoNet ? "service,grain,name,hash,start_at,period_ms,version"
                : "service,hash,grainType,grainKey,name,startTicks,periodTicks,tag,lastTick";
            var rows = numbers.Select(number => RowOf(service, number, first.AddDays((double)number / count)));
            var file = Encoding.UTF8.GetBytes(string.Join('\n', rows.Prepend(header)));
            if (UsesAdoNet)
            {
                await using var source = NpgsqlDataSource.Create(servers.SqlConnection);
                await ImportBench.CopyAsync(source, "bench_reminders", file, cancellation);
            }
            else
            {
                await ImportBench.ImportAsync(servers.Silos[0], "orleans_reminders", file, cancellation);
            }
        }
    }

    private string RowOf(string service, int number, DateTime start)
    {
        var grain = GrainId.Create(IAlarmGrain.Type, number.ToString(CultureInfo.InvariantCulture));
        var hash = grain.GetUniformHashCode();
        return UsesAdoNet
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"{service},{grain},{IAlarmGrain.Reminder},{(int)hash},{start:O},{TimeSpan.MillisecondsPerDay},1")
            : string.Create(
                CultureInfo.InvariantCulture,
                $"{service},{hash},{IAlarmGrain.Type},{number},{IAlarmGrain.Reminder},{start.Ticks},{TimeSpan.TicksPerDay},imported,-1");
    }
}
