using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Schema.Operations;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Tenants.TenantStory;

namespace OrleansGeo.Tests.Simulation.Tenants;

/// <summary>Tests how tables begin and stop to follow, and what other changes of the schema do to that.</summary>
[Long]
public sealed class FollowingDefinitionTests
{
    private const string Follow = "ALTER TABLE notes SET LOCALITY REGIONAL BY ROW FOLLOWS tenants (tenant)";
    private const string Notes = """
        CREATE TABLE notes (id int PRIMARY KEY, tenant int);
        INSERT INTO notes SELECT i, nullif(i % 4, 0) FROM generate_series(1, 8) i
        """;

    private readonly TenantStory _story = new();

    [Fact]
    [ShowsPlantedBug(FollowerGathering.BugMovesNothing, "are not with their parents")]
    public void The_rows_of_a_table_in_use_move_to_their_parents()
    {
        _story.Run(East, Notes);

        _story.Run(West, Follow);

        _story.AssertTogether("notes");
        Assert.Equal("2; 6", _story.Run(Europe, "SELECT id FROM notes WHERE tenant = 2 ORDER BY 1"));
        Assert.Equal("us-east1", _story.RegionsOf("notes", "tenant IS NULL OR tenant = 3"));
        Assert.EndsWith("LOCALITY REGIONAL BY ROW AS region FOLLOWS tenants (tenant)", _story.Run(East, "SHOW CREATE TABLE notes"));
        Assert.Null(_story.StateOf(East, Follow));
    }

    [Fact]
    public void Many_rows_move_in_few_calls_between_regions()
    {
        _story.Run(East, """
            CREATE TABLE notes (id int PRIMARY KEY, tenant int, INDEX (tenant));
            INSERT INTO notes SELECT i, 2 FROM generate_series(1, 5000) i
            """);
        var calls = 0;
        _story.Host.Cluster.Net.Observer += envelope =>
            calls += envelope.To.Value >= Europe != envelope.From.Value >= Europe ? envelope.Messages.OfType<RangeRequest>().Count() : 0;
        _story.Run(East, Follow);
        Assert.Equal("europe-west1", _story.RegionsOf("notes", "true"));
        Assert.InRange(calls, 5, 500);
    }

    [Fact]
    [ShowsPlantedBug(FollowerSearch.BugTrustsNewKey, "are not with their parents")]
    public void Rows_also_reach_a_parent_that_moves_meanwhile_or_if_they_get_another_key()
    {
        _story.Run(West, "INSERT INTO tenants VALUES (3)");
        _story.Run(East, """
            CREATE TABLE notes (id int PRIMARY KEY, tenant int);
            INSERT INTO notes SELECT i, CASE WHEN i = 1999 THEN 2 WHEN i % 20 = 0 THEN 3 END FROM generate_series(0, 1999) i
            """);
        var altered = _story.Sessions.Start(_story.Sessions.Connect(East, timeoutSeconds: 60), Follow);
        while (_story.Host.Query(West, "SELECT region FROM notes WHERE id = 0") is var first && !(first.IsOk && first.Text() == "us-west1"))
        {
            _story.Host.RunFor(50);
        }

        _story.Run(Europe, "UPDATE tenants SET region = 'us-west1' WHERE id = 2");
        _story.Run(East, "UPDATE notes SET id = -1 WHERE id = 1980");

        Assert.False(altered.IsCompleted);
        Assert.Null(_story.Sessions.Finish(altered).Error);
        _story.AssertTogether("notes");
    }

    [Fact]
    public void A_table_can_follow_another_parent_or_none()
    {
        _story.Run(East, $"{Notes}; INSERT INTO issues VALUES (1, 2, 7)");
        _story.Run(East, Follow);

        _story.Run(East, "ALTER TABLE notes SET LOCALITY REGIONAL BY ROW FOLLOWS issues (id)");
        Assert.Equal("europe-west1", _story.RegionsOf("notes", "id = 1"));
        _story.Run(East, "ALTER TABLE notes SET LOCALITY REGIONAL BY ROW");

        Assert.Equal("us-west1", _story.Run(West, "INSERT INTO notes VALUES (20, 2) RETURNING region"));
        Assert.DoesNotContain("FOLLOWS", _story.Run(East, "SHOW CREATE TABLE notes"));
    }

    [Fact]
    public void A_transaction_can_declare_it_unless_rows_would_have_to_move()
    {
        var session = _story.Sessions.Connect(East);
        Assert.Equal("25001", _story.Sessions.Send(session, $"BEGIN; {Notes}; {Follow}"));
        _story.Sessions.Send(session, "ROLLBACK");

        var migration = $"BEGIN; {Notes} WHERE i % 4 = 1; {Follow}; INSERT INTO notes VALUES (2, 2); COMMIT";
        Assert.Equal("", _story.Sessions.Send(session, migration));

        _story.AssertTogether("notes");
    }

    [Fact]
    public void A_client_of_rows_sees_and_changes_it_as_a_part_of_the_locality()
    {
        var following = new TableLocality.RegionalByRow("region") { Follows = new("tenants", ["tenant"]) };
        _story.Host.Create(new("notes", [new("id", DatumType.Int64), new("tenant", DatumType.Int64)], ["id"], following));
        Assert.Equal(following, Describe().Locality);
        Assert.Empty(Describe().ForeignKeys);
        var drop = new TableAlteration.DropColumn("tenant");
        var dropped = _story.Host.Ask(East, store => store.AlterTableAsync(NameOf("notes"), drop, SqlHost.Patient, default));
        Assert.Equal("used-by-follows", dropped.Error?.Code);

        Move(following with { Follows = null });
        Assert.Equal("us-west1", Ok(_story.Send(West, "notes", Write(WriteKind.Put, 1, ("tenant", 2)))).Row!["region"].AsString());
        Move(following);

        Assert.Equal(following, Describe().Locality);
        _story.AssertTogether("notes");

        TableSpec Describe() =>
            Ok(_story.Host.Ask(East, store => store.GetTableAsync(NameOf("notes"), ReadBound.Strong, SqlHost.Patient, default))).Spec;

        void Move(TableLocality locality)
        {
            Ok(_story.Host.Ask(East, store => store.MoveTableAsync(NameOf("notes"), new(locality), SqlHost.Patient, default)));
            _story.Host.RunFor(10_000);
        }
    }

    [Fact]
    public void Definitions_that_could_separate_rows_are_refused()
    {
        const string Create = "CREATE TABLE other (id int PRIMARY KEY, up int";
        (string State, string Statement)[] refused =
        [
            ("42P16", $"{Create}) LOCALITY REGIONAL BY ROW FOLLOWS items (up)"),
            ("42P01", $"{Create}) LOCALITY REGIONAL BY ROW FOLLOWS missing (up)"),
            ("42703", $"{Create}) LOCALITY REGIONAL BY ROW FOLLOWS tenants (missing)"),
            ("42830", $"{Create}) LOCALITY REGIONAL BY ROW FOLLOWS tenants (id, up)"),
            ("42804", $"{Create}[]) LOCALITY REGIONAL BY ROW FOLLOWS tenants (up)"),
            ("42P16", $"{Create}) LOCALITY REGIONAL BY ROW FOLLOWS other (up)"),
            ("42601", $"{Create}) LOCALITY GLOBAL FOLLOWS tenants (up)"),
            ("0A000", $"{Create}) WITH (rehome = 'on-write') LOCALITY REGIONAL BY ROW FOLLOWS tenants (up)"),
            ("0A000", "CREATE TABLE other (at text, up int, PRIMARY KEY (at, up)) LOCALITY REGIONAL BY ROW AS at FOLLOWS tenants (up)"),
            ("42P16", "ALTER TABLE tenants SET LOCALITY REGIONAL BY ROW FOLLOWS issues (id)"),
            ("0A000", "ALTER TABLE tenants SET LOCALITY GLOBAL"),
            ("2BP01", "DROP TABLE labels, issues, tenants"),
        ];

        Assert.Equal(refused, refused.Select(one => (_story.StateOf(East, one.Statement)!, one.Statement)));
    }

    [Fact]
    public void It_survives_renames_and_rewrites_and_is_no_constraint_of_the_catalog()
    {
        _story.Run(East, "INSERT INTO log (tenant) VALUES (2)");
        _story.Run(East, "ALTER TABLE log RENAME tenant TO owner; ALTER TABLE tenants RENAME TO firms");
        _story.Run(East, "ALTER TABLE firms ALTER name TYPE int USING 1; ALTER TABLE log ALTER owner TYPE bigint USING owner + 0");

        _story.Run(East, "UPDATE firms SET region = 'us-west1' WHERE id = 2");

        Assert.Equal("us-west1", _story.RegionsOf("log", "true"));
        Assert.EndsWith("FOLLOWS firms (owner)", _story.Run(East, "SHOW CREATE TABLE log"));
        Assert.Equal("log_pkey", _story.Run(East, "SELECT conname FROM pg_constraint WHERE conrelid = 'log'::regclass"));
        Assert.Equal("25001", _story.StateOf(East, "ALTER TABLE log ALTER owner TYPE int USING 1"));
        Assert.Equal("1", _story.Run(East, "TRUNCATE firms CASCADE; SELECT count(*) FROM log"));
    }

    [Fact]
    [ShowsPlantedBug(TenantReads.BugReliesOnPast, "a snapshot has missed rows")]
    public void A_snapshot_from_before_the_moves_finds_the_rows_where_they_were()
    {
        _story.Run(East, Notes);
        _story.Run(East, "ALTER TABLE notes SET LOCALITY REGIONAL BY ROW");
        var session = _story.Sessions.Begin(Europe, "REPEATABLE READ READ ONLY", "SELECT count(*) FROM items");
        _story.Run(East, Follow);
        _story.Host.RunFor(3_000);

        var count = _story.Sessions.Send(session, "SELECT count(*) FROM notes WHERE tenant = 2");

        Assert.True(count == "2", $"a snapshot has missed rows: {count}");
    }

    [Fact]
    public void A_node_that_has_missed_the_end_finds_rows_that_have_left_their_parent()
    {
        _story.Sessions.ChangeBehind(West, "ALTER TABLE log SET LOCALITY REGIONAL BY ROW; INSERT INTO log (tenant) VALUES (1)");

        Assert.Equal("europe-west1", _story.Run(West, "SELECT region FROM log WHERE tenant = 1"));
    }
}
