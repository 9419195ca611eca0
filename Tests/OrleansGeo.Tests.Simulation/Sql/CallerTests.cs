using OrleansGeo.Requests;
using OrleansGeo.Rights;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests what a caller with the right write may do, and under which name. Its node is far from the rows.</summary>
public sealed class CallerTests
{
    private static readonly SqlRights s_write = new(RightLevel.Write, null);
    private static readonly RequestOptions s_signedIn = SqlHost.Patient with { Source = new RequestSource("orders", null, null, null) };

    private readonly LockStory _story = new();

    private ScenarioHost Host => _story.Host;

    [Fact]
    public void A_writer_truncates_only_its_temporary_tables()
    {
        Ok(Host.Define("""
            CREATE FUNCTION clear() RETURNS int LANGUAGE plpgsql AS 'BEGIN TRUNCATE items; RETURN 1; END';
            CREATE FUNCTION on_insert() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN TRUNCATE items; RETURN NULL; END';
            CREATE TABLE t (id int); CREATE TRIGGER clear AFTER INSERT ON t FOR EACH ROW EXECUTE FUNCTION on_insert()
            """));
        string[] direct = ["TRUNCATE items", "BEGIN; TRUNCATE items; COMMIT", "DO 'BEGIN EXECUTE ''TRUNCATE items''; END'"];

        Assert.All(direct, text => Assert.Equal(("42501", "42501"), (Request(text).State(), StateOnConnection(text))));
        Assert.Equal("42501", StateOnConnection("SELECT clear()"));
        Assert.Equal("42501", StateOnConnection("CREATE TEMP TABLE own (); TRUNCATE own, items"));
        Assert.All(
            ["SELECT clear()", "INSERT INTO t VALUES (1)"], text => Assert.False(Request(text).IsOk || StateOnConnection(text) is null));
        Assert.Null(StateOnConnection("CREATE TEMP TABLE own (); TRUNCATE own"));
        Assert.Equal("0; 0; 0; 0", _story.Values());
    }

    [Fact]
    public void The_current_user_is_the_name_of_the_key_through_every_interface()
    {
        Ok(Host.Define("""
            CREATE FUNCTION sign() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.who := current_user; RETURN NEW; END';
            CREATE TABLE t (id text PRIMARY KEY, who text); CREATE TRIGGER sign BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION sign()
            """));
        var connection = new SimSqlConnection(Host.StoreOf(new(Europe))!, SqlHost.Database) { Options = s_signedIn };

        Ok(Request("INSERT INTO t VALUES ('request')"));
        Ok(Host.Ask(Europe, static store => store.WriteRowsAsync(
            new(SqlHost.Database, "t"), [new(WriteKind.Insert, [Datum.FromString("row")], [], Precondition.None)], s_signedIn, default)));
        Assert.Equal("", _story.Send(connection, "INSERT INTO t VALUES ('statement')"));
        Assert.Equal("", _story.Send(connection, "BEGIN; INSERT INTO t VALUES ('block')"));
        Assert.Equal("orders; orders", _story.Send(connection, "SELECT session_user; SHOW session_authorization; COMMIT"));

        Assert.Equal("orders 4", Host.Define("SELECT who, count(*) FROM t GROUP BY 1").Text());
        Assert.Equal("orders", Request("SELECT usename FROM pg_stat_activity WHERE pid = pg_backend_pid()").Text());
    }

    [Fact]
    public void The_current_user_can_own_a_schema() => Ok(Host.Ask(Europe, static store => store.ExecuteSqlAsync(
        SqlHost.Database, new("CREATE SCHEMA s AUTHORIZATION orders", []), ReadBound.Strong, s_signedIn, default)));

    private GeoResult<SqlResults> Request(string text) => Host.Ask(Europe, store =>
        store.ExecuteSqlAsync(SqlHost.Database, new(text, []) { Rights = s_write }, ReadBound.Strong, s_signedIn, default));

    private string? StateOnConnection(string text)
    {
        var connection = new SimSqlConnection(Host.StoreOf(new(Europe))!, SqlHost.Database)
        {
            Options = SqlHost.Patient with { Link = new(0, static () => { }, static () => { }) },
        };
        _story.Send(connection, "SELECT");
        var batch = new SqlBatch(connection.Session, [new(text, [], []) { IsSimple = true }]) { Rights = s_write };
        var state = Host.Ask(Europe, _ => connection.SendAsync(batch)).State;
        _story.Send(connection, "ROLLBACK");
        return state;
    }
}
