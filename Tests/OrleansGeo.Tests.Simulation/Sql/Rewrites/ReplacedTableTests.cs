using System.Collections.Immutable;
using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Seeds;

using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Rewrites;

/// <summary>Tests that a table stays the same for feeds, reads of the past, backups and repeated requests when it is replaced.</summary>
[Long]
public sealed class ReplacedTableTests
{
    private const string Rewrite = "ALTER TABLE t ALTER a TYPE text USING 'v' || a";

    private static readonly TableRef s_table = new(SqlHost.Database, "t");
    private static readonly RequestOptions s_named = SqlHost.Patient with { IdempotencyKey = "once" };

    private readonly LockStory _story = new();

    public ReplacedTableTests() =>
        Ok(Host.Define("CREATE TABLE t (id serial PRIMARY KEY, a int, n int DEFAULT 0); INSERT INTO t (a) VALUES (10), (20)"));

    private ScenarioHost Host => _story.Host;

    private HlcTimestamp Now => Host.Query(1, "SELECT count(*) FROM t").Meta.ReadTimestamp!.Value;

    [Theory]
    [InlineData("t")]
    [InlineData(null)]
    [ShowsPlantedBug(ChangeSource.BugSkipsReplacements, "Expected: Update 1 11", "t")]
    public void A_feed_has_the_difference_between_both_tables(string? table)
    {
        var start = new ChangeStart.After(Read(new(SqlHost.Database, table, ChangeStart.Now)).Cursor);

        Send("UPDATE t SET a = 11 WHERE id = 1");
        Send($"BEGIN; DELETE FROM t WHERE id = 2; {Rewrite}; INSERT INTO t (a) VALUES ('new'); COMMIT");
        Send("UPDATE t SET a = 'later' WHERE id = 3");
        Send("ALTER TABLE t ALTER PRIMARY KEY USING COLUMNS (a)");
        Send("DROP TABLE t");

        var changes = ReadAll(new(SqlHost.Database, table, start) { WithDrops = table is null });
        Assert.Equal(
            "Update 1 11; Update 1 v11; Delete 2 ; Insert 3 new; Update 3 later; Insert later later; Insert v11 v11; Delete 1 ; Delete 3 ",
            string.Join("; ", changes.Take(9).Select(static one => $"{one.Kind} {one.Key[0]} {one.Row?["a"]}")));
        Assert.Equal(table is null ? [ChangeKind.Drop] : [], changes.Skip(9).Select(static one => one.Kind));
        Assert.Single(changes[1..4].DistinctBy(static one => (one.Table, one.Version)));
    }

    [Fact]
    [ShowsPlantedBug(ChangeFeeds.BugMissesCommits, "Expected: v10 v20")]
    public void A_feed_waits_for_a_replacement_that_is_proposed_and_not_yet_applied()
    {
        var feed = new ChangeRequest(SqlHost.Database, "t", ChangeStart.Now);
        var pages = new List<ChangePage> { Read(feed) };
        var block = _story.Begin(4, Serializable, Rewrite);
        Host.Cluster.Net.Delays = static message => (message as Consensus.Message)?.Range == SystemKeys.RangeId ? 2_000_000 : 0;
        var commit = _story.Start(block, "COMMIT");
        while (!commit.IsCompleted)
        {
            pages.Add(Read(Next()));
        }

        Host.Cluster.Net.Delays = null;
        var changes = pages.SelectMany(static page => page.Changes).Concat(ReadAll(Next()));
        Assert.Equal("v10 v20", string.Join(' ', changes.Select(static one => one.Row!["a"])));

        ChangeRequest Next() => feed with { Start = new ChangeStart.After(pages[^1].Cursor) };
    }

    [Fact]
    public void A_large_TRUNCATE_writes_no_rows_and_its_feed_has_each_deletion()
    {
        Send($"INSERT INTO t (a) SELECT generate_series(1, {LargeTruncation.DeletedRowsMax + 500}); CREATE TABLE c (t int REFERENCES t)");
        var (start, before, range) = (Read(new(SqlHost.Database, "t", ChangeStart.Now)).Cursor, Now, Host.RangeOf(s_table).Id);
        var replica = Host.NodeOf(Host.LeaseholderOf(s_table)).Replicas[range];
        var logged = replica.Core.LastIndex;

        Assert.Equal("0A000", _story.Send(_story.Connect(1), "TRUNCATE t"));
        Assert.Equal("0; 1", _story.Send(_story.Connect(4), "BEGIN; TRUNCATE t, c RESTART IDENTITY; SELECT count(*) FROM t; "
            + "INSERT INTO t (a) VALUES (1) RETURNING id; ROLLBACK"));
        Ok(Host.Query(Europe, "TRUNCATE t CASCADE"));

        Assert.InRange(replica.Core.LastIndex.Value - logged.Value, 1, 10);
        Assert.Equal($"{LargeTruncation.DeletedRowsMax + 503}", Host.Query(1, "INSERT INTO t (a) VALUES (1) RETURNING id").Text());
        Assert.Equal($"{LargeTruncation.DeletedRowsMax + 502}", Host.Query(4, "SELECT count(*) FROM t", new ReadBound.At(before)).Text());
        var kinds = ReadAll(new(SqlHost.Database, "t", new ChangeStart.After(start))).CountBy(static one => one.Kind);
        Assert.Equal([new(ChangeKind.Delete, LargeTruncation.DeletedRowsMax + 502), new(ChangeKind.Insert, 1)], kinds);
    }

    [Fact]
    public void The_undo_of_a_drop_after_a_rewrite_restores_the_foreign_keys()
    {
        Send("CREATE TABLE c (t int REFERENCES t)");
        Send("BEGIN; ALTER TABLE t ALTER a TYPE text; DROP TABLE t CASCADE; COMMIT");

        Ok(Host.Ask(1, store => store.UndropTableAsync(s_table, null, SqlHost.Patient, default)));

        Assert.Equal("23503", Host.Query(1, "INSERT INTO c VALUES (99)").State());
    }

    [Fact]
    public void A_large_TRUNCATE_among_other_statements_of_a_request_replaces_its_table()
    {
        const string Reload = "BEGIN; TRUNCATE t; INSERT INTO t (a) VALUES (7) RETURNING a; COMMIT";
        Send($"INSERT INTO t (a) SELECT generate_series(1, {LargeTruncation.DeletedRowsMax})");
        var before = Host.TableOf("t").Id;

        Assert.Equal(["BEGIN", "TRUNCATE TABLE", "INSERT", "COMMIT"], Ok(Execute(Europe, Reload)).Items.Select(static one => one.Command));
        Send("INSERT INTO t (a) VALUES (8)");

        Assert.Equal(("7", "7; 8"), (Execute(4, Reload).Text(), Host.Query(1, "SELECT a FROM t ORDER BY a").Text()));
        Assert.NotEqual(before, Host.TableOf("t").Id);
    }

    [Theory]
    [InlineData("BEGIN", "")]
    [InlineData("BEGIN; SELECT FROM zonal", "40001")]
    public void A_large_TRUNCATE_of_an_optimistic_connection_takes_locks(string begin, string first)
    {
        Send($"INSERT INTO t (a) SELECT generate_series(1, {LargeTruncation.DeletedRowsMax})");
        var (before, connection) = (Host.TableOf("t").Id, new SimSqlConnection(Host.StoreOf(new(Europe))!, SqlHost.Database, true));
        string Truncate() => _story.Send(connection, begin) + _story.Send(connection, "TRUNCATE t") + _story.Send(connection, "COMMIT");

        Assert.Equal(first, Truncate());
        Assert.Equal("", Truncate());

        Assert.NotEqual(before, Host.TableOf("t").Id);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_repeated_large_TRUNCATE_keeps_the_rows_that_were_written_since(bool arePurged)
    {
        Send($"INSERT INTO t (a) SELECT generate_series(1, {LargeTruncation.DeletedRowsMax})");

        // The estimate of the rows counts no intents.
        Host.RunFor(3_000);
        Ok(Execute(1, "TRUNCATE t"));
        var former = s_table with { Table = Assert.Single(Host.Cluster.View.Dropped.Values).Info.Spec.Name };
        Send("INSERT INTO t (a) VALUES (1)");
        if (arePurged)
        {
            Ok(Host.Ask(1, store => store.PurgeTableAsync(former, SqlHost.Patient, default)));
            Host.RunUntil(() => Host.Cluster.View.Dropped.IsEmpty, 60_000, "the former rows stay");
        }

        Ok(Execute(Europe, "TRUNCATE t"));

        Assert.Equal("1", Host.Query(1, "SELECT a FROM t").Text());
    }

    [Fact]
    [ShowsPlantedBug(CatalogReader.BugReadsPastInSuccessor, "table-not-at-timestamp")]
    public void The_past_is_read_in_the_predecessor_until_that_is_purged()
    {
        Host.RunFor(10_000);
        var (before, key) = (new ReadBound.At(Now), ImmutableArray.Create(Datum.FromInt64(1)));
        var page = Ok(Scan(new([], null, null, [], false, 1, null), before));
        var oid = Host.Query(1, "SELECT 't'::regclass::oid::int").Text();

        Send(Rewrite);

        foreach (var bound in new ReadBound[] { before, new ReadBound.Exact(5_000) })
        {
            Assert.Equal("10", $"{Ok(Host.Ask(4, store => store.ReadRowAsync(s_table, key, bound, SqlHost.Patient, default))).Row["a"]}");
            Assert.Equal("30", Host.Query(Europe, "SELECT sum(t.a) FROM t", bound).Text());
        }

        var next = new ScanRequest([], null, null, [], false, 1, page.Next);
        Assert.Equal("20", $"{Ok(Scan(next, before)).Rows[0].Row["a"]}");
        Assert.Equal($"v10 {oid}", Host.Query(Europe, "SELECT min(a) FROM t", new ReadBound.Bounded(5_000)).Text()
            + $" {Host.Query(1, "SELECT 't'::regclass::oid::int").Text()}");
        var kept = s_table with { Table = Host.Cluster.View.Dropped.Values.Single().Info.Spec.Name };
        Assert.Equal("table-replaced", Host.Ask(1, store => store.UndropTableAsync(kept, "old", SqlHost.Patient, default)).Error?.Code);

        Ok(Host.Ask(1, store => store.PurgeTableAsync(kept, SqlHost.Patient, default)));
        Host.RunFor(10_000);

        Assert.Equal(GeoErrorKind.TooOld, ReadRow(s_table, key, before).Error?.Kind);
        var feed = new ChangeRequest(SqlHost.Database, "t", new ChangeStart.Since(before.Timestamp));
        Assert.Equal(GeoErrorKind.TooOld, Host.Ask(4, store => store.ReadChangesAsync(feed, SqlHost.Patient, default)).Error?.Kind);
    }

    [Theory]
    [InlineData("ALTER TABLE t ALTER PRIMARY KEY USING COLUMNS (a)")]
    [InlineData($"{Rewrite}; ALTER TABLE t RENAME n TO m")]
    [InlineData($"{Rewrite}, DROP n, ADD n int")]
    public void REST_refuses_a_past_whose_key_or_names_mean_something_else(string change)
    {
        var before = new ReadBound.At(Now);

        Send(change);

        var error = Host.Ask(4, store => store.ReadRowAsync(s_table, [Datum.FromInt64(1)], before, SqlHost.Patient, default)).Error;
        Assert.Equal("table-not-at-timestamp", error?.Code);
        var kept = s_table with { Table = error!.Facts!["nowTable"] };
        Assert.Equal("10", $"{Ok(ReadRow(kept, [Datum.FromInt64(1)], before)).Row["a"]}");
    }

    [Theory]
    [InlineData("DROP TABLE c", "t", "c")]
    [InlineData("DROP TABLE t CASCADE", "c", "t")]
    public void An_undo_restores_a_foreign_key_whose_other_table_was_rewritten(string drop, string rewritten, string dropped)
    {
        Send($"CREATE TABLE c (t int REFERENCES t); COMMIT; {drop}; COMMIT; ALTER TABLE {rewritten} ADD k serial");

        Ok(Host.Ask(1, store => store.UndropTableAsync(s_table with { Table = dropped }, null, SqlHost.Patient, default)));

        Assert.Equal("23503", Host.Query(1, "INSERT INTO c VALUES (9)").State());
    }

    [Fact]
    public void A_predecessor_does_not_stay_outside_of_the_super_region_of_its_table()
    {
        Send(Rewrite);

        Send("ALTER DATABASE geo ADD SUPER REGION eu VALUES 'europe-west1'");
        Send("ALTER TABLE t SET LOCALITY REGIONAL IN 'europe-west1'");

        Host.RunUntil(() => Host.Cluster.View.Dropped.IsEmpty, 60_000, "the predecessor stays");
    }

    [Fact]
    public void The_purge_of_a_table_removes_its_predecessors()
    {
        Send(Rewrite);
        Send(Rewrite);

        Ok(Host.Ask(1, store => store.PurgeTableAsync(s_table, SqlHost.Patient, default)));

        Host.RunUntil(() => Host.Cluster.View.Dropped.IsEmpty, 60_000, "a predecessor stays");
    }

    [Fact]
    public void Copies_have_the_rows_and_the_counter_of_their_moment_and_a_feed_of_their_own()
    {
        var before = Now;
        Send(Rewrite);

        foreach (var (name, at, result) in new[] { ("former", before, "10; 3"), ("latter", Now, "v10; 3") })
        {
            var copy = Ok(Host.Ask(1, store => store.CopyTableAsync(s_table, name, at, SqlHost.Patient, default)));
            Host.RunUntil(() => Host.Cluster.View.Operations[copy.Id].HasEnded, 60_000, "the copy does not end");
            Host.RunFor(1_000);

            Assert.Equal(result, Host.Query(1, $"SELECT min(a) FROM {name}; INSERT INTO {name} DEFAULT VALUES RETURNING id").Text());
            Assert.Null(Host.Cluster.View.FindTable(s_table with { Table = name })!.Info.Lineage);
        }
    }

    [Theory]
    [InlineData("increment")]
    [InlineData("insert")]
    [InlineData("transaction")]
    [InlineData("import")]
    [InlineData("sql")]
    [ShowsPlantedBug(FormerOutcomes.BugForgets, "Expected: Tuple (2 1, ", "increment")]
    public void A_request_that_is_repeated_after_a_rewrite_is_executed_once(string kind)
    {
        RowWrite increment = new(WriteKind.Increment, [Datum.FromInt64(1)], [new("n", Datum.FromInt64(1))], Precondition.None);
        var insert = increment with { Kind = WriteKind.Insert, Key = [Datum.Null] };
        var first = Ask(1);
        var rows = Host.Query(1, "SELECT count(*), sum(n) FROM t").Text();

        Send(Rewrite);
        Send("ALTER TABLE t ADD u uuid DEFAULT gen_random_uuid()");
        var repeated = Ask(Europe);

        Assert.Equal((rows, first), (Host.Query(1, "SELECT count(*), sum(n) FROM t").Text(), repeated));

        string Ask(int node) => kind switch
        {
            "sql" => Execute(node, "UPDATE t SET n = n + 1 RETURNING n").Text(),
            "import" => $"{Ok(Host.Ask(node, store => store.ImportRowsAsync(s_table, [insert, insert], s_named, default))).Version}",
            "transaction" => $"{Ok(Host.Ask(node, store => store.TransactAsync(
                SqlHost.Database, new(TransactionIsolation.Strict, [], [], [new("t", increment), new("t", insert)]),
                s_named, default))).CommitTimestamp}",
            _ => Ok(Host.Ask(node, store => store.WriteRowAsync(s_table, kind == "insert" ? insert : increment, s_named, default)))
                is var written ? $"{written.Version} {written.Key[0]} {written.Row!["a"]}" : "",
        };
    }

    [Fact]
    [ShowsPlantedBug(TableSuccession.BugRemovesOutcomes, "Expected: 1")]
    public void A_retry_finds_its_outcome_in_a_predecessor_whose_versions_are_not_kept_any_more()
    {
        var host = new ScenarioHost(7, static options => options with { VersionRetentionMs = 2_000 }, syncMicros: 200);
        Ok(host.Define("CREATE TABLE t (id int PRIMARY KEY, a int); INSERT INTO t VALUES (1, 0)"));
        Ok(Increment());
        Ok(host.Define("ALTER TABLE t ALTER a TYPE numeric USING a + 0"));

        host.RunFor(30_000);
        Increment();

        Assert.Equal("1", host.Query(1, "SELECT a FROM t").Text());

        GeoResult<SqlResults> Increment() => host.Ask(
            1, store => store.ExecuteSqlAsync(SqlHost.Database, new("UPDATE t SET a = a + 1", []), ReadBound.Strong, s_named, default));
    }

    [Fact]
    public void A_retry_finds_its_outcome_after_many_rewrites()
    {
        Ok(Execute(1, "UPDATE t SET n = n + 1"));
        for (var i = 0; i < 6; i++)
        {
            Send(Rewrite);
        }

        Ok(Execute(1, "UPDATE t SET n = n + 1"));

        Assert.Equal("2", Host.Query(1, "SELECT sum(n) FROM t").Text());
        var table = Host.Cluster.View.FindTable(new(SqlHost.Database, "t"))!.Info;
        var later = TableSuccession.StillSearched(table.Earlier, table.Id, Now.AddMillis(2 * 3_600_000));
        Assert.Equal(TableSuccession.WithOutcomes(table).Take(4), TableSuccession.WithOutcomes(table with { Earlier = later }));
    }

    private void Send(string text) => Assert.Null(_story.Finish(_story.Start(_story.Connect(1), text)).Error);

    private GeoResult<SqlResults> Execute(int node, string text) =>
        Host.Ask(node, store => store.ExecuteSqlAsync(SqlHost.Database, new(text, []), ReadBound.Strong, s_named, default));

    private GeoResult<ScanPage> Scan(ScanRequest request, ReadBound bound) =>
        Host.Ask(4, store => store.ScanAsync(s_table, request, bound, SqlHost.Patient, default));

    private GeoResult<VersionedRow> ReadRow(TableRef table, ImmutableArray<Datum> key, ReadBound bound) =>
        Host.Ask(4, store => store.ReadRowAsync(table, key, bound, SqlHost.Patient, default));

    private GeoResult<ChangePage> Ask(ChangeRequest feed) => Host.Ask(4, store => store.ReadChangesAsync(feed, SqlHost.Patient, default));

    private ChangePage Read(ChangeRequest feed) => Ok(Ask(feed));

    private List<CommittedChange> ReadAll(ChangeRequest feed)
    {
        Host.RunFor(5_000);
        var (changes, end) = (new List<CommittedChange>(), Host.Query(1, "TABLE zonal").Meta.ReadTimestamp!.Value);
        while (Ask(feed) is { Error: not { Code: "table-not-found" } } read)
        {
            changes.AddRange(Ok(read).Changes);
            feed = feed with { Start = new ChangeStart.After(Ok(read).Cursor) };
            if (Ok(read).Resolved >= end)
            {
                break;
            }
        }

        return changes;
    }
}
