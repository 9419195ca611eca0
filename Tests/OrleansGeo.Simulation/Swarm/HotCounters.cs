using System.Globalization;
using OrleansGeo.Expressions;
using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Many connections of one node change the same rows at once, so that their commits form pipelines. Each counter is the sum of its entries,
/// for every query and for the holder of its lock. A committed entry is stored, and a failed one is not, unless its error was 40003.
/// Single statements draw tickets, and no ticket is drawn twice or skipped.
/// </summary>
internal sealed class HotCounters : SwarmFeature
{
    public const string Pipelined = "pipelined commits";

    private const string Database = "hotcounters";
    private const int Counters = 2;

    private const string WrongCounters =
        "SELECT id, v FROM counters c WHERE v <> (SELECT coalesce(sum(e.v), 0) FROM entries e WHERE counter = c.id)";

    private readonly SortedDictionary<long, (bool IsCommitted, string Answer)> _outcomes = [];
    private readonly HashSet<long> _tickets = [];
    private long _entries;
    private long _unknownTickets;

    public override IEnumerable<string> Events => [Pipelined];

    public override async Task SetUpAsync()
    {
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], [.. Run.Regions]), options, default));
        TableLocality[] localities = [new TableLocality.Regional(), new TableLocality.Regional(Run.Regions[^1])];
        var number = DatumType.Int64;
        TableSpec[] specs =
        [
            new("counters", [new("id", number), new("v", number)], ["id"], Pick(localities)),
            new("tickets", [new("id", number), new("v", number)], ["id"], Pick(localities)),
            new("entries", [new("id", number), new("counter", number), new("v", number)], ["id"], Pick(localities))
            {
                Indexes = Prng.Chance(0.5) ? [new("byCounter", ["counter"])] : [],
            },
        ];
        foreach (var spec in specs)
        {
            await MustAsync((store, options) => store.CreateTableAsync(Database, spec, options, default));
        }

        await ExecuteAsync($"INSERT INTO counters SELECT generate_series(1, {Counters}), 0; INSERT INTO tickets VALUES (1, 0)");
        await (Prng.Chance(0.4) ? ExecuteAsync("ALTER TABLE entries ADD FOREIGN KEY (counter) REFERENCES counters") : Task.CompletedTask);
        AlsoLose((_, message) =>
        {
            var commits = (message as RangeReply)?.Outcome is RangeOutcome.PipelineCommitted done ? done.CommittedAt.Length : 0;
            Run.World.Count(Pipelined, commits);
            return commits > 0 && Prng.Chance(0.05);
        });
    }

    public override Task RunAsync() => Task.WhenAll(
        RepeatAsync(900, () => BurstAsync(AddAsync)), RepeatAsync(2_500, () => BurstAsync(AddAsync)),
        RepeatAsync(1_500, () => BurstAsync(DrawTicketAsync)), RepeatAsync(700, AuditAsync));

    public override string? FirstUnsettled() =>
        Running.FirstOrDefault(static node => node.IncomingRequests.LockCount > 0) is { } locked ? $"{locked.Id} has row locks" : null;

    public override async Task CheckAsync()
    {
        if ((await ExecuteAsync(WrongCounters)).Items[0].Rows is [var wrong, ..])
        {
            Fail($"counter {wrong[0]} has {wrong[1]}, which is not the sum of its entries");
        }

        var stored = (await ExecuteAsync("SELECT id FROM entries")).Items[0].Rows.Select(static row => row[0].AsInt64()).ToHashSet();
        foreach (var (id, (isCommitted, answer)) in _outcomes.Where(one => one.Value.IsCommitted != stored.Contains(one.Key)))
        {
            Fail($"entry {id} was answered with {answer}, but is {(isCommitted ? "not " : "")}stored");
        }

        var last = (await ExecuteAsync("SELECT v FROM tickets")).Items[0].Rows[0][0].AsInt64();
        if (_tickets.Any(ticket => ticket > last) || last > _tickets.Count + _unknownTickets)
        {
            Fail($"the last ticket is {last}, but {_tickets.Count} were drawn, and {_unknownTickets} more may have been");
        }
    }

    private static SimSqlConnection Connect(IGeoStore store) => new(store, Database) { Options = new(TimeSpan.FromSeconds(4)) };

    private Task<SqlResults> ExecuteAsync(string text) =>
        MustAsync((store, options) => store.ExecuteSqlAsync(Database, new(text, []), ReadBound.Strong, options, default));

    private Task BurstAsync(Func<SimSqlConnection, Task> client) => Pick([.. Cluster.Cluster.Nodes.Values]).Store is { } store
        ? Task.WhenAll(Enumerable.Range(0, (int)Prng.Between(3, 7)).Select(_ => client(Connect(store))))
        : Task.CompletedTask;

    private async Task AddAsync(SimSqlConnection connection)
    {
        var (id, counter, amount) = (++_entries, Prng.Chance(0.8) ? 1 : Counters, Prng.Between(-9, 9));
        var update = $"UPDATE counters SET v = v + {amount} WHERE id = {counter}";
        var insert = $"INSERT INTO entries VALUES ({id}, {counter}, {amount})";
        var check = Prng.Chance(0.2) ? $"{WrongCounters} AND id = {counter}" : "";
        string[] writes = Prng.Chance(0.8) ? [update, insert] : [insert, update];
        string[] undone = Prng.Chance(0.1) ? [$"SAVEPOINT s; {update}", "ROLLBACK TO s"] : [];
        var reply = await connection.QueryAsync($"BEGIN ISOLATION LEVEL {Pick(["READ COMMITTED", "SERIALIZABLE"])}");
        foreach (var step in (string[])[.. undone, .. writes, check])
        {
            await (Prng.Chance(0.05) ? DelayAsync(1, 300) : Task.CompletedTask);
            reply = reply.Error is null ? await connection.QueryAsync(step) : reply;
        }

        var (wrong, end) = (reply.Rows.Any() ? reply.Text : null, reply.Error is null && Prng.Chance(0.9) ? "COMMIT" : "ROLLBACK");
        reply = await connection.QueryAsync(end) is var ended && reply.Error is null ? ended : reply;
        RequireExpected(reply);

        // A transaction that has lost its lock sees the entries of later holders, but cannot commit.
        if (wrong is not null && end == "COMMIT" && reply.Error is null)
        {
            Fail($"the holder of the lock on a counter has seen another sum of its entries: {wrong}");
        }

        if (reply.State != SqlStates.OutcomeUnknown)
        {
            _outcomes[id] = (end == "COMMIT" && reply.Error is null, reply.Error?.ToString() ?? end);
        }
    }

    private async Task DrawTicketAsync(SimSqlConnection connection)
    {
        var reply = await connection.QueryAsync("UPDATE tickets SET v = v + 1 WHERE id = 1 RETURNING v");
        RequireExpected(reply);
        _unknownTickets += reply.State == SqlStates.OutcomeUnknown ? 1 : 0;
        if (reply.Error is null && !_tickets.Add(long.Parse(reply.Text, CultureInfo.InvariantCulture)))
        {
            Fail($"ticket {reply.Text} was drawn twice");
        }
    }

    private async Task AuditAsync()
    {
        if (Pick([.. Cluster.Cluster.Nodes.Values]).Store is { } store && await Connect(store).QueryAsync(WrongCounters) is var reply
            && reply.Rows.Any())
        {
            Fail($"a query sees a counter that is not the sum of its entries: {reply}");
        }
    }

    private void RequireExpected(SimSqlAnswer reply)
    {
        if (!reply.IsDoneOrDisturbed)
        {
            Fail($"a statement was refused: {reply.Error}");
        }
    }
}
