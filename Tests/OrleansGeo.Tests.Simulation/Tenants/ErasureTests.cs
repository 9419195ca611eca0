using OrleansGeo.Ranges;
using OrleansGeo.Schema.Backups;
using OrleansGeo.Schema.Erasure;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Tenants.OperatedTenants;
using static OrleansGeo.Tests.Simulation.Tenants.TenantStory;

namespace OrleansGeo.Tests.Simulation.Tenants;

/// <summary>Tests that an erasure leaves no value of its rows on any node, and changes nothing else.</summary>
public sealed class ErasureTests
{
    private const string OnDisk = "has an erased value";

    private readonly OperatedTenants _story = new();

    private ScenarioHost Host => _story.Host;

    [Fact]
    [ShowsPlantedBug(ErasureSearch.BugMissesDeleted, OnDisk)]
    [ShowsPlantedBug(HistoryRemoval.BugKeepsEntries, OnDisk)]
    [ShowsPlantedBug(HistoryRemoval.BugKeepsRequests, OnDisk)]
    [ShowsPlantedBug(NodeErasures.BugKeepsLog, OnDisk)]
    public void No_node_keeps_a_value_and_the_other_tenant_keeps_its_history()
    {
        var before = _story.Now();
        var other = _story.Dump(Other);
        _story.Run("CREATE INDEX by_body ON notes (body)");
        _story.Run("UPDATE users SET email = 'new@' || email, name = name || '!'; DELETE FROM notes WHERE author IN (11, 21)");
        _story.Run($"DELETE FROM users WHERE id IN (11, 21); UPDATE tenants SET region = 'us-west1' WHERE id = '{First}'");
        _story.Run("DROP INDEX by_body");
        var keyed = SqlHost.Patient with { IdempotencyKey = "returning" };
        Ok(Host.Ask(East, store => store.ExecuteSqlAsync(
            SqlHost.Database, new("UPDATE log SET line = line || '.' RETURNING line", []), ReadBound.Strong, keyed, default)));
        var put = new RowWrite(WriteKind.Merge, KeyOf(First), [new("name", Datum.FromString(Secret))], Precondition.None);
        Ok(Host.Ask(East, store => store.WriteRowAsync(Root, put, keyed with { IdempotencyKey = "put" }, default)));
        var now = _story.Dump(Other);
        Assert.NotNull(_story.FindOnDisks());

        var done = _story.End(_story.BeginErasure());

        _story.AssertErased();
        Assert.Equal((4, 0, 0), (done.Examined, done.Erasure!.Backups.Length, done.Erasure.Remains.Length));
        Assert.Equal((now, other), (_story.Dump(), _story.Dump(at: before)));
        Assert.Equal("21", _story.Run($"SELECT id FROM users AS OF SYSTEM TIME '{before}' WHERE email = 'b@other'"));
        Assert.Empty(_story.Backups.Do((store, options) => store.VerifyReplicasAsync(null, null, options, default)).Findings);
    }

    [Fact]
    [Long]
    public void A_failed_statement_still_fails_when_it_is_retried_after_an_erasure()
    {
        var keyed = SqlHost.Patient with { IdempotencyKey = "failing" };
        var before = Insert();

        _story.End(_story.BeginErasure());

        var after = Insert();
        Assert.Equal((before.Kind, before.Code), (after.Kind, after.Code));
        _story.AssertErased();

        GeoError Insert() => Host.Ask(East, store => store.ExecuteSqlAsync(
            SqlHost.Database, new($"INSERT INTO tenants VALUES ('{First}')", []), ReadBound.Strong, keyed, default)).Error!;
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(HistoryRemoval.BugRemovesOthers, "Assert.Equal() Failure")]
    public void A_unique_value_still_finds_its_earlier_owner_at_that_time()
    {
        var before = _story.Now();
        _story.Run("UPDATE users SET email = 'c@other' WHERE id = 20; UPDATE users SET email = 'a@other' WHERE id = 10");
        var between = _story.Now();

        _story.End(_story.BeginErasure());

        Assert.Equal("20", _story.Run($"SELECT id FROM users AS OF SYSTEM TIME '{before}' WHERE email = 'a@other'"));
        Assert.Equal("", _story.Run($"SELECT id FROM users AS OF SYSTEM TIME '{between}' WHERE email = 'a@other'"));
        _story.AssertErased();
    }

    [Fact]
    [Long]
    public void Another_tenant_keeps_its_history_of_a_key_that_both_have_used()
    {
        var (times, rows) = (new List<HlcTimestamp>(), new List<string>());
        foreach (var tenant in (string[])[Other, First, Other, First])
        {
            _story.Run($"INSERT INTO users VALUES (7, '{tenant}', 'c@{tenant}', '{tenant}')");
            _story.Run($"INSERT INTO notes VALUES (7, 'a', '{tenant}')");
            _story.Run("UPDATE users SET name = name || '1' WHERE id = 7");
            _story.Run("UPDATE users SET name = name || '2' WHERE id = 7");
            times.Add(_story.Now());
            rows.Add(_story.Dump(Other));
            _story.Run("DELETE FROM notes WHERE author = 7; DELETE FROM users WHERE id = 7");
        }

        _story.End(_story.BeginErasure());

        Assert.Equal(rows, times.Select(at => _story.Dump(at: at)));
        Assert.Equal("7", _story.Run($"SELECT id FROM users AS OF SYSTEM TIME '{times[0]}' WHERE email = 'c@other'"));
        _story.AssertErased();
    }

    [Fact]
    [Long]
    public void A_deleted_follower_belongs_to_the_tenant_that_its_parent_had_at_that_time()
    {
        var before = _story.Now();
        _story.Run("DELETE FROM notes WHERE author IN (11, 21)");
        _story.Run($"UPDATE users SET tenant = '{Other}' WHERE id = 11; UPDATE users SET tenant = '{First}' WHERE id = 21");

        _story.End(_story.BeginErasure());

        _story.AssertErased($"two {First}");
        Assert.Equal("two other", _story.Run($"SELECT title FROM notes AS OF SYSTEM TIME '{before}' WHERE author IN (11, 21)"));
    }

    [Fact]
    [Long]
    public void A_tenant_cannot_be_restored_while_it_is_being_erased()
    {
        var before = _story.Now();
        _story.Run("DELETE FROM log");
        var erasure = _story.BeginErasure();
        _story.AwaitActivity(erasure, "waiting 72 seconds");

        Assert.Equal("erasure-running", _story.Restore(First, before).Error?.Code);
        Assert.Equal("erasure-running", Host.Ask(Europe, store =>
            store.RestoreTenantAsync(NameOf("log"), [Datum.FromInt64(1)], before, SqlHost.Patient, default)).Error?.Code);
        Assert.Equal(1, Ok(_story.Restore(Other, before)).Inserted);

        _story.End(erasure);
        _story.AssertErased();
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(ErasureGuard.BugChecksOnce, "Assert.Equal() Failure")]
    public void A_restore_that_races_with_the_beginning_of_an_erasure_does_not_undo_it()
    {
        _story.Run("INSERT INTO tenants SELECT 'racing ' || i FROM generate_series(0, 11) i");
        var before = _story.Now();
        _story.Run("DELETE FROM tenants WHERE id LIKE 'racing%'");
        var store = Host.StoreOf(new(Europe))!;

        for (var i = 0; i < 12; i++)
        {
            // The erasure begins from 0.6 seconds before the restore to 0.5 seconds after it.
            var key = KeyOf($"racing {i}");
            Func<Task<GeoError?>>[] requests =
            [
                async () => (await store.RestoreTenantAsync(Root, key, before, SqlHost.Patient, default)).Error,
                async () => (await store.EraseRowsAsync(Root, [key], SqlHost.Patient, default)).Error,
            ];
            var first = Host.World.RunTask(Host.Cluster.Driver, () => Task.FromResult(requests[i < 6 ? 1 : 0]()), 1_000_000);
            Host.RunFor(100 * Math.Abs(i - 6));
            var errors = Host.World.RunTask(Host.Cluster.Driver, () => Task.WhenAll(first, requests[i < 6 ? 0 : 1]()), 60_000_000);
            Assert.All(errors, static error => Assert.True(error?.Code is null or "erasure-running", error?.ToString()));
        }

        _story.EndErasures();
        Assert.Equal("", _story.Dump("racing"));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(ErasureSearch.BugErasesSuccessor, "Assert.Equal() Failure")]
    public void A_key_that_is_used_again_is_kept_also_when_another_node_takes_over()
    {
        var erasure = _story.BeginErasure();
        _story.AwaitActivity(erasure, "waiting 72 seconds");
        _story.Run($"INSERT INTO tenants VALUES ('{First}', 'new'); INSERT INTO users VALUES (10, '{First}', 'new', 'new')");
        var (again, runner) = (_story.Dump("new"), _story.Backups.Runner);
        Host.Crash([runner]);
        Host.RunFor(10_000);
        Host.Restart([runner]);

        _story.End(erasure);

        Assert.Equal(again, _story.Dump(Secret));
        Assert.All((string[])[$"{First} Ltd", $"a@{First}", $"text {First}", $"began {First}"], _story.AssertErased);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Long]
    public void A_key_that_is_used_again_is_kept_when_the_next_node_finds_no_row_to_delete(bool wasDeletedBefore)
    {
        if (wasDeletedBefore)
        {
            _story.Run("DELETE FROM notes; DELETE FROM log; DELETE FROM users; DELETE FROM tenants");
        }

        var erasure = _story.BeginErasure();
        _story.AwaitActivity(erasure, "waiting 72 seconds");
        _story.Run($"INSERT INTO tenants VALUES ('{First}', 'new'); INSERT INTO users VALUES (10, '{First}', 'new', 'new')");
        var (again, runner) = (_story.Dump("new"), _story.Backups.Runner);

        // The first seal comes after the removal of all versions, and before the operation records that.
        while (!wasDeletedBefore && !Host.Nodes.SelectMany(node => Host.NodeOf(node).Replicas.Values)
            .Any(static replica => replica.Descriptor?.ErasureSeal > HlcTimestamp.Zero))
        {
            Host.RunFor(20);
        }

        Host.Crash([runner]);
        Host.RunFor(10_000);
        Host.Restart([runner]);

        _story.End(erasure);

        Assert.Equal(again, _story.Dump(Secret));
        Assert.All((string[])[$"{First} Ltd", $"a@{First}", $"text {First}", $"began {First}"], _story.AssertErased);
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(ErasureJob.BugSkipsDeadNodes, "Assert.Contains() Failure")]
    public void It_waits_for_a_node_that_is_down()
    {
        var node = ScenarioHost.NodesOf("europe-west1")[2];
        Host.Crash([node]);
        var erasure = _story.BeginErasure();
        Host.RunFor(150_000);
        var waits = _story.Backups.Get(erasure).Waits;
        Assert.Equal("", _story.Dump(Secret));
        Host.Restart([node]);

        _story.End(erasure);

        _story.AssertErased();
        Assert.Contains("it is down", waits, StringComparison.Ordinal);
    }

    [Fact]
    [Long]
    public void The_nodes_shorten_their_logs_although_the_database_is_dropped_meanwhile()
    {
        var (erasure, node) = (_story.BeginErasure(), ScenarioHost.NodesOf("europe-west1")[2]);
        Host.Crash([node]);
        _story.AwaitActivity(erasure, "it is down");
        _story.Backups.Do(static (store, options) => store.DropDatabaseWithTablesAsync(SqlHost.Database, force: true, options, default));
        Host.Restart([node]);

        _story.End(erasure);

        _story.AssertErased();
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(NodeErasures.BugIgnoresSeal, OnDisk)]
    public void It_waits_for_a_replica_that_is_behind()
    {
        var erasure = _story.BeginErasure();
        _story.AwaitActivity(erasure, "waiting 72 seconds");
        var range = Host.NodeOf(new(Europe)).System.RangesByStart.Values.First(one => one.PartitionId > 0
            && Host.NodeOf(new(Europe)).System.TableOf(one.PartitionId)!.Info is { Spec.Name: "log" } log
            && log.HomeOf(one.PartitionId) == "europe-west1");
        var behind = range.Configuration.NonVoters[0];
        var receiver = default(NodeId);
        Host.Cluster.Net.Observer += envelope => receiver = envelope.To;
        Host.Cluster.Net.Delays = message => receiver == behind && (message as Consensus.Message)?.Range == range.Id ? 900_000_000 : 0;
        Host.RunFor(100_000);
        if (_story.Backups.Get(erasure).Ended is not null)
        {
            _story.AssertErased();
        }

        Host.Cluster.Net.Delays = null;

        _story.End(erasure);

        _story.AssertErased();
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(RangeErasure.BugHidesGap, "Assert.Equal() Failure")]
    [ShowsPlantedBug(ErasureRun.BugSkipsWait, "timestamp-too-old")]
    public void A_feed_gets_the_deletions_or_learns_that_it_has_missed_them()
    {
        var start = new ChangeStart.After(Ok(ReadFeed(ChangeStart.Now)).Cursor);
        var erasure = _story.BeginErasure();
        Host.RunFor(30_000);
        var page = Ok(ReadFeed(start));
        Assert.Equal([ChangeKind.Delete, ChangeKind.Delete], page.Changes.Select(static change => change.Kind));

        _story.End(erasure);

        Assert.Equal("timestamp-too-old", ReadFeed(start).Error?.Code);
        Ok(ReadFeed(new ChangeStart.After(page.Cursor)));

        GeoResult<ChangePage> ReadFeed(ChangeStart from) =>
            Host.Ask(Europe, store => store.ReadChangesAsync(new(SqlHost.Database, "users", from), SqlHost.Patient, default));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(BackupErasures.BugMarksNothing, "Assert.Equal() Failure")]
    public void It_names_the_backups_and_a_restore_erases_the_rows_again()
    {
        _story.Backups.BackUp(BackupStory.Spec("before"));
        var other = _story.Dump(Other);

        var done = _story.End(_story.BeginErasure());
        Assert.Equal([("main", "before")], done.Erasure!.Backups.Select(static backup => (backup.Location, backup.Name)));

        _story.Backups.BackUp(BackupStory.Spec("after", based: "before"));
        _story.Backups.End(_story.Backups.BeginRestore("after", "later"));
        Assert.Equal(other, _story.Dump(database: "later"));
        _story.AssertErased();

        _story.Backups.End(_story.Backups.BeginRestore("before", "earlier"));
        Assert.Equal(other, _story.Dump(database: "earlier"));
        var operations = _story.Backups.Do(static (store, options) => store.ListOperationsAsync(options, default));
        _story.End(Assert.Single(operations.Items, static one => one is { Kind: "erase", Database: "earlier" }));
        _story.AssertErased();
    }

    [Fact]
    [Long]
    public void A_single_table_of_a_backup_is_restored_without_the_rows_or_refused()
    {
        _story.Backups.BackUp(BackupStory.Spec("before"));
        _story.End(_story.BeginErasure());

        Assert.Equal("erasure-needs-parent", Restore("notes").Error?.Code);
        _story.Backups.End(Ok(Restore("users")));
        Assert.Equal("other", _story.Run("SELECT DISTINCT tenant FROM users_before"));

        GeoResult<OperationInfo> Restore(string table) => _story.Backups.Try((store, options) => store.RestoreBackupAsync(
            new(new("main", "before"), SqlHost.Database) { Tables = BackupStory.Pairs((table, $"{table}_before")) }, options, default));
    }

    [Theory]
    [InlineData("REGIONAL", "")]
    [InlineData("GLOBAL", "")]
    [InlineData("REGIONAL", "witness")]
    [Long]
    public void A_single_row_of_any_table_is_erased(string locality, string witness)
    {
        var table = new TableRef(witness.Length > 0 ? "pair" : SqlHost.Database, "people");
        if (witness.Length > 0)
        {
            Host.CreatePair(table with { Table = "unused" }, "us-west1", "europe-west1");
        }

        Execute($"CREATE TABLE people (mail text PRIMARY KEY, name text UNIQUE) LOCALITY {locality}");
        Execute("INSERT INTO people VALUES ('a@PRIVATE', 'PRIVATE one'), ('b@public', 'two')");
        Execute("UPDATE people SET name = name || '!'");

        _story.End(_story.Backups.Do((store, options) => store.EraseRowsAsync(table, [KeyOf("a@PRIVATE")], options, default)));

        _story.AssertErased("PRIVATE");
        Assert.Equal("two!", Execute("SELECT name FROM people"));

        string Execute(string sql) =>
            Host.Ask(East, store => store.ExecuteSqlAsync(table.Database, new(sql, []), ReadBound.Strong, SqlHost.Patient, default)).Text();
    }

    [Fact]
    [Long]
    public void A_large_tenant_in_several_ranges_is_erased_while_it_is_written()
    {
        _story.Run($"INSERT INTO notes SELECT 10 + i % 2, 'title ' || i, '{Secret}' FROM generate_series(1, 6000) i");
        foreach (var range in _story.Backups.Do(static (store, options) => store.ListRangesAsync(NameOf("notes"), options, default)).Items)
        {
            _story.Backups.Try((store, options) => store.SplitRangeAsync(range.Id, null, options, default));
        }

        var erasure = _story.BeginErasure();
        for (var i = 0; i < 20; i++)
        {
            var value = $"'{Secret} {i}'";
            Host.Query(Europe, $"UPDATE tenants SET name = {value} WHERE id = '{First}'; INSERT INTO notes VALUES (10, {value})");
            Host.RunFor(200);
        }

        Assert.InRange(_story.End(erasure).Examined, 6_006, 6_026);
        _story.AssertErased();
    }

    // The ids of later partitions have two bytes.
    [Fact]
    [Long]
    public void It_names_a_range_that_begins_with_an_erased_value_in_a_cluster_with_many_tables()
    {
        _story.Run(string.Concat(Enumerable.Range(0, 90).Select(static i => $"CREATE TABLE t{i} (id int) LOCALITY REGIONAL BY ROW;")));
        foreach (var range in _story.Backups.Do(static (store, options) => store.ListRangesAsync(NameOf("notes"), options, default)).Items)
        {
            _story.Backups.Try((store, options) => store.SplitRangeAsync(range.Id, [Datum.FromInt64(11)], options, default));
        }

        var remains = _story.End(_story.BeginErasure()).Erasure!.Remains;

        Assert.Equal(3, remains.Count(static text => text.Contains("of notes begins at an erased key", StringComparison.Ordinal)));
    }

    [Fact]
    [Long]
    public void Rows_that_are_kept_for_an_undo_must_be_purged_first()
    {
        _story.Run("ALTER TABLE log ALTER id TYPE text");
        _story.Run("DROP TABLE notes");

        var refusal = _story.TryErase().Error!;

        Assert.Equal("dropped-table-has-rows", refusal.Code);
        var names = refusal.Detail.Split(' ', ',').Where(static word => word.Contains('@')).ToArray();
        Assert.Equal(2, names.Length);
        Array.ForEach(names, name => _story.Backups.Do((store, options) => store.PurgeTableAsync(NameOf(name), options, default)));
        _story.End(_story.BeginErasure());
        _story.AssertErased();
    }

    [Fact]
    [Long]
    public void A_reference_from_outside_fails_it_and_its_record_has_no_value()
    {
        _story.Run("CREATE TABLE invoices (id int PRIMARY KEY, payer int CONSTRAINT paid_by REFERENCES users)");
        _story.Run("INSERT INTO invoices VALUES (1, 10)");
        var before = _story.Dump();

        var failed = _story.End(_story.BeginErasure(), OperationState.Failed);

        Assert.StartsWith("the constraint paid_by of invoices refuses", failed.Failure, StringComparison.Ordinal);
        Assert.Equal(before, _story.Dump());
    }
}
