using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Constraints.ConstraintStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Constraints;

/// <summary>Tests the objects that views, checks and the conditions of triggers use, where no script can compare with PostgreSQL.</summary>
[Long]
public sealed class LinkedObjectTests
{
    private const string Objects = """
        CREATE TYPE mood AS ENUM ('sad', 'ok'); CREATE SEQUENCE s;
        CREATE COLLATION loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
        CREATE TABLE items (id int PRIMARY KEY, gone int, n int, m mood, label text); CREATE TABLE log (id int);
        CREATE FUNCTION same(r items) RETURNS items LANGUAGE plpgsql AS 'BEGIN RETURN r; END';
        CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO log VALUES (NEW.id); RETURN NEW; END'
        """;

    private const string Trigger = "CREATE OR REPLACE TRIGGER note AFTER INSERT ON items FOR EACH ROW WHEN";

    private static readonly TableRef s_items = new(SqlHost.Database, "items");

    private readonly ConstraintStory _story = new(880_132);

    private ScenarioHost Host => _story.Host;

    [Fact]
    public void A_write_without_SQL_calls_functions_with_its_whole_row()
    {
        Ok(Host.Define($"{Objects}; {Trigger} ((same(NEW)).n > 0) EXECUTE FUNCTION note()"));
        Ok(Host.Define("ALTER TABLE items ADD CONSTRAINT small CHECK ((same(items)).n < 9)"));
        Ok(Alter(new TableAlteration.DropColumn("gone")));
        Ok(Alter(new TableAlteration.RenameColumn("n", "amount")));

        Ok(_story.Send(s_items, Write(WriteKind.Insert, 1, ("amount", 5)), node: 7));
        Ok(_story.Send(s_items, Write(WriteKind.Insert, 2, ("amount", 0))));

        Assert.Equal("23514 small", Describe(_story.Send(s_items, Write(WriteKind.Merge, 1, ("amount", 9))).Error));
        Assert.Equal("1", Host.Define("SELECT id FROM log").Text());
    }

    [Fact]
    public void A_restored_database_uses_its_own_objects()
    {
        Ok(Host.Define($"""
            {Objects}; {Trigger} ((same(NEW)).n > 0 AND NEW.label::mood = 'ok') EXECUTE FUNCTION note();
            ALTER TABLE items ADD CHECK (label <> 'NO' COLLATE loose); CREATE INDEX by_n ON items (n); CREATE TABLE heads (id serial);
            CREATE VIEW v AS SELECT nextval('s') + nextval('heads_id_seq') AS sum, (same(items)).n, 'by_n'::regclass::text AS name,
                label = 'OK' COLLATE loose AS is_ok FROM items;
            ALTER FUNCTION same RENAME TO equal
            """));
        _story.Cluster.BackUp(BackupStory.Spec("full"));

        _story.Cluster.End(_story.Cluster.BeginRestore("full", "other"));

        Ok(Host.Define("ALTER TABLE items RENAME n TO amount; INSERT INTO items (id, amount, label) VALUES (1, 5, 'ok')", "other"));
        Assert.Equal("1; 2 5 by_n t", Host.Define("TABLE log; SELECT concat_ws(' ', sum, n, name, is_ok) FROM v", "other").Text());
        foreach (var drop in (string[])["FUNCTION equal", "SEQUENCE s", "COLLATION loose", "INDEX by_n", "TABLE heads"])
        {
            Assert.Equal("2BP01", Host.Define($"DROP {drop}", "other").Error?.Facts?["sqlstate"]);
        }
    }

    [Fact]
    public void During_an_upgrade_only_what_older_nodes_can_read_is_stored()
    {
        Host.Cluster.Net.Loses = static (_, message) => message is VersionReport;
        OlderBuild.SetVersion(Host, ClusterVersions.Minimum);
        Host.RunFor(2_000);
        Ok(Host.Define(Objects));
        Host.Expect($"""
            ok {Trigger} (NEW.label::mood = 'ok' AND NEW IS NOT NULL OR current_date IS NULL OR NEW.n = 1) EXECUTE FUNCTION note()
            ok ALTER TYPE mood RENAME TO state; ALTER TABLE items RENAME label TO word
            ok CREATE VIEW v AS SELECT same(items) IS NULL AS is_empty FROM items
            55000 ALTER TABLE items DROP m
            55000 {Trigger} (same(NEW) IS NULL) EXECUTE FUNCTION note()
            55000 CREATE TRIGGER note BEFORE INSERT ON v EXECUTE FUNCTION note()
            55000 ALTER FUNCTION same RENAME TO equal
            55000 CREATE VIEW w AS SELECT * FROM items FOR UPDATE
            55000 CREATE VIEW w AS SELECT nextval('s')
            55000 CREATE VIEW w AS SELECT 'a' COLLATE loose
            55000 CREATE VIEW w AS SELECT (same(items)).n FROM items
            """);
        Assert.Null(Host.TableOf("items").Spec.Triggers[0].Tree);
        Assert.Equal("object-in-use", Alter(new TableAlteration.DropColumn("m")).Error?.Code);

        Host.Cluster.Net.Loses = null;
        Host.RunFor(6_000);
        Host.Expect("""
            ok ALTER TABLE items DROP m; ALTER FUNCTION same RENAME TO equal
            2BP01 DROP TYPE state
            ok INSERT INTO items VALUES (1, 0, 0, 'ok'), (2, 0, 0, 'sad')
            """);
        Assert.Equal("1; 2", Host.Define("TABLE log; SELECT count(*) FROM v WHERE NOT is_empty").Text());
    }

    private GeoResult<TableInfo> Alter(TableAlteration alteration) =>
        _story.Cluster.Try((store, options) => store.AlterTableAsync(s_items, alteration, options, default));
}
