using OrleansGeo.Consensus;
using OrleansGeo.Hosting;
using OrleansGeo.Localities;
using OrleansGeo.Rights;
using OrleansGeo.Schema;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Drafts;

/// <summary>Tests requests of REST that have DDL and other statements.</summary>
public sealed class RequestBlockTests
{
    private const string Add = "UPDATE items SET n = n + 5";
    private const string Failing = $"{Add}; CREATE UNIQUE INDEX ON items (n)";
    private const string Repeatable = $"CREATE TABLE IF NOT EXISTS zonal (); {Add} WHERE id = 1 RETURNING n";
    private const string Twice = "the request took effect twice";
    private const string Slow = "SELECT pg_sleep(1.5); SELECT pg_sleep(1.5); SELECT pg_sleep(1.5); SELECT pg_sleep(1.5)";

    private static readonly RequestOptions s_brief = new(TimeSpan.FromSeconds(2));
    private static readonly RequestOptions s_keyed = SqlHost.Patient with { IdempotencyKey = "migration" };

    private readonly LockStory _story = new();

    private ScenarioHost Host => _story.Host;

    private bool IsAnnounced => Host.Cluster.View.AnnouncedDraftIn(SqlHost.Database) is not null;

    [Fact]
    public void A_script_that_fails_leaves_nothing()
    {
        var error = Host.Define($"CREATE TABLE t (a int); {Failing}").Error!;

        Assert.Equal(("23505", "0; 0; 0; 0"), (error.Facts![SqlFacts.State], _story.Values()));
        Assert.Equal(("42P01", false), (Host.Define("TABLE t").State(), error.Facts.ContainsKey(SqlFacts.Completed)));
    }

    [Theory]
    [Long]
    [InlineData($"{Add}; CREATE INDEX ON items (n); CREATE DATABASE d; {Failing}", "25001", null, "0")]
    [InlineData($"BEGIN; {Add}; CREATE TABLE t (); COMMIT; {Failing}", "23505", "4", "5")]
    [InlineData($"BEGIN; {Add}; CREATE DATABASE d; ROLLBACK", "25001", null, "0")]
    [InlineData($"BEGIN; {Add}; DROP TABLE items; ROLLBACK", null, null, "0")]
    [InlineData("BEGIN; DROP TABLE items; ROLLBACK", null, null, "0")]
    public void Only_a_commit_ends_the_transaction(string text, string? state, string? completed, string value)
    {
        var answer = Host.Define(text, options: s_keyed);

        Assert.Equal((state, completed), (answer.State(), answer.Error?.Facts!.GetValueOrDefault(SqlFacts.Completed)));
        Assert.Equal(value, Host.Query(1, "SELECT DISTINCT n FROM items").Text());
    }

    [Fact]
    [Long]
    public void Results_and_errors_have_the_forms_of_a_request()
    {
        const string Text = """
            BEGIN; CREATE TABLE t AS SELECT id, now() AS at FROM items WHERE id > $1; SHOW CREATE TABLE t;
            SELECT count(*) INTO u FROM t WHERE at = now(); TABLE u; COMMIT
            """;
        const string Wrong = "BEGIN; CREATE TABLE w (); COMMIT; CREATE TABLE v (); SELECT nothing FROM v";

        var results = Ok(Host.Query(Europe, Text, bound: null, Datum.FromInt64(1))).Items;

        Assert.Equal(["BEGIN", "SELECT", "SHOW", "SELECT", "SELECT", "COMMIT"], results.Select(static one => one.Command));
        Assert.Equal((3, "t", 3), (results[1].RowCount, results[2].Rows[0][0].AsString(), results[4].Rows[0][0].AsInt64()));
        Assert.Equal($"{Wrong.IndexOf("nothing", StringComparison.Ordinal) + 1}", Host.Define(Wrong).Error!.Facts![SqlFacts.Position]);
    }

    [Fact]
    [Long]
    public void A_caller_needs_every_right_and_a_strong_request_before_anything_runs()
    {
        const string Text = $"{Add}; DROP TABLE zonal";
        var writer = new SqlText(Text, []) { Rights = new(RightLevel.Write, null) };

        var refused = Host.Ask(1, store => store.ExecuteSqlAsync(SqlHost.Database, writer, ReadBound.Strong, s_keyed, default));

        Assert.Equal(("42501", "25006"), (refused.State(), Host.Query(1, Text, new ReadBound.Bounded(5_000)).State()));
        Assert.Equal("0; 0; 0; 0", _story.Values());
    }

    [Theory]
    [Long]
    [InlineData(Repeatable)]
    [InlineData($"{Add} WHERE id = 1 RETURNING n; ALTER TABLE items RENAME TO things; ALTER TABLE things RENAME TO items")]
    [ShowsPlantedBug(DraftRecovery.BugOmitsReceipt, Twice, Repeatable)]
    public void A_repeat_gets_the_results_and_has_no_effect(string text)
    {
        Assert.Equal("5", Host.Define(text, options: s_keyed).Text());

        Assert.True(Host.Define(text, options: s_keyed, node: Europe).Text() == "5" && _story.Values() == "5; 0; 0; 0", Twice);
        Assert.Equal(GeoErrorKind.IdempotencyMismatch, Host.Define($"{text}; SELECT 1", options: s_keyed, node: 4).Error?.Kind);
    }

    [Fact]
    [Long]
    public void A_repeat_gets_the_error_although_it_would_now_succeed()
    {
        var first = Host.Define(Failing, options: s_keyed);
        Ok(Host.Define("UPDATE items SET n = id"));

        var again = Host.Define(Failing, options: s_keyed, node: Europe);

        Assert.Equal(("23505", first.Error!.Detail, "1; 2; 3; 4"), (again.State(), again.Error?.Detail, _story.Values()));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(DraftReceipts.BugSharesKey, Twice)]
    public void Attempts_through_two_nodes_at_once_take_effect_once()
    {
        const string Text = """
            CREATE TABLE IF NOT EXISTS zonal (); SELECT pg_sleep(CASE gateway_region() WHEN 'europe-west1' THEN 6 ELSE 3 END);
            INSERT INTO items (id) SELECT max(id) + 1 FROM items
            """;

        var answers = new[] { Start(2, Text, s_keyed), Start(Europe, Text, s_keyed) };

        Assert.All(answers, answer => Ok(_story.Finish(answer)));
        Assert.True(Host.Query(1, "SELECT max(id) FROM items").Text() == "5", Twice);
    }

    [Fact]
    [Long]
    public void The_node_that_recovers_a_draft_leaves_its_receipt()
    {
        Host.Cluster.Net.Loses = (envelope, message) => envelope.From.Value == 4 && IsAnnounced
            && message is RangeRequest { Operation.Unwrapped: RangeOperation.Write } write && write.Range == SystemKeys.RangeId;
        _ = Start(4, Repeatable, s_keyed);
        Host.RunUntil(() => IsAnnounced, 30_000, "the draft is not announced");
        Host.RunFor(2_000);
        Host.Crash([new(4)]);

        Assert.Equal(("5", "5; 0; 0; 0"), (Host.Define(Repeatable, options: s_keyed).Text(), _story.Values()));
    }

    [Fact]
    [Long]
    public void A_transaction_outlasts_its_request_and_a_repeat_waits_for_it()
    {
        const string Text = $"{Add}; ALTER TABLE items ADD a int; SELECT pg_sleep(1.5); SELECT pg_sleep(1.5); CREATE INDEX ON items (a)";
        var brief = new RequestOptions(TimeSpan.FromSeconds(2), "migration");

        Assert.Equal(("40003", "40003"), (Host.Define(Text, options: brief).State(), Host.Define(Text, options: brief, node: 2).State()));
        Host.RunUntil(() => Host.Cluster.View.Drafts.IsEmpty, 30_000, "the draft stays");

        Assert.Equal("5; 5; 5; 5", _story.Values());
        Ok(Host.Define(Text, options: brief, node: 3));
        Assert.Equal("5; 5; 5; 5", _story.Values());
    }

    [Fact]
    [Long]
    public void A_script_that_waits_for_a_table_until_its_end_changes_nothing()
    {
        _story.Begin(1, Serializable, "TABLE zonal");

        var answer = Host.Define($"{Add}; ALTER TABLE zonal ADD a int", options: new(TimeSpan.FromSeconds(10)));

        Assert.Equal((GeoErrorKind.DeadlineExceeded, "0; 0; 0; 0"), (answer.Error?.Kind, _story.Values()));
    }

    [Theory]
    [Long]
    [InlineData(1)]
    [InlineData(Europe)]
    public void Small_TRUNCATEs_that_are_large_together_take_effect_once(int node)
    {
        const string Text = $"TRUNCATE a; TRUNCATE b; {Add}";
        Fill("a", 3_000);
        Fill("b", 3_000);

        Ok(Host.Define(Text, options: s_keyed));
        Host.RunFor(3_000);
        Ok(Host.Define(Text, options: s_keyed, node: node));

        Assert.True(_story.Values() == "5; 5; 5; 5", Twice);
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(LargeTruncation.BugLeavesNoMark, Twice)]
    public void Simultaneous_attempts_of_a_TRUNCATE_take_effect_once_if_only_one_finds_the_table_large()
    {
        const string Text = "SELECT pg_sleep(8); INSERT INTO runs VALUES (1); TRUNCATE big";
        Ok(Host.Define("CREATE TABLE runs (a int)"));
        Fill("big", 1);
        var small = Start(1, Text, s_keyed);
        Host.RunFor(500);
        Ok(Host.Define("INSERT INTO big SELECT generate_series(2, 6000)"));
        Host.RunFor(4_000);
        Assert.False(small.IsCompleted);

        var large = Start(2, Text, s_keyed);

        Ok(_story.Finish(small));
        Ok(_story.Finish(large));
        Assert.True(Host.Define("SELECT count(*) FROM runs").Text() == "1", Twice);
    }

    [Fact]
    [Long]
    public void A_repeat_gets_the_error_of_a_TRUNCATE_that_has_become_small()
    {
        const string Text = "TRUNCATE big; INSERT INTO items (id) VALUES (1)";
        Fill("big", 6_000);
        Assert.Equal("23505", Host.Define(Text, options: s_keyed).State());
        Ok(Host.Define("DELETE FROM big WHERE c > 1; DELETE FROM items"));
        Host.RunFor(3_000);

        Assert.Equal("23505", Host.Define(Text, options: s_keyed, node: 2).State());
    }

    [Fact]
    [Long]
    public void A_repeated_large_TRUNCATE_gets_its_results_after_a_column_was_renamed()
    {
        const string Text = "TRUNCATE big; INSERT INTO big (c) VALUES (7) RETURNING c";
        Fill("big", 6_000);
        Ok(Host.Define(Text, options: s_keyed));
        Ok(Host.Define("ALTER TABLE big RENAME c TO d"));
        Host.RunFor(3_000);
        Assert.Equal("42703", Host.Define(Text, node: 2).State());

        Assert.Equal("7", Host.Define(Text, options: s_keyed, node: 2).Text());
    }

    [Fact]
    [Long]
    public void A_forwarded_large_TRUNCATE_has_the_region_of_the_called_node()
    {
        Fill("big", 6_000);

        Assert.Equal("europe-west1", Host.Define("TRUNCATE big; SELECT gateway_region()", node: Europe).Text());
    }

    [Fact]
    [Long]
    public void A_repeat_gets_the_error_of_the_commit()
    {
        var text = string.Join("; ", Enumerable.Range(0, 60).Select(static i => $"CREATE TABLE t{i} (LIKE wide INCLUDING ALL)"));
        var patient = s_keyed with { Timeout = TimeSpan.FromMinutes(1) };
        Ok(Host.Define($"CREATE TABLE wide (c int); COMMENT ON COLUMN wide.c IS '{new string('€', 99_000)}'"));
        var first = _story.Finish(Start(1, text, patient));
        Assert.Contains("too many tables at once", first.Error?.Detail, StringComparison.Ordinal);
        Ok(Host.Define("DROP TABLE wide"));

        Assert.Equal(first.Error!.Detail, _story.Finish(Start(2, text, patient)).Error?.Detail);
    }

    [Fact]
    [Long]
    public void A_script_counts_for_the_open_transactions_of_its_caller()
    {
        var text = new SqlText(Repeatable, []) { Caller = "ann", CallerOpenMax = 1 };
        GeoError? Send(RequestOptions options) =>
            Host.Ask(1, store => store.ExecuteSqlAsync(SqlHost.Database, text, ReadBound.Strong, options, default)).Error;
        Assert.Null(Send(s_keyed));

        Ok(Host.Ask(1, store => store.BeginTransactionAsync(SqlHost.Database, new() { Caller = "ann" }, SqlHost.Patient, default)));

        Assert.Equal(("caller-limit", null), (Send(SqlHost.Patient)?.Code, Send(s_keyed)?.Code));
    }

    [Fact]
    [Long]
    public void An_index_of_another_client_waits_for_a_script()
    {
        Assert.Equal("40003", Host.Define($"{Add}; CREATE TABLE t (); {Slow}", options: s_brief).State());

        Ok(Host.Define("CREATE INDEX ON items (n)", node: 2));
        Host.RunUntil(() => Host.Cluster.View.Drafts.IsEmpty, 30_000, "the draft stays");

        Assert.Equal("5; 5; 5; 5", _story.Values());
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(RequestBlock.BugRollbackOutlastsRequest, "the table stays closed")]
    public void A_script_that_ends_with_ROLLBACK_ends_with_its_request()
    {
        var error = Host.Define($"BEGIN; DROP TABLE items; {Slow}; {Slow}; ROLLBACK", options: s_brief).Error;
        Host.RunFor(1_000);

        Assert.True(Host.Cluster.View.Drafts.IsEmpty, "the table stays closed");
        Assert.Equal(("57014", "0; 0; 0; 0"), (error!.Facts![SqlFacts.State], _story.Values()));
    }

    [Theory]
    [Long]
    [InlineData("BEGIN; DROP TABLE items")]
    [InlineData("DROP TABLE items")]
    public void A_change_that_waits_for_a_table_ends_a_minute_after_its_node_was_cut_off(string text)
    {
        _story.Begin(2, Serializable, "ALTER TABLE items ADD a int");
        var change = _story.StartWaiting(_story.Connect(Europe), text);
        Host.RunFor(2_000);

        Host.Cluster.Network.Partition(WanSide.Nodes(new NodeId(Europe)), CutDirection.Both);
        Host.RunFor(65_000);

        Assert.True(change.IsCompleted, "the change still waits");
        Assert.Equal("57P03", _story.Finish(change).State);
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(GatewayServices.BugAwaitsCatalogForHours, "the change still waits")]
    public void A_change_that_meets_a_newer_table_ends_if_its_node_gets_no_catalog()
    {
        const string Text = "DO $$ BEGIN PERFORM pg_sleep(20); IF EXISTS (SELECT FROM items) THEN DROP TABLE zonal; END IF; END $$";
        var behind = Host.Nodes.Last(node => Host.NodeOf(node).LocalReplica(SystemKeys.RangeId) is not { HasLease: true });
        var change = _story.StartWaiting(_story.Begin(behind.Value, Serializable), Text);
        Host.Cluster.Net.Delays = message =>
            message is Message { Kind: MessageKind.Append or MessageKind.SnapshotOffer } sent
            && sent.To == behind && sent.Range == SystemKeys.RangeId ? 1_000_000_000 : 0;
        Assert.Equal("40003", _story.Send(_story.Connect(1, timeoutSeconds: 3), "ALTER TABLE items DROP n"));

        Host.RunFor(100_000);

        Assert.True(change.IsCompleted, "the change still waits");
        Assert.Equal("40001", _story.Finish(change).State);
    }

    [Fact]
    [Long]
    public void A_database_is_in_use_while_a_script_runs()
    {
        Ok(Host.Define("CREATE DATABASE d"));
        Assert.Equal("40003", Host.Define($"CREATE TABLE t (); {Slow}; {Slow}", "d", s_brief).State());

        Assert.Equal("55006", Host.Define("DROP DATABASE d", node: 2).State());
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(RequestBlock.BugHidesWait, "the deadlock stays")]
    public void A_deadlock_of_a_script_and_a_lock_of_its_table_is_found()
    {
        var other = _story.Begin(2, Serializable, "LOCK TABLE zonal");
        var script = Start(1, $"{Add}; TABLE zonal; CREATE TABLE t ()", SqlHost.Patient);
        Host.RunFor(2_000);

        var locked = _story.Start(other, "LOCK TABLE items; COMMIT");
        Host.RunFor(10_000);

        Assert.True(locked.IsCompleted, "the deadlock stays");
        Ok(_story.Finish(script));
        Assert.Equal("5; 5; 5; 5", _story.Values());
    }

    [Fact]
    [ShowsPlantedBug(CatalogCommit.BugSearchUsesDecision, "the failed attempts have left work")]
    public void Attempts_that_fail_during_an_outage_leave_no_work_for_the_one_that_commits()
    {
        const string Text = $"CREATE TABLE IF NOT EXISTS t (); {Add}; TABLE far";
        Ok(Host.Define("CREATE TABLE far () LOCALITY REGIONAL IN \"us-west1\""));
        var west = ScenarioHost.NodesOf("us-west1");
        Host.Crash(west);
        Host.RunFor(10_000);
        for (var attempt = 0; attempt < 20; attempt++)
        {
            Assert.Equal("quorum-unavailable", Host.Define(Text, options: s_keyed).Error?.Code);
        }

        Host.Restart(west);
        Host.RunFor(10_000);
        var (repeated, fresh) = (MsOf(s_keyed), MsOf(s_keyed with { IdempotencyKey = "other" }));
        Assert.True(repeated < fresh + 1_000, $"the failed attempts have left work: {repeated} ms instead of {fresh}");
        Assert.Equal("10; 10; 10; 10", _story.Values());

        double MsOf(RequestOptions options) => Host.Measure(() => Ok(Host.Define(Text, options: options, node: west[0].Value))).Ms;
    }

    private void Fill(string table, int rows)
    {
        Ok(Host.Define($"CREATE TABLE {table} (c int PRIMARY KEY)"));
        Ok(Host.Define($"INSERT INTO {table} SELECT generate_series(1, {rows})"));

        // The estimate of the rows counts no intents.
        Host.RunFor(3_000);
    }

    private Task<GeoResult<SqlResults>> Start(int node, string text, RequestOptions options) =>
        _story.Start(() => Host.StoreOf(new(node))!.ExecuteSqlAsync(SqlHost.Database, new(text, []), ReadBound.Strong, options, default));
}
