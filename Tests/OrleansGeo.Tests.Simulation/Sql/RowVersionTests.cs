using OrleansGeo.Simulation.Scenarios;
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
        RowWrite increment = new(WriteKind.Increment, [Datum.FromInt64(1)], [new("n", Datum.FromInt64(1))], Precondition.None);
        Ok(_host.Ask(1, store => store.WriteRowAsync(new(SqlHost.Database, "items"), increment, SqlHost.Patient, default)));
        Assert.Equal("", Run($"UPDATE items SET n = 9 WHERE id = 1 AND xmin = '{version}' RETURNING id"));
    }

    // Clients keep versions, so the number must stay the same in later builds.
    [Fact]
    public void Only_stored_rows_have_a_version_and_it_is_not_in_the_star()
    {
        Run("CREATE TABLE t (id integer PRIMARY KEY); INSERT INTO t VALUES (1)");
        Assert.Equal(("1", "52283533"), (Run("SELECT * FROM t"), Run("SELECT xmin FROM t")));
        Assert.Equal("2", Run("SELECT n FROM generate_series(1, 2) n LEFT JOIN t ON id = n WHERE xmin IS NULL"));
        Assert.Equal("42703", _host.Query(1, "SELECT xmin FROM (SELECT * FROM t) s").State());
        Assert.Equal("42703", _host.Query(1, "UPDATE t SET xmin = '5'").State());
    }

    private string Run(string sql) => _host.Query(1, sql).Text();
}
