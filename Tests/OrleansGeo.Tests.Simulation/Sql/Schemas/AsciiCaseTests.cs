using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql.Schemas;

/// <summary>Tests databases with LC_CTYPE "C".</summary>
[Long]
public sealed class AsciiCaseTests
{
    private const string Database = "plain";
    private const string Lower = "SELECT lower('ÄB')";

    private readonly ScenarioHost _host = new(880_083, syncMicros: 200);

    [Fact]
    public void Only_the_letters_of_ASCII_have_a_case()
    {
        Ok(_host.Define($"CREATE DATABASE {Database} LC_CTYPE \"C\" LOCALE 'C.utf8'"));
        _host.Expect(
            """
            ok CREATE TABLE t (s varchar(9) CHECK (s ~ '^.B'), own text COLLATE "de-x-icu"); INSERT INTO t VALUES ('ÄB', 'ÄB')
            ok CREATE FUNCTION small(a text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT lower(a)'
            ok CREATE VIEW v AS SELECT small(s), lower(own), upper('äb'), s ILIKE 'äb' AS folds, s ILIKE ANY ('{Äb}') AS finds FROM t
            ok CREATE INDEX ON t (lower(s COLLATE "C"))
            ok CREATE TABLE u (s text); CREATE UNIQUE INDEX ON u (lower(s)); INSERT INTO u VALUES ('ÄB'), ('äB')
            23505 INSERT INTO u VALUES ('Äb')
            23514 ALTER TABLE t ADD CHECK (s ILIKE 'äb')
            ok ALTER TABLE t ADD CHECK (s ILIKE 'Äb')
            0A000 ALTER TABLE t ADD name citext
            0A000 SELECT 'ä'::citext
            ok CREATE TABLE words (w text CHECK (w ~ '^\w+$'), other text CHECK (other !~* 'ä')); INSERT INTO words VALUES ('a', 'Ä')
            23514 INSERT INTO words VALUES ('ä')
            0A000 SELECT lower('Ä' COLLATE "C.utf8")
            """,
            Database);

        Assert.Equal("Äb äb äB false true", Query("TABLE v"));
        Assert.Equal(
            "false true Ä- -",
            Query(@"SELECT s ~* 'äb', own ~* 'äb', regexp_replace(s, '\w', '-'), regexp_replace(own, '\w+', '-') FROM t"));
        Assert.Equal("C", Query("SELECT datctype FROM pg_database WHERE datname = current_database()"));
    }

    [Fact]
    public void The_locale_stays_with_its_database_and_not_with_the_name()
    {
        _host.DefineEach($"CREATE DATABASE {Database} LOCALE 'POSIX'; ALTER DATABASE {Database} ADD REGION \"europe-west1\"");
        Assert.Equal(["Äb", "Äb"], [Query(Lower), Query(Lower)]);

        _host.DefineEach($"DROP DATABASE {Database}; CREATE DATABASE {Database}");
        Assert.Equal("äb", Query(Lower));
    }

    private string Query(string text) => _host.Define(text, Database).Text();
}
