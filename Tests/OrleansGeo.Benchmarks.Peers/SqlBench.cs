using System.Globalization;
using System.Text;
using System.Text.Json;
using Npgsql;
using OrleansGeo.Benchmarks.Peers.Clients;
using OrleansGeo.Benchmarks.Peers.Servers;
using OrleansGeo.Client;
using OrleansGeo.Tables;

namespace OrleansGeo.Benchmarks.Peers;

/// <summary>
/// Measures SQL: statements by key beside the same requests of the rows interface, and aggregates and joins beside PostgreSQL. Both
/// systems must return the same results.
/// </summary>
/// <param name="bench">The clients and the times.</param>
/// <param name="orders">The rows of the table that is aggregated. That of the joins has a tenth of them, ten for each customer.</param>
internal sealed class SqlBench(BenchOptions bench, int orders)
{
    /// <summary>The word of <c>--only</c> for these loads.</summary>
    public const string Name = "sql";

    private const string Sql = "SQL";
    private const string SqlPort = "SQL port";
    private const string RowsInterface = "rows";
    private const int ClientsMax = 64;
    private const int JoinedCustomers = 100;

    // The silos compile code for a long time after their start.
    private const int WarmupFactor = 3;

    // The measurement of a join is repeated if a lease has left its silo meanwhile.
    private const int AttemptsMax = 4;

    private static readonly string[] s_tables = ["customers", "orders", "payments"];
    private static readonly string[] s_statuses = ["new", "paid", "sent", "returned"];

    private static readonly (string Load, string Text)[] s_queries =
    [
        ("filtered aggregate", "SELECT count(*), sum(amount) FROM orders WHERE status = 'paid' AND customer >= $1"),
        ("join by index, 10 rows", Join("c.id = $1")),
        ("join by index, 1,000 rows", Join($"c.id >= $1 AND c.id < $1 + {JoinedCustomers}")),
    ];

    private readonly int _customers = Math.Max(JoinedCustomers, orders / 100);
    private readonly List<(string Load, string Through, int Clients, LoadResult Result)> _results = [];
    private readonly Dictionary<string, string> _answers = [];

    /// <summary>Creates and fills the tables, and measures one round.</summary>
    public async Task MeasureAsync(PeerInterface one, PeerServers servers, CancellationToken cancellation)
    {
        var addresses = servers.AddressesOf(one);
        await using var source = NpgsqlDataSource.Create($"{servers.SqlConnection};Command Timeout=0;Max Auto Prepare=10");
        if (one.System != PeerInterface.OrleansGeo)
        {
            await FillAsync(source, cancellation);
            await MeasureAsync(await QueriesAsync(one.System, (text, value) => QueryAsync(source, text, value)), servers, cancellation);
            return;
        }

        await FillAsync(addresses[0], cancellation);
        using var sender = new JsonSender(JsonSerializerOptions.Web);
        (string Load, string Through, Func<int, long, Task> Send)[] byKey =
        [
            ("select by key", RowsInterface, (client, id) => sender.SendAsync<JsonElement>(HttpMethod.Get, RowUrl(client, id))),
            ("select by key", Sql, (client, id) => PostAsync(client, "SELECT * FROM customers WHERE id = $1", id)),
            ("update by key", RowsInterface, (client, id) =>
                sender.SendAsync<JsonElement>(HttpMethod.Put, RowUrl(client, id), new { name = NameOf(id) })),
            ("update by key", Sql, (client, id) => PostAsync(client, "UPDATE customers SET name = $2 WHERE id = $1", id, NameOf(id))),
        ];

        // The first queries compile much code, and REST gives them only five seconds.
        var loads = await QueriesAsync(SqlPort, (text, value) => QueryAsync(source, text, value));
        loads.AddRange(await QueriesAsync(Sql, async (text, value) => RowsOf(await PostAsync(0, text, value))));
        var clients = Math.Min(ClientsMax, bench.Clients.Max());
        foreach (var (load, through, send) in byKey)
        {
            // Each client has rows of its own.
            loads.Add(new(load, through, clients, (client, prng) => send(client, client + (prng.Below(_customers / clients) * clients))));
        }

        await MeasureAsync(loads, servers, cancellation);

        string Url(int client, string path) => $"{addresses[client % addresses.Length]}/v1/databases/{BenchCluster.Database}/{path}";

        string RowUrl(int client, long id) => Url(client, $"tables/customers/rows/{id}");

        Task<JsonElement> PostAsync(int client, string sql, params object[] parameters) =>
            sender.SendAsync<JsonElement>(HttpMethod.Post, Url(client, "sql"), new { sql, parameters });
    }

    /// <summary>Writes the medians as a markdown table, if there are any.</summary>
    public void Write(TextWriter output)
    {
        var rows = _results.GroupBy(static one => (one.Load, one.Through))
            .Select(static rounds => rounds.OrderBy(static one => one.Result.PerSecond).ElementAt(rounds.Count() / 2)).ToList();
        if (rows.Count == 0)
        {
            return;
        }

        output.WriteLine();
        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"| SQL on {orders:N0} rows | through | clients | per second | p50 ms | server CPU us each | × rows | time ÷ PostgreSQL |"));
        output.WriteLine("|---|---|---:|---:|---:|---:|---:|---:|");
        foreach (var (load, through, clients, result) in rows.GroupBy(static row => row.Load).SelectMany(static same => same))
        {
            var ofRows = result.PerSecond / Other(RowsInterface)?.PerSecond;
            var ofPostgres = Median(result) / Median(Other(PeerInterface.PostgreSql));
            output.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"| {load} | {through} | {clients} | {result.PerSecond:N0} | {Median(result):F2} "
                + $"| {result.ServerCpuSeconds * 1e6 / Math.Max(1, result.Operations):N0} | {ofRows:F2} | {ofPostgres:F2} |"));

            LoadResult? Other(string name) =>
                through is Sql or SqlPort ? rows.Find(row => (row.Load, row.Through) == (load, name)).Result : null;
        }

        static double? Median(LoadResult? result) => result?.Micros(0.5) / 1000;
    }

    private static string Join(string customers) => "SELECT count(*), sum(p.amount), max(c.name) "
        + $"FROM customers c JOIN payments p ON p.customer = c.id WHERE {customers}";

    private static string NameOf(long id) => $"Customer {id}";

    private static string RowsOf(JsonElement answer) =>
        string.Join(' ', answer.GetProperty("results")[0].GetProperty("rows")[0].EnumerateArray());

    private static async Task<string> QueryAsync(NpgsqlDataSource source, string text, long value)
    {
        await using var command = source.CreateCommand(text);
        command.Parameters.Add(new NpgsqlParameter<long> { TypedValue = value });
        await using var reader = await command.ExecuteReaderAsync();
        await reader.ReadAsync();
        var values = Enumerable.Range(0, reader.FieldCount).Select(i => Convert.ToString(reader[i], CultureInfo.InvariantCulture));
        return string.Join(' ', values);
    }

    private static Task<LoadResult> RunAsync(
        SqlLoad load, double warmupSeconds, double seconds, ProcessTimes cpu, CancellationToken cancellation) =>
        new ClosedLoop(load.Clients, TimeSpan.FromSeconds(warmupSeconds), TimeSpan.FromSeconds(seconds), cpu.Total).RunAsync(
            (client, prng) => cancellation.IsCancellationRequested ? Task.FromCanceled(cancellation) : load.Send(client, prng));

    // Checks the result of each query, and returns their loads.
    private async Task<List<SqlLoad>> QueriesAsync(string through, Func<string, long, Task<string>> query)
    {
        var loads = new List<SqlLoad>();
        foreach (var (load, text) in s_queries)
        {
            var answer = await query(text, 0);
            if (!_answers.TryAdd(load, answer) && _answers[load] != answer)
            {
                throw new BenchFailedException($"the {load} gives {answer} through {through}, and gave {_answers[load]} before");
            }

            // The aggregate reads all rows, and should find about the same number each time.
            var values = load == s_queries[0].Load ? JoinedCustomers : _customers - JoinedCustomers + 1;
            loads.Add(new(load, through, 1, (_, prng) => query(text, prng.Below(values)))
            {
                Tables = Array.FindAll(s_tables, table => text.Contains(table, StringComparison.Ordinal)),
            });
        }

        return loads;
    }

    // No measurement shares the cores with the compiler of the silos, or with the work that an import or another load has left.
    private async Task MeasureAsync(List<SqlLoad> loads, PeerServers servers, CancellationToken cancellation)
    {
        var cpu = new ProcessTimes(servers.Processes);
        foreach (var load in loads)
        {
            await MoveLeasesAsync(load.Tables);
            await RunAsync(load, bench.WarmupSeconds * WarmupFactor, seconds: 0, cpu, cancellation);
        }

        foreach (var load in loads)
        {
            await cpu.WaitForRestAsync(cancellation);
            LoadResult result;
            var attempts = 0;
            do
            {
                result = ++attempts <= AttemptsMax
                    ? await MeasureOnFirstAsync(load)
                    : throw new BenchFailedException($"the leases leave the first silo during the {load.Name}");
            }
            while (load.Tables.Length > 1 && await MoveLeasesAsync(load.Tables));
            _results.Add((load.Name, load.Through, load.Clients, result));
        }

        async Task<LoadResult> MeasureOnFirstAsync(SqlLoad load)
        {
            await MoveLeasesAsync(load.Tables);
            return await RunAsync(load, bench.WarmupSeconds, bench.Seconds, cpu, cancellation);
        }

        // The cluster spreads leases that are idle, or that many clients use. Returns true if one was elsewhere.
        async Task<bool> MoveLeasesAsync(string[] tables)
        {
            var hasMoved = false;
            foreach (var table in tables)
            {
                hasMoved |= await servers.LeadOnFirstAsync(table, cancellation);
            }

            return hasMoved;
        }
    }

    private (string Table, byte[] Csv)[] CreateFiles()
    {
        var prng = new Prng(1);
        return
        [
            ("customers", File("id,name", _customers, static id => $"{id},{NameOf(id)}")),
            ("orders", File("id,customer,status,amount,day", orders, Order)),
            ("payments", File("id,customer,status,amount,day", 10 * _customers, Order)),
        ];

        string Order(int id) => string.Create(
            CultureInfo.InvariantCulture,
            $"{id},{id % _customers},{s_statuses[prng.Below(s_statuses.Length)]},{prng.Below(100_000) / 100m:F2},"
            + $"{new DateOnly(2000, 1, 1).AddDays(prng.Below(9_000)):yyyy-MM-dd}");

        static byte[] File(string header, int rows, Func<int, string> line) =>
            Encoding.UTF8.GetBytes($"{header}\n{string.Join('\n', Enumerable.Range(0, rows).Select(line))}\n");
    }

    private async Task FillAsync(string url, CancellationToken cancellation)
    {
        using var client = GeoClient.Connect(url);
        foreach (var (table, csv) in CreateFiles())
        {
            ImmutableArray<ColumnSpec> columns = table == "customers"
                ? [new("id", DatumType.Int64), new("name", DatumType.String)]
                :
                [
                    new("id", DatumType.Int64), new("customer", DatumType.Int64), new("status", DatumType.String),
                    new("amount", DatumType.Decimal), new("day", DatumType.Date),
                ];
            var spec = new TableSpec(table, columns, ["id"], new TableLocality.Regional())
            {
                Indexes = table == "payments" ? [new("by-customer", ["customer"])] : [],
            };
            KvBench.Check(await client.Store.CreateTableAsync(BenchCluster.Database, spec, new(TimeSpan.FromSeconds(60)), cancellation));
            await ImportBench.ImportAsync(url, table, csv, cancellation);
        }
    }

    private async Task FillAsync(NpgsqlDataSource source, CancellationToken cancellation)
    {
        await ExecuteAsync("""
            CREATE TABLE customers (id bigint PRIMARY KEY, name text COLLATE "C");
            CREATE TABLE orders (id bigint PRIMARY KEY, customer bigint, status text, amount numeric, day date);
            CREATE TABLE payments (LIKE orders INCLUDING ALL);
            CREATE INDEX ON payments (customer)
            """);
        foreach (var (table, csv) in CreateFiles())
        {
            await ImportBench.CopyAsync(source, table, csv, cancellation);
        }

        await ExecuteAsync("VACUUM ANALYZE");

        async Task ExecuteAsync(string sql)
        {
            await using var command = source.CreateCommand(sql);
            await command.ExecuteNonQueryAsync(cancellation);
        }
    }

    private sealed record SqlLoad(string Name, string Through, int Clients, Func<int, Prng, Task> Send)
    {
        public string[] Tables { get; init; } = ["customers"];
    }
}
