using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// One tenant is erased while it is written and moved. Another one is written, moved and restored meanwhile. In the end, no node may store
/// a value of the first, and the second must have its rows and its history.
/// </summary>
internal sealed class ErasedTenants : SwarmFeature
{
    private const string Erased = "tenants erased";
    private const string Restored = "tenants restored";
    private const string Reported = "reports of tenants";
    private const string Database = "erasing";
    private const string Gone = "GONE!";
    private const string Kept = "kept";
    private const int Users = 4;
    private const string ReadKept = $"""
        SELECT string_agg(concat_ws(' ', t.id, name, email, title), ', ' ORDER BY email, title) FROM tenants t
        LEFT JOIN users u ON tenant = t.id LEFT JOIN notes ON author = u.id WHERE t.id = '{Kept}'
        """;

    private static readonly TableRef s_table = new(Database, "tenants");

    private readonly List<(HlcTimestamp At, string Rows)> _history = [];
    private OperationInfo? _erasure;
    private bool _exists;
    private int _values;

    public override double Chance => 0.05;

    public override ulong FirstSeed => 14_000_001;

    public override IEnumerable<string> Events => [Erased, Restored, Reported];

    // A table must keep the versions from the beginning of its erasure, and the swarm keeps them only for seconds.
    public override SimRunOptions? Configure(SimRunOptions options) =>
        options is { ThreeRegions: true, VersionRetentionMs: null } ? options : null;

    public override async Task SetUpAsync()
    {
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], Run.Regions), options, default));

        // This fails while the cluster has the previous version.
        _exists = TookEffect(await AskSqlAsync(Database, new($"""
            CREATE TABLE tenants (id text PRIMARY KEY, name text) LOCALITY REGIONAL BY ROW;
            CREATE TABLE users (id text PRIMARY KEY, tenant text REFERENCES tenants, email text UNIQUE, INDEX (tenant))
                LOCALITY REGIONAL BY ROW FOLLOWS tenants (tenant);
            CREATE TABLE notes (author text REFERENCES users ON DELETE CASCADE, title text, PRIMARY KEY (author, title))
                LOCALITY REGIONAL BY ROW FOLLOWS users (author);
            INSERT INTO tenants VALUES ('{Gone}'), ('{Kept}')
            """, [])));
    }

    public override Task RunAsync() => !_exists ? Task.CompletedTask : Task.WhenAll(
        RepeatAsync(1_500, ChangeKeptAsync), WriteGoneAsync(), WriteGoneAsync(), EraseAsync());

    // The nodes keep the records of aborted transactions for ten minutes.
    public override async Task AfterFaultsAsync()
    {
        for (var until = Run.World.NowMicros + (7 * PatienceMicros); _erasure is { Ended: null } running; await DelayAsync(2_000, 4_000))
        {
            _erasure = await MustAsync((store, options) => store.GetOperationAsync(running.Id, options, default));
            if (Run.World.NowMicros > until)
            {
                Fail($"the erasure does not end within 14 minutes: {_erasure.Waits}\n{Cluster.DescribeReplicas()}");
            }
        }
    }

    public override async Task CheckAsync()
    {
        if (_erasure is null)
        {
            return;
        }

        if (_erasure.State != OperationState.Done)
        {
            Fail($"the erasure has failed: {_erasure.Failure}");
        }

        // A range that begins at a key of the tenant keeps that key, and the report says so.
        if (_erasure.Erasure is { Remains.IsEmpty: true })
        {
            Run.World.Count(Erased);
            if (Running.Select(static node => DiskSearch.Find(node, Gone)).FirstOrDefault(static place => place is not null) is { } place)
            {
                Fail(place);
            }
        }

        foreach (var (at, rows) in _history.TakeLast(1).Concat(_history.Where(_ => Prng.Chance(0.2))))
        {
            await CompareAsync(new ReadBound.At(at), rows, "the history of the other tenant has changed");
        }
    }

    private string AnyWrite(string tenant)
    {
        var (user, value) = ($"'{tenant}{Prng.Below(Users)}'", $"'{tenant}-{++_values}'");
        return Pick(
        [
            $"INSERT INTO users VALUES ({user}, '{tenant}', {value}) ON CONFLICT (id) DO UPDATE SET email = {value} RETURNING *",
            $"INSERT INTO notes SELECT id, {value} FROM users WHERE tenant = '{tenant}' RETURNING title",
            $"UPDATE tenants SET name = {value}, region = '{Pick(Run.Regions)}' WHERE id = '{tenant}'",
            $"DELETE FROM users WHERE id = {user} RETURNING email",
        ]);
    }

    // An application that still sends the values afterwards would store them again, in the locks and records of its failed writes.
    private async Task WriteGoneAsync()
    {
        while (_erasure is null && !Run.IsOver)
        {
            var sql = new SqlText(AnyWrite(Gone), []);
            if (Pick([.. Cluster.Cluster.Nodes.Values]).Store is { } store)
            {
                await store.ExecuteSqlAsync(Database, sql, ReadBound.Strong, new(TimeSpan.FromSeconds(3), NewKey()), default);
            }

            await DelayAsync(1, 500);
        }
    }

    private async Task EraseAsync()
    {
        await DelayAsync(3_000, 12_000);
        var erasure = await TryAsync(
            "erase a tenant", static (store, options) => store.EraseRowsAsync(s_table, [[Datum.FromString(Gone)]], options, default));
        await DelayAsync(0, 3_000);
        _erasure = erasure;
    }

    private async Task ChangeKeptAsync()
    {
        if (_history.Count > 0 && Prng.Chance(0.2))
        {
            var (at, rows) = Pick(_history);
            var restored = await AskAsync(
                (store, options) => store.RestoreTenantAsync(s_table, [Datum.FromString(Kept)], at, options, default));
            if (restored.IsOk)
            {
                Run.World.Count(Restored);
                await CompareAsync(ReadBound.Strong, rows, "a restored tenant differs");
            }
            else if (restored.Error.Kind != GeoErrorKind.StorageFull)
            {
                Fail($"a restore was refused: {restored.Error}");
            }
        }
        else if (IsSqlDone(await AskSqlAsync(Database, new(AnyWrite(Kept), [])), "a write"))
        {
            await ReportAsync();
            _history.Add(await ReadKeptAsync(ReadBound.Strong));
        }
    }

    // Its snapshot has waited only for one region, and must still have the last write.
    private async Task ReportAsync()
    {
        if (ConnectToAnyNode(Database) is not { } connection)
        {
            return;
        }

        var report = await connection.QueryAsync("BEGIN READ ONLY; SELECT FROM tenants WHERE region = gateway_region() AND name = ''");
        report = report.Error is null ? await connection.QueryAsync(ReadKept) : report;
        await connection.CloseAsync();
        if (report.Error is null)
        {
            Run.World.Count(Reported);
            await CompareAsync(ReadBound.Strong, report.Text, "a report has missed a commit");
        }
    }

    private async Task CompareAsync(ReadBound bound, string expected, string violation)
    {
        if (await ReadKeptAsync(bound) is var (_, rows) && rows != expected)
        {
            Fail($"{violation}: it has {rows}, not {expected}");
        }
    }

    private async Task<(HlcTimestamp At, string Rows)> ReadKeptAsync(ReadBound bound)
    {
        var sql = new SqlText(ReadKept, []);
        var answer = await AskAsync((store, options) => store.ExecuteSqlAsync(Database, sql, bound, options, default));
        if (!answer.IsOk)
        {
            Fail($"a query was refused: {answer.Error}");
            return default;
        }

        return (answer.Meta.ReadTimestamp!.Value, answer.Value.Items[0].Rows[0][0].AsString());
    }
}
