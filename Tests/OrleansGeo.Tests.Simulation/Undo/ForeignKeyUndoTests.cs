using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Undo;

/// <summary>The undo of the drop of a table restores foreign keys, or names them.</summary>
public sealed class ForeignKeyUndoTests
{
    private readonly ScenarioHost _host = new(640_103, syncMicros: 200);

    public ForeignKeyUndoTests() => Ok(_host.Define("""
        CREATE TABLE teams (id int PRIMARY KEY); CREATE TABLE players (id int, team int CONSTRAINT up REFERENCES teams ON DELETE CASCADE);
        INSERT INTO teams VALUES (1); INSERT INTO players VALUES (1, 1)
        """));

    [Fact]
    public void A_key_that_CASCADE_removed_comes_back_and_becomes_valid()
    {
        Ok(_host.Define("DROP TABLE teams CASCADE; ALTER TABLE players RENAME team TO club"));

        Assert.Equal("players.up Restored", Undrop("teams"));

        Assert.Equal("23503", _host.Run("geo", "INSERT INTO players VALUES (2, 99)", 7));
        _host.RunUntil(() => _host.TableOf("players").Spec.ForeignKeys[0].Valid, 30_000, "the key does not become valid");
        Assert.Equal("0", _host.Run("geo", "DELETE FROM teams; SELECT count(*) FROM players"));
        Assert.Equal("players.up Restored", Undrop("teams"));
    }

    [Fact]
    [Long]
    public void A_key_that_rows_violate_comes_back_as_not_valid()
    {
        Ok(_host.Define("DROP TABLE teams CASCADE; INSERT INTO players VALUES (2, 99)"));

        Assert.Equal("players.up Restored", Undrop("teams"));

        _host.RunUntil(() => _host.View().Operations.Values.All(static one => one.HasEnded), 30_000, "the test of the rows does not end");
        Assert.False(Assert.Single(_host.TableOf("players").Spec.ForeignKeys).Valid);
        _host.Expect("23503 INSERT INTO players VALUES (3, 98)");
    }

    [Theory]
    [Long]
    [InlineData("DROP TABLE teams CASCADE; ALTER TABLE players DROP team", "teams", "TableChanged")]
    [InlineData("DROP TABLE teams CASCADE; DROP TABLE players", "teams", "TableDropped")]
    [InlineData("DROP TABLE teams CASCADE; ALTER TABLE players ADD CONSTRAINT up CHECK (id > 0)", "teams", "NameTaken")]
    [InlineData("DROP TABLE teams, players", "players", "TableDropped")]
    public void A_key_that_cannot_come_back_is_named(string change, string table, string outcome)
    {
        Ok(_host.Define(change));

        Assert.Equal($"players.up {outcome}", Undrop(table));
    }

    // With one idempotency key, a second call is a repeat.
    private string Undrop(string table)
    {
        var options = SqlHost.Patient with { IdempotencyKey = "undo" };
        var undropped = Ok(_host.Ask(1, store => store.UndropTableWithReportAsync(new("geo", table), null, options, default)));
        return string.Join("; ", undropped.ForeignKeys.Select(static one => $"{one.Table}.{one.Key.Name} {one.Outcome}"));
    }
}
