using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Backups.BackupStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Backups;

/// <summary>Tests backups, restores and undo of tables that need types and functions.</summary>
[Long]
public sealed class NeededObjectTests
{
    private const string Mood = "CREATE TYPE mood AS ENUM ('sad', 'ok')";
    private const string Doubling = "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.n := 2 * NEW.id; RETURN NEW; END'";

    private readonly BackupStory _story = new(880_083);

    private ScenarioHost Host => _story.Host;

    [Fact]
    public void A_backup_of_one_table_has_its_types_and_functions()
    {
        Fill();
        var backup = _story.BackUp(new(new("main", "b"), new(Database) { Tables = ["people"] }));
        _story.End(_story.BeginRestore("b", "other"));

        Assert.Equal("f() good mood people", string.Join(' ', backup.Tables));
        Assert.Equal("1 ok 2; 2 ok 4", Host.Define("INSERT INTO people VALUES (2, 'ok'); TABLE people ORDER BY id", "other").Text());
    }

    [Fact]
    public void A_restored_table_takes_the_objects_that_its_database_has_and_brings_the_others()
    {
        Fill();
        _story.BackUp(Spec("b"));
        Host.Expect("ok CREATE DATABASE wider\nok CREATE DATABASE narrower");
        Host.Expect($"ok {Mood}; ALTER TYPE mood ADD VALUE 'glad'; {Doubling.Replace("2 *", "3 *", StringComparison.Ordinal)}", "wider");
        Host.Expect("ok CREATE TYPE mood AS ENUM ('sad')", "narrower");

        _story.End(Ok(Restore("empty", "people")));
        _story.End(Ok(Restore("wider", "people")));

        Assert.Equal("type-changed", Restore("narrower", "people").Error?.Code);
        Host.Expect("23514 INSERT INTO people VALUES (2, 'sad')\n42P01 TABLE unused\n2BP01 DROP FUNCTION f", "empty");
        Assert.Equal("glad 6", Host.Define("INSERT INTO people VALUES (2, 'glad'::mood) RETURNING m, n", "wider").Text());
        Host.Expect("2BP01 DROP TYPE mood\n2BP01 DROP FUNCTION f", "wider");
    }

    [Fact]
    public void Objects_without_rows_do_not_count_as_parts()
    {
        var before = PartsOf("before");
        Fill();
        Assert.Equal(before + 1, PartsOf("b"));

        _story.BackUp(Spec("next", based: "b"));
        _story.End(_story.BeginRestore("next", "other"));
        Assert.Equal("1", Host.Define("TABLE unused", "other").Text());

        int PartsOf(string name) => _story.End(_story.Do((store, options) => store.BackUpAsync(Spec(name), options, default))).Ranges;
    }

    [Fact]
    public void The_enum_of_a_region_column_gets_the_regions_of_its_restore()
    {
        BackUpPlaces();
        _story.End(_story.BeginRestore("b", "moved", (West, Europe)));

        Assert.Equal("1 europe-west1", Host.Define("TABLE t", "moved").Text());
        Assert.Equal("{us-east1,us-west1,europe-west1}", Host.Define("SELECT enum_range(NULL::place)::text", "moved").Text());
    }

    [Fact]
    public void A_table_returns_only_with_an_enum_that_has_a_newer_region()
    {
        BackUpPlaces();
        Ok(Host.Define("DROP TABLE t", "two"));
        Ok(Host.Define($"ALTER DATABASE two ADD REGION \"{Europe}\"", "two"));
        Assert.Equal("wrong-type", Undrop().Error?.Code);
        Assert.Equal("wrong-type", Restore("two", "t").Error?.Code);

        Ok(Host.Define($"ALTER TYPE place ADD VALUE '{Europe}'", "two"));
        _story.End(Ok(Restore("two", "t")));
        Ok(Undrop());
        Ok(Host.Define($"INSERT INTO t VALUES (2, '{Europe}')", "two"));
        Host.RunUntil(
            () => Host.Define($"INSERT INTO back VALUES (2, '{Europe}')", "two").IsOk, 60_000, "the region stays closed", static () => "");

        GeoResult<TableInfo> Undrop() =>
            _story.Try(static (store, options) => store.UndropTableAsync(new("two", "t"), "back", options, default));
    }

    private void Fill() => Host.Expect($"""
        ok {Mood}; CREATE DOMAIN good AS mood CHECK (VALUE::mood > 'sad'); {Doubling}
        ok CREATE TABLE people (id int PRIMARY KEY, m good, n int); CREATE VIEW unused AS SELECT id FROM people
        ok CREATE TRIGGER t BEFORE INSERT ON people FOR EACH ROW EXECUTE FUNCTION f()
        ok INSERT INTO people VALUES (1, 'ok')
        """);

    private void BackUpPlaces()
    {
        Ok(Host.Define($"CREATE DATABASE two PRIMARY REGION \"{East}\" REGIONS \"{West}\""));
        Host.Expect(
            $"""
            ok CREATE TYPE place AS ENUM ('{East}', '{West}')
            ok CREATE TABLE t (id int PRIMARY KEY, r place) LOCALITY REGIONAL BY ROW AS r
            ok INSERT INTO t VALUES (1, '{West}')
            """,
            "two");
        _story.BackUp(new(new("main", "b"), new("two")));
    }

    private GeoResult<OperationInfo> Restore(string database, string table) => _story.Try((store, options) =>
        store.RestoreBackupAsync(new(new("main", "b"), database) { Tables = Pairs((table, table)) }, options, default));
}
