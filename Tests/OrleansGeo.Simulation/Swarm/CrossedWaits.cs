using OrleansGeo.Expressions;
using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// One client builds and drops an index, sometimes under an advisory lock. Transactions use the table, and then ask for its exclusive lock
/// or for that advisory lock. DDL has no timeout, so only the search for deadlocks ends such a cycle, and every statement must end. A
/// transaction that has locked the table keeps it until a stale read has an answer.
/// </summary>
internal sealed class CrossedWaits : SwarmFeature
{
    private const string Deadlocks = "deadlocks of table locks";
    private const string Reads = "stale reads of a locked table";
    private const string Database = "waits";
    private const int CalmRounds = 4;

    private readonly List<string> _running = [];

    public override IEnumerable<string> Events => [Deadlocks, Reads];

    public override async Task SetUpAsync()
    {
        var locality = Pick(["REGIONAL", $"REGIONAL IN \"{Run.Regions[^1]}\"", "GLOBAL", "REGIONAL BY ROW"]);
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], [.. Run.Regions]), options, default));
        await ExecuteAsync($"CREATE TABLE t (id bigint PRIMARY KEY, u bigint UNIQUE, n bigint) LOCALITY {locality}");
        await ExecuteAsync("INSERT INTO t VALUES (1, 1, 1), (2, 2, 2), (3, 3, 3)");

        // A stale read may be this old.
        await DelayAsync(3_000, 3_000);
    }

    // A client in a deadlock never returns, which FirstUnsettled reports.
    public override async Task RunAsync()
    {
        _ = Task.WhenAll(RepeatAsync(1_000, BuildAsync), RepeatAsync(1_500, TransactAsync), RepeatAsync(3_000, TransactAsync));
        await RepeatAsync(500, static () => Task.CompletedTask);
    }

    // A fault can end a wait that would never end by itself, so some rounds follow the faults.
    public override Task AfterFaultsAsync()
    {
        _ = RunCalmRoundsAsync();
        return Task.CompletedTask;
    }

    public override string? FirstUnsettled() => _running.Count == 0 ? null : $"these statements wait: {string.Join("; ", _running)}";

    private Task<SqlResults> ExecuteAsync(string text) =>
        MustAsync((store, options) => store.ExecuteSqlAsync(Database, new(text, []), ReadBound.Strong, options, default));

    private async Task RunCalmRoundsAsync()
    {
        _running.Add("a round");
        for (var round = 0; round < CalmRounds; round++)
        {
            var transactions = Task.WhenAll(TransactAsync(), TransactAsync());
            await DelayAsync(1, 300);
            await Task.WhenAll(transactions, BuildAsync());
        }

        _running.Remove("a round");
    }

    private SimSqlConnection? Connect()
    {
        if (Pick([.. Cluster.Cluster.Nodes.Values]).Store is not { } store)
        {
            return null;
        }

        return new(store, Database) { Options = new(TimeSpan.FromSeconds(8)) { Link = new(0, static () => { }, static () => { }) } };
    }

    private async Task<bool> TrySendAsync(SimSqlConnection connection, string text)
    {
        _running.Add(text);
        var reply = await connection.QueryAsync(text);
        _running.Remove(text);
        Run.Note($"{text}: {reply.State}");
        Run.World.Count(Deadlocks, reply.State == SqlStates.Deadlock ? 1 : 0);

        // The operation of an earlier statement may still change the index.
        if (!reply.IsDoneOrDisturbed && !(reply.State == SqlStates.WrongObjectState && text.Contains("INDEX", StringComparison.Ordinal)))
        {
            Fail($"{text} was refused: {reply.Error}");
        }

        return reply.Error is null;
    }

    private async Task BuildAsync()
    {
        if (Connect() is not { } connection)
        {
            return;
        }

        _running.Add("a build");
        if (Prng.Chance(0.5) || await TrySendAsync(connection, "SELECT pg_advisory_lock(1)"))
        {
            var exists = RecordOf(new(Database, "t")).Spec.Indexes.Any(static index => index.Name == "by_n");
            await TrySendAsync(
                connection, exists ? "DROP INDEX CONCURRENTLY IF EXISTS by_n" : "CREATE INDEX CONCURRENTLY IF NOT EXISTS by_n ON t (n)");
        }

        await connection.CloseAsync();
        _running.Remove("a build");
    }

    // It always rolls back, so no reader may see its changes.
    private async Task TransactAsync()
    {
        if (Connect() is not { } connection)
        {
            return;
        }

        _running.Add("a transaction");
        var first = Pick([$"UPDATE t SET n = -1 WHERE id = {Prng.Between(1, 3)}", "SELECT FROM t WHERE id = 1", "SELECT"]);
        var second = Pick(["LOCK TABLE t", "ALTER TABLE t ADD x int; UPDATE t SET n = -1", "SELECT pg_advisory_xact_lock(1)"]);
        if (await TrySendAsync(connection, $"BEGIN ISOLATION LEVEL {Pick(["SERIALIZABLE", "READ COMMITTED"])}; {first}"))
        {
            await DelayAsync(1, 1_500);
            if (await TrySendAsync(connection, second) && RecordOf(new(Database, "t")).Hold is { IsClosed: true })
            {
                await KeepLockAsync(connection, ReadStaleAsync());
            }
        }

        await connection.CloseAsync();
        _running.Remove("a transaction");
    }

    // An idle transaction would be ended.
    private async Task KeepLockAsync(SimSqlConnection connection, Task until)
    {
        while (await Task.WhenAny(until, DelayAsync(2_000, 2_000)) != until)
        {
            await connection.QueryAsync("SELECT FROM t WHERE id = 1");
        }
    }

    private async Task ReadStaleAsync()
    {
        var moment = Pick(["'-1ms'", "'-300ms'", "follower_read_timestamp()", "with_max_staleness('100ms')"]);
        var text = $"SELECT n FROM t AS OF SYSTEM TIME {moment} {Pick(["", "WHERE id = 2", "WHERE u > 1"])}";
        _running.Add(text);
        var read = await AskSqlAsync(Database, new(text, []));
        _running.Remove(text);
        if (read.IsOk && read.Value.Items[0].Rows.Any(static row => row[0].AsInt64() < 0))
        {
            Fail($"{text} has read a row that was not committed");
        }

        Run.World.Count(Reads, read.IsOk ? 1 : 0);
    }
}
