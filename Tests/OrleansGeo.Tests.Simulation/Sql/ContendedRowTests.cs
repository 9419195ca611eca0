using OrleansGeo.Localities;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests that every kind of writer gets its turn on a row that others write all the time.</summary>
[Long]
public sealed class ContendedRowTests(ITestOutputHelper output)
{
    private const string Increment = "UPDATE items SET n = n + 1 WHERE id = 1";

    private readonly LockStory _story = new();
    private bool _isOver;

    [Theory]
    [InlineData(8, Serializable, "PRIMARY KEY")]
    [InlineData(8, ReadCommitted, "UNIQUE")]
    [InlineData(64, Serializable, "UNIQUE")]
    [InlineData(64, ReadCommitted, "PRIMARY KEY")]
    public void No_transaction_of_TPC_B_fails(int clients, string level, string key)
    {
        const int Transactions = 256;
        Ok(_story.Host.Define($"""
            CREATE TABLE accounts (id int {key}, v int); CREATE TABLE tellers (id int {key}, v int);
            CREATE TABLE branches (id int {key}, v int); CREATE TABLE history (account int, v int);
            INSERT INTO accounts SELECT generate_series(1, 100), 0; INSERT INTO tellers SELECT generate_series(1, 10), 0;
            INSERT INTO branches VALUES (1, 0)
            """));
        _story.Host.RunFor(3_000);
        var prng = new Prng(1);
        var (errors, ms) = _story.Host.Measure(() => _story.Finish(_story.Start(() => Task.WhenAll(
            Enumerable.Range(0, clients).Select(client => RunAsync(_story.Connect(1 + (client % 3))))))));
        output.WriteLine($"{ms / Transactions:F2} ms for each transaction");
        Assert.Empty(errors.OfType<GeoError>());
        string[] tables = ["accounts", "tellers", "branches", "history"];
        Assert.All(tables, table => Assert.Equal($"{Transactions}", _story.Host.Query(1, $"SELECT sum(v) FROM {table}").Text()));

        async Task<GeoError?> RunAsync(SimSqlConnection connection)
        {
            foreach (var statement in Enumerable.Range(0, Transactions / clients).SelectMany(_ => StatementsOf(prng.Between(1, 100))))
            {
                if ((await connection.QueryAsync(statement)).Error is { } error)
                {
                    return error;
                }
            }

            return null;
        }

        string[] StatementsOf(long account) =>
        [
            $"BEGIN ISOLATION LEVEL {level}", $"UPDATE accounts SET v = v + 1 WHERE id = {account}",
            $"SELECT v FROM accounts WHERE id = {account}", $"UPDATE tellers SET v = v + 1 WHERE id = {prng.Between(1, 10)}",
            "UPDATE branches SET v = v + 1 WHERE id = 1", $"INSERT INTO history VALUES ({account}, 1)", "END",
        ];
    }

    [Theory]
    [InlineData(Serializable)]
    [InlineData(ReadCommitted)]
    public void A_remote_transaction_commits_beside_steady_writers(string level)
    {
        var (sql, store) = (_story.Connect(1), _story.Host.StoreOf(new(2))!);
        var ofSql = Steadily(async () => (await sql.QueryAsync(Increment)).Error);
        var ofRest = Steadily(async () =>
            (await store.WriteRowAsync(Items, Set("region", Datum.FromString("x")), SqlHost.Patient, default)).Error);
        for (var i = 0; i < 5; i++)
        {
            var remote = _story.Begin(Europe, level);
            var n = _story.Send(remote, "SELECT n FROM items WHERE id = 1 FOR UPDATE");
            Assert.Equal("", _story.Send(remote, $"UPDATE items SET n = {n} + 1000000 WHERE id = 1"));
            Assert.Equal("", _story.Send(remote, "COMMIT"));
        }

        _isOver = true;
        Assert.True(_story.Finish(ofRest) > 5);
        Assert.Equal($"{5_000_000 + _story.Finish(ofSql)}; 0; 0; 0", _story.Values());
    }

    [Fact]
    [ShowsPlantedBug(WriteTurn.BugEndsAtRefusal, "a write that reads first has starved")]
    public void Requests_that_read_first_commit_beside_steady_holders()
    {
        var holders = Enumerable.Range(1, 3).Select(node => _story.Connect(node)).Select(connection => Steadily(async () =>
            (await connection.QueryAsync($"BEGIN; {Increment}")).Error ?? (await connection.QueryAsync("COMMIT")).Error)).ToArray();
        _story.Host.RunFor(100);
        var indexed = _story.Host.Ask(
            2, store => store.WriteRowAsync(Items, Set("u", Datum.FromInt64(9)), new(TimeSpan.FromSeconds(1)), default));
        Assert.True(indexed.IsOk, $"a write that reads first has starved: {indexed.Error}");
        Ok(_story.Host.Query(Europe, "UPDATE items SET n = n + 1000000 WHERE u = 9"));
        _isOver = true;
        Assert.Equal($"{1_000_000 + holders.Sum(_story.Finish)}; 0; 0; 0", _story.Values());
    }

    private static RowWrite Set(string column, Datum value) =>
        new(WriteKind.Merge, [Datum.FromInt64(1)], [new(column, value)], Precondition.None);

    // Returns the number of writes. None may fail.
    private Task<int> Steadily(Func<Task<GeoError?>> write) => _story.Start(async () =>
    {
        var writes = 0;
        for (; !_isOver; writes++)
        {
            Assert.Null(await write());
        }

        return writes;
    });
}
