using OrleansGeo.Hosting;
using OrleansGeo.Localities;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Counts what the commits of TPC-B cost. Each writes four ranges, and all write the row of one branch.</summary>
public sealed class CommitCostTests
{
    private static readonly TableRef[] s_tables =
        [.. "accounts tellers branches history".Split(' ').Select(static name => new TableRef(SqlHost.Database, name))];

    private readonly LockStory _story = new();
    private readonly Prng _prng = new(1);

    private ScenarioHost Host => _story.Host;

    [Theory]
    [InlineData(1, 4)]
    [InlineData(8, 3)]
    public void A_transaction_costs_at_most_one_log_entry_and_one_grain_call_in_each_range(int clients, int callsMin)
    {
        const int Transactions = 40;
        CreateTables("ZONE");

        // Only calls between nodes pass the network, so one node gets all leases, and another all connections.
        foreach (var range in s_tables.Select(table => Host.RangeOf(table).Id.Value).ToArray())
        {
            Ok(Host.Ask(1, store => store.TransferLeaderAsync(range, Host.NodeOf(new(1)).Self.Name, SqlHost.Patient, default)));
        }

        Run(clients, clients, static _ => 2);
        Host.RunFor(500);
        var (entries, calls) = (CountEntries(), 0);

        // The rebalancer may move a replica meanwhile. Its entries are no cost of the transactions.
        var moves = new HashSet<(RangeId, LogIndex)>();
        Host.Cluster.Net.Observer = envelope => moves.UnionWith(envelope.Consensus.SelectMany(static message => message.Entries
            .Where(static entry => entry.Kind == Consensus.EntryKind.Configuration).Select(entry => (message.Range, entry.Index))));
        Host.Cluster.Net.Loses = (_, message) =>
        {
            var kind = message is RangeRequest request ? RequestKinds.Of(request.Operation) : RequestKind.Other;
            calls += kind == RequestKind.Other ? 0 : 1;
            return false;
        };

        Run(clients, Transactions, static _ => 2);

        Assert.Equal(4 * Transactions, CountEntries() - entries - moves.Count);
        Assert.InRange(calls, callsMin * Transactions, 4 * Transactions);
        AssertTotals(clients + Transactions);
    }

    [Fact]
    [ShowsPlantedBug(IntentResolver.BugNeverAnnounces, "Range: (12 - 16)")]
    public void A_hot_row_commits_once_in_each_round_of_consensus()
    {
        const int Transactions = 40;
        CreateTables("REGION");

        var ms = Run(clients: 4, Transactions, static client => 1 + (client % 3));

        TestContext.Current.TestOutputHelper?.WriteLine($"{Transactions * 1_000 / ms:F0} commits a second");
        Assert.InRange(Transactions * 1_000 / ms, 12, 16);
        AssertTotals(Transactions);
    }

    [Fact]
    public void Transactions_of_one_node_share_the_rounds_of_a_hot_row()
    {
        const int Transactions = 160;
        CreateTables("REGION");

        var ms = Run(clients: 16, Transactions, static _ => 2);

        TestContext.Current.TestOutputHelper?.WriteLine($"{Transactions * 1_000 / ms:F0} commits a second");
        Assert.InRange(Transactions * 1_000 / ms, 30, 200);
        AssertTotals(Transactions);
    }

    [Fact]
    [Long]
    public void Leases_go_to_the_node_of_all_transactions_and_stay_there()
    {
        CreateTables("ZONE");
        var seen = new List<int>();
        for (var second = 0; second < 32; second++)
        {
            Run(clients: 1, transactions: 12, static _ => 2);
            Host.RunFor(1_000);
            seen.Add(s_tables.Count(table => Host.LeaseholderOf(table) == new NodeId(2)));
        }

        Assert.NotEqual(s_tables.Length, seen[0]);
        Assert.All(seen[20..], count => Assert.Equal(s_tables.Length, count));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(LeaseRebalancer.BugIgnoresOwnCalls, "a lease has left")]
    public void Leases_stay_at_the_node_that_sends_all_queries()
    {
        CreateTables("ZONE");
        for (var second = 0; second < 22; second++)
        {
            Run(clients: 1, transactions: 12, static _ => 2);
            Host.RunFor(1_000);
        }

        for (var i = 0; i < 3_000; i++)
        {
            Assert.All(s_tables, table => Assert.Null(Host.Query(2, $"SELECT count(*) FROM {table.Table}").Error));
            Host.RunFor(10);
        }

        Assert.True(s_tables.All(table => Host.LeaseholderOf(table) == new NodeId(2)), "a lease has left");
    }

    [Fact]
    [Long]
    public void A_lease_stays_while_a_transaction_has_many_locks()
    {
        CreateTables("ZONE");
        var (leaseholder, user) = (Host.LeaseholderOf(s_tables[0]), Host.LeaseholderOf(s_tables[0]) == new NodeId(2) ? 3 : 2);
        var load = _story.Begin(user, LockStory.ReadCommitted);
        for (var i = 1; i <= 220; i++)
        {
            Assert.Equal("", _story.Send(load, $"INSERT INTO accounts SELECT {1_000 * i} + n, 0 FROM generate_series(1, 20) n"));
            Host.RunFor(i % 110 == 0 ? 10_000 : 0);
        }

        Assert.Equal((leaseholder, ""), (Host.LeaseholderOf(s_tables[0]), _story.Send(load, "COMMIT")));
    }

    private void CreateTables(string goal)
    {
        Ok(Host.Query(1, string.Concat(s_tables.Select(table =>
            $"CREATE TABLE {table.Table} (id int{(table.Table == "history" ? "" : " PRIMARY KEY")}, v int) SURVIVE {goal} FAILURE;"))));
        Host.RunFor(5_000);
        Ok(Host.Query(1, """
            INSERT INTO accounts SELECT generate_series(1, 100), 0; INSERT INTO tellers SELECT generate_series(1, 10), 0;
            INSERT INTO branches VALUES (1, 0)
            """));
    }

    private int CountEntries() => (int)s_tables.Sum(table => Host.LogEndOf(table).Value);

    private void AssertTotals(int transactions) =>
        Assert.All(s_tables, table => Assert.Equal($"{transactions}", Host.Query(3, $"SELECT sum(v) FROM {table.Table}").Text()));

    // Returns the time in milliseconds.
    private double Run(int clients, int transactions, Func<int, int> nodeOf) => Host.Measure(() => _story.Finish(_story.Start(() =>
        Task.WhenAll(Enumerable.Range(0, clients).Select(client => RunAsync(_story.Connect(nodeOf(client)), transactions / clients)))))).Ms;

    private async Task<bool> RunAsync(SimSqlConnection connection, int transactions)
    {
        for (var i = 0; i < transactions; i++)
        {
            var account = _prng.Between(1, 100);
            string[] statements =
            [
                "BEGIN", $"UPDATE accounts SET v = v + 1 WHERE id = {account}", $"SELECT v FROM accounts WHERE id = {account}",
                $"UPDATE tellers SET v = v + 1 WHERE id = {_prng.Between(1, 10)}", "UPDATE branches SET v = v + 1 WHERE id = 1",
                $"INSERT INTO history VALUES ({account}, 1)", "END",
            ];
            foreach (var statement in statements)
            {
                Assert.Null((await connection.QueryAsync(statement)).Error);
            }
        }

        return true;
    }
}
