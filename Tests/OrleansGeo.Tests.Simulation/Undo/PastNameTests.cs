using OrleansGeo.Localities;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Undo;

/// <summary>A read of the past answers with what its names meant then, or fails.</summary>
public sealed class PastNameTests
{
    private const string NoTable = "table-not-at-timestamp";
    private const string NoColumn = "column-not-at-timestamp";
    private const string Create = "CREATE TABLE t (k text PRIMARY KEY, a int, b int)";

    private static readonly TableRef s_table = new("d", "t");
    private static readonly ScanRequest s_all = new([], null, null, [], false, 10, null);

    private readonly ScenarioHost _host = new(640_104, syncMicros: 200);
    private readonly HlcTimestamp _then;

    public PastNameTests()
    {
        Ok(_host.Define("CREATE DATABASE d PRIMARY REGION 'us-east1' REGIONS 'europe-west1'"));
        Ok(_host.Define($"{Create}; CREATE TABLE u (k text PRIMARY KEY)", "d"));
        Ok(_host.Define("INSERT INTO u VALUES ('u'); INSERT INTO t VALUES ('x', 1, 2)", "d"));
        _then = Ok(_host.Read(1, s_table, "x")).Version;
    }

    [Fact]
    [ShowsPlantedBug(PastNames.BugTrustsNames, "Expected: 42P01")]
    public void A_table_that_was_created_again_is_not_read_at_an_earlier_time()
    {
        Ok(_host.Define($"DROP TABLE t; {Create}", "d"));

        AssertRefused("t");
        Assert.Equal("42P01", _host.Run("d", "SELECT count(*) FROM t AS OF SYSTEM TIME follower_read_timestamp()"));
        var now = _host.Read(7, s_table, "x", new ReadBound.At(_then)).Error!.Facts!["nowTable"];
        Assert.Equal(1, Ok(_host.Read(7, s_table with { Table = now }, "x", new ReadBound.At(_then))).Row["a"].AsInt64());
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(PastCatalog.BugFreesDroppedName, "Expected: table-not-at-timestamp")]
    public void A_name_means_its_dropped_table_until_it_is_given_again()
    {
        Ok(_host.Define("DROP TABLE t", "d"));
        var between = _host.Read(1, s_table with { Table = "u" }, "u").Meta.ReadTimestamp!.Value;
        Ok(_host.Define(Create, "d"));

        Assert.Equal("table-not-at-timestamp", _host.Read(7, s_table, "x", new ReadBound.At(between)).Error?.Code);
    }

    [Fact]
    public void A_name_that_meant_no_table_had_no_rows()
    {
        Ok(_host.Define("CREATE TABLE v (k text PRIMARY KEY); INSERT INTO v VALUES ('x')", "d"));

        var table = s_table with { Table = "v" };
        Assert.Equal("row-not-found", _host.Read(7, table, "x", new ReadBound.At(_then)).Error?.Code);
        Assert.Empty(Ok(Scan(table, s_all)).Rows);
        Assert.Equal("42P01", Query("TABLE v"));
    }

    [Theory]
    [Long]
    [InlineData("ALTER TABLE t RENAME TO v", "v")]
    [InlineData("ALTER TABLE t RENAME TO v; ALTER TABLE u RENAME TO t; ALTER TABLE v RENAME TO u", "t")]
    [InlineData($"DROP DATABASE d; CREATE DATABASE d; {Create}", "t")]
    public void A_name_that_meant_another_table_or_none_is_refused(string change, string table)
    {
        _host.DefineEach(change, "d");

        AssertRefused(table);
    }

    [Fact]
    public void A_copy_takes_the_table_that_had_the_name_at_its_moment()
    {
        Ok(_host.Define("DROP TABLE t; ALTER TABLE u RENAME TO t", "d"));

        var id = Ok(_host.Ask(1, store => store.CopyTableAsync(s_table, "v", _then, SqlHost.Patient, default))).Id;
        _host.RunUntil(() => _host.View().Operations[id].HasEnded, 60_000, "the copy does not end");

        Assert.Equal("x 1 2", _host.Run("d", "TABLE v"));
    }

    [Fact]
    [Long]
    public void A_copy_is_not_read_at_a_time_before_it_was_complete()
    {
        var id = Ok(_host.Ask(1, static store => store.CopyTableAsync(s_table, "v", null, SqlHost.Patient, default))).Id;
        _host.RunUntil(() => _host.View().Operations[id].HasEnded, 60_000, "the copy does not end");

        Assert.Equal("42P01", Query("TABLE v"));
        Assert.Empty(Ok(Scan(s_table with { Table = "v" }, s_all)).Rows);
    }

    [Fact]
    [Long]
    public void A_name_that_meant_the_same_table_is_read_but_not_while_the_table_was_dropped()
    {
        Ok(_host.Define("DROP DATABASE d"));
        var dropped = _host.DroppedDatabases()[0].DroppedAt;
        Ok(_host.Undrop("d"));
        Assert.Equal("x 1 2", Query("TABLE t"));
        Assert.Equal(NoTable, _host.Read(7, s_table, "x", new ReadBound.At(dropped)).Error?.Code);

        Ok(_host.Ask(1, static store => store.AlterTableAsync(s_table, new TableAlteration.Rename("v"), SqlHost.Patient, default)));
        Assert.Equal("x 1 2", Query("TABLE t"));
        Ok(_host.Read(7, s_table, "x", new ReadBound.At(_then)));
    }

    [Fact]
    public void A_query_sees_the_columns_of_its_time()
    {
        Ok(_host.Define("ALTER TABLE t ADD c int DEFAULT 5; ALTER TABLE t RENAME a TO z; ALTER TABLE t RENAME b TO a", "d"));
        Assert.Equal(("x 1 2", "1", "42703"), (Query("TABLE t"), Query("SELECT sum(a) FROM t"), Query("SELECT c FROM t")));
        Assert.Equal("0A000", Query("SELECT count(*) FROM information_schema.columns"));
        Assert.Equal(NoColumn, _host.Read(7, s_table, "x", new ReadBound.At(_then)).Error?.Code);

        Ok(_host.Define("ALTER TABLE t DROP z; ALTER TABLE t DROP a; ALTER TABLE t ADD b int", "d"));
        Assert.Equal(("42703", "42703", "x"), (Query("TABLE t"), Query("SELECT max(b) FROM t"), Query("SELECT k FROM t")));
        Assert.Equal("42703", Query("SELECT k FROM u WHERE EXISTS (SELECT FROM t WHERE t.k = 'x' AND b = 2)"));
    }

    [Fact]
    public void Columns_keep_their_positions_when_an_earlier_one_was_dropped_since()
    {
        Ok(_host.Define("ALTER TABLE t DROP a; ALTER TABLE t ADD c int", "d"));

        Assert.Equal(("42703", "2"), (Query("SELECT y FROM t v (x, y, z)"), Query("SELECT z FROM t v (x, y, z)")));
        Assert.Equal(("42703", "2"), (Query("SELECT y FROM (TABLE t) v (x, y)"), Query("SELECT b FROM (TABLE t) v (x, y)")));
    }

    [Fact]
    [Long]
    public void A_scan_cannot_select_by_a_column_that_was_added_since()
    {
        Ok(_host.Define("ALTER TABLE t ADD c int", "d"));

        Assert.Single(Ok(Scan(s_table, s_all)).Rows);
        Assert.Equal(NoColumn, Scan(s_table, s_all with { Where = [new("c", ScanOperator.Equal, Datum.FromInt64(1))] }).Error?.Code);
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(PastNames.BugKeepsTimestamp, "Actual: Tuple (x, False, False)")]
    public void A_bounded_read_is_not_older_than_the_names_that_it_uses()
    {
        var bound = ReadBound.BoundedStaleness(TimeSpan.FromSeconds(30));
        Ok(_host.Define("CREATE TABLE v (k text PRIMARY KEY); INSERT INTO v VALUES ('x')", "d"));
        _host.RunFor(3_000);
        Ok(_host.Define("DROP TABLE t; ALTER TABLE v RENAME TO t", "d"));
        var named = _host.View().FindTable(s_table)!.NamedSince;

        var (query, read) = (
            _host.Ask(7, store => store.ExecuteSqlAsync("d", new("TABLE t", []), bound, SqlHost.Patient, default)),
            _host.Read(7, s_table, "x", bound));

        Assert.Equal(("x", true, true), (query.Text(), query.Meta.ReadTimestamp >= named, read.Meta.ReadTimestamp >= named));
        Assert.StartsWith("bounded", read.Meta.Consistency);
    }

    private string Query(string sql) => _host.Run("d", $"SELECT * FROM ({sql}) q AS OF SYSTEM TIME '{_then}'", 7);

    private GeoResult<ScanPage> Scan(TableRef table, ScanRequest scan) =>
        _host.Ask(7, store => store.ScanAsync(table, scan, new ReadBound.At(_then), SqlHost.Patient, default));

    private void AssertRefused(string name)
    {
        var (table, at) = (s_table with { Table = name }, new ReadBound.At(_then));
        Assert.Equal("42P01", Query($"SELECT count(*) FROM {name}"));
        Assert.Equal(NoTable, _host.Read(7, table, "x", at).Error?.Code);
        Assert.Equal(NoTable, Scan(table, s_all).Error?.Code);
        Assert.Equal(NoTable, _host.Ask(7, store => store.CountRowsAsync(table, s_all, at, SqlHost.Patient, default)).Error?.Code);
        Assert.Equal(
            NoTable, _host.Ask(7, store => store.ReadRowsAsync(table, [ScenarioHost.Key("x")], at, SqlHost.Patient, default)).Error?.Code);
    }
}
