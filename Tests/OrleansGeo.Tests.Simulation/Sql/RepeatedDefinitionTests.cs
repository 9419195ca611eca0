using OrleansGeo.Rights;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests DDL that is repeated, that runs out of time, or whose caller lacks a right.</summary>
public sealed class RepeatedDefinitionTests
{
    private const string Script = """
        DROP TABLE IF EXISTS t; CREATE TABLE t (a int PRIMARY KEY, b int); CREATE INDEX ON t (b); CREATE DATABASE d;
        ALTER TABLE t ADD c timestamptz DEFAULT now(), ADD CHECK (b > 0); ALTER TABLE t RENAME b TO n
        """;

    private readonly ScenarioHost _host = new(880_012, syncMicros: 200);

    [Fact]
    [ShowsPlantedBug(StatementOrigins.BugPlansAgain, "the repeat has another effect")]
    public void A_repeat_through_another_region_has_the_same_answer_and_no_effect()
    {
        var options = SqlHost.Patient with { IdempotencyKey = "migration" };
        var first = Ok(_host.Define(Script, options: options));
        _host.RunFor(2_000);
        var table = _host.TableOf("t");

        var again = _host.Define(Script, options: options, node: 7);

        Assert.True(again.IsOk, $"the repeat has another effect: {again.Error}");
        Assert.Equal(first.Items.SelectMany(static one => one.Notices), again.Value.Items.SelectMany(static one => one.Notices));
        Assert.Equal((table.Id, table.SchemaVersion), (_host.TableOf("t").Id, _host.TableOf("t").SchemaVersion));
        Assert.Equal(GeoErrorKind.IdempotencyMismatch, _host.Define("DROP TABLE t", options: options, node: 4).Error?.Kind);
    }

    [Fact]
    [Long]
    public void An_interrupted_script_is_completed_by_its_repeats()
    {
        var errors = new List<GeoError>();
        for (var ms = 300; _host.Define(Script, options: new(TimeSpan.FromMilliseconds(ms), "migration")).Error is { } error; ms += 130)
        {
            Assert.True(error.Kind is GeoErrorKind.OutcomeUnknown or GeoErrorKind.DeadlineExceeded && ms < 10_000, $"{error}");
            errors.Add(error);
        }

        Assert.NotEmpty(errors);
        Assert.True(_host.TableOf("t").Spec is { Columns: [_, { Name: "n" }, { DefaultFunction: "now()" }], Indexes: [_], Checks: [_] });
    }

    [Fact]
    [Long]
    public void A_statement_that_runs_out_of_time_names_its_operation()
    {
        var error = _host.Define("ALTER TABLE zonal SET LOCALITY REGIONAL IN 'europe-west1'", options: new(TimeSpan.FromSeconds(1))).Error!;

        Assert.Equal((GeoErrorKind.OutcomeUnknown, "40003"), (error.Kind, error.Facts!["sqlstate"]));
        _host.RunUntil(
            () => Ok(_host.Ask(1, store => store.GetOperationAsync(error.Facts["operation"], SqlHost.Patient, default))).Ended is not null,
            60_000, "the operation does not end");
        Assert.Equal("europe-west1", _host.TableOf("zonal").HomeRegion);
    }

    [Fact]
    public void A_caller_without_the_right_changes_nothing()
    {
        string? StateOf(string sql, RightLevel level) => _host.Ask(1, store => store.ExecuteSqlAsync(
            SqlHost.Database, new(sql, []) { Rights = new(level, null) }, ReadBound.Strong, SqlHost.Patient, default))
            .Error?.Facts![SqlFacts.State];

        Assert.Equal("42501", StateOf("DROP DATABASE geo", RightLevel.Admin));
        Assert.Equal("42501", StateOf("ALTER DATABASE nosuch PLACEMENT DEFAULT", RightLevel.Admin));
        Assert.Equal("42501", StateOf("DROP TABLE IF EXISTS nosuch", RightLevel.Write));
        Assert.Equal("42501", StateOf("SHOW DATABASES", RightLevel.Read));
        Assert.Null(StateOf("SHOW CREATE TABLE zonal", RightLevel.Read));
        Assert.Null(StateOf("CREATE INDEX ON zonal (v)", RightLevel.Admin));
    }

    [Fact]
    public void A_statement_reports_the_round_trips_of_its_calls()
    {
        var answer = _host.Define("CREATE INDEX ON zonal (v)");

        Ok(answer);
        Assert.InRange(answer.Meta.RoundTrips, 6, 8);
    }
}
