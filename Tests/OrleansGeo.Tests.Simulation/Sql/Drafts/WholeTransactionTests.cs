using OrleansGeo.Rights;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql.Drafts;

/// <summary>Tests that no statement about databases or placement commits a transaction that its client has not ended.</summary>
public sealed class WholeTransactionTests
{
    private const string Delete = "DELETE FROM items";
    private const string Untouched = "0; 0; 0; 0";
    private const string Set = "ALTER DATABASE geo SET app.a = 1";
    private const string Listed = "SELECT setconfig::text FROM pg_db_role_setting ORDER BY 1";
    private const string Create = "CREATE TABLE t (id serial PRIMARY KEY, item bigint REFERENCES items, u int UNIQUE)";

    private static readonly string[] s_moves =
    [
        "CREATE DATABASE other", "DROP DATABASE geo WITH (FORCE)", "ALTER DATABASE geo SURVIVE REGION FAILURE",
        "ALTER DATABASE geo SET PRIMARY REGION 'us-west1'", "ALTER TABLE zonal SET LOCALITY GLOBAL",
        "ALTER TABLE zonal SURVIVE REGION FAILURE",
    ];

    private readonly LockStory _story = new();

    private ScenarioHost Host => _story.Host;

    private string Settings => Host.Define(Listed).Text();

    [Fact]
    public void A_change_that_no_rollback_undoes_is_refused_beside_other_statements()
    {
        var connection = _story.Connect(1);
        foreach (var move in s_moves)
        {
            foreach (var text in new[] { $"{Delete}; {move}", $"{move}; {Delete}", $"BEGIN; {Delete}; {move}; COMMIT" })
            {
                Assert.Equal((text, "25001", "25001"), (text, Host.Define(text).State(), _story.Send(connection, text)));
                _story.Send(connection, "ROLLBACK");
            }

            Assert.Equal((move, "25001"), (move, Pipeline(connection, Delete, move)));
            Assert.Equal((move, "25001"), (move, Host.Define($"DO $$ BEGIN {Delete}; {move}; END $$").State()));
        }

        Assert.Equal(Untouched, _story.Values());
        Assert.Empty(Host.Cluster.View.Operations);
    }

    [Fact]
    public void Only_a_database_is_created_or_dropped_at_the_start_of_a_pipeline()
    {
        var connection = _story.Connect(1);

        Assert.Null(Pipeline(connection, "CREATE DATABASE other", "DROP DATABASE other", "SELECT 1"));
        Assert.Equal("25001", Pipeline(connection, "ALTER DATABASE geo SURVIVE REGION FAILURE", "SELECT 1"));
    }

    [Fact]
    public void A_setting_is_undone_with_its_transaction()
    {
        var connection = _story.Connect(LockStory.Europe);

        Assert.Equal("22012", Host.Define($"{Delete}; {Set}; SELECT 1 / 0").State());
        Assert.Equal("22012", Pipeline(connection, Delete, Set, "SELECT 1 / 0"));
        Assert.Equal(("{app.a=1}", ""), (_story.Send(connection, $"BEGIN; {Delete}; {Set}; {Listed}"), Settings));
        Assert.Equal("", _story.Send(connection, "ROLLBACK"));

        Assert.Equal((Untouched, ""), (_story.Values(), Settings));
    }

    [Fact]
    [ShowsPlantedBug(DraftRecovery.BugOmitsSettings, "app.a=1")]
    public void Settings_commit_with_the_rows_and_return_to_a_savepoint()
    {
        Host.DefineEach("CREATE DATABASE other; ALTER DATABASE other SET app.old = 1");

        Assert.Equal("", _story.Send(_story.Connect(1), $"""
            BEGIN; {Delete}; {Set}; SAVEPOINT s; ALTER DATABASE geo RESET ALL; ROLLBACK TO s;
            ALTER DATABASE other RESET ALL; DO $$ BEGIN ALTER DATABASE other SET app.b = 2; END $$; COMMIT
            """));

        Assert.Equal(("{app.a=1}; {app.b=2}", ""), (Settings, _story.Values()));
    }

    [Fact]
    public void A_setting_of_another_database_needs_the_right_for_that_database()
    {
        Ok(Host.Define("CREATE DATABASE other"));
        var text = new SqlText("DO $$ BEGIN ALTER DATABASE other SET app.b = 2; END $$", []) { Rights = new(RightLevel.Admin, null) };

        var refused = Host.Ask(1, store => store.ExecuteSqlAsync(SqlHost.Database, text, ReadBound.Strong, SqlHost.Patient, default));

        Assert.Equal(("42501", ""), (refused.State(), Settings));
    }

    [Theory]
    [InlineData("")]
    [InlineData("INSERT INTO t (item, u) VALUES (1, 1);")]
    public void A_new_table_gets_its_locality_within_its_transaction(string rows)
    {
        var migration = $"""
            {Create}; {rows} ALTER TABLE t SET LOCALITY REGIONAL BY ROW, SURVIVE REGION FAILURE; CREATE INDEX ON t (item);
            INSERT INTO t (item, u) VALUES (2, 2)
            """;
        var connection = _story.Connect(LockStory.Europe);
        Assert.Equal("", _story.Send(connection, $"BEGIN; UPDATE items SET n = 1; {migration}; ROLLBACK"));
        Assert.Equal((Untouched, "42P01"), (_story.Values(), Host.Define("TABLE t").State()));

        Assert.Equal("", _story.Send(connection, $"BEGIN; {migration}; COMMIT"));

        Assert.True(Host.TableOf("t") is { Spec.Locality: TableLocality.RegionalByRow, EffectiveGoal: SurvivalGoal.Region });
        Assert.Equal(
            rows == "" ? "1 2 2 europe-west1" : "1 1 1 us-east1; 2 2 2 europe-west1",
            Host.Define("SELECT row_number() OVER (ORDER BY id), item, u, region FROM t ORDER BY id").Text());
        Host.Expect("""
            23505 INSERT INTO t (u) VALUES (2)
            23503 DELETE FROM items
            ok CREATE TABLE IF NOT EXISTS t (); ALTER TABLE t SET LOCALITY REGIONAL BY ROW
            25001 ALTER TABLE zonal ADD id serial; ALTER TABLE zonal SET LOCALITY GLOBAL
            """);
    }

    // Returns the SQLSTATE of extended queries before one Sync.
    private string? Pipeline(SimSqlConnection connection, params string[] texts)
    {
        var batch = new SqlBatch(connection.Session, [.. texts.Select(static text => new SqlCommand(text, [], []))]);
        return Host.Ask(1, _ => connection.SendAsync(batch)).State;
    }
}
