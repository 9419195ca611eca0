using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Schema;
using OrleansGeo.Schema.Backups;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Constraints;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Constraints.ConstraintStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql.Schemas;

/// <summary>Tests what enums.sql and domains.sql cannot compare with PostgreSQL. <see cref="WritePathTests"/> has the writes.</summary>
public sealed class DefinedTypeTests
{
    private const string Types = "CREATE TYPE mood AS ENUM ('sad', 'ok', 'happy'); CREATE DOMAIN positive AS int CHECK (VALUE > 0)";
    private const string People = "CREATE TABLE people (id positive PRIMARY KEY, m mood UNIQUE)";

    private static readonly TableRef s_people = new(SqlHost.Database, "people");

    private ConstraintStory Story => field ??= new(880_078);

    private ScenarioHost Host => Story.Host;

    [Fact]
    [ShowsPlantedBug(TypeUpdates.BugTrustsRows, "expected 23514, got ok")]
    public void Columns_follow_the_changes_of_their_enum_and_their_domain()
    {
        Fill();

        Host.Expect("""
            22P02 INSERT INTO people VALUES (4, 'calm')
            ok ALTER TYPE mood ADD VALUE 'calm' AFTER 'ok'
            23514 INSERT INTO people VALUES (0, 'calm')
            ok INSERT INTO people VALUES (4, 'calm')
            23514 ALTER DOMAIN positive ADD CHECK (VALUE < 4)
            """);
        Assert.Equal("ok; calm; happy", Host.Query(7, "SELECT m FROM people WHERE m > 'sad' ORDER BY m").Text());
    }

    [Long]
    [Fact]
    public void Indexes_find_labels_and_replicas_compare_them()
    {
        Fill();

        Assert.Contains("people_m_key", Host.Query(1, "EXPLAIN SELECT id FROM people WHERE m = 'ok'").Text(), StringComparison.Ordinal);
        Assert.Contains(
            "filter, partial aggregates", Host.Query(1, "EXPLAIN SELECT min(m) FROM people WHERE m > 'sad'").Text(),
            StringComparison.Ordinal);
        Assert.Equal("ok", Host.Query(2, "SELECT min(m) FROM people WHERE m > $1", null, Value("sad")).Text());
    }

    [Fact]
    public void An_index_serves_the_ranges_and_the_order_of_labels()
    {
        // The plans with a limit need a sample, which a column with a domain must not prevent.
        Ok(Host.Define($"{Types}; CREATE TABLE days (id int PRIMARY KEY, m mood NOT NULL, n positive); CREATE INDEX ON days (m, id)"));
        Ok(Host.Query(1, "INSERT INTO days SELECT i, (CASE i WHEN 7 THEN 'sad' WHEN 9 THEN 'happy' ELSE 'ok' END)::mood "
            + "FROM generate_series(1, 900) i"));
        (string Sql, string? Label, string Ids)[] queries =
        [
            ("WHERE m < 'ok'", null, "7"), ("WHERE $1 < m", "ok", "9"), ("WHERE m <> $1 ORDER BY id", "ok", "7; 9"),
            ("ORDER BY m, id LIMIT 3", null, "7; 1; 2"), ("ORDER BY m DESC, id DESC LIMIT 2", null, "9; 900"),
        ];
        Host.RunFor(3_000);
        Assert.All(queries, query =>
        {
            var answer = Host.Query(1, $"SELECT id FROM days {query.Sql}", null, query.Label is null ? [] : [Value(query.Label)]);
            Assert.Equal(query.Ids, answer.Text());
            Assert.InRange(answer.Value!.Items[0].Work.RowsRead, 1, 20);
        });
    }

    [Fact]
    public void An_index_serves_the_extremes_and_the_order_of_labels_with_nulls()
    {
        Ok(Host.Define($"{Types}; CREATE TABLE days (id int PRIMARY KEY, m mood); CREATE INDEX ON days (m, id)"));
        Ok(Host.Query(1, """
            INSERT INTO days SELECT i, (CASE WHEN i = 7 THEN 'sad' WHEN i = 9 THEN 'happy' WHEN i % 2 = 0 THEN 'ok' END)::mood
            FROM generate_series(1, 1800) i
            """));
        (string Sql, string Rows)[] queries =
        [
            ("min(m), max(m) FROM days", "sad happy"), ("max(m) FROM days WHERE id <> 9", "ok"),
            ("id FROM days ORDER BY m, id LIMIT 3", "7; 2; 4"), ("id FROM days ORDER BY m DESC, id DESC LIMIT 2", "1799; 1797"),
            ("id FROM days ORDER BY m DESC NULLS LAST, id LIMIT 2", "9; 2"), ("id FROM days ORDER BY m, -id LIMIT 1", "7"),
            ("id FROM days WHERE m <> 'ok' OR m IS NULL ORDER BY m, id LIMIT 3", "7; 9; 1"),
            ("id FROM days ORDER BY m, id LIMIT 2 FOR UPDATE SKIP LOCKED", "7; 2"),
        ];
        Host.RunFor(3_000);
        Assert.All(queries, query =>
        {
            var answer = Host.Query(1, $"SELECT {query.Sql}");
            Assert.Equal(query.Rows, answer.Text());
            Assert.InRange(answer.Value!.Items[0].Work.RowsRead, 1, 20);
        });
    }

    [Long]
    [Theory]
    [InlineData(null)]
    [InlineData("people_m_key")]
    public void Conditions_of_REST_have_the_order_of_the_labels(string? index)
    {
        Fill();

        Assert.Equal([Value(3)], Ok(Scan(ScanOperator.Greater, "ok")).Rows.Select(static row => row.Key[0]));
        Assert.Equal([Value(1)], Ok(Scan(ScanOperator.Equal, "sad")).Rows.Select(static row => row.Key[0]));
        Assert.False(Scan(ScanOperator.Equal, "angry").IsOk);
        Assert.False(Scan(ScanOperator.Less, "angry").IsOk);

        GeoResult<ScanPage> Scan(ScanOperator comparison, string label) => Host.Ask(4, store => store.ScanAsync(
            s_people, new([], null, null, [new("m", comparison, Value(label))], false, 10, null) { Index = index }, ReadBound.Strong,
            Patient, default));
    }

    [Long]
    [Fact]
    public void A_parameter_can_have_the_oid_of_an_enum()
    {
        Fill();
        var oid = (int)Ok(Host.Query(1, "SELECT 'mood'::regtype::int")).Items[0].Rows[0][0].AsInt64();
        var session = new SqlClientSession(Host, 7);

        Assert.Equal("happy", Send("ok"u8).Text);
        Assert.Equal(oid, Send("ok"u8).Results.First().Columns[0].TypeOid);
        Assert.Equal("22P02", Send("calm"u8).Text);
        Host.Expect("ok ALTER TYPE mood ADD VALUE 'calm' AFTER 'ok'");
        Assert.Equal("happy", Send("calm"u8).Text);

        SimSqlAnswer Send(ReadOnlySpan<byte> label) =>
            session.Send(new SqlCommand("SELECT m FROM people WHERE m > $1", [Datum.FromBytes(label.ToArray())], [oid]));
    }

    [Long]
    [Fact]
    public void REST_can_use_only_the_types_that_the_database_has()
    {
        Fill();
        var (id, mood) = (Story.SpecOf(s_people).Columns[0], Story.SpecOf(s_people).Columns[1]);
        var other = Story.Create(Table("other", Column("n", DatumType.Int64), mood));

        Assert.Equal("refused: 0A000", Story.SetType(other, "n", id.SqlType!));
        Assert.Equal("type-changed", Refusal(mood.SqlType!.Replace("sad", "mad", StringComparison.Ordinal)));
        Assert.Equal("needed-object-missing", Refusal("text ENUM public.mood OID 5 ('a')"));
        Assert.Equal("bad-sql-type", Refusal($"text ENUM public.mood OID {TemporaryTables.OidOf(Host.TableOf("people").Id)} ('a')"));
        Assert.Equal("bad-sql-type", Refusal("text ENUM public.mood OID 5 (a)"));
        Assert.Equal("bad-sql-type", Refusal($"{mood.SqlType} DOMAIN public.d OID 5 DEFAULT 'wrong('"));
        Assert.Null(Refusal(mood.SqlType!));
        Assert.Equal(mood.DefinedType, Host.TableOf("t").Spec.Columns[0].DefinedType);
        Host.Expect("ok DROP TABLE people\n2BP01 DROP TYPE mood");

        string? Refusal(string type) => Story.Cluster.Try((store, options) =>
            store.CreateTableAsync(SqlHost.Database, Table("t", mood with { SqlType = type }), options, default)).Error?.Code;
    }

    [Long]
    [Fact]
    public void The_enum_of_a_region_column_has_all_regions()
    {
        const string Rule = "CASE WHEN id = 1 THEN 'us-west1'::place ELSE 'us-east1'::place END";
        Host.Expect("""ok CREATE DATABASE two PRIMARY REGION "us-east1" REGIONS "us-west1" """);
        Host.Expect(
            $"""
            ok CREATE TYPE place AS ENUM ('us-west1')
            42P16 CREATE TABLE t (id int PRIMARY KEY, r place) LOCALITY REGIONAL BY ROW AS r
            ok ALTER TYPE place ADD VALUE 'us-east1'
            ok CREATE TABLE t (id int PRIMARY KEY, r place DEFAULT gateway_region()::place) LOCALITY REGIONAL BY ROW AS r
            ok CREATE TABLE u (id int PRIMARY KEY, r place AS ({Rule}) STORED) LOCALITY REGIONAL BY ROW AS r
            ok INSERT INTO t VALUES (1, 'us-west1'), (2, DEFAULT), (3, DEFAULT); INSERT INTO u VALUES (1), (2)
            42P16 ALTER DATABASE two ADD REGION "europe-west1"
            42P16 ALTER TYPE place RENAME VALUE 'us-west1' TO 'west'
            ok ALTER TYPE place ADD VALUE 'europe'
            ok ALTER TYPE place RENAME VALUE 'europe' TO 'europe-west1'
            """,
            "two");
        Ok(Host.Define("ALTER DATABASE two ADD REGION \"europe-west1\"", "two"));
        Ok(Host.Define("UPDATE t SET r = 'europe-west1' WHERE id = 3", "two"));

        Assert.Equal("2 us-east1; 3 europe-west1", Host.Define("SELECT * FROM t WHERE r > 'us-west1' ORDER BY r", "two").Text());
        Assert.Equal("1", Host.Define("SELECT id FROM u WHERE r = 'us-west1'", "two").Text());
        Assert.DoesNotContain(
            "europe", Host.Define("EXPLAIN SELECT id FROM t WHERE r = 'us-west1'", "two").Text(), StringComparison.Ordinal);
        Ok(Host.Define($"DROP TABLE u; {Host.ShowCreate("u", "two")}", "two"));

        // The label of a dropped region stays, but no row can have it.
        Host.Expect(
            """
            2BP01 ALTER DATABASE two DROP REGION "europe-west1"
            ok UPDATE t SET r = 'us-west1' WHERE id = 3
            """,
            "two");
        Ok(Host.Define("ALTER DATABASE two DROP REGION \"europe-west1\"", "two"));
        Host.Expect(
            """
            22023 INSERT INTO t VALUES (4, 'europe-west1')
            22023 UPDATE t SET r = 'europe-west1' WHERE id = 3
            22023 INSERT INTO t VALUES (3, 'us-west1') ON CONFLICT (id) DO UPDATE SET r = 'europe-west1'
            """,
            "two");
        Assert.Equal("0", Host.Define("SELECT count(*) FROM t WHERE r = 'europe-west1'", "two").Text());
        Ok(Host.Define("ALTER DATABASE two ADD REGION \"europe-west1\"", "two"));
        Assert.Equal("4 europe-west1", Host.Define("INSERT INTO t VALUES (4, 'europe-west1') RETURNING *", "two").Text());
    }

    [Long]
    [Fact]
    public void A_rule_of_regions_follows_a_renamed_label()
    {
        Host.Expect("""ok CREATE DATABASE two PRIMARY REGION "us-east1" REGIONS "us-west1" """);
        Host.Expect($"ok {Types}; {People}", "two");
        var mood = Host.TableOf("people", "two").Spec.Columns[1] with { Nullable = false };
        var rule = new RegionRule([new("us-west1", [new("m", [Value("ok")])]), new("us-east1", [])]);
        var table = new TableSpec(
            "t", [mood, new("id", DatumType.Int64, false), new("r", DatumType.String, false)], ["m", "id"],
            new TableLocality.RegionalByRow("r", rule));
        Story.Cluster.Do((store, options) => store.CreateTableAsync("two", table, options, default));

        Host.Expect(
            """
            ok INSERT INTO t VALUES ('ok', 1), ('sad', 2)
            ok ALTER TYPE mood RENAME VALUE 'ok' TO 'fine'
            ok INSERT INTO t VALUES ('fine', 3)
            23505 INSERT INTO t VALUES ('fine', 1)
            """,
            "two");

        Assert.Equal("1 us-west1; 3 us-west1", Host.Define("SELECT id, r FROM t WHERE m = 'fine' ORDER BY id", "two").Text());
    }

    [Fact]
    public void A_type_is_stored_as_its_text_until_it_changes_after_the_upgrade()
    {
        var loses = Host.Cluster.Net.Loses;
        OlderBuild.Keep(Host);
        Host.Expect($"""
            ok {Types}; CREATE DOMAIN good AS mood DEFAULT 'ok' CHECK (VALUE >= 'ok'::mood); CREATE TABLE t (id positive, g good)
            ok CREATE FUNCTION f(m mood DEFAULT 'ok', t text DEFAULT 'ok') RETURNS text LANGUAGE sql AS 'SELECT m::text || t'
            ok CREATE FUNCTION mark() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.id := NEW.id + 10; RETURN NEW; END'
            ok CREATE TRIGGER mark BEFORE INSERT ON t FOR EACH ROW WHEN (NEW.g::mood = 'ok') EXECUTE FUNCTION mark()
            ok ALTER TYPE mood RENAME VALUE 'ok' TO 'fine'; ALTER TYPE mood RENAME TO feeling; INSERT INTO t (id) VALUES (1)
            55000 COMMENT ON CONSTRAINT good_check ON DOMAIN good IS 'new'
            55000 COMMENT ON DATABASE {SqlHost.Database} IS 'new'
            25001 COMMENT ON DATABASE {SqlHost.Database} IS 'new'; CREATE TABLE beside (id int)
            """);
        Assert.All(Host.Cluster.View.Tables.Values, static one => Assert.InRange(DescriptorCodec.VersionOf(one.Info), 1, 3));
        Assert.Equal("11 fine fineok", Host.Define("SELECT *, f() FROM t").Text());

        Host.Cluster.Net.Loses = loses;
        OlderBuild.SetVersion(Host, ClusterVersion.Fourth);
        Host.Expect("ok ALTER TYPE feeling RENAME VALUE 'fine' TO 'calm'\nok INSERT INTO t (id) VALUES (2)\n23514 UPDATE t SET g = 'sad'");

        var columns = Host.TableOf("t").Spec.Columns;
        long IdOf(string type) => Host.Cluster.View.FindTable(new(SqlHost.Database, type))!.Info.Id;
        Assert.Null(columns[0].DefinedType);
        Assert.Equal((IdOf("good"), IdOf("feeling")), (columns[1].DefinedType!.Record, columns[1].DefinedType!.Base!.Value));
        Assert.Equal("11 calm calmok; 12 calm calmok", Host.Define("SELECT *, f() FROM t ORDER BY id").Text());
    }

    [Long]
    [Fact]
    [ShowsPlantedBug(TypeLinks.BugKeepsOldCopies, "type-changed")]
    public void A_table_that_comes_back_gets_the_present_types()
    {
        Fill();
        Host.Expect("ok DROP TABLE people; ALTER TYPE mood ADD VALUE 'wild'; ALTER DOMAIN positive ADD CONSTRAINT c CHECK (VALUE < 2)");
        Assert.Equal("type-changed", Undrop("people"));
        Host.Expect("ok ALTER DOMAIN positive DROP CONSTRAINT c; DROP TYPE mood");
        Assert.Equal("needed-object-missing", Undrop("people"));

        Assert.Null(Undrop("mood", "feeling"));
        Assert.Null(Undrop("people"));

        Assert.Equal("feeling", Host.Define("INSERT INTO people VALUES (4, 'wild'::feeling) RETURNING pg_typeof(m)").Text());

        string? Undrop(string name, string? next = null) =>
            Story.Cluster.Try((store, options) => store.UndropTableAsync(new(SqlHost.Database, name), next, options, default)).Error?.Code;
    }

    [Long]
    [Fact]
    public void A_restored_table_uses_the_types_of_its_database()
    {
        Fill();
        Host.Expect("ok CREATE DOMAIN good AS mood CHECK (VALUE > 'sad'::mood); ALTER TABLE people ADD g good");
        Host.Expect("ok CREATE TABLE notes (word text CHECK (ROW(word::mood, 1)::text <> ''))");
        Host.Expect($"ok COMMENT ON DATABASE {SqlHost.Database} IS 'saved'");
        Story.Cluster.BackUp(BackupStory.Spec("full"));
        Host.Expect("ok ALTER TYPE mood ADD VALUE 'wild'");
        var alone = new RestoreSpec(new("main", "full"), SqlHost.Database) { Tables = BackupStory.Pairs(("people", "again")) };

        Story.Cluster.End(Story.Cluster.BeginRestore("full", "other"));
        Story.Cluster.End(Story.Cluster.Do((store, options) => store.RestoreBackupAsync(alone, options, default)));

        Assert.Equal("saved", Host.Cluster.View.Databases["other"].Spec.Comment);
        Host.Expect("ok INSERT INTO again VALUES (4, 'wild'::mood, 'wild'); SELECT FROM again JOIN people USING (m)");
        Host.Expect(
            """
            22P02 INSERT INTO people VALUES (4, 'wild')
            ok ALTER TYPE mood ADD VALUE 'calm'
            ok UPDATE people SET g = 'calm' WHERE m = 'ok'::mood
            23514 UPDATE people SET g = 'sad'
            ok INSERT INTO notes VALUES ('calm')
            2BP01 DROP DOMAIN positive
            """,
            "other");
    }

    [Long]
    [Fact]
    public void A_backup_has_the_newer_format_if_its_database_has_a_comment()
    {
        Host.Expect($"ok COMMENT ON DATABASE {SqlHost.Database} IS 'saved'");

        Story.Cluster.BackUp(BackupStory.Spec("full"));

        var header = Story.Cluster.Main.Files.Single(static file => file.Key.EndsWith("backup.json", StringComparison.Ordinal));
        Assert.Equal(BackupHeader.WithFourthVersion, BackupJson.Parse<BackupHeader>(header.Value).Format);
    }

    [Long]
    [Fact]
    public void A_database_comes_back_with_its_types()
    {
        Host.Expect("ok CREATE DATABASE other");
        Host.Expect($"ok {Types}; {People}", "other");
        Ok(Host.Define("DROP DATABASE other"));

        Story.Cluster.Do((store, options) => store.UndropDatabaseAsync("other", null, options, default));

        Host.Expect("ok ALTER TYPE mood ADD VALUE 'calm'\nok INSERT INTO people VALUES (1, 'calm'::mood)", "other");
    }

    [Long]
    [Fact]
    public void A_read_of_the_past_shows_the_label_of_that_time()
    {
        Fill();
        Host.RunFor(20_000);

        Host.Expect("ok ALTER TYPE mood RENAME VALUE 'ok' TO 'fine'");

        Assert.Equal("sad; ok; happy", Host.Query(1, "SELECT m FROM people AS OF SYSTEM TIME '-15s' ORDER BY m").Text());
    }

    [Long]
    [Theory]
    [InlineData(People, "ALTER TYPE mood ADD VALUE 'fine'")]
    [InlineData(People, "ALTER TYPE mood RENAME VALUE 'ok' TO 'fine'")]
    [InlineData("ALTER TYPE mood ADD VALUE 'fine'", People)]
    [InlineData("ALTER TYPE mood RENAME VALUE 'ok' TO 'fine'", People)]
    public void A_new_table_gets_a_concurrent_change_of_its_enum(string block, string other)
    {
        var story = new LockStory();
        Ok(story.Host.Define(Types));
        var open = story.Begin(LockStory.Europe, LockStory.Serializable, block);

        var later = story.StartWaiting(story.Connect(1), other);

        Assert.Null(story.Finish(story.Start(open, "COMMIT")).Error);
        Assert.Null(story.Finish(later).Error);
        story.Host.Expect("ok INSERT INTO people VALUES (1, 'fine')");
    }

    [Long]
    [Fact]
    public void A_function_depends_on_the_types_of_its_signature() => Host.Expect($"""
        ok {Types}
        ok CREATE FUNCTION f(m mood[] DEFAULT ARRAY['ok'::mood]) RETURNS positive LANGUAGE sql AS 'SELECT 1'
        ok CREATE FUNCTION f(n int) RETURNS int LANGUAGE sql AS 'SELECT 2'
        2BP01 DROP TYPE mood
        2BP01 DROP DOMAIN positive
        ok ALTER TYPE mood RENAME TO feeling; SELECT f(); ALTER TYPE feeling RENAME TO mood
        ok ALTER TYPE mood RENAME VALUE 'ok' TO 'fine'
        ok ALTER TYPE mood ADD VALUE 'calm'
        ok SELECT f(), f(ARRAY['calm'::mood])
        notice DROP TYPE mood CASCADE
        42883 SELECT f()
        ok DROP DOMAIN positive; SELECT f(1)
        """);

    [Long]
    [Fact]
    public void Forms_that_are_not_built_are_refused()
    {
        Fill();

        Host.Expect("""
            0A000 CREATE TYPE pair AS (a int, b int)
            0A000 SELECT '{1}'::positive[]
            0A000 CREATE DOMAIN d AS text COLLATE "C"
            0A000 CREATE DOMAIN d AS date CHECK (VALUE < current_date)
            0A000 CREATE DOMAIN d AS timestamptz CHECK (VALUE::date > '2020-01-01')
            0A000 CREATE SEQUENCE s; CREATE DOMAIN d AS int DEFAULT nextval('s')
            0A000 ALTER DOMAIN positive ADD CHECK (VALUE > 1) NOT VALID
            """);
    }

    private void Fill() => Host.Expect($"ok {Types}; {People}; INSERT INTO people VALUES (1, 'sad'), (2, 'ok'), (3, 'happy')");
}
