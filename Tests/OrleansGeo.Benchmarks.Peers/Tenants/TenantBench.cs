using System.Diagnostics;
using System.Globalization;
using OrleansGeo.Benchmarks.Peers.Clients;

namespace OrleansGeo.Benchmarks.Peers.Tenants;

/// <summary>
/// Measures the transactions of a large and a small tenant on a running demo, in a database of its own: alone, among many tenants, and
/// while the large one moves. The clients stay in the former region.
/// </summary>
internal sealed class TenantBench(TenantBenchOptions options, TextWriter output, CancellationToken cancellation)
{
    private const int Large = 1;
    private const int Small = 2;
    private const int SmallIssues = 250;
    private const int RowsAtOnce = 10_000;

    private const string Tables = """
        CREATE TABLE tenants (id int PRIMARY KEY, name text) LOCALITY REGIONAL BY ROW;
        CREATE TABLE issues (id int PRIMARY KEY, tenant int NOT NULL REFERENCES tenants, number int, title text, UNIQUE (tenant, number))
            LOCALITY REGIONAL BY ROW FOLLOWS tenants (tenant);
        CREATE TABLE comments (issue int REFERENCES issues, place int, body text, PRIMARY KEY (issue, place))
            LOCALITY REGIONAL BY ROW FOLLOWS issues (issue)
        """;

    private readonly string _database = $"tenants_{Environment.ProcessId}";

    private int LargeIssues => options.Rows / (1 + TenantWriter.FirstComments);

    public async Task RunAsync()
    {
        // An interrupted run must still drop its database.
        await using var admin = await CountingSession.OpenAsync(AddressOf("postgres"), CancellationToken.None);
        var home = (string)(await admin.RowAsync("SELECT gateway_region()"))[0];
        if (home == options.To)
        {
            throw new BenchFailedException($"the port {options.Port} is in {home}; give --to another region");
        }

        await admin.QueryAsync($"CREATE DATABASE {_database} PRIMARY REGION \"{home}\" REGIONS \"{home}\", \"{options.To}\"");
        try
        {
            await MeasureAsync();
        }
        finally
        {
            await admin.QueryAsync($"DROP DATABASE {_database} WITH (FORCE)");
        }
    }

    // Runs a statement for consecutive ids, in parts. It gets the first and the last id of each.
    private static async Task InsertAsync(CountingSession session, string text, int first, int count)
    {
        for (var done = 0; done < count; done += RowsAtOnce)
        {
            await session.QueryAsync(text, first + done, first + Math.Min(done + RowsAtOnce, count) - 1);
        }
    }

    private string AddressOf(string database) => $"Host=127.0.0.1;Port={options.Port};Username=bench;Database={database}";

    private async Task MeasureAsync()
    {
        await using var session = await CountingSession.OpenAsync(AddressOf(_database), cancellation);
        await using var ofLarge = await CountingSession.OpenAsync(AddressOf(_database), cancellation);
        await using var ofSmall = await CountingSession.OpenAsync(AddressOf(_database), cancellation);
        await LoadAsync(session);
        TenantWriter[] writers = [new(ofLarge, Large, 1 + SmallIssues, LargeIssues), new(ofSmall, Small, 1, SmallIssues)];

        await output.WriteLineAsync("| phase | seconds | tenant | transactions | p50 ms | p99 ms | max ms |", cancellation);
        await output.WriteLineAsync("|---|---:|---|---:|---:|---:|---:|", cancellation);
        await MeasurePhaseAsync("alone", writers, WaitAsync());
        if (options.Tenants > 0)
        {
            await InsertAsync(session, "INSERT INTO tenants SELECT i, 'other' FROM generate_series($1, $2) i", Small + 1, options.Tenants);
            await MeasurePhaseAsync($"among {options.Tenants} tenants", writers, WaitAsync());
        }

        var move = session.QueryAsync($"UPDATE tenants SET region = $1 WHERE id = {Large}", options.To);
        await MeasurePhaseAsync("the move", writers, move);
        await MeasurePhaseAsync("after the move", writers, WaitAsync());
        await CheckAsync(session, writers[0].Comments);

        Task WaitAsync() => Task.Delay(TimeSpan.FromSeconds(options.Seconds), cancellation);
    }

    private async Task LoadAsync(CountingSession session)
    {
        foreach (var table in Tables.Split(';'))
        {
            await session.QueryAsync(table);
        }

        await session.QueryAsync($"INSERT INTO tenants VALUES ({Large}, 'large'), ({Small}, 'small')");
        await InsertAsync(session, IssuesOf(Small), 1, SmallIssues);
        await InsertAsync(session, IssuesOf(Large), 1 + SmallIssues, LargeIssues);
        await InsertAsync(
            session,
            "INSERT INTO comments SELECT i, p, repeat(md5((i + p)::text), 3) "
                + $"FROM generate_series($1, $2) i, generate_series(1, {TenantWriter.FirstComments}) p",
            1, SmallIssues + LargeIssues);

        static string IssuesOf(int tenant) => $"INSERT INTO issues SELECT i, {tenant}, i, md5(i::text) FROM generate_series($1, $2) i";
    }

    private async Task MeasurePhaseAsync(string phase, TenantWriter[] writers, Task work)
    {
        var clock = Stopwatch.StartNew();
        var durations = await Task.WhenAll(writers.Select(writer => writer.RunAsync(work)));
        await work;
        foreach (var (tenant, times) in new[] { ("large", durations[0]), ("small", durations[1]) })
        {
            var row = string.Create(
                CultureInfo.InvariantCulture,
                $"| {phase} | {clock.Elapsed.TotalSeconds:F0} | {tenant} | {times.Count} | {times.P50Micros / 1000} "
                + $"| {times.P99Micros / 1000} | {times.MaxMicros / 1000} |");
            await output.WriteLineAsync(row, cancellation);
        }
    }

    private async Task CheckAsync(CountingSession session, int newComments)
    {
        await session.QueryAsync("SET statement_timeout = '5min'");
        var comments = (LargeIssues * TenantWriter.FirstComments) + newComments;
        foreach (var (table, rows) in new[] { ("issues", LargeIssues), ("comments", comments) })
        {
            var moved = (long)(await session.RowAsync($"SELECT count(*) FROM {table} WHERE region = $1", options.To))[0];
            if (moved != rows)
            {
                throw new BenchFailedException($"{table} has {moved} rows in {options.To} instead of {rows}");
            }
        }
    }
}
