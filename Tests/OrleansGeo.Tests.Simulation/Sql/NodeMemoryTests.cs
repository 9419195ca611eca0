using OrleansGeo.Requests;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>All memory of statements and transactions counts against one budget of their node.</summary>
public sealed class NodeMemoryTests
{
    // One caller gets 8 MiB for statements that wait, so two of 3 to 4 MiB fit.
    private const long BudgetBytes = 16 << 20;
    private const int Clients = 6;

    private readonly NodeMemory _memory;
    private readonly ScenarioHost _host;
    private Func<bool> _isHeapFull = static () => false;

    public NodeMemoryTests()
    {
        _memory = new(BudgetBytes, () => _isHeapFull());
        _host = new(880_101, options => options with { Memory = _memory }, 200);
        _host.CreateItems("regional");
        Assert.Null(Ask("modest", "INSERT INTO items (id, n, region) VALUES (1, 0, ''), (2, 0, repeat('x', 900000))").State);
    }

    [Fact]
    public void Statements_beyond_the_budget_get_53200_and_small_ones_are_served()
    {
        string[] statements =
        [
            Holding("repeat('x', 1100000 + g)"),
            Holding("array_fill(g, ARRAY[140000])"),
            Holding("(SELECT string_agg(repeat('x', 5000), '') FROM generate_series(g, 220))"),
            "SELECT pg_sleep(1), region < 'a' FROM items WHERE id = 2",
            "SELECT pg_sleep(1), region < 'a' FROM items WHERE id > 1",
            "DO $$ DECLARE s text := repeat('x', 1500000); BEGIN PERFORM pg_sleep(1); END $$",
            $"SELECT pg_sleep(1), 0 IN ({string.Join(',', Enumerable.Range(1, 4_000))})",
        ];
        Assert.All(statements, sql =>
        {
            var states = new List<string?>();
            for (var i = 0; i < 2 * Clients; i++)
            {
                _host.Begin(async () => states.Add((await Connect("greedy").QueryAsync(sql)).State));
                _host.RunFor(20);
            }

            Assert.InRange(_memory.UsedBytes, 1, BudgetBytes);
            Assert.Null(Ask("greedy", "UPDATE items SET n = n + 1 WHERE id = 1").State);
            Assert.Null(Ask("modest", "SELECT length(repeat('x', 600000 + id::int)) FROM items WHERE id = 1").State);
            _host.RunUntil(() => states.Count == 2 * Clients, 60_000, "the statements have not ended");
            Assert.Equal([null, "53200"], states.Distinct().Order(StringComparer.Ordinal));
            Assert.Equal(0, _memory.UsedBytes);
        });
    }

    [Fact]
    public void Open_transactions_count_until_they_end()
    {
        var (connections, id) = (Enumerable.Range(0, Clients).Select(_ => Connect("greedy")).ToList(), 10);
        var states = connections.ConvertAll(connection => Enumerable.Range(0, 10)
            .Select(_ => Ask(connection, $"BEGIN; INSERT INTO items (id, region) VALUES ({id++}, repeat('x', 300000))").State)
            .FirstOrDefault(static state => state is not null));

        Assert.Equal([null, "53200"], states.Distinct());
        Assert.InRange(_memory.UsedBytes, BudgetBytes / 4, BudgetBytes);
        Assert.All(connections, connection => Assert.Null(Ask(connection, "ROLLBACK").State));
        Assert.Equal(0, _memory.UsedBytes);
    }

    [Fact]
    public void Large_answer_to_a_request_for_rows_is_refused_when_memory_is_full()
    {
        using (var others = _memory.OpenBrief("greedy"))
        {
            others.Record(BudgetBytes);
            Assert.Equal(GeoErrorKind.Overloaded, Read(2));
            Assert.Null(Read(1));
        }

        Assert.Null(Read(2));
        Assert.Equal(0, _memory.UsedBytes);

        GeoErrorKind? Read(long id) => _host.Ask(1, store => store.ReadRowAsync(
            new(SqlHost.Database, "items"), [Datum.FromInt64(id)], ReadBound.Strong, SqlHost.Patient, default)).Error?.Kind;
    }

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    public void Large_read_of_a_transaction_is_refused_when_memory_is_full(int node)
    {
        TransactionRequest read = new(TransactionIsolation.Strict, [new("items", [Datum.FromInt64(2)])], [], []);
        using (var others = _memory.OpenBrief("greedy"))
        {
            others.Record(BudgetBytes);
            Assert.Equal(GeoErrorKind.Overloaded, Transact());
        }

        Assert.Null(Transact());
        Assert.Equal(0, _memory.UsedBytes);

        GeoErrorKind? Transact() =>
            _host.Ask(node, store => store.TransactAsync(SqlHost.Database, read, SqlHost.Patient, default)).Error?.Kind;
    }

    [Fact]
    [Long]
    public void Read_of_many_large_rows_is_charged_for_all_their_strings()
    {
        // One caller gets 64 MiB, and a row takes 12 MB with its string.
        var host = new ScenarioHost(880_101, static options => options with { Memory = new(128 << 20) }, 200);
        host.CreateItems("regional");
        var keys = Enumerable.Range(1, 6).Select(static id => ImmutableArray.Create(Datum.FromInt64(id))).ToImmutableArray();
        var (items, options) = (new TableRef(SqlHost.Database, "items"), SqlHost.Patient with { Source = new("modest", null, null, null) });
        for (var id = 1; id <= keys.Length; id++)
        {
            Scenarios.Answers.Ok(host.Query(1, $"INSERT INTO items (id, region) VALUES ({id}, repeat('x', 4000000))"));
        }

        Assert.Equal((null, GeoErrorKind.Overloaded), (Read(keys[1..]), Read(keys)));

        GeoErrorKind? Read(ImmutableArray<ImmutableArray<Datum>> some) =>
            host.Ask(1, store => store.ReadRowsAsync(items, some, ReadBound.Strong, options, default)).Error?.Kind;
    }

    [Fact]
    public void Replica_refuses_a_long_read_when_its_node_holds_too_many_rows_for_others()
    {
        Assert.Null(Ask("modest", "INSERT INTO items (id, region) SELECT g, repeat('x', 200) FROM generate_series(10, 909) g").State);
        var keys = Enumerable.Range(10, 900).Select(static id => ImmutableArray.Create(Datum.FromInt64(id))).ToImmutableArray();
        var options = SqlHost.Patient with { Source = new("modest", null, null, null) };
        using (var others = _memory.OpenBrief(caller: null))
        {
            others.Record(BudgetBytes / 16 * 13);
            Assert.True(Read() is { } refusal && NodeMemory.IsRefusal(refusal));
        }

        Assert.Null(Read());
        Assert.Equal(0, _memory.UsedBytes);

        GeoError? Read() =>
            _host.Ask(7, store => store.ReadRowsAsync(new(SqlHost.Database, "items"), keys, ReadBound.Strong, options, default)).Error;
    }

    [Fact]
    public void Replica_refuses_a_scan_of_large_rows_when_its_node_holds_too_many_rows_for_others()
    {
        const string Scan = "SELECT count(*) FROM items WHERE id >= 2 AND region > 'a'";
        Assert.Null(Ask("modest", "INSERT INTO items (id, region) VALUES (3, 'b')").State);
        using (var others = _memory.OpenBrief(caller: null))
        {
            others.Record(BudgetBytes / 16 * 13);
            Assert.Equal("53200", Ask("modest", Scan).Text);
        }

        Assert.Equal("2", Ask("modest", Scan).Text);
        Assert.Equal(0, _memory.UsedBytes);
    }

    [Fact]
    public void Notices_of_a_request_have_one_limit()
    {
        const string Chatter = "DO $$ BEGIN FOR i IN 1..40 LOOP RAISE NOTICE '%', repeat('x', 10000); END LOOP; END $$;";

        var results = Ask("modest", string.Concat(Enumerable.Repeat(Chatter, 4))).Results.ToList();

        Assert.Equal([40, 40, 24, 0], results.Select(static result => result.Notices.Length));
        Assert.Equal([0, 0, 1, 1], results.Select(static result => result.Warnings.Length));
    }

    [Fact]
    public void Full_heap_and_failed_allocation_end_only_the_large_statement()
    {
        const string Large = "SELECT length(repeat('x', 1500000 + id::int)) FROM items WHERE id = 1";
        var connection = Connect("greedy");

        _isHeapFull = static () => true;
        Assert.Equal("53200", Ask(connection, Large).State);
        Assert.Null(Ask(connection, "UPDATE items SET n = n + 1 WHERE id = 1").State);

        // The statement asks in the middle of its work, as it allocates. No array can have this length.
        _isHeapFull = static () => GC.AllocateArray<byte>(int.MaxValue).Length > 0;
        Assert.Equal("53200", Ask(connection, Large).State);
        Assert.Equal("53200", _host.Query(1, Large).State());

        _isHeapFull = static () => false;
        Assert.Equal("1500001", Ask(connection, Large).Text);
        Assert.Equal(0, _memory.UsedBytes);
    }

    private static string Holding(string value) =>
        $"SELECT pg_sleep(1), v IS NULL FROM (SELECT {value} AS v FROM generate_series(1, 1) g OFFSET 0) s";

    private SimSqlConnection Connect(string caller) => new(_host.StoreOf(new(1))!, SqlHost.Database)
    {
        Options = new(TimeSpan.FromSeconds(30)) { Source = new RequestSource(caller, null, null, null) },
    };

    private SimSqlAnswer Ask(string caller, string sql) => Ask(Connect(caller), sql);

    private SimSqlAnswer Ask(SimSqlConnection connection, string sql) => _host.Ask(1, _ => connection.QueryAsync(sql));
}
