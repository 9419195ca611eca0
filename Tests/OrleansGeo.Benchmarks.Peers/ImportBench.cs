using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Npgsql;
using OrleansGeo.Benchmarks.Peers.Servers;
using OrleansGeo.Client;
using OrleansGeo.Tables;

namespace OrleansGeo.Benchmarks.Peers;

/// <summary>Imports one CSV file into empty tables: by <c>rows:import</c>, and by <c>COPY</c>.</summary>
internal sealed class ImportBench(int rows)
{
    /// <summary>The word of <c>--only</c> for this load.</summary>
    public const string Name = "import";

    private const int WarmupRowsMax = 500_000;

    // Tables whose rows need transactions get a tenth of the rows, and large writes a fifth.
    private static readonly Shape[] s_shapes =
    [
        new("warmup"), new("sorted"), new("shuffled") { IsShuffled = true }, new("indexed", Share: 10) { Indexed = ["name"] },
        new("indexed-atomic", Share: 5) { Indexed = ["name"], IsAtomic = true },
        new("by-row", Share: 10) { IsByRow = true }, new("copied", Share: 5) { Indexed = ["name", "since"], UsesCopy = true },
    ];

    private readonly List<(string System, string Table, int Rows, double Seconds, double CpuSeconds)> _results = [];
    private int _fileBytes;

    /// <summary>True if an interface takes files.</summary>
    public static bool RunsOn(PeerInterface one) => one.Word is "rest" or "npgsql";

    /// <summary>Imports CSV into a table of OrleansGeo.</summary>
    public static async Task ImportAsync(string url, string table, byte[] file, CancellationToken cancellation, string query = "")
    {
        using var http = new HttpClient { Timeout = Timeout.InfiniteTimeSpan };
        using var content = new ByteArrayContent(file);
        using var answer = await http.PostAsync(
            new Uri($"{url}/v1/databases/{BenchCluster.Database}/tables/{table}/rows:import{query}"), content, cancellation);
        var report = await answer.Content.ReadAsStringAsync(cancellation);
        if (!answer.IsSuccessStatusCode || JsonElement.Parse(report).GetProperty("failed").GetInt64() > 0)
        {
            throw new BenchFailedException($"the import has failed: {report}");
        }
    }

    /// <summary>Imports CSV into a table of PostgreSQL.</summary>
    public static async Task CopyAsync(NpgsqlDataSource source, string table, byte[] file, CancellationToken cancellation)
    {
        await using var open = await source.OpenConnectionAsync(cancellation);
        await using var copy = await open.BeginTextImportAsync($"COPY {table} FROM STDIN (FORMAT csv, HEADER)", cancellation);
        await ((StreamWriter)copy).BaseStream.WriteAsync(file, cancellation);
    }

    /// <summary>Measures one round, after an import that warms the servers up.</summary>
    public async Task MeasureAsync(PeerInterface one, PeerServers servers, CancellationToken cancellation)
    {
        var (address, cpu) = (servers.AddressesOf(one)[0], new ProcessTimes(servers.Processes));
        foreach (var table in s_shapes.Where(table => !(table.IsByRow || table.IsAtomic) || one.System == PeerInterface.OrleansGeo))
        {
            var isWarmup = table == s_shapes[0];
            var count = isWarmup ? Math.Min(rows, WarmupRowsMax) : Math.Max(1, rows / table.Share);
            var file = CreateFile(count, table.IsShuffled);
            await using ITarget target = one.System == PeerInterface.OrleansGeo && !table.UsesCopy
                ? new Geo(address, table)
                : new Postgres(servers.SqlConnection, table);
            await target.CreateAsync(cancellation);
            var (began, cpuBefore) = (Stopwatch.GetTimestamp(), cpu.Total());
            await target.ImportAsync(file, cancellation);
            var (seconds, cpuSeconds) = (Stopwatch.GetElapsedTime(began).TotalSeconds, (cpu.Total() - cpuBefore).TotalSeconds);
            if (await target.CountAsync(cancellation) is var found && found != count)
            {
                throw new BenchFailedException($"{one.System} has {found} rows after an import of {count}");
            }

            _results.AddRange(isWarmup ? [] : [(one.System, table.Name, count, seconds, cpuSeconds)]);
            _fileBytes = Math.Max(_fileBytes, file.Length);
        }
    }

    /// <summary>Writes the results as a markdown table, if there are any.</summary>
    public void Write(TextWriter output)
    {
        if (_results.Count == 0)
        {
            return;
        }

        output.WriteLine();
        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"| import of up to {_fileBytes / 1e6:N0} MB of CSV | table | rows | rows per second | min–max | server CPU us each |"));
        output.WriteLine("|---|---|---:|---:|---:|---:|");
        foreach (var rounds in _results.GroupBy(static one => (one.System, one.Table, one.Rows)))
        {
            double[] speeds = [.. rounds.Select(static one => one.Rows / one.Seconds).Order()];
            var micros = rounds.Select(static one => one.CpuSeconds * 1e6 / one.Rows).Order().ElementAt(speeds.Length / 2);
            output.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"| {rounds.Key.System} | {rounds.Key.Table} | {rounds.Key.Rows:N0} | {speeds[speeds.Length / 2]:N0} "
                + $"| {speeds[0]:N0}–{speeds[^1]:N0} | {micros:F1} |"));
        }
    }

    private static byte[] CreateFile(int count, bool isShuffled)
    {
        var (prng, ids) = (new Prng(1), Enumerable.Range(1, count).ToArray());
        for (var i = count - 1; isShuffled && i > 0; i--)
        {
            var other = prng.Below(i + 1);
            (ids[i], ids[other]) = (ids[other], ids[i]);
        }

        var text = new StringBuilder("id,name,email,amount,since\n");
        foreach (var id in ids)
        {
            var (name, since) = (prng.Below(int.MaxValue), new DateOnly(2000, 1, 1).AddDays(prng.Below(9_000)));
            text.Append(
                CultureInfo.InvariantCulture,
                $"{id},Customer {name:x},c{name}@example.com,{prng.Below(100_000) / 100m:F2},{since:yyyy-MM-dd}\n");
        }

        return Encoding.UTF8.GetBytes(text.ToString());
    }

    /// <summary>A table and its file.</summary>
    /// <param name="Name">The name of the table.</param>
    /// <param name="Share">The number of rows is divided by this.</param>
    private sealed record Shape(string Name, int Share = 1)
    {
        public bool IsShuffled { get; init; }

        public bool IsByRow { get; init; }

        public bool IsAtomic { get; init; }

        /// <summary>The columns that have an index each.</summary>
        public string[] Indexed { get; init; } = [];

        /// <summary>True if OrleansGeo gets the file by COPY too.</summary>
        public bool UsesCopy { get; init; }
    }

    /// <summary>A table of one system.</summary>
    private interface ITarget : IAsyncDisposable
    {
        Task CreateAsync(CancellationToken cancellation);

        Task ImportAsync(byte[] file, CancellationToken cancellation);

        Task<long> CountAsync(CancellationToken cancellation);
    }

    private sealed class Geo(string url, Shape table) : ITarget
    {
        private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(60));

        private readonly GeoClient _client = GeoClient.Connect(url);

        public async Task CreateAsync(CancellationToken cancellation)
        {
            ImmutableArray<ColumnSpec> columns =
            [
                new("id", DatumType.Int64), new("name", DatumType.String), new("email", DatumType.String),
                new("amount", DatumType.Decimal), new("since", DatumType.Date),
            ];
            TableLocality locality = table.IsByRow ? new TableLocality.RegionalByRow("region") : new TableLocality.Regional();
            var spec = new TableSpec(table.Name, columns, ["id"], locality)
            {
                Indexes = [.. table.Indexed.Select(static column => new IndexSpec($"by-{column}", [column]))],
            };
            KvBench.Check(await _client.Store.CreateTableAsync(BenchCluster.Database, spec, s_patient, cancellation));
        }

        public Task ImportAsync(byte[] file, CancellationToken cancellation) =>
            ImportBench.ImportAsync(url, table.Name, file, cancellation, table.IsAtomic ? "?atomic=true" : "");

        public async Task<long> CountAsync(CancellationToken cancellation)
        {
            for (var scan = new ScanRequest([], null, null, [], false, GeoLimits.PageRowsMax, null); ;)
            {
                var count = await _client.Store.CountRowsAsync(
                    new(BenchCluster.Database, table.Name), scan, ReadBound.Strong, s_patient, cancellation);
                KvBench.Check(count);
                if (count.Value!.Next is null)
                {
                    return count.Value.Rows;
                }

                scan = scan with { PageToken = count.Value.Next };
            }
        }

        public ValueTask DisposeAsync()
        {
            _client.Dispose();
            return default;
        }
    }

    private sealed class Postgres(string connection, Shape table) : ITarget
    {
        private readonly NpgsqlDataSource _source = NpgsqlDataSource.Create($"{connection};Command Timeout=0");

        public Task CreateAsync(CancellationToken cancellation) => RunAsync(
            $"CREATE TABLE {table.Name} (id bigint PRIMARY KEY, name text, email text, amount numeric, since date);"
                + string.Concat(table.Indexed.Select(column => $"CREATE INDEX ON {table.Name} ({column});")),
            cancellation);

        public Task ImportAsync(byte[] file, CancellationToken cancellation) => CopyAsync(_source, table.Name, file, cancellation);

        public async Task<long> CountAsync(CancellationToken cancellation) =>
            (long)(await RunAsync($"SELECT count(*) FROM {table.Name}", cancellation))!;

        public ValueTask DisposeAsync() => _source.DisposeAsync();

        private async Task<object?> RunAsync(string sql, CancellationToken cancellation)
        {
            await using var command = _source.CreateCommand(sql);
            return await command.ExecuteScalarAsync(cancellation);
        }
    }
}
