using OrleansGeo.Localities;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests that a value of gen_random_uuid() is stored once, although its transaction may ask no other region.</summary>
public sealed class GeneratedKeyTests
{
    private const string Insert = "INSERT INTO orders (n) VALUES (1)";
    private const string Violation = "a generated value is stored twice";

    private readonly LockStory _story = new();

    public GeneratedKeyTests()
    {
        static ColumnSpec Generated(string name) => new(name, DatumType.Uuid, DefaultFunction: "gen_random_uuid()");
        ImmutableArray<ColumnSpec> columns =
            [Generated("id"), Generated("token"), new("n", DatumType.Int64), new("region", DatumType.String)];
        _story.Host.Create(new("orders", columns, ["id"], new TableLocality.RegionalByRow("region"))
        {
            Indexes = [new("byToken", ["token"], Unique: true)],
        });
    }

    [Fact]
    [ShowsPlantedBug(RandomKeys.BugTrustsShown, Violation)]
    public void A_value_that_a_block_has_shown_is_stored_once()
    {
        foreach (var column in (string[])["id", "token"])
        {
            string[] ways =
            [
                $"{Insert} RETURNING {column}",
                $"{Insert}; SELECT {column} FROM orders WHERE n = 1",
                $"{Insert}; INSERT INTO zonal SELECT {column}::text, '' FROM orders WHERE n = 1; SELECT * FROM zonal",
                $"WITH o AS ({Insert} RETURNING *) INSERT INTO zonal SELECT {column}::text, '' FROM o; SELECT * FROM zonal",
            ];
            foreach (var way in ways)
            {
                var block = _story.Begin(1, ReadCommitted);
                var value = _story.Finish(_story.Start(block, way)).Rows.Single()[0];
                var second = _story.Start(_story.Connect(Europe), $"INSERT INTO orders ({column}, n) VALUES ('{value}', 2)");
                _story.Host.RunFor(1_500);

                // Only RETURNING locks a key, so that the second insert waits. A unique value is always locked.
                var expected = column == "token" || way.Contains("RETURNING", StringComparison.Ordinal) ? ("", "23505") : ("40001", "");
                Assert.True((_story.Send(block, "COMMIT"), _story.Finish(second).Text) == expected, $"{Violation}: {way}");
                Ok(_story.Host.Query(1, "DELETE FROM orders; DELETE FROM zonal"));
            }
        }
    }

    [Fact]
    [Long]
    public void A_key_that_an_open_transaction_has_shown_is_stored_once()
    {
        var id = Ok(_story.Host.Ask(1, store => store.BeginTransactionAsync(SqlHost.Database, new(), SqlHost.Patient, default))).Id;
        GeoResult<TransactionAnswer> Step(TransactionStep step) =>
            _story.Host.Ask(1, store => store.StepTransactionAsync(SqlHost.Database, id, step, SqlHost.Patient, default));
        var insert = new RowWrite(WriteKind.Insert, [Datum.Null], [new("n", Datum.FromInt64(1))], Precondition.None);
        var written = Assert.IsType<TransactionAnswer.Written>(Ok(Step(new TransactionStep.Write([new("orders", insert)]))));
        Ok(_story.Host.Query(Europe, $"INSERT INTO orders (id, n) VALUES ('{written.Keys[0][0]}', 2)"));
        Assert.True(Step(new TransactionStep.Commit()).Error is { Kind: GeoErrorKind.Conflict }, Violation);
    }

    [Fact]
    [Long]
    public void An_insert_of_a_returned_key_in_the_same_region_waits()
    {
        var block = _story.Begin(1, ReadCommitted);
        var key = _story.Send(block, $"{Insert} RETURNING id");
        var other = _story.StartWaiting(_story.Connect(2), $"INSERT INTO orders (id, n) VALUES ('{key}', 2)");
        Assert.Equal(("", "23505"), (_story.Send(block, "COMMIT"), _story.Finish(other).Text));
    }

    [Fact]
    [Long]
    public void A_value_that_stays_secret_until_the_commit_costs_no_round_trip()
    {
        string[][] transactions =
        [
            [$"{Insert} RETURNING id"],
            [$"{Insert} RETURNING id; {Insert} RETURNING token"],
            ["BEGIN", $"{Insert} RETURNING id; COMMIT"],
            ["BEGIN", Insert, Insert, "SELECT 1", "COMMIT"],
        ];
        foreach (var requests in transactions)
        {
            var connection = _story.Connect(Europe);
            Assert.All(requests, request => Assert.Equal((request, 0), (request, RoundTripsOf(connection, request))));
        }

        var shown = _story.Begin(Europe, ReadCommitted, $"{Insert}; SELECT id FROM orders WHERE region = 'europe-west1'");
        Assert.Equal(1, RoundTripsOf(shown, "COMMIT"));
    }

    private int RoundTripsOf(SimSqlConnection connection, string request)
    {
        Assert.Null(_story.Finish(_story.Start(connection, request)).Error);
        return connection.Session.RoundTrips;
    }
}
