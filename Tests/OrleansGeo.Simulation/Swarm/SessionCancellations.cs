using System.Globalization;
using OrleansGeo.Expressions;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Connections and requests increment one counter, while an operator cancels random sessions through random nodes. An increment that was
/// confirmed is stored, and one that has failed is not, unless its outcome was unknown. No two sessions have one process id. A
/// lookup that a connection repeats on its own thread sees all confirmed increments.
/// </summary>
internal sealed class SessionCancellations : SwarmFeature
{
    private const string Cancelled = "cancelled increments";
    private const string Database = "cancellations";
    private const int Clients = 3;

    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(4));

    private readonly SortedDictionary<long, GeoError?> _outcomes = [];
    private long _increments;

    public override IEnumerable<string> Events => [Cancelled];

    private IGeoStore? AnyStore => Pick([.. Cluster.Cluster.Nodes.Values]).Store;

    public override async Task SetUpAsync()
    {
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], [.. Run.Regions]), options, default));
        foreach (var name in (string[])["counter", "ledger"])
        {
            var locality = Pick<TableLocality>([new TableLocality.Regional(), new TableLocality.Regional(Run.Regions[^1])]);
            var spec = new TableSpec(name, [new("id", DatumType.Int64), new("n", DatumType.Int64)], ["id"], locality);
            await MustAsync((store, options) => store.CreateTableAsync(Database, spec, options, default));
        }

        await ExecuteAsync("INSERT INTO counter VALUES (1, 0)");
    }

    public override Task RunAsync() =>
        Task.WhenAll([.. Enumerable.Range(0, Clients).Select(_ => RepeatAsync(300, IncrementAsync)), RepeatAsync(300, CancelAsync)]);

    public override async Task CheckAsync()
    {
        var results = (await ExecuteAsync("SELECT id FROM ledger; SELECT n FROM counter")).Items;
        var stored = results[0].Rows.Select(static row => row[0].AsInt64()).ToHashSet();
        if (results[1].Rows[0][0].AsInt64() != stored.Count)
        {
            Fail($"the counter is {results[1].Rows[0][0]}, but the ledger has {stored.Count} entries");
        }

        foreach (var (id, error) in _outcomes.Where(one => one.Value is null != stored.Contains(one.Key)))
        {
            Fail($"increment {id} was answered with {error?.ToString() ?? "success"}, but is {(error is null ? "not " : "")}in the ledger");
        }

        Run.World.Count(Cancelled, _outcomes.Values.Count(static error => error?.Code == "request-cancelled"));
    }

    private Task<SqlResults> ExecuteAsync(string text) =>
        MustAsync((store, options) => store.ExecuteSqlAsync(Database, new(text, []), ReadBound.Strong, options, default));

    private async Task IncrementAsync()
    {
        if (AnyStore is not { } store)
        {
            return;
        }

        var id = ++_increments;
        var text = $"UPDATE counter SET n = n + 1 WHERE id = 1; INSERT INTO ledger VALUES ({id}, 1)";
        var error = Prng.Chance(0.3) ? (await store.ExecuteSqlAsync(Database, new(text, []), ReadBound.Strong, s_options, default)).Error
            : await SendAsync(store, Prng.Chance(0.3) ? [text] : [$"BEGIN; {text}", "COMMIT"]);
        if (error?.Kind != GeoErrorKind.OutcomeUnknown && error?.Facts?.GetValueOrDefault(SqlFacts.State) != SqlStates.OutcomeUnknown)
        {
            _outcomes[id] = error;
        }
    }

    private async Task<GeoError?> SendAsync(IGeoStore store, string[] queries)
    {
        var link = new SqlSessionLink(0, static () => { }, static () => { });
        var connection = new SimSqlConnection(store, Database) { Options = s_options with { Link = link } };
        GeoError? error = null;
        foreach (var query in queries)
        {
            error ??= (await connection.QueryAsync(query)).Error;
            await DelayAsync(1, 100);
        }

        await LookUpAsync(connection);
        await LookUpAsync(connection);
        await connection.CloseAsync();
        return error;
    }

    private async Task LookUpAsync(SimSqlConnection connection)
    {
        var confirmed = _outcomes.Values.Count(static error => error is null);
        var command = SimSqlConnection.Command("SELECT n FROM counter WHERE id = $1", "1");
        var read = await connection.SendAsync(new(connection.Session, [command]));
        if (read.Error is null && long.Parse(read.Text, CultureInfo.InvariantCulture) < confirmed)
        {
            Fail($"a lookup has read {read.Text} after {confirmed} increments");
        }
    }

    private async Task CancelAsync()
    {
        var sessions = AnyStore is { } store ? (await store.ListSessionsAsync(Database, s_options, default)).Value?.Sessions ?? [] : [];
        if (sessions.DistinctBy(static one => one.Report.Pid).Count() < sessions.Length)
        {
            Fail($"two sessions have one process id: {string.Join(' ', sessions.Select(static one => one.Report.Pid))}");
        }

        // A session that was idle may run its commit by the time the signal arrives.
        foreach (var session in sessions.Where(_ => Prng.Chance(0.5)))
        {
            await (AnyStore?.EndSessionAsync(Database, session.Report.Pid, terminates: false, s_options, default) ?? Task.CompletedTask);
        }
    }
}
