using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests the system column <c>xmin</c>.</summary>
public sealed class RowVersionTests
{
    private readonly ScenarioHost _host = new(880_032, syncMicros: 200);

    [Fact]
    public void The_returned_version_is_that_of_later_reads_although_values_are_normalized()
    {
        Run("""
            CREATE TABLE t (
                id numeric PRIMARY KEY, n serial, c char(4), r real, z float8, j jsonb, a numeric[], i interval,
                    at timestamptz DEFAULT now())
            """);
        var inserted =
            Run("""INSERT INTO t VALUES (1.50, DEFAULT, 'a', 0.1, '-0', '{"b": 1.50, "a": 1e2}', '{2.0}', '1 mon') RETURNING xmin""");
        Assert.Equal(inserted, Run("SELECT xmin FROM t"));

        var updated = Run($"UPDATE t SET j = '[2.50]' WHERE id = 1.5 AND xmin = '{inserted}' RETURNING xmin");
        Assert.NotEqual(inserted, updated);
        Assert.Equal((updated, ""), (Run("SELECT t.xmin FROM t"), Run($"DELETE FROM t WHERE xmin = '{inserted}' RETURNING id")));

        var merged = Run("INSERT INTO t (id) VALUES (1.5) ON CONFLICT (id) DO UPDATE SET c = 'b' RETURNING xmin");
        Run("ALTER TABLE t ADD COLUMN added text");
        Assert.Equal((false, merged), (merged == updated, Run("DELETE FROM t RETURNING xmin")));
    }

    [Fact]
    public void A_write_over_REST_changes_the_version()
    {
        _host.CreateItems("by row");
        var version = Run("INSERT INTO items (id, u, n) VALUES (1, 5, 0) RETURNING xmin");
        Assert.Equal($"{version} xid", Run("SELECT xmin, pg_typeof(xmin) FROM items WHERE u = 5"));
        Write(WriteKind.Increment, [new("n", Datum.FromInt64(1))]);
        Assert.Equal("", Run($"UPDATE items SET n = 9 WHERE id = 1 AND xmin = '{version}' RETURNING id"));
    }

    [Theory]
    [InlineData("regional")]
    [InlineData("by row")]
    [InlineData("global")]
    public void Every_write_changes_the_version_also_if_it_keeps_the_values(string locality)
    {
        _host.CreateItems(locality);
        Run("INSERT INTO items (id, u, n) VALUES (1, 5, 0)");
        Action[] writes =
        [
            () => Run("UPDATE items SET n = n WHERE id = 1"),
            () => Run("UPDATE items SET n = 0 WHERE id = 1"),
            () => Run("UPDATE items SET n = 1; UPDATE items SET n = 0"),
            () => Run("INSERT INTO items (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET n = 0"),
            () => Run("DELETE FROM items; INSERT INTO items (id, u, n) VALUES (1, 5, 0)"),
            () => Write(WriteKind.Merge, [new("n", Datum.FromInt64(0))]),
            () => Write(WriteKind.Increment, [new("n", Datum.FromInt64(0))]),
            () => Write(WriteKind.Put, [new("u", Datum.FromInt64(5)), new("n", Datum.FromInt64(0))]),
        ];
        HashSet<string> versions = [Version()];
        foreach (var write in writes)
        {
            write();
            Assert.True(versions.Add(Version()));

            // A transaction that shows its version stores it with the row. The next write must not keep it.
            var shown = Run("UPDATE items SET n = 0 WHERE id = 1 RETURNING xmin");
            Assert.Equal(shown, Version());
            write();
            Assert.True(versions.Add(shown) && versions.Add(Version()));
        }

        // Each way to the row shows the same version, in any region.
        string Version() => Assert.Single(
            new[] { "id = 1", "u = 5", "n = 0", "u = 5 FOR UPDATE" }
                .Select((where, i) => _host.Query(1 + (2 * i), $"SELECT xmin FROM items WHERE {where}").Text()).Distinct());
    }

    [Fact]
    public void Only_the_first_of_two_optimistic_writers_wins()
    {
        var version = Run("CREATE TABLE t (id integer PRIMARY KEY, n integer); INSERT INTO t VALUES (1, 0); SELECT xmin FROM t");
        var touch = $"UPDATE t SET n = n WHERE id = 1 AND xmin = '{version}' RETURNING id";
        Assert.Equal(("1", ""), (Run(touch), Run(touch)));
    }

    [Fact]
    public void A_transaction_sees_the_version_that_its_own_writes_will_have()
    {
        Run("CREATE TABLE p (id integer PRIMARY KEY); CREATE TABLE c (id integer PRIMARY KEY, p integer REFERENCES p ON UPDATE CASCADE)");
        var before = Run("INSERT INTO p VALUES (1); INSERT INTO c VALUES (1, 1); SELECT xmin FROM c");
        Assert.Equal((before, before), (Run("SELECT xmin FROM c"), Run("SELECT xmin FROM p")));

        var cascaded = Run("UPDATE p SET id = 2; SELECT xmin FROM c");
        Assert.Equal((false, cascaded), (cascaded == before, Run("SELECT xmin FROM c")));
    }

    [Fact]
    public void Locks_and_changes_of_the_table_keep_the_version()
    {
        Run("CREATE TABLE t (id integer PRIMARY KEY, a integer, b text); INSERT INTO t VALUES (1, 1, 'b')");
        var version = Run("SELECT xmin FROM t FOR UPDATE");
        Run("ALTER TABLE t DROP COLUMN a; ALTER TABLE t ADD COLUMN c integer DEFAULT 7; CREATE INDEX ON t (b)");
        Assert.Equal(version, Run("SELECT xmin FROM t WHERE b = 'b'"));
    }

    [Fact]
    public void Only_stored_rows_have_a_version_and_it_is_not_in_the_star()
    {
        Run("CREATE TABLE t (id integer PRIMARY KEY); INSERT INTO t VALUES (1)");
        Assert.Equal("1", Run("SELECT * FROM t"));
        Assert.Equal("2", Run("SELECT n FROM generate_series(1, 2) n LEFT JOIN t ON id = n WHERE xmin IS NULL"));
        Assert.Equal("42703", _host.Query(1, "SELECT xmin FROM (SELECT * FROM t) s").State());
        Assert.Equal("42703", _host.Query(1, "UPDATE t SET xmin = '5'").State());
    }

    private void Write(WriteKind kind, ImmutableArray<KeyValuePair<string, Datum>> values) => Ok(_host.Ask(1, store => store.WriteRowAsync(
        new(SqlHost.Database, "items"), new(kind, [Datum.FromInt64(1)], values, Precondition.None), SqlHost.Patient, default)));

    private string Run(string sql) => _host.Query(1, sql).Text();
}
