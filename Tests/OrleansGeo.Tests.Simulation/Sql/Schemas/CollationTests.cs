using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql.Schemas;

/// <summary>Tests what the scripts collations.sql and collation-rules.sql cannot compare with PostgreSQL.</summary>
public sealed class CollationTests
{
    private const string CreateCollation = "CREATE COLLATION ci (provider = icu, locale = 'und-u-ks-level2', deterministic = false)";
    private const string CreateUsers =
        "CREATE TABLE users (id int PRIMARY KEY, mail text COLLATE ci UNIQUE, name text COLLATE \"de-x-icu\")";

    private static readonly TableRef s_users = new(SqlHost.Database, "users");

    private readonly BackupStory _story = new(880_067);

    private ScenarioHost Host => _story.Host;

    [Fact]
    public void A_unique_column_ignores_case_and_its_index_finds_the_row()
    {
        Fill("");

        Assert.Equal("23505", Host.Query(1, "INSERT INTO users VALUES (3, 'ANN')").State());
        Assert.Equal("1 Ann", Host.Query(1, "SELECT id, mail FROM users WHERE mail = $1", null, Datum.FromString("aNN")).Text());
        Assert.Contains(
            "users_mail_key", Host.Query(1, "EXPLAIN SELECT id FROM users WHERE mail = 'ann'").Text(), StringComparison.Ordinal);
    }

    [Long]
    [Fact]
    public void Values_are_unique_across_the_regions_of_a_table()
    {
        Fill(" LOCALITY REGIONAL BY ROW");

        Assert.Equal("23505", Host.Query(7, "INSERT INTO users VALUES (3, 'ANN')").State());
        Assert.Equal(
            "1", Host.Query(7, "INSERT INTO users VALUES (3, 'ANN') ON CONFLICT (mail) DO UPDATE SET name = '' RETURNING id").Text());
        Assert.Equal("1; 2", Host.Query(4, "SELECT id FROM users WHERE mail IN ('ann', 'ANN', 'BOB') ORDER BY id").Text());
    }

    [Long]
    [Fact]
    public void Conditions_and_indexes_of_REST_follow_the_collation()
    {
        Fill("");
        var all = new ScanRequest([], null, null, [], false, 10, null);

        Assert.Equal("1", Ids(new([], null, null, [new("mail", ScanOperator.Equal, Datum.FromString("ANN"))], false, 10, null)));
        Assert.Equal("2", Ids(new([], null, null, [new("name", ScanOperator.Less, Datum.FromString("b"))], false, 10, null)));
        Assert.Equal("2", Ids(all with { Index = "users_mail_key", Prefix = [Datum.FromString("BOB")] }));
        Assert.Equal("1 2", Ids(all with { Index = "users_mail_key" }));

        string Ids(ScanRequest scan) => string.Join(
            ' ', Ok(Host.Ask(4, store => store.ScanAsync(s_users, scan, ReadBound.Strong, SqlHost.Patient, default))).Rows
                .Select(static row => row.Key[0]));
    }

    [Long]
    [Fact]
    public void Uses_that_would_compare_stored_texts_are_refused()
    {
        Fill("");

        Host.Expect("""
            0A000 CREATE TABLE t (k text COLLATE ci PRIMARY KEY)
            ok CREATE TABLE t (k text COLLATE ci NOT NULL, plain text UNIQUE)
            0A000 ALTER TABLE t ADD PRIMARY KEY (k)
            0A000 ALTER TABLE t ADD FOREIGN KEY (k) REFERENCES t (plain)
            0A000 ALTER TABLE t ADD FOREIGN KEY (plain) REFERENCES users (mail)
            ok CREATE TABLE child (k text PRIMARY KEY, parent text REFERENCES t (plain))
            0A000 ALTER TABLE child ALTER parent TYPE text COLLATE ci
            0A000 ALTER TABLE child ALTER k TYPE text COLLATE ci
            2BP01 ALTER TABLE t ALTER plain TYPE text COLLATE ci
            0A000 CREATE INDEX ON users (lower(name))
            0A000 CREATE UNIQUE INDEX ON t (plain COLLATE ci)
            0A000 CREATE UNIQUE INDEX ON t (k COLLATE "C")
            0A000 CREATE INDEX ON t (plain) WHERE plain COLLATE ci <> 'a'
            0A000 SELECT 'a'::citext ~* name FROM users
            0A000 CREATE INDEX ON users (id) WHERE name ~ '\w'
            0A000 SELECT pg_char_to_encoding('LATIN1')
            0A000 SELECT 'a' COLLATE "sv-x-icu"
            0A000 CREATE COLLATION other (provider = icu, locale = 'sv')
            0A000 CREATE COLLATION other (provider = icu, locale = 'de-u-co-phonebk')
            0A000 CREATE COLLATION other (provider = icu, locale = 'und', version = '153.120')
            0A000 CREATE COLLATION other (locale = 'de_DE.utf8')
            0A000 ALTER SCHEMA public RENAME TO other
            ok ALTER COLLATION public.ci OWNER TO someone
            42704 ALTER COLLATION missing OWNER TO someone
            """);
        Assert.Contains("mail text COLLATE public.ci", Host.ShowCreate("users"), StringComparison.Ordinal);
    }

    // PostgreSQL 15 moves this condition below the window, and then counts one row.
    [Long]
    [Fact]
    public void A_condition_with_another_collation_leaves_a_partition_whole() => Assert.Equal("2", Host.Define($"""
        {CreateCollation};
        SELECT n FROM (SELECT k, count(*) OVER (PARTITION BY k) AS n FROM unnest(ARRAY['a' COLLATE ci, 'A']) k) s WHERE k COLLATE "C" = 'a'
        """).Text());

    [Long]
    [Fact]
    public void A_kept_plan_ends_with_its_collation()
    {
        const string Query = "SELECT $1::text = 'A' COLLATE ci";
        Ok(Host.Define(CreateCollation));
        Assert.All(Enumerable.Range(0, 3), _ => Assert.Equal("true", Host.Query(1, Query, null, Datum.FromString("a")).Text()));

        Ok(Host.Define("DROP COLLATION ci; CREATE COLLATION ci (provider = icu, locale = 'und')"));

        Assert.Equal("false", Host.Query(1, Query, null, Datum.FromString("a")).Text());
    }

    [Long]
    [Fact]
    public void A_restore_has_the_collations_of_its_backup()
    {
        Fill("");
        _story.BackUp(BackupStory.Spec("full"));

        _story.End(_story.BeginRestore("full", "other"));

        Assert.Equal("1 true", Host.Define("SELECT id, 'a' = 'A' COLLATE ci FROM users WHERE mail = 'ANN'", "other").Text());
        Host.Expect("23505 INSERT INTO users VALUES (3, 'BOB')\n2BP01 DROP COLLATION ci", "other");
    }

    [Long]
    [Fact]
    public void An_index_with_keys_of_another_version_is_neither_read_nor_written()
    {
        Fill("");
        var table = Host.Cluster.View.FindTable(new(SqlHost.Database, "users"))!.Info;
        var mail = table.Spec.Columns[1];
        mail = mail with { SqlType = mail.SqlType!.Replace("153.80", "153.14", StringComparison.Ordinal) };
        var older = table with { Spec = table.Spec with { Columns = table.Spec.Columns.SetItem(1, mail) } };
        var layout = RowLayout.Of(older);
        Datum[] row = [Datum.FromInt64(3), Datum.FromString("a"), Datum.Null];

        GeoError?[] errors =
        [
            layout.Indexes[0].TryPrefix([row[1]], "prefix", out _),
            RowMapper.TryMapRow(layout, WriteKind.Insert, row, out _, out _),
            Host.Ask(1, store => store.CreateTableAsync(SqlHost.Database, older.Spec with { Name = "t" }, SqlHost.Patient, default)).Error,
        ];

        Assert.All(errors, static error => Assert.Equal("wrong-collation", error?.Code));
    }

    private void Fill(string locality) => Host.Expect($"""
        ok {CreateCollation}
        ok {CreateUsers}{locality}
        ok INSERT INTO users VALUES (1, 'Ann', 'Zebra'), (2, 'bob', 'Ärger')
        """);
}
