using OrleansGeo.Rights;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests ALTER DATABASE … SET, which gives new connections their settings.</summary>
public sealed class SessionDefaultTests
{
    private const string Alter = $"ALTER DATABASE {SqlHost.Database}";
    private const string Listed = "SELECT setconfig::text FROM pg_db_role_setting JOIN pg_database ON oid = setdatabase AND setrole = 0";

    private readonly ScenarioHost _host = new(880_061, syncMicros: 200);

    [Fact]
    public void A_new_connection_in_any_region_begins_with_the_defaults_of_its_database()
    {
        var earlier = Connect();

        Ok(_host.Define($"{Alter} SET default_transaction_isolation = 'READ COMMITTED'; {Alter} SET lock_timeout TO 2000"));

        Assert.Equal("read committed; 2s", Send(Connect(), "BEGIN; SHOW transaction_isolation; SHOW lock_timeout"));
        Assert.Equal("serializable", Send(earlier, "SHOW transaction_isolation"));
        Assert.Equal("2s", Send(Connect(), "SET lock_timeout = 1; RESET lock_timeout; SHOW lock_timeout"));
        Assert.Equal("5s", Send(Connect(SqlSession.NoSettings.Add("lock_timeout", "5000")), "RESET ALL; SHOW lock_timeout"));
    }

    [Fact]
    [Long]
    public void A_statement_is_described_with_the_search_path_with_which_it_runs()
    {
        Ok(_host.Define($"CREATE SCHEMA app; CREATE TABLE app.zonal (own int); {Alter} SET search_path = app"));
        var connection = Connect();

        Assert.Equal("own", FirstColumn());
        Assert.Equal("", Send(connection, "BEGIN; SET LOCAL search_path = public"));
        Assert.NotEqual("own", FirstColumn());

        string FirstColumn() => Ok(_host.Ask(Europe, store =>
            store.DescribeSqlAsync(SqlHost.Database, connection.Session, "TABLE zonal", [], SqlHost.Patient, default))).Columns[0].Name;
    }

    [Fact]
    [Long]
    public void The_catalog_lists_the_defaults_until_they_are_reset()
    {
        Ok(_host.Define($"{Alter} SET search_path = app, public; {Alter} SET TIME ZONE 'UTC'; {Alter} SET app.tenant = 'a'"));
        Assert.Equal("""{app.tenant=a,"search_path=app, public",TimeZone=UTC}""", _host.Define(Listed).Text());

        Ok(_host.Define($"{Alter} RESET app.tenant; {Alter} SET search_path TO DEFAULT"));
        Assert.Equal("{TimeZone=UTC}", _host.Define(Listed).Text());

        Ok(_host.Define($"{Alter} RESET ALL"));
        Assert.Equal("", _host.Define(Listed).Text());
    }

    [Fact]
    [Long]
    public void The_defaults_outlast_changes_of_tables_schemas_and_regions()
    {
        _host.DefineEach("CREATE DATABASE d; ALTER DATABASE d SET search_path = app");
        var migration = Connect(database: "d");
        Assert.Equal("", Send(migration, "BEGIN; CREATE SCHEMA app; CREATE TABLE t (a int)"));
        Ok(_host.Define("ALTER DATABASE d SET app.tenant = 'a'"));
        Assert.Equal("", Send(migration, "COMMIT"));
        _host.DefineEach("ALTER DATABASE d ADD REGION \"europe-west1\"; DROP DATABASE d");
        Ok(_host.Ask(1, static store => store.UndropDatabaseAsync("d", null, SqlHost.Patient, default)));

        Assert.Equal("a; 0", Send(Connect(database: "d"), "SHOW app.tenant; SELECT count(*) FROM t"));
    }

    [Theory]
    [Long]
    [InlineData($"{Alter} SET no_such = 1", "42704")]
    [InlineData($"{Alter} SET lock_timeout = 'soon'", "22023")]
    [InlineData($"{Alter} SET server_version = '9'", "55P02")]
    [InlineData($"{Alter} SET TIME ZONE 'Europe/Atlantis'", "22023")]
    [InlineData($"{Alter} SET transaction_isolation = 'read committed'", "0A000")]
    [InlineData($"{Alter} SET LOCAL lock_timeout = 1", "42601")]
    [InlineData("ALTER DATABASE missing RESET ALL", "3D000")]
    public void A_wrong_default_is_refused(string text, string state) => Assert.Equal(state, _host.Define(text).State());

    [Fact]
    [Long]
    public void The_number_of_defaults_is_limited()
    {
        Ok(_host.Define(string.Join("; ", Enumerable.Range(0, 50).Select(static i => $"{Alter} SET app.s{i} = 1"))));

        Assert.Equal("54000", _host.Define($"{Alter} SET app.more = 1").State());
    }

    [Fact]
    [Long]
    public void A_default_needs_the_right_admin()
    {
        var text = new SqlText($"{Alter} SET lock_timeout = 1", []) { Rights = new SqlRights(RightLevel.Write, null) };

        var refused = _host.Ask(1, store => store.ExecuteSqlAsync(SqlHost.Database, text, ReadBound.Strong, SqlHost.Patient, default));

        Assert.Equal("42501", refused.State());
    }

    [Fact]
    [Long]
    public void A_stored_default_that_this_build_refuses_keeps_no_connection_out()
    {
        Ok(_host.Ask(1, static store => store.SetSessionDefaultAsync(SqlHost.Database, "lock_timeout", "soon", SqlHost.Patient, default)));

        Assert.Equal("0", Send(Connect(), "SHOW lock_timeout"));
    }

    [Fact]
    [Long]
    public void Each_setting_that_a_connection_can_change_can_have_a_default()
    {
        var connection = Connect();
        var settings = SessionSettings.All.Concat(PostgresSettings.Tuning)
            .ExceptBy([SessionSettings.Isolation, SessionSettings.ReadOnly], static one => one.Name)
            .Select(static one => (one.Name, Set: $"SET {one.Name} = '{one.Default.Replace("'", "''", StringComparison.Ordinal)}'"));

        Assert.All(settings, one => Assert.Equal(
            (one.Name, Send(connection, one.Set)), (one.Name, Send(connection, $"{Alter} {one.Set}; {Alter} RESET {one.Name}"))));
    }

    private SimSqlConnection Connect(ImmutableSortedDictionary<string, string>? options = null, string database = SqlHost.Database)
    {
        var connection = new SimSqlConnection(_host.StoreOf(new(Europe))!, database);
        var start = new SqlBatch(connection.Session with { StartSettings = options ?? SqlSession.NoSettings }, []) { IsStart = true };
        Assert.Null(_host.Ask(Europe, _ => connection.SendAsync(start)).Error);
        return connection;
    }

    private string Send(SimSqlConnection connection, string text) => _host.Ask(Europe, _ => connection.QueryAsync(text)).Text;
}
