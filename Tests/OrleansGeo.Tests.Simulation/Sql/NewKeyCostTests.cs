using OrleansGeo.Localities;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests that a transaction asks other regions once for its given keys, and never for a random one that it returns.</summary>
public sealed class NewKeyCostTests
{
    private const int East = 1;
    private const string Twice = "a value is stored twice";
    private const string Login = "SELECT n FROM users WHERE email =";
    private const string Returning = "INSERT INTO users (n) VALUES (1) RETURNING";

    private readonly LockStory _story = new();

    public NewKeyCostTests()
    {
        Ok(Host.Query(East, """
            CREATE TABLE users (
                id uuid PRIMARY KEY DEFAULT gen_random_uuid(), token uuid UNIQUE DEFAULT gen_random_uuid(), email text UNIQUE, n int)
                LOCALITY REGIONAL BY ROW
            """));
        Host.RunFor(5_000);
    }

    private ScenarioHost Host => _story.Host;

    [Fact]
    public void A_transaction_costs_one_round_trip_for_its_given_values_and_none_for_random_ones()
    {
        foreach (var (level, n) in new[] { (ReadCommitted, 1), (Serializable, 2) })
        {
            var given = $"INSERT INTO users SELECT md5(e)::uuid, md5(e)::uuid, e FROM (VALUES ('{n}@1'), ('{n}@2')) v (e)";
            Assert.Equal((level, "1 0 0"), (level, TripsOf(_story.Begin(Europe, level), given, $"{Returning} id, token", "COMMIT")));
            Assert.Equal((level, "0 0"), (level, TripsOf(_story.Begin(Europe, level), $"{Returning} *", "COMMIT")));
            var first = $"INSERT INTO users (email) VALUES ({n})";
            Assert.Equal((level, "1 0"), (level, TripsOf(_story.Begin(Europe, level), first, "COMMIT")));
        }

        Assert.Equal("1 0", TripsOf(_story.Connect(Europe), $"{Login} 'nobody'", $"{Login} '1@1'"));
    }

    [Theory]
    [InlineData(1_000)]
    [InlineData(2_000)]
    [Long]
    public void A_claim_also_holds_while_timestamps_are_ahead_as_after_an_election(int aheadMs)
    {
        Ok(Host.Query(Europe, "INSERT INTO users (email) VALUES ('first')"));
        Assert.All<IGatewayHost>(Host.Nodes.Select(Host.NodeOf), node => Assert.True(node.TryObserve(node.WallTime.AddMillis(aheadMs))));

        Assert.Equal("1 0", TripsOf(_story.Begin(Europe, ReadCommitted), "INSERT INTO users (email) VALUES ('a')", "COMMIT"));
    }

    [Fact]
    [Long]
    public void A_commit_after_the_end_of_its_claims_asks_again()
    {
        var session = _story.Begin(Europe, ReadCommitted, "INSERT INTO users (email) VALUES ('a')");
        Host.RunFor(2_000);

        Assert.Equal("1", TripsOf(session, "COMMIT"));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(KeyClaims.BugOnlyReads, Twice)]
    [ShowsPlantedBug(KeyClaims.BugNeverEnds, Twice)]
    public void A_claimed_value_is_stored_once_whenever_another_region_writes_it()
    {
        foreach (var pauseMs in (int[])[0, 400, 900, 2_000])
        {
            var insert = $"INSERT INTO users (email) VALUES ('{pauseMs}')";
            var session = _story.Begin(Europe, Serializable, insert);
            Host.RunFor(pauseMs);
            var other = Host.Query(East, insert).State();
            Host.RunFor(100);
            var end = _story.Send(session, "COMMIT");

            var count = Host.Query(East, $"SELECT count(*) FROM users WHERE email || '' = '{pauseMs}'").Text();
            Assert.True(count == "1" && (other is null) != (end == ""), $"{Twice}: {count} rows after {pauseMs} ms, {other}, {end}");
            Host.RunFor(3_000);
        }
    }

    [Theory]
    [InlineData("serializable")]
    [InlineData("read committed")]
    [InlineData("optimistic")]
    [InlineData("transaction")]
    [InlineData("put")]
    [InlineData("named put")]
    [Long]
    public void A_returned_value_is_stored_once_for_each_kind_of_second_writer(string way) => WriteReturnedValues(way);

    [Fact]
    [Long]
    [ShowsPlantedBug(ShownUuids.BugTakesNoLock, Twice)]
    public void A_returned_value_is_stored_once_if_a_statement_writes_it() => WriteReturnedValues("statement");

    [Fact]
    [Long]
    public void A_transaction_that_has_lost_the_lock_of_its_returned_key_to_another_writer_fails()
    {
        var block = _story.Begin(East, ReadCommitted);
        var value = _story.Send(block, $"{Returning} id");
        var leaseholder = Host.LeaseholderOf(new(SqlHost.Database, "users"));
        Assert.NotEqual(East, leaseholder.Value);
        Host.Crash([leaseholder]);
        Host.RunFor(5_000);

        Ok(Host.Query(Europe, $"INSERT INTO users (id) VALUES ('{value}')"));

        Assert.Equal("40001", _story.Send(block, "COMMIT"));
    }

    [Fact]
    [Long]
    public void A_request_that_has_a_taken_uuid_twice_is_refused()
    {
        var token = Datum.FromUuid(Guid.Parse(Host.Query(East, $"{Returning} token").Text()));
        TransactionWrite Insert(int id) => new("users", new(
            WriteKind.Insert, [Datum.FromUuid(new(id, 0, 0, new byte[8]))], [new("token", token)], Precondition.None));

        var request = new TransactionRequest(TransactionIsolation.Serializable, [], [], [Insert(1), Insert(2)]);
        var answer = Host.Ask(Europe, store => store.TransactAsync(SqlHost.Database, request, SqlHost.Patient, default));

        Assert.Equal(GeoErrorKind.AlreadyExists, answer.Error?.Kind);
    }

    private void WriteReturnedValues(string way)
    {
        foreach (var column in (string[])["id", "token"])
        {
            var block = _story.Begin(East, ReadCommitted);
            var value = _story.Send(block, $"{Returning} {column}");
            var second = StartWriting(way, column, value);
            Host.RunFor(2_000);

            Assert.Equal("", _story.Send(block, "COMMIT"));
            Host.RunUntil(() => second.IsCompleted, 30_000, "the second writer has no answer");
            var count = Host.Query(East, $"SELECT count(*) FROM users WHERE {column}::text = '{value}'").Text();
            Assert.True(count == "1", $"{Twice}: {count} rows with the {column}");
        }
    }

    private Task StartWriting(string way, string column, string value)
    {
        var (insert, uuid) = ($"INSERT INTO users ({column}) VALUES ('{value}')", Datum.FromUuid(Guid.Parse(value)));
        var put = column == "id"
            ? new RowWrite(WriteKind.Put, [uuid], [], Precondition.None)
            : new RowWrite(WriteKind.Put, [Datum.FromUuid(Guid.AllBitsSet)], [new(column, uuid)], Precondition.None);
        var store = Host.StoreOf(new(Europe))!;
        return way switch
        {
            "statement" => _story.Start(_story.Connect(Europe), insert),
            "put" or "named put" => Host.Ask(Europe, _ => Task.FromResult(store.WriteRowAsync(
                new(SqlHost.Database, "users"), put, SqlHost.Patient with { IdempotencyKey = way == "put" ? null : column }, default))),
            "transaction" => Host.Ask(Europe, _ => Task.FromResult(WriteInTransactionAsync(store, put))),
            "optimistic" => StartInBlock("SET geo.optimistic_transactions = on", Serializable, insert),
            _ => StartInBlock("SELECT 1", way, insert),
        };
    }

    private Task<SimSqlAnswer> StartInBlock(string setting, string level, string insert)
    {
        var session = _story.Connect(Europe);
        Assert.Null(_story.Finish(_story.Start(session, setting)).Error);
        _story.Send(session, $"BEGIN ISOLATION LEVEL {level}");
        return _story.Start(async () =>
        {
            await session.QueryAsync(insert);
            return await session.QueryAsync("COMMIT");
        });
    }

    private static async Task WriteInTransactionAsync(IGeoStore store, RowWrite put)
    {
        var id = (await store.BeginTransactionAsync(SqlHost.Database, new(), SqlHost.Patient, default)).Value!.Id;
        await store.StepTransactionAsync(SqlHost.Database, id, new TransactionStep.Write([new("users", put)]), SqlHost.Patient, default);
        await store.StepTransactionAsync(SqlHost.Database, id, new TransactionStep.Commit(), SqlHost.Patient, default);
    }

    private string TripsOf(SimSqlConnection session, params string[] statements) => string.Join(' ', statements.Select(statement =>
    {
        Assert.Null(_story.Finish(_story.Start(session, statement)).Error);
        return session.Session.RoundTrips;
    }));
}
