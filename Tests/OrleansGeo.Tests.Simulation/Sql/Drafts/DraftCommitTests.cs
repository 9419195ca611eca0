using OrleansGeo.Consensus;
using OrleansGeo.Localities;
using OrleansGeo.Schema;
using OrleansGeo.Schema.Backups;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Drafts;

/// <summary>Tests that no client sees the rows of a transaction without its tables, whatever happens during its commit.</summary>
[Long]
public sealed class DraftCommitTests
{
    private const string Migration = """
        ALTER TABLE items RENAME n TO cents; UPDATE items SET cents = 500; CREATE TABLE fresh (id int PRIMARY KEY);
        INSERT INTO fresh VALUES (1)
        """;

    // The node of the transaction. It leads no range, so all its requests are messages.
    private const int Owner = 4;

    private const string Part = "a client sees a part of the transaction";

    private readonly LockStory _story = new();

    private ScenarioHost Host => _story.Host;

    private bool IsAnnounced => Host.Cluster.View.AnnouncedDraftIn(SqlHost.Database) is not null;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_crash_after_any_request_leaves_all_or_nothing(bool hasRows)
    {
        const string Nothing = "1 1; 1; ";
        var outcomes = new List<bool>();
        for (var (requests, isCut) = (0, true); isCut; requests++)
        {
            var (t, sent) = ($"t{requests}", 0);
            Ok(Host.Define($"CREATE TABLE {t} (id int PRIMARY KEY, a int); INSERT INTO {t} VALUES (1, 1)"));
            Host.Cluster.Net.Loses = (envelope, message) =>
                envelope.From.Value == Owner && (message is RangeRequest request && Changes(request) ? ++sent : sent) > requests;
            var rows = hasRows ? $"UPDATE {t} SET b = 2; INSERT INTO {t}_child VALUES (1);" : "";
            var block = _story.Start(_story.Connect(Owner), $"BEGIN; CREATE UNIQUE INDEX ON {t} (a); ALTER TABLE {t} ADD b int DEFAULT 1; "
                + $"CREATE TABLE {t}_child (id int REFERENCES {t}); {rows} COMMIT");
            Host.RunUntil(() => (isCut = sent > requests) || block.IsCompleted, 60_000, "the block does not end");
            Host.Crash([new(Owner)]);
            Host.Cluster.Net.Loses = null;
            Host.RunUntil(() => Host.Cluster.View.Drafts.IsEmpty, 30_000, "the draft stays");
            Host.Restart([new(Owner)]);
            Host.AwaitReady();

            var found = Host.Query(1, $"SELECT * FROM {t}; SELECT count(*) FROM pg_indexes WHERE tablename = '{t}'").Text()
                + $"; {Host.Query(1, $"TABLE {t}_child").Value?.Items[0].Rows.Length}";
            outcomes.Add(found != Nothing);
            Assert.Contains(found, new[] { Nothing, hasRows ? "1 1 2; 2; 1" : "1 1 1; 2; 0" });
            Assert.Equal(outcomes[^1] ? "23505" : null, Host.Query(1, $"INSERT INTO {t} VALUES (2, 1)").State());
        }

        Assert.True(outcomes is [false, .., true] && outcomes.Count > 6, string.Join(' ', outcomes));

        static bool Changes(RangeRequest request) =>
            request.Operation.Unwrapped is RangeOperation.Write or RangeOperation.WriteIntents or RangeOperation.Fence;
    }

    [Fact]
    [ShowsPlantedBug(DraftRecovery.BugIgnoresRows, Part)]
    public void Another_node_publishes_the_tables_of_rows_that_have_committed()
    {
        CommitWithoutPublication();
        Host.Crash([new(Owner)]);
        Host.RunFor(10_000);

        Assert.True(Host.Query(1, "SELECT cents, f.id FROM items, fresh f LIMIT 1") is { IsOk: true } read && read.Text() == "500 1", Part);
    }

    [Fact]
    [ShowsPlantedBug(DraftRecovery.BugOnlyAsks, Part)]
    public void A_node_that_was_taken_for_lost_cannot_commit_the_rows_of_its_draft()
    {
        var block = _story.Begin(Owner, Serializable, "ALTER TABLE items RENAME n TO cents; INSERT INTO items (id) VALUES (5)");
        var (range, isSent) = (Host.RangeOf(Items).Id, false);
        Host.Cluster.Net.Loses = (_, message) => !isSent && (isSent = IsCommit(message));
        var commit = _story.Start(block, "COMMIT");
        Host.RunUntil(() => isSent, 10_000, "the rows are not sent");
        Host.Cluster.Pause(new(Owner), 8_000_000);
        Host.RunUntil(() => Host.Cluster.View.Drafts.IsEmpty, 7_000, "the draft stays");

        Assert.True((_story.Finish(commit).Text, _story.Values()) == ("40001", "0; 0; 0; 0"), Part);

        bool IsCommit(object message) => message is RangeRequest sent && sent.Range == range
            && sent.Operation.Unwrapped is RangeOperation.Write or RangeOperation.WriteIntents;
    }

    [Theory]
    [InlineData("INSERT INTO fresh VALUES (2)")]
    [InlineData("DO $$ BEGIN INSERT INTO fresh VALUES (2); END $$")]
    [ShowsPlantedBug(BlockRunner.BugRepeatsInLostDraft, "the statement keeps beginning again", "INSERT INTO fresh VALUES (2)")]
    public void A_statement_fails_at_once_after_its_draft_was_rolled_back(string statement)
    {
        var block = _story.Begin(Owner, Serializable, Migration);
        Host.Cluster.Pause(new(Owner), 8_000_000);
        Host.RunUntil(() => Host.Cluster.View.Drafts.IsEmpty, 7_000, "the draft stays");
        Host.RunFor(10_000);

        var answer = _story.Start(block, statement);

        Host.RunUntil(() => answer.IsCompleted, 2_000, "the statement keeps beginning again");
        Assert.Equal("40001", _story.Finish(answer).Text);
    }

    [Theory]
    [InlineData("SELECT id FROM fresh", "1")]
    [InlineData("SELECT cents FROM items WHERE id = 1", "500")]
    [InlineData("SELECT count(*) FROM pg_tables WHERE tablename = 'fresh'", "1")]
    [InlineData("CREATE TABLE fresh ()", "42P07")]
    [ShowsPlantedBug(Preparer.BugIgnoresAnnouncement, "did not wait", "SELECT count(*) FROM pg_tables WHERE tablename = 'fresh'", "1")]
    public void A_statement_after_the_commit_waits_for_its_tables(string statement, string expected)
    {
        CommitWithoutPublication();
        var answer = _story.StartWaiting(_story.Connect(2), statement);
        Host.Cluster.Net.Loses = null;

        Assert.Equal(expected, _story.Finish(answer).Text);
    }

    [Fact]
    [ShowsPlantedBug(StatementOrigins.BugTrustsView, Part)]
    public void DDL_with_an_idempotency_key_waits_for_a_commit_of_which_its_node_has_not_heard()
    {
        // Writes of the catalog do not wait for this node.
        const int Behind = 9;
        var block = _story.Begin(Owner, Serializable, Migration);
        Host.Cluster.Net.Delays = static message =>
            message is Message { Kind: MessageKind.Append or MessageKind.SnapshotOffer, To.Value: Behind } sent
            && sent.Range == SystemKeys.RangeId ? 3_000_000 : 0;
        LosePublication();
        _ = _story.Start(block, "COMMIT");
        Host.RunFor(1_500);
        Assert.Equal((true, null), (IsAnnounced, Host.NodeOf(new(Behind)).System.AnnouncedDraftIn(SqlHost.Database)));

        var (store, options) = (Host.StoreOf(new(Behind))!, SqlHost.Patient with { IdempotencyKey = "key" });
        var answer = _story.Start(
            () => store.ExecuteSqlAsync(SqlHost.Database, new("ALTER TABLE fresh ADD extra int", []), ReadBound.Strong, options, default));
        Host.RunFor(4_000);
        (Host.Cluster.Net.Loses, Host.Cluster.Net.Delays) = (null, null);

        Assert.True(_story.Finish(answer).IsOk, Part);
    }

    [Fact]
    public void A_committed_table_hides_one_that_is_later_on_the_search_path()
    {
        Ok(Host.Define("CREATE SCHEMA later; CREATE TABLE later.fresh (id int PRIMARY KEY)"));
        CommitWithoutPublication();
        var answer = _story.StartWaiting(_story.Connect(2), "SET search_path = public, later; SELECT count(*) FROM fresh");
        Host.Cluster.Net.Loses = null;

        Assert.Equal("1", _story.Finish(answer).Text);
    }

    [Fact]
    [ShowsPlantedBug(DraftGate.BugIgnoresAnnouncement, Part)]
    public void A_request_of_REST_finds_the_name_of_a_committed_table_taken()
    {
        CommitWithoutPublication();
        var spec = new TableSpec("fresh", [new("k", DatumType.String)], ["k"], new TableLocality.Regional());
        var created = AfterPublication(store => store.CreateTableAsync(SqlHost.Database, spec, SqlHost.Patient, default));

        Assert.True(created.Error?.Code == "table-exists", Part);
    }

    [Fact]
    [ShowsPlantedBug(FixedTimestampReads.BugIgnoresAnnouncement, Part)]
    public void A_stale_read_has_the_columns_that_fit_its_rows()
    {
        CommitWithoutPublication();
        var row = Ok(AfterPublication(store => store.ReadRowAsync(
            Items, [Datum.FromInt64(1)], new ReadBound.Bounded(3_000), SqlHost.Patient, default)));

        Assert.True(row.Row.Values.Any(static one => one.Key == "cents"), Part);
    }

    [Fact]
    [ShowsPlantedBug(PastCatalog.BugIgnoresDrafts, Part)]
    public void A_read_of_the_past_has_the_tables_that_fit_its_rows()
    {
        var between = new ReadBound.At(CommitWithoutPublication());
        Publish();

        var (items, fresh) = (Host.Query(2, "SELECT * FROM items LIMIT 1", between), Host.Query(2, "TABLE fresh", between));

        Assert.True(items.Value?.Items[0].Columns[2].Name == "cents" && fresh.IsOk && fresh.Text() == "1", Part);
    }

    [Fact]
    [ShowsPlantedBug(BackupCatalog.BugIgnoresDrafts, Part)]
    public void A_copy_of_the_past_has_the_tables_that_fit_its_rows()
    {
        var between = CommitWithoutPublication();
        Publish();
        foreach (var table in new[] { "items", "fresh" })
        {
            var copy = Host.Ask(
                2, store => store.CopyTableAsync(Items with { Table = table }, $"{table}2", between, SqlHost.Patient, default));
            Assert.True(copy.IsOk, $"{Part}: {copy.Error}");
            Host.RunUntil(() => Host.Cluster.View.Operations[copy.Value.Id].HasEnded, 60_000, "the copy does not end");
        }

        Assert.Equal("500 1", Host.Query(2, "SELECT cents, f.id FROM items2, fresh2 f LIMIT 1").Text());
    }

    [Fact]
    [ShowsPlantedBug(ChangeFeeds.BugIgnoresDrafts, Part)]
    public void A_feed_has_the_first_rows_of_a_new_table()
    {
        var feed = new ChangeRequest(SqlHost.Database, null, ChangeStart.Now);
        var pages = new List<ChangePage> { Ok(Host.Ask(2, store => store.ReadChangesAsync(feed, SqlHost.Patient, default))) };
        CommitWithoutPublication();

        pages.Add(Ok(AfterPublication(ReadAsync)));
        for (var i = 0; i < 5; i++)
        {
            Host.RunFor(1_000);
            pages.Add(Ok(Host.Ask(2, ReadAsync)));
        }

        var tables = pages.SelectMany(static page => page.Changes).Select(static change => change.Table).Order();
        Assert.True(string.Join(' ', tables) == "fresh items items items items", Part);

        Task<GeoResult<ChangePage>> ReadAsync(IGeoStore store) =>
            store.ReadChangesAsync(feed with { Start = new ChangeStart.After(pages[^1].Cursor) }, SqlHost.Patient, default);
    }

    [Fact]
    [ShowsPlantedBug(DraftGate.BugKeepsUndecided, "the draft stays")]
    public void A_recovery_by_force_ends_a_draft_whose_range_is_lost()
    {
        Ok(Host.Define("DROP TABLE regional; CREATE TABLE far (id int PRIMARY KEY) LOCALITY REGIONAL IN 'us-west1'"));
        var block = _story.Begin(1, Serializable, "ALTER TABLE far ADD extra int; INSERT INTO far VALUES (1, 1)");
        _ = _story.Start(block, "COMMIT");
        Host.World.RunUntil(() => IsAnnounced, Host.World.NowMicros + 10_000_000);
        Host.Crash(ScenarioHost.NodesOf("us-west1"));
        Host.RunFor(40_000);
        Assert.True(IsAnnounced);

        var recovery = Host.Ask(1, store => store.ChangeDatabaseAsync(
            SqlHost.Database, new DatabaseChange.DropRegion("us-west1", Force: true), SqlHost.Patient, default));

        Assert.True(recovery.IsOk && !IsAnnounced, $"the draft stays: {recovery.Error}");
    }

    // Returns a timestamp after the commit of the rows, at which the catalog has not changed yet.
    private HlcTimestamp CommitWithoutPublication()
    {
        var block = _story.Begin(Owner, Serializable, Migration);
        LosePublication();
        Assert.Equal(("", true), (_story.Send(block, "COMMIT"), IsAnnounced));
        return Host.Query(1, "TABLE zonal").Meta.ReadTimestamp!.Value;
    }

    private void LosePublication() => Host.Cluster.Net.Loses = (envelope, message) => envelope.From.Value == Owner && IsAnnounced
        && message is RangeRequest { Operation.Unwrapped: RangeOperation.Write } write && write.Range == SystemKeys.RangeId;

    private void Publish()
    {
        Host.Cluster.Net.Loses = null;
        Host.RunUntil(() => Host.Cluster.View.Drafts.IsEmpty, 30_000, "the draft stays");
        Host.RunFor(1_000);
    }

    // Sends a request a second before the catalog can get the tables.
    private T AfterPublication<T>(Func<IGeoStore, Task<T>> ask)
    {
        var answer = _story.Start(() => ask(Host.StoreOf(new(2))!));
        Host.RunFor(1_000);
        Host.Cluster.Net.Loses = null;
        return _story.Finish(answer);
    }
}
