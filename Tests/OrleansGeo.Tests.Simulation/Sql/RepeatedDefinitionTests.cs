using OrleansGeo.Rights;
using OrleansGeo.Schema;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests DDL that is repeated, that runs out of time, or whose caller lacks a right.</summary>
public sealed class RepeatedDefinitionTests
{
    private const string Script = """
        DROP TABLE IF EXISTS t; BEGIN; CREATE TABLE t (a int PRIMARY KEY, b int); CREATE INDEX ON t (b); COMMIT;
        BEGIN; CREATE DATABASE d; COMMIT;
        ALTER TABLE t ADD c timestamptz DEFAULT now(), ADD CHECK (b > 0); ALTER TABLE t RENAME b TO n
        """;

    private static readonly RequestOptions s_keyed = SqlHost.Patient with { IdempotencyKey = "migration" };

    private readonly ScenarioHost _host = new(880_012, syncMicros: 200);

    [Fact]
    [Long]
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

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Long]
    public void A_repeat_is_answered_after_its_table_was_purged(bool isSql)
    {
        var table = new TableRef(SqlHost.Database, "t");
        Ok(_host.Define("CREATE TABLE t (a int PRIMARY KEY); ALTER TABLE t ADD b int DEFAULT 2"));
        Assert.Null(DropColumn(node: 1));
        Ok(_host.Ask(1, store => store.PurgeTableAsync(table, SqlHost.Patient, default)));
        _host.Crash([new(8)]);
        _host.Restart([new(8)]);
        _host.RunFor(15_000);

        var again = DropColumn(node: 8);

        Assert.True(again is null, $"the repeat has no answer: {again}");

        GeoError? DropColumn(int node) => isSql
            ? _host.Define("ALTER TABLE t DROP b", options: s_keyed, node: node).Error
            : _host.Ask(node, store => store.AlterTableAsync(table, new TableAlteration.DropColumn("b"), s_keyed, default)).Error;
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
    [Long]
    public void A_repeat_through_another_node_completes_the_statement_of_a_crashed_node()
    {
        const string Alter = "ALTER TABLE t DROP a, ADD a text DEFAULT 'new', ADD UNIQUE (b), ADD CHECK (b > 0)";
        Ok(_host.Define("CREATE TABLE t (id int PRIMARY KEY, a int, b int); INSERT INTO t VALUES (1, 2, 3)"));
        CrashDuring(Alter, () => _host.Cluster.View.Drafts.Count > 0);
        Assert.True(_host.TableOf("t").Spec is { Columns.Length: 3, Checks: [] });

        Ok(_host.Define(Alter, options: s_keyed, node: 4));

        Assert.Equal("1 3 new", _host.Query(1, "TABLE t").Text());
        Assert.True(_host.TableOf("t") is { IndexStates: [{ Phase: IndexPhase.Ready }], Spec.Checks: [_] });
    }

    [Theory]
    [Long]
    [InlineData("TABLE", "CREATE TABLE # (a int)")]
    [InlineData("INDEX", "CREATE INDEX # ON zonal (v)")]
    public void A_repeated_drop_keeps_a_newer_object_of_the_same_name(string kind, string create)
    {
        var drop = $"DROP {kind} IF EXISTS x, y";
        Ok(_host.Define($"{create.Replace('#', 'x')}; {create.Replace('#', 'y')}"));
        CrashDuring(drop, () => _host.Cluster.View.Drafts.Count > 0);
        Ok(_host.Define($"DROP {kind} y; {create.Replace('#', 'y')}"));

        Assert.Single(Ok(_host.Define(drop, options: s_keyed)).Items[0].Notices);

        _host.Expect($"42P07 {create.Replace('#', 'y')}");
    }

    [Fact]
    [Long]
    public void A_repeated_drop_keeps_a_newer_database_of_the_same_name()
    {
        _host.DefineEach("CREATE DATABASE d; CREATE TABLE x (a int)", "d");
        CrashDuring("DROP DATABASE IF EXISTS d", () => !_host.Define("SHOW CREATE TABLE x", "d").IsOk);
        Ok(_host.Define("CREATE DATABASE d"));

        Ok(_host.Define("DROP DATABASE IF EXISTS d", options: s_keyed));

        _host.Expect("42P04 CREATE DATABASE d");
    }

    [Fact]
    [Long]
    public void A_repeat_decides_from_the_catalog_when_its_operations_are_gone()
    {
        const string Many = """
            CREATE INDEX i ON t (a); DROP INDEX old; ALTER TABLE t ADD CHECK (a > 0), ALTER a SET NOT NULL, ALTER a TYPE smallint
            """;
        const string Failing = "ALTER TABLE t ADD UNIQUE (a)";
        var other = s_keyed with { IdempotencyKey = "other" };
        Ok(_host.Define("CREATE TABLE t (id int PRIMARY KEY, a int, INDEX old (a)); INSERT INTO t VALUES (1, 1), (2, 1)"));
        Ok(_host.Define(Many, options: s_keyed));
        Assert.Equal("23505", _host.Define(Failing, options: other).State());
        for (var i = 0; i < GeoLimits.EndedOperationsMax; i++)
        {
            Ok(_host.Ask(1, store => store.ForbidNullAsync(new(SqlHost.Database, "t"), "id", SqlHost.Patient, default)));
        }

        _host.RunUntil(
            () => Ok(_host.Ask(1, store => store.ListOperationsAsync(SqlHost.Patient, default))).Items.All(static one => one.Index is null),
            60_000, "the operations are kept");

        Ok(_host.Define(Many, options: s_keyed, node: 4));
        Assert.Equal("55000", _host.Define(Failing, options: other, node: 4).State());
    }

    [Theory]
    [Long]
    [InlineData("CREATE TABLE u (a int)", "CREATE TABLE u (b text)", "42P07")]
    [InlineData("ALTER TABLE t ADD c int UNIQUE", "ALTER TABLE t ADD c text CHECK (c <> '')", "42701")]
    [InlineData("CREATE INDEX i ON t (a)", "CREATE UNIQUE INDEX i ON t (b)", "42P07")]
    [InlineData("ALTER TABLE t DROP a", "ALTER TABLE t RENAME a TO c", "42703")]
    public void One_of_two_conflicting_statements_wins_and_the_other_leaves_nothing(string first, string second, string state)
    {
        const string Create = "CREATE TABLE t (id int PRIMARY KEY, a int, b int)";
        Ok(_host.Define(Create));
        var (statements, answers) = (new[] { first, second }, new GeoResult<SqlResults>?[2]);
        _host.Begin(async () => answers[0] = await SendAsync(4, first, SqlHost.Patient));
        _host.Begin(async () => answers[1] = await SendAsync(7, second, SqlHost.Patient));
        _host.RunUntil(() => !answers.Contains(null), 60_000, "the statements have not ended");

        Assert.Equal([null, state], answers.Select(static answer => answer!.State()).Order());
        _host.DefineEach($"CREATE DATABASE alone; {Create}; {statements[answers[0]!.IsOk ? 0 : 1]}", "alone");
        var table = first.StartsWith("CREATE TABLE", StringComparison.Ordinal) ? "u" : "t";
        Assert.Equal(_host.ShowCreate(table, "alone"), _host.ShowCreate(table));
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
    [Long]
    public void A_statement_reports_the_round_trips_of_its_calls()
    {
        var answer = _host.Define("CREATE INDEX ON zonal (v)");

        Ok(answer);
        Assert.InRange(answer.Meta.RoundTrips, 6, 8);
    }

    private Task<GeoResult<SqlResults>> SendAsync(int node, string sql, RequestOptions options) =>
        _host.StoreOf(new(node))!.ExecuteSqlAsync(SqlHost.Database, new(sql, []), ReadBound.Strong, options, default);

    // The called node is far from the catalog, so the others see each step before it can make the next one.
    private void CrashDuring(string sql, Func<bool> hasBegun)
    {
        _host.Begin(() => SendAsync(7, sql, s_keyed));
        _host.RunUntil(hasBegun, 30_000, "the statement has not begun");
        _host.Crash([new(7)]);
    }
}
