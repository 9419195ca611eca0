using OrleansGeo.Protocol;
using OrleansGeo.Schema;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Undo;

/// <summary>A dropped database is kept with its tables, and comes back.</summary>
public sealed class DroppedDatabaseTests
{
    private const long RetentionMs = 100_000;
    private const string Schema = """
        CREATE TABLE teams (id serial PRIMARY KEY, name text UNIQUE, captain int);
        CREATE TABLE players (id int PRIMARY KEY, team int REFERENCES teams) LOCALITY REGIONAL BY ROW;
        ALTER TABLE teams ADD FOREIGN KEY (captain) REFERENCES players;
        INSERT INTO teams (name) VALUES ('red'); INSERT INTO players VALUES (7, 1)
        """;

    private static readonly RequestOptions s_keyed = SqlHost.Patient with { IdempotencyKey = "once" };

    private readonly ScenarioHost _host = new(640_102, static options => options with { VersionRetentionMs = RetentionMs }, 200);

    public DroppedDatabaseTests() => Ok(_host.Define("CREATE DATABASE d PRIMARY REGION 'us-east1' REGIONS 'us-west1'"));

    [Fact]
    public void A_database_comes_back_with_all_its_parts_under_another_name()
    {
        Ok(_host.Define(Schema, "d"));
        var before = _host.ShowCreate("teams", "d") + _host.ShowCreate("players", "d");
        _host.DefineEach("DROP DATABASE d; CREATE DATABASE d; CREATE TABLE teams (a int)", "d");
        Assert.Equal(["players", "teams"], Assert.Single(_host.DroppedDatabases()).Database.Tables);
        Assert.Empty(DroppedTablesOf("d"));
        Assert.Equal("database-exists", _host.Undrop("d").Error?.Code);

        Assert.Equal(["us-east1", "us-west1"], Ok(_host.Undrop("d", "old")).Spec.Regions);

        Assert.Equal(before, _host.ShowCreate("teams", "old") + _host.ShowCreate("players", "old"));
        Assert.Equal("red 7", _host.Run("old", "SELECT name, p.id FROM teams t JOIN players p ON team = t.id WHERE name = 'red'", 7));
        Assert.Equal("true", _host.Run("old", "INSERT INTO teams (name) VALUES ('blue') RETURNING id > 1", 7));
        _host.Expect("23505 INSERT INTO teams (name) VALUES ('red')\n23503 DELETE FROM teams\n23503 UPDATE teams SET captain = 8", "old");
        Assert.Empty(_host.DroppedDatabases());
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(DatabaseDrops.BugLeavesDroppedTables, "the dropped table is lost")]
    public void Tables_that_were_dropped_before_follow_their_database()
    {
        Ok(_host.Define("CREATE TABLE a (k int); INSERT INTO a VALUES (1)", "d"));
        Ok(_host.Define("DROP TABLE a", "d"));
        var before = Assert.Single(DroppedTablesOf("d"));
        _host.DefineEach("DROP DATABASE d; CREATE DATABASE d; CREATE TABLE b (k int)", "d");
        _host.DefineEach("DROP TABLE b; DROP DATABASE d", "d");
        _host.RunFor(10_000);

        Ok(_host.Undrop(_host.DroppedDatabases()[^1].Database.Spec.Name));

        Assert.True(DroppedTablesOf("d") is [{ Name: "a" }], "the dropped table is lost");
        Assert.Equal(before.KeptUntil, DroppedTablesOf("d")[0].KeptUntil);
        Ok(_host.Ask(1, static store => store.UndropTableAsync(new("d", "a"), null, SqlHost.Patient, default)));
        Assert.Equal("1", _host.Run("d", "TABLE a"));
    }

    [Theory]
    [Long]
    [InlineData(false)]
    [InlineData(true)]
    public void A_database_is_removed_when_its_time_is_over_or_by_a_purge(bool isPurged)
    {
        var ranges = _host.View().RangesByStart.Count;
        _host.DefineEach($"{Schema}; DROP DATABASE d", "d");
        _host.RunFor(isPurged ? 0 : RetentionMs - 10_000);
        var kept = Assert.Single(_host.DroppedDatabases()).Database;
        Assert.Equal(2, kept.Tables.Length);
        Assert.Equal(GeoErrorKind.NotFound, _host.Ask(1, store => store.PurgeTableAsync(
            new(kept.Spec.Name, _host.View().Dropped.Values.First().Info.Spec.Name), SqlHost.Patient, default)).Error?.Kind);
        if (isPurged)
        {
            Ok(_host.Ask(1, store => store.PurgeDatabaseAsync(kept.Spec.Name, SqlHost.Patient, default)));
        }

        _host.RunUntil(() => _host.View().RangesByStart.Count == ranges, 30_000, "the ranges were not removed");
        Assert.Equal("dropped-database-not-found", _host.Undrop("d").Error?.Code);
    }

    [Fact]
    [Long]
    public void Of_many_drops_of_one_name_the_oldest_and_the_latest_are_kept()
    {
        for (var i = 0; i < 12; i++)
        {
            _host.DefineEach($"CREATE TABLE t (k int); CREATE TABLE t{i} (k int); DROP DATABASE d; CREATE DATABASE d", "d");
        }

        Assert.Equal("t11 t10 t9 t8 t7 t6 t5 t0", string.Join(' ', _host.DroppedDatabases().Select(static one => one.Database.Tables[1])));
        _host.RunUntil(() => _host.View().Dropped.Count == 2 * DroppedDatabases.KeptOfOneNameMax, 30_000, "tables were not removed");
    }

    [Fact]
    [Long]
    public void A_database_with_many_tables_is_dropped_and_comes_back()
    {
        const int Tables = 600;
        var columns = string.Join(", ", Enumerable.Range(0, 40).Select(static i => $"a_rather_long_name_of_a_column_{i} varchar(20)"));
        for (var i = 0; i < Tables; i++)
        {
            Ok(_host.Define($"CREATE TABLE t{i} ({columns})", "d"));
        }

        Ok(_host.Define("DROP DATABASE d"));

        Assert.Equal(Tables, Ok(_host.Undrop("d")).Tables.Length);
    }

    [Fact]
    [Long]
    public void The_tables_of_a_dropped_database_keep_their_placement_beside_a_new_one()
    {
        Ok(_host.Define("ALTER DATABASE d ADD SUPER REGION west VALUES 'us-west1'"));
        Ok(_host.Define("CREATE TABLE t (k int) LOCALITY REGIONAL IN 'us-west1'", "d"));
        var range = _host.RangeOf(new("d", "t"));
        var needs = PlacementCheck.NeedsOf(_host.View(), range);

        _host.DefineEach("DROP DATABASE d; CREATE DATABASE d PRIMARY REGION 'europe-west1' REGIONS 'us-west1'");
        _host.RunFor(20_000);

        Assert.Equal(needs?.ToString(), PlacementCheck.NeedsOf(_host.View(), range)?.ToString());
        Assert.Equal(ScenarioHost.NodesOf("us-west1"), _host.View().RangesByStart[range.Span.Start].Configuration.Members().Order());
    }

    [Fact]
    [Long]
    public void A_drop_and_an_undo_that_are_repeated_after_a_crash_take_effect_once()
    {
        Ok(_host.Define(Schema, "d"));
        CrashDuring(7, static store => store.DropDatabaseWithTablesAsync("d", false, s_keyed, default), "d", exists: false);
        _host.DefineEach("CREATE DATABASE d; CREATE TABLE second (k int)", "d");
        Ok(_host.Ask(4, static store => store.DropDatabaseWithTablesAsync("d", false, s_keyed, default)));
        _host.DefineEach("TABLE second; DROP DATABASE d", "d");

        CrashDuring(8, static store => store.UndropDatabaseAsync("d", "e", s_keyed, default), "e", exists: true);
        Ok(_host.Define("DROP DATABASE e"));
        Ok(_host.Ask(4, static store => store.UndropDatabaseAsync("d", "e", s_keyed, default)));

        Assert.Equal(["e", "d"], _host.DroppedDatabases().Select(static one => one.Name));
        Ok(_host.Undrop("d"));
        Assert.Equal("7 1", _host.Run("d", "TABLE players"));
    }

    [Fact]
    [Long]
    public void A_feed_continues_after_the_undo()
    {
        Ok(_host.Define("CREATE TABLE t (k int PRIMARY KEY)", "d"));
        var cursor = Ok(Read(ChangeStart.Now)).Cursor;
        _host.DefineEach("INSERT INTO t VALUES (1); DROP DATABASE d", "d");
        Assert.Equal("database-not-found", Read(new ChangeStart.After(cursor)).Error?.Code);
        Ok(_host.Undrop("d"));
        _host.RunFor(3_000);

        Assert.Single(Ok(Read(new ChangeStart.After(cursor))).Changes);

        GeoResult<ChangePage> Read(ChangeStart start) =>
            _host.Ask(1, store => store.ReadChangesAsync(new("d", null, start), SqlHost.Patient, default));
    }

    private ImmutableArray<DroppedTable> DroppedTablesOf(string database) =>
        Ok(_host.Ask(1, store => store.ListDroppedTablesAsync(database, SqlHost.Patient, default))).Items;

    // The called node is far from the catalog, so the others see the change before it can answer.
    private void CrashDuring(int node, Func<IGeoStore, Task> request, string database, bool exists)
    {
        _host.Begin(() => request(_host.StoreOf(new(node))!));
        _host.RunUntil(() => _host.View().Databases.ContainsKey(database) == exists, 30_000, "the change was not made");
        _host.Crash([new(node)]);
    }
}
