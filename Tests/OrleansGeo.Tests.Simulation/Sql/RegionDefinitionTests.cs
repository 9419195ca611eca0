using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Wire;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests the statements for databases, regions and localities, and SHOW.</summary>
public sealed class RegionDefinitionTests
{
    private const string Regions = "PRIMARY REGION \"us-east1\" REGIONS \"us-west1\", 'europe-west1'";

    private readonly ScenarioHost _host = new(880_011, syncMicros: 200);

    [Fact]
    [Long]
    public void A_database_gets_and_loses_regions_and_goals()
    {
        Ok(_host.Define("CREATE DATABASE d", node: 7));
        Assert.Equal(["europe-west1"], DatabaseOf("d").Regions);

        _host.Expect("""
            42P04 CREATE DATABASE d
            notice CREATE DATABASE IF NOT EXISTS d
            42704 CREATE DATABASE e PRIMARY REGION mars
            42P17 CREATE DATABASE e REGIONS "us-east1"
            3D000 ALTER DATABASE e ADD REGION "us-east1"
            notice ALTER DATABASE d PRIMARY REGION "us-east1"
            22023 ALTER DATABASE d SURVIVE REGION FAILURE
            ok ALTER DATABASE d ADD REGION "europe-west1"
            ok ALTER DATABASE d ADD REGION "us-west1"
            42710 ALTER DATABASE d ADD REGION "us-west1"
            ok ALTER DATABASE d SURVIVE REGION FAILURE
            ok ALTER DATABASE d SET SECONDARY REGION "us-west1"
            2BP01 ALTER DATABASE d DROP REGION "us-west1"
            notice ALTER DATABASE d DROP REGION IF EXISTS mars
            """);
        Assert.Equal("d region", _host.Define("SHOW SURVIVAL GOAL", "d").Text());
        Assert.Equal(
            ["us-east1 true false", "europe-west1 false false", "us-west1 false true"],
            Ok(_host.Define("SHOW REGIONS FROM DATABASE d")).Items[0].Rows.Select(static row => string.Join(' ', row[1..4])));
        Assert.EndsWith("""["d","geo"] [] ["d"]""", _host.Define("SHOW REGIONS").Text());
        Assert.Equal(3, Ok(_host.Define("SHOW REGIONS FROM CLUSTER")).Items[0].RowCount);

        _host.Expect("""
            ok ALTER DATABASE d DROP SECONDARY REGION
            ok ALTER DATABASE d SURVIVE ZONE FAILURE
            ok ALTER DATABASE d PLACEMENT RESTRICTED
            ok ALTER DATABASE d ADD SUPER REGION us VALUES "us-east1"
            ok ALTER DATABASE d ALTER SUPER REGION us VALUES "us-east1", "us-west1"
            42704 ALTER DATABASE d DROP SUPER REGION eu
            ok ALTER DATABASE d DROP REGION "europe-west1"
            ok ALTER DATABASE d SET PRIMARY REGION "us-west1"
            """);
        Assert.Equal(PlacementPolicy.Restricted, DatabaseOf("d").Placement);
        Assert.Equal("""d us ["us-east1","us-west1"]""", _host.Define("SHOW SUPER REGIONS FROM DATABASE d").Text());
        Assert.StartsWith("""d us-west1 null ["us-east1","us-west1"] zone; geo""", _host.Define("SHOW DATABASES").Text());

        _host.Expect(
            """
            ok CREATE TABLE t (a int)
            ok DROP DATABASE d
            3D000 CREATE TABLE t (a int)
            3D000 DROP DATABASE d
            notice DROP DATABASE IF EXISTS d
            """,
            "d");
    }

    [Fact]
    [Long]
    public void A_table_changes_its_locality_and_keeps_its_region_column_hidden()
    {
        _host.Expect("""
            42704 CREATE TABLE t (a int) LOCALITY REGIONAL IN mars
            42P16 CREATE TABLE t (a int) LOCALITY REGIONAL BY ROW AS a
            0A000 CREATE TABLE t (a int, r crdb_internal_region)
            0A000 CREATE TABLE t (a int, r text AS (CASE WHEN a > 1 THEN 'us-east1' END) STORED) LOCALITY REGIONAL BY ROW AS r
            0A000 CREATE TABLE t (a int, r text AS (CASE WHEN a = 1.5 THEN 'us-east1' END) STORED) LOCALITY REGIONAL BY ROW AS r
            notice CREATE TABLE sales (region text) LOCALITY REGIONAL BY ROW
            ok CREATE TABLE t (a int PRIMARY KEY, b text) LOCALITY GLOBAL
            0A000 ALTER TABLE t SET LOCALITY REGIONAL BY ROW AS b
            ok ALTER TABLE t SET LOCALITY REGIONAL BY ROW
            """);
        Assert.Equal(new TableLocality.RegionalByRow("crdb_region"), _host.TableOf("sales").Spec.Locality);
        Assert.True(_host.TableOf("t").Spec is { Locality: TableLocality.RegionalByRow, Columns: [.., { Name: "region", Hidden: true }] });

        _host.Fill(7, "t", [new(WriteKind.Put, [Datum.FromInt64(1)], [], Precondition.None)]);
        Ok(_host.Define("ALTER TABLE t SET LOCALITY REGIONAL BY TABLE IN \"us-west1\", SURVIVE REGION FAILURE"));
        Assert.True(_host.TableOf("t") is { HomeRegion: "us-west1", Becomes: null, EffectiveGoal: SurvivalGoal.Region });
        Assert.Contains("public t table REGIONAL BY TABLE IN \"us-west1\"", _host.Define("SHOW TABLES").Text());

        _host.Expect("notice ALTER TABLE t SET LOCALITY REGIONAL BY ROW");
        Assert.Equal("1 us-west1", _host.Query(1, "SELECT a, region FROM t").Text());
        Assert.Equal(["a", "b", "region"], _host.TableOf("t").Spec.Columns.Select(static column => column.Name));
    }

    [Fact]
    [Long]
    public void A_new_primary_region_replaces_only_that_of_an_empty_database()
    {
        _host.Expect(
            """
            ok CREATE DATABASE bound PRIMARY REGION "us-east1" PLACEMENT RESTRICTED
            42704 ALTER DATABASE bound SET PRIMARY REGION "us-west1"
            ok CREATE DATABASE d
            notice ALTER DATABASE d SET PRIMARY REGION "us-west1"
            ok CREATE TABLE t (a int)
            notice ALTER DATABASE d SET PRIMARY REGION "europe-west1"
            42704 ALTER DATABASE d SET PRIMARY REGION "us-east1"
            """,
            "d");

        Assert.Equal(["us-east1"], DatabaseOf("bound").Regions);
        Assert.Equal(["us-west1", "europe-west1"], DatabaseOf("d").Regions);
        Assert.Equal("europe-west1", DatabaseOf("d").PrimaryRegion);
    }

    [Fact]
    [Long]
    public void Becoming_regional_by_row_keeps_the_columns_of_the_user()
    {
        const string Hidden = "text NOT VISIBLE NOT NULL DEFAULT 'us-east1'";
        _host.Expect($"""
            42703 CREATE TABLE t (a int) LOCALITY REGIONAL BY ROW AS typo
            ok CREATE TABLE t (a int PRIMARY KEY); ALTER TABLE t ADD home {Hidden}, ADD region {Hidden}
            ok INSERT INTO t (a, home, region) VALUES (1, 'us-west1', 'europe-west1')
            0A000 ALTER TABLE t SET LOCALITY REGIONAL BY ROW AS home
            0A000 ALTER TABLE t SET LOCALITY REGIONAL BY ROW AS region
            notice ALTER TABLE t SET LOCALITY REGIONAL BY ROW
            42703 ALTER TABLE t SET LOCALITY REGIONAL BY ROW AS typo
            notice ALTER TABLE t SET LOCALITY GLOBAL
            0A000 ALTER TABLE t SET LOCALITY REGIONAL BY ROW AS crdb_region
            notice ALTER TABLE t SET LOCALITY REGIONAL BY ROW AS place
            """);

        Assert.Equal("us-west1 europe-west1 us-east1", _host.Query(1, "SELECT home, region, place FROM t").Text());
    }

    [Fact]
    [Long]
    public void Leaving_regional_by_row_does_not_overwrite_a_visible_column()
    {
        _host.Expect("""
            ok CREATE TABLE t (a int PRIMARY KEY, home text) LOCALITY REGIONAL BY ROW AS home; INSERT INTO t VALUES (1, 'us-west1')
            0A000 ALTER TABLE t SET LOCALITY GLOBAL
            0A000 ALTER TABLE t SET LOCALITY REGIONAL
            """);
        Assert.Equal("1 us-west1", _host.Query(1, "TABLE t").Text());

        _host.Expect("""
            25001 ALTER TABLE t ALTER home SET NOT VISIBLE, SET LOCALITY GLOBAL
            ok ALTER TABLE t ALTER home SET NOT VISIBLE
            notice ALTER TABLE t SET LOCALITY GLOBAL
            """);
        Assert.IsType<TableLocality.Global>(_host.TableOf("t").Spec.Locality);
    }

    [Fact]
    public void One_statement_moves_several_tables_after_it_has_checked_them_all()
    {
        _host.Expect("""
            ok CREATE TABLE a (k int PRIMARY KEY); CREATE TABLE b (k int PRIMARY KEY)
            42P01 ALTER TABLE a, missing SET LOCALITY GLOBAL
            42601 ALTER TABLE a, b ADD n int
            42601 ALTER VIEW a, b SET LOCALITY GLOBAL
            25001 DELETE FROM a; ALTER TABLE a, b SET LOCALITY GLOBAL
            """);
        Assert.IsType<TableLocality.Regional>(_host.TableOf("a").Spec.Locality);

        _host.Expect("notice ALTER TABLE IF EXISTS a, missing, public.a, b SET LOCALITY GLOBAL");
        Assert.All((string[])["a", "b"], table => Assert.IsType<TableLocality.Global>(_host.TableOf(table).Spec.Locality));
    }

    [Fact]
    [Long]
    public void The_shown_statement_creates_an_equal_table()
    {
        Ok(_host.Define($"CREATE DATABASE copy {Regions}"));
        Ok(_host.Define("""
            CREATE TABLE rides (
                id uuid PRIMARY KEY DEFAULT gen_random_uuid(), city varchar(20), "Plan" int, index char(2) DEFAULT 'a',
                at timestamp(3) DEFAULT (now() AT TIME ZONE 'utc'), doc jsonb DEFAULT '{"a": 1}', raw bytea DEFAULT '\x00ff',
                region crdb_internal_region AS (CASE WHEN city IN ('paris', 'rome') OR "Plan" = -1 AND 'x' = city THEN 'europe-west1'
                    WHEN city = 'boston' THEN 'us-east1'::crdb_internal_region END) STORED,
                UNIQUE INDEX (lower(city)) STORING (at)) LOCALITY REGIONAL BY ROW SURVIVE REGION FAILURE;
            CREATE TABLE loose (a int GENERATED BY DEFAULT AS IDENTITY (START 0 MINVALUE 0));
            ALTER TABLE loose ADD b real DEFAULT 0.1, ADD PRIMARY KEY (a)
            """));
        ColumnSpec[] columns = [new("order", DatumType.Int64), new("dueAt", DatumType.Timestamp), new("x-y", DatumType.Bool)];
        var rest = new TableSpec("rest", [.. columns], ["order"], new TableLocality.RegionalByRow("home", Rehome: RehomePolicy.OnWrite))
        {
            Indexes = [new("byDue", ["dueAt"])],
            Expiry = TableExpiry.At("dueAt", TimeSpan.FromHours(1)),
            KeepVersions = TimeSpan.FromHours(2),
        };
        _host.Create(rest);
        _host.Create(new("far", [.. columns], ["order"], new TableLocality.Global { Except = ["us-west1"] }, SurvivalGoal.Region)
        {
            Failover = ["europe-west1"],
        });

        Assert.True(_host.TableOf("rides").Spec is
        {
            Locality: TableLocality.RegionalByRow { As.Cases: [{ When: [_] }, { When: [_, _] }, _, { When: [] }] }, Checks: [_],
        });
        Ok(_host.Define("INSERT INTO rides (city) VALUES ('rome'), ('boston')"));
        Assert.Equal("us-east1; europe-west1", _host.Define("SELECT region FROM rides ORDER BY city").Text());
        _host.Expect("23514 INSERT INTO rides (city) VALUES ('oslo')");
        foreach (var table in (string[])["rides", "loose", "rest", "far"])
        {
            Ok(_host.Define(_host.ShowCreate(table), "copy"));
            var (original, copy) = (_host.TableOf(table).Spec, _host.TableOf(table, "copy").Spec);

            // A table that SQL creates has declared types, and a name for its key.
            copy = original.Columns[0].SqlType is not null ? copy
                : copy with { Columns = [.. copy.Columns.Select(static column => column with { SqlType = null })], PrimaryKeyName = null };
            Assert.Equal(Encoded(original), Encoded(copy));
            Assert.Equal(original.Expiry, copy.Expiry);
        }
    }

    private static string Encoded(TableSpec table)
    {
        var writer = new CodecWriter();
        writer.WriteFieldVersion(SinceAttribute.Newest);
        StoreCodec.Write(writer, table);
        return Convert.ToHexString(writer.Written);
    }

    private DatabaseSpec DatabaseOf(string name) => Ok(_host.Ask(1, store => store.GetDatabaseAsync(name, SqlHost.Patient, default))).Spec;
}
