using System.Globalization;
using System.Text;
using OrleansGeo.Expressions;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Connections transfer money in transactions of several requests, at both isolation levels, beside transfers in one request. They lock
/// the accounts in any order, and write balances that they have computed. Each balance is the sum of its entries in the ledger, a
/// committed transfer is in the ledger, and a failed one is not, unless its error was 40003. No lock stays behind. Accounts also
/// exchange their cards, and a search by its unique number always finds a card. Some connections are optimistic. Each of them
/// makes several transfers in a row, and must see its earlier ones.
/// </summary>
internal sealed class SqlTransfers : SwarmFeature
{
    private const string Committed = "transfers with row locks";
    private const string Optimistic = "optimistic transfers";
    private const string Database = "sqltransfers";
    private const int Accounts = 5;
    private const int Clients = 4;

    private const string WrongBalances = """
        SELECT id, v FROM accounts a
        WHERE v <> (SELECT coalesce(sum(l.v * ((target = a.id)::int - (source = a.id)::int)), 0) FROM ledger l)
        """;

    private readonly SortedDictionary<long, (bool IsCommitted, string Answer)> _outcomes = [];
    private long _transfers;

    public override IEnumerable<string> Events => [Committed, Optimistic];

    public override async Task SetUpAsync()
    {
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], [.. Run.Regions]), options, default));
        TableLocality[] localities =
        [
            new TableLocality.Regional(), new TableLocality.Regional(), new TableLocality.Regional(Run.Regions[^1]),
            new TableLocality.RegionalByRow("region"), new TableLocality.Global(),
        ];
        var (number, region) = (DatumType.Int64, new ColumnSpec("region", DatumType.String));
        TableSpec[] specs =
        [
            new("accounts", [new("id", number), new("u", number), new("v", number), new("card", number), region], ["id"], Pick(localities))
            {
                Indexes = [new("byU", ["u"], Unique: true), new("byCard", ["card"], Unique: true)],
            },
            new("ledger", [new("id", number), new("source", number), new("target", number), new("v", number), region], ["id"],
                Pick(localities)),
        ];
        foreach (var spec in specs)
        {
            await MustAsync((store, options) => store.CreateTableAsync(Database, spec, options, default));
        }

        await ExecuteAsync($"INSERT INTO accounts (id, u, v, card) SELECT n, n, 0, n FROM generate_series(1, {Accounts}) n");

        // The first optimistic transaction of a connection may be this old.
        await DelayAsync(3_000, 3_000);
    }

    public override Task RunAsync() => Task.WhenAll(
    [
        .. Enumerable.Range(0, Clients).Select(_ => RepeatAsync(400, TransferAsync)), RepeatAsync(1_500, TransferAtOnceAsync),
        RepeatAsync(900, AuditAsync), RepeatAsync(1_500, ExchangeCardsAsync), RepeatAsync(500, FindCardAsync),
        RepeatAsync(1_200, TransferOptimisticallyAsync),
    ]);

    public override string? FirstUnsettled() =>
        Running.FirstOrDefault(static node => node.IncomingRequests.LockCount > 0) is { } locked ? $"{locked.Id} has row locks" : null;

    public override async Task CheckAsync()
    {
        if ((await ExecuteAsync(WrongBalances)).Items[0].Rows is [var wrong, ..])
        {
            Fail($"an update was lost: account {wrong[0]} has {wrong[1]}, which is not the sum of its entries in the ledger");
        }

        var stored = (await ExecuteAsync("SELECT id FROM ledger")).Items[0].Rows.Select(static row => row[0].AsInt64()).ToHashSet();
        foreach (var (id, (isCommitted, answer)) in _outcomes.Where(one => one.Value.IsCommitted != stored.Contains(one.Key)))
        {
            Fail($"transfer {id} was answered with {answer}, but is {(isCommitted ? "not " : "")}in the ledger");
        }

        Run.World.Count(Committed, _outcomes.Count(static one => one.Value.IsCommitted));
    }

    private Task<SqlResults> ExecuteAsync(string text) =>
        MustAsync((store, options) => store.ExecuteSqlAsync(Database, new(text, []), ReadBound.Strong, options, default));

    private SimSqlConnection? Connect(bool isOptimistic = false) => Pick([.. Cluster.Cluster.Nodes.Values]).Store is { } store
        ? new(store, Database, isOptimistic) { Options = new(TimeSpan.FromSeconds(4)) }
        : null;

    private (long Id, long Source, long Target, long Amount, string Entry) Draw()
    {
        var (id, source, target, amount) = (++_transfers, Prng.Between(1, Accounts), Prng.Between(1, Accounts), Prng.Between(1, 9));
        return (id, source, target, amount, $"INSERT INTO ledger (id, source, target, v) VALUES ({id}, {source}, {target}, {amount})");
    }

    private async Task TransferAtOnceAsync()
    {
        var (id, source, target, amount, entry) = Draw();
        if (Connect() is { } connection)
        {
            Note(id, await connection.QueryAsync($"UPDATE accounts SET v = v - {amount} WHERE id = {source}; "
                + $"UPDATE accounts SET v = v + {amount} WHERE u = {target}; {entry}"));
        }
    }

    private async Task TransferAsync()
    {
        if (Connect() is not { } connection)
        {
            return;
        }

        var ((id, source, target, amount, entry), isSerializable) = (Draw(), Prng.Chance(0.5));
        string[] locks = ["FOR UPDATE", "FOR SHARE", "FOR UPDATE NOWAIT", "FOR UPDATE SKIP LOCKED", isSerializable ? "" : "FOR UPDATE"];
        string Row(long account) => Pick([$"id = {account}", $"u = {account}", $"id + 0 = {account}"]);
        var reply = await connection.QueryAsync($"BEGIN ISOLATION LEVEL {(isSerializable ? "SERIALIZABLE" : "READ COMMITTED")}; "
            + $"SELECT v FROM accounts WHERE {Row(source)} {Pick(locks)}");
        var isFound = long.TryParse(reply.Rows.FirstOrDefault()?[0], CultureInfo.InvariantCulture, out var balance);
        var copy = SimSqlConnection.Command("COPY ledger (id, source, target, v) FROM STDIN (FORMAT csv)") with
        {
            CopyData = new([.. Encoding.UTF8.GetBytes($"{id},{source},{target},{amount}\n")]),
        };
        SqlCommand[] steps = !isFound ? [] :
        [
            SimSqlConnection.Command($"UPDATE accounts SET v = {balance - amount} WHERE {Row(source)}"),
            SimSqlConnection.Command($"UPDATE accounts SET v = v + {amount} WHERE {Row(target)}"),
            Pick([copy, SimSqlConnection.Command(entry)]),
        ];
        foreach (var step in steps)
        {
            await DelayAsync(1, Prng.Chance(0.05) ? 1_500 : 30);
            reply = reply.Error is null ? await connection.SendAsync(new(connection.Session, [step])) : reply;
        }

        if (isFound && reply.Error is null && Prng.Chance(0.9))
        {
            Note(id, await connection.QueryAsync("COMMIT"));
            return;
        }

        RequireExpected($"transfer {id}", reply);
        _outcomes[id] = (false, reply.State ?? "ROLLBACK");
        await connection.QueryAsync("ROLLBACK");
    }

    // The sum of each account in the ledger is read in another table, and so at other replicas.
    private async Task TransferOptimisticallyAsync()
    {
        var (connection, last) = (Connect(isOptimistic: true), 0L);
        for (var i = 0; i < 4 && connection is { Session.Block: null }; i++)
        {
            var (id, source, target, amount, entry) = Draw();
            var reply = await connection.QueryAsync(
                $"BEGIN; SELECT v FROM accounts WHERE {Pick(["id", "u", "id + 0"])} = {source} {Pick(["", "FOR UPDATE"])}; "
                + $"SELECT count(*) FROM ledger WHERE id = {last}; {Pick([WrongBalances, "SELECT WHERE false"])}");
            if (reply.Error is null)
            {
                var rows = reply.Rows.ToArray();
                if (rows.Length != 2 || rows[1][0] != (last == 0 ? "0" : "1"))
                {
                    Fail($"optimistic transfer {id} has missed transfer {last} of its connection, or seen no consistent state: {reply}");
                }

                var balance = long.Parse(rows[0][0]!, CultureInfo.InvariantCulture);
                reply = await connection.QueryAsync($"UPDATE accounts SET v = {balance - amount} WHERE id = {source}; "
                    + $"UPDATE accounts SET v = v + {amount} WHERE u = {target}; {entry}");
            }

            var isOptimistic = connection.Session.Block is { IsOptimistic: true };
            reply = reply.Error is null ? await connection.QueryAsync("COMMIT") : reply;
            Note(id, reply);
            Run.World.Count(Optimistic, isOptimistic && reply.Error is null ? 1 : 0);
            last = reply.Error is null ? id : last;
            await connection.QueryAsync("ROLLBACK");
        }
    }

    private async Task ExchangeCardsAsync()
    {
        var (one, other) = (Prng.Between(1, 2), Prng.Between(3, Accounts));
        if (Connect() is { } connection)
        {
            RequireExpected("an exchange of cards", await connection.QueryAsync($"UPDATE accounts SET card = 0 WHERE card = {one}; "
                + $"UPDATE accounts SET card = {one} WHERE card = {other}; UPDATE accounts SET card = {other} WHERE card = 0"));
        }
    }

    private async Task FindCardAsync()
    {
        if (Connect() is not { } connection)
        {
            return;
        }

        var query = $"{Pick(["", "BEGIN;", "BEGIN ISOLATION LEVEL READ COMMITTED;"])} "
            + $"SELECT v FROM accounts WHERE card = {Prng.Between(1, Accounts)} {Pick(["", "FOR UPDATE"])}";
        var reply = await connection.QueryAsync(query);
        RequireExpected(query, reply);
        if (reply.Error is null && reply.Rows.Count() != 1)
        {
            Fail($"{reply.Rows.Count()} accounts have a card: {query}");
        }

        await connection.QueryAsync("ROLLBACK");
    }

    private void Note(long id, SimSqlAnswer commit)
    {
        RequireExpected($"transfer {id}", commit);
        if (commit.State != SqlStates.OutcomeUnknown)
        {
            _outcomes[id] = (commit.Error is null, commit.Error?.ToString() ?? "COMMIT");
        }
    }

    private void RequireExpected(string request, SimSqlAnswer reply)
    {
        if (!reply.IsDoneOrDisturbed)
        {
            Fail($"{request} was refused: {reply.Error}");
        }
    }

    // READ COMMITTED shows one state within a statement, and SERIALIZABLE within a transaction that commits.
    private async Task AuditAsync()
    {
        var isReadCommitted = Prng.Chance(0.4);
        if (Connect(isOptimistic: !isReadCommitted && Prng.Chance(0.4)) is not { } connection)
        {
            return;
        }

        string[] steps = isReadCommitted ? ["BEGIN ISOLATION LEVEL READ COMMITTED", "SELECT v FROM accounts", "COMMIT"]
            :
            [
                Pick(["BEGIN", "BEGIN; SELECT id FROM ledger WHERE id = 0"]),
                $"SELECT v FROM accounts WHERE id = 1 {Pick(["", "FOR UPDATE"])}", "SELECT v FROM accounts WHERE u > 1", "COMMIT",
            ];
        var balances = new List<long>();
        foreach (var step in steps)
        {
            var reply = await connection.QueryAsync(step);
            if (reply.Error is not null)
            {
                await connection.QueryAsync("ROLLBACK");
                return;
            }

            balances.AddRange(reply.Rows.Select(static row => long.Parse(row[0]!, CultureInfo.InvariantCulture)));
        }

        if (balances.Count != Accounts || balances.Sum() != 0)
        {
            Fail($"the accounts do not add up after {steps[0]}: {string.Join(' ', balances)}");
        }
    }
}
