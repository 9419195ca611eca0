using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests statements that ask to wait, or not to wait.</summary>
[Long]
public sealed class SqlWaitingTests
{
    private readonly ScenarioHost _host = new(880_025, syncMicros: 200);

    [Fact]
    public void A_sleep_lasts_for_each_row_and_ends_at_the_deadline()
    {
        var (slept, sleptMs) = _host.Measure(() => _host.Query(1, "SELECT pg_sleep(n) FROM generate_series(-1, 2) n"));
        Assert.Equal((4, 3), (Ok(slept).Items[0].Rows.Length, (int)sleptMs / 1_000));

        var (ended, endedMs) = _host.Measure(() => _host.Query(1, "SELECT pg_sleep('infinity')"));
        Assert.Equal(("57014", true), (ended.State(), endedMs < SqlHost.Patient.Timeout.TotalMilliseconds + 1_000));
    }

    [Fact]
    public void Workers_that_skip_locked_rows_take_each_job_once()
    {
        Ok(_host.Define("CREATE TABLE jobs (id serial PRIMARY KEY); CREATE TABLE done (number serial PRIMARY KEY, job int)"));
        Ok(_host.Query(1, "INSERT INTO jobs SELECT FROM generate_series(1, 6)"));
        SqlText take = new(
            """
            WITH job AS (DELETE FROM jobs WHERE id = (SELECT id FROM jobs ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING id)
            INSERT INTO done (job) SELECT id FROM job RETURNING job
            """,
            []);
        var answers = new List<GeoResult<SqlResults>>();
        foreach (var store in _host.Nodes.Take(6).Select(_host.StoreOf))
        {
            _host.Begin(async () =>
                answers.Add(await store!.ExecuteSqlAsync(SqlHost.Database, take, ReadBound.Strong, SqlHost.Patient, default)));
        }

        _host.RunUntil(() => answers.Count == 6, 60_000, "the workers did not finish");
        Assert.Equal(["1", "2", "3", "4", "5", "6"], answers.Select(static answer => answer.Text()).Order(StringComparer.Ordinal));

        // The repeated attempts have left no gaps.
        Assert.Equal("6", _host.Query(1, "SELECT max(number) FROM done").Text());
    }
}
