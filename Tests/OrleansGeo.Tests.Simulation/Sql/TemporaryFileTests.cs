using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests temporary tables that do not fit into the memory that their node gives them.</summary>
public sealed class TemporaryFileTests
{
    private const string Create = "CREATE TEMP TABLE own (id int PRIMARY KEY, v text, n int)";
    private const string Fill = "INSERT INTO own SELECT i, 'secret ' || i, i % 7 FROM generate_series(1, 1500) i";
    private const string Sums = "SELECT count(*), sum(n) FROM own";

    private readonly SimTemporaryDisk _disk = new();
    private readonly ScenarioHost _host;
    private readonly SimSqlConnection _connection;

    public TemporaryFileTests()
    {
        _host = new(880_094, options => options with { Spilling = new() { Disk = _disk, WorkBytesMax = 100_000 } }, syncMicros: 200);
        _host.CreateItems("regional");
        _connection = new(_host.StoreOf(new(7))!, SqlHost.Database)
        {
            Options = SqlHost.Patient with { Link = new(0, static () => { }, static () => { }) },
        };
    }

    [Fact]
    public void The_file_is_encrypted_and_is_removed_with_its_connection()
    {
        Assert.Equal(("", "1500 4497"), (Send($"{Create}; {Fill}"), Send(Sums)));
        Assert.Equal(-1, Assert.Single(_disk.Open).ToArray().AsSpan().IndexOf("secret"u8));

        _host.Ask(7, _ => _connection.CloseAsync());
        _host.RunFor(2_000);
        Assert.Empty(_disk.Open);
    }

    [Fact]
    public void A_commit_that_finds_the_disk_full_changes_no_table()
    {
        Assert.Equal("", Send($"{Create}; {Fill}"));
        _disk.CapacityBytes = 0;
        const string Changes = "BEGIN; INSERT INTO items (id, u, n) VALUES (1, 1, 1); UPDATE own SET n = 1, v = repeat('x', 200); COMMIT";
        Assert.Equal(("53100", "1500 4497; 0"), (Send(Changes), Send($"{Sums}; SELECT count(*) FROM items")));

        _disk.CapacityBytes = long.MaxValue;
        Assert.Equal(("", "1500 1500; 1"), (Send(Changes), Send($"{Sums}; SELECT count(*) FROM items")));
        Assert.Equal("", Send("DISCARD ALL"));
        Assert.Empty(_disk.Open);
    }

    [Fact]
    public void A_new_unique_index_finds_duplicates_among_the_stored_rows()
    {
        Assert.Equal("", Send($"{Create}; {Fill}"));
        Assert.Equal("", Send("UPDATE own SET v = 'secret 3' WHERE id = 1400"));
        Assert.Equal("23505", Send("CREATE UNIQUE INDEX ON own (n)"));
        Assert.Equal("23505", Send("CREATE UNIQUE INDEX ON own (v)"));
        Assert.Equal("", Send("DELETE FROM own WHERE id = 3; CREATE UNIQUE INDEX CONCURRENTLY ON own (v)"));
        Assert.Equal("1400", Send("SELECT id FROM own WHERE v = 'secret 3'"));
        Assert.Equal("23505", Send("INSERT INTO own VALUES (0, 'secret 9')"));
    }

    [Fact]
    public void Large_writes_are_undone_by_a_rollback_and_kept_by_a_commit()
    {
        const string Large = "INSERT INTO own SELECT i, 'a', 1 FROM generate_series(2001, 2040) i; UPDATE own SET n = 0 WHERE id <= 7";
        Assert.Equal("", Send($"{Create}; {Fill}; COMMIT; SET {LargeWriteRules.AlwaysSetting} = on"));
        Assert.Equal("1540 4516; 1500 4497", Send($"BEGIN; SAVEPOINT s; {Large}; {Sums}; ROLLBACK TO s; COMMIT; {Sums}"));
        Assert.Equal("1540 4516", Send($"BEGIN; {Large}; COMMIT; {Sums}"));
    }

    [Fact]
    public void Random_transactions_give_the_same_rows_as_in_a_permanent_table()
    {
        var random = new Prng(94);
        Assert.Equal("", Send($"{Create}; CREATE INDEX ON own (n); CREATE TABLE kept (LIKE own INCLUDING ALL)"));
        for (var round = 0; round < 25; round++)
        {
            var (from, end) = (random.Below(600), random.Below(4) == 0 ? "ROLLBACK" : "COMMIT");
            var to = from + random.Below(200);
            var change = random.Below(4) switch
            {
                0 => $"DELETE FROM @ WHERE id BETWEEN {from} AND {to}",
                1 => $"UPDATE @ SET n = {round} WHERE id BETWEEN {from} AND {to}",
                _ => $"INSERT INTO @ SELECT i, repeat('x', 500), i % 9 FROM generate_series({from}, {to}) i ON CONFLICT DO NOTHING",
            };
            var query = $"SELECT id, n FROM @ WHERE id < {to} ORDER BY id DESC; SELECT id FROM @ WHERE n = {round % 9} ORDER BY id";

            Assert.Equal("", Send($"BEGIN; {change.Replace("@", "own")}; {change.Replace("@", "kept")}; {end}"));
            Assert.Equal(Send(query.Replace("@", "kept")), Send(query.Replace("@", "own")));
        }

        Assert.NotEmpty(_disk.Open);
    }

    private string Send(string text) => _host.Ask(7, _ => _connection.QueryAsync(text)).Text;
}
