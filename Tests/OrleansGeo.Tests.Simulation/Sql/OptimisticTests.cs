using OrleansGeo.Hosting;
using OrleansGeo.Localities;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Sql.Sessions;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests transactions that read nearby, and are validated at their commit.</summary>
public sealed class OptimisticTests
{
    private const int Home = 1;
    private const string Read = "SELECT n FROM items WHERE id = 1";
    private const string Add = "UPDATE items SET n = n + 1 WHERE id = 1";

    private const string Tpcc = """
        CREATE TABLE warehouse (w int PRIMARY KEY, tax numeric);
        CREATE TABLE district (w int REFERENCES warehouse, d int, next int, PRIMARY KEY (w, d));
        CREATE TABLE customer (w int, d int, c int, discount numeric, PRIMARY KEY (w, d, c));
        CREATE TABLE item (i int PRIMARY KEY, price numeric) LOCALITY GLOBAL;
        CREATE TABLE stock (w int, i int, quantity int, PRIMARY KEY (w, i));
        CREATE TABLE orders (w int, d int, o int, c int, PRIMARY KEY (w, d, o), UNIQUE (w, d, c, o),
            FOREIGN KEY (w, d, c) REFERENCES customer);
        CREATE TABLE new_order (w int, d int, o int, PRIMARY KEY (w, d, o), FOREIGN KEY (w, d, o) REFERENCES orders);
        CREATE TABLE order_line (w int, d int, o int, n int, i int REFERENCES item, PRIMARY KEY (w, d, o, n),
            FOREIGN KEY (w, d, o) REFERENCES orders, FOREIGN KEY (w, i) REFERENCES stock)
        """;

    private LockStory Story => field ??= Settled(new());

    private SimSqlConnection Far => field ??= Connect(Europe);

    [Fact]
    [ShowsPlantedBug(RecentCommits.BugForgets, "a block has missed the commit before it")]
    public void New_orders_in_a_row_cost_two_round_trips_each()
    {
        // The leases of tables from one transaction would still be moved during the orders, to balance the nodes.
        Array.ForEach(Tpcc.Split(';'), Must);
        Must("""
            INSERT INTO warehouse VALUES (1, 0.1); INSERT INTO district VALUES (1, 1, 1); INSERT INTO customer VALUES (1, 1, 1, 0);
            INSERT INTO item SELECT i, i FROM generate_series(1, 5) i; INSERT INTO stock SELECT 1, i, 100 FROM item
            """);
        Settled(Story);

        // The node learns the leaseholders, which would cost its first commit further round trips.
        foreach (var table in Story.Host.Cluster.View.Tables.Keys)
        {
            Ok(Story.Host.Query(Europe, $"TABLE {table.Table}"));
        }

        // The orders take longer than commits are kept.
        for (var order = 1; order <= 26; order++)
        {
            var (trips, ms) = Story.Host.Measure(() => NewOrder(order));
            Assert.InRange(trips, 1, 2);
            Assert.InRange(ms, 64, 3 * 66);
        }

        Assert.Equal("130 74", Story.Host.Query(Home, "SELECT (SELECT count(*) FROM order_line), max(quantity) FROM stock").Text());
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(OpenBody.BugTrustsNearbyReads, "a commit has relied on an outdated row")]
    public void A_commit_fails_if_a_row_that_it_has_read_is_outdated()
    {
        Must(Add);
        Assert.Equal("0", Send("BEGIN; SELECT n FROM items WHERE id + 0 = 1"));

        Assert.True(Send("UPDATE items SET n = 7 WHERE id = 2; COMMIT") == "40001", "a commit has relied on an outdated row");
    }

    [Fact]
    [Long]
    public void An_aggregate_sees_the_commit_before_it_and_is_validated()
    {
        const string Sum = "SELECT sum(n) FROM items WHERE n > 0";
        Assert.Equal(("", "1"), (Commit(Add), Send($"BEGIN; {Sum}")));
        Assert.DoesNotContain("At replicas", Send($"EXPLAIN {Sum}"), StringComparison.Ordinal);

        Must("UPDATE items SET n = 5 WHERE id = 3");
        Assert.Equal("40001", Send("UPDATE items SET n = 7 WHERE id = 2; COMMIT"));
    }

    [Fact]
    [Long]
    public void A_write_that_finds_no_row_is_validated_too()
    {
        Must(Add);
        Assert.Equal(("", "40001"), (Send("BEGIN; DELETE FROM items WHERE n = 1"), Send("COMMIT")));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(SessionState.BugNeverLocks, "the repetition has failed too")]
    public void The_repetition_of_a_failed_block_takes_locks()
    {
        Must(Add);
        Assert.Equal("40001", Commit(Add));
        Must(Add);

        Assert.True(Commit(Add) == "", "the repetition has failed too");
        Assert.Equal(("3", true), (Send($"BEGIN; {Read}"), Far.Session.Block!.IsOptimistic));
    }

    [Theory]
    [Long]
    [InlineData(Add)]
    [InlineData(Read)]
    [ShowsPlantedBug(SessionState.BugGoesBack, "a block is older than its session", Read)]
    public void A_block_sees_what_its_session_has_seen_or_written(string single)
    {
        Must(single == Add ? "SELECT 1" : Add);
        Send(single);

        Assert.True(Send($"BEGIN; {Read}") == "1", "a block is older than its session");
    }

    [Fact]
    [Long]
    public void A_block_sees_the_commits_of_others_that_its_session_has_seen()
    {
        var other = Connect(Europe);
        Assert.Equal(("", "1"), (Commit(Add), Story.Send(other, $"BEGIN; {Read}")));

        Assert.Equal(("", "1"), (Story.Send(other, "ROLLBACK"), Story.Send(other, $"BEGIN READ ONLY; {Read}")));
    }

    [Fact]
    [Long]
    public void A_block_does_not_commit_after_a_row_has_expired_that_kept_it_from_writing()
    {
        ColumnSpec[] columns = [new("id", DatumType.Int64), new("until", DatumType.Timestamp)];
        Story.Host.Create(new("leases", [.. columns], ["id"], SqlHost.LocalityOf("regional")) { Expiry = new("until", TimeSpan.Zero) });
        Must("INSERT INTO leases VALUES (1, now() + interval '3 s')");
        Story.Host.RunFor(3_300);

        Assert.Equal(("", "40001"), (Send("BEGIN; INSERT INTO leases VALUES (1, NULL) ON CONFLICT DO NOTHING"), Send("COMMIT")));
    }

    [Fact]
    [Long]
    public void Scans_and_indexes_show_the_recent_commits_of_the_node()
    {
        Assert.Equal("", Commit("DELETE FROM items WHERE id = 2; INSERT INTO items VALUES (5, 2, 0); UPDATE items SET u = 9 WHERE id = 3"));
        var other = Connect(Europe);

        var seen = Story.Send(
            other, "BEGIN; SELECT id FROM items ORDER BY id DESC; SELECT id FROM items WHERE u = 2; SELECT u FROM items WHERE u > 2");

        Assert.Equal(("5; 4; 3; 1; 5; 4; 9", 0), (seen, other.Session.RoundTrips));
        Assert.Equal("", Story.Send(other, $"{Add}; COMMIT"));
    }

    [Theory]
    [Long]
    [InlineData(Read)]
    [InlineData("SELECT sum(n) FROM items")]
    [ShowsPlantedBug(KeptWrites.BugTrustsKept, "a commit has relied on an outdated row", Read)]
    public void A_row_of_a_recent_commit_is_validated_too(string query)
    {
        Must("CREATE TABLE log (id int PRIMARY KEY)");
        Settled(Story);
        Assert.Equal("", Commit(Add));
        Must(Add);
        Assert.Equal("1", Send($"BEGIN; {query}"));

        Assert.True(Send("INSERT INTO log VALUES (1); COMMIT") == "40001", "a commit has relied on an outdated row");
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(KeptWrites.BugShowsAll, "a block has seen a commit without its cause")]
    public void A_recent_commit_is_seen_only_with_the_rows_that_it_has_read()
    {
        Send(Add);
        Assert.Equal("", Commit($"UPDATE items SET n = ({Read}) WHERE id = 2"));

        var seen = Story.Send(Connect(Europe), "BEGIN; SELECT n FROM items WHERE id <= 2");

        Assert.True(seen == "0; 0", "a block has seen a commit without its cause");
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(RecentCommits.BugKeepsWithNewerParents, "a block has seen a child without its parent")]
    public void A_recent_commit_is_seen_only_with_its_parents()
    {
        Must("CREATE TABLE parts (id int PRIMARY KEY, item bigint REFERENCES items)");
        Settled(Story);
        Must("INSERT INTO items (id) VALUES (5)");
        Assert.Equal("", Send("BEGIN; INSERT INTO parts VALUES (1, 5)"));
        Must("INSERT INTO items (id) VALUES (6)");
        Assert.Equal("", Send("INSERT INTO parts VALUES (2, 6); COMMIT"));

        var parents = Send("BEGIN; SELECT items.id FROM parts LEFT JOIN items ON items.id = item ORDER BY parts.id");

        Assert.True(parents == "5; 6", "a block has seen a child without its parent");
    }

    [Fact]
    [Long]
    public void Open_blocks_hold_a_limited_amount_of_old_commits()
    {
        Must("CREATE TABLE notes (id int PRIMARY KEY, body text)");
        var idle = new List<SimSqlConnection>();
        while (idle.Count < 12 && IsKept(rows: 20))
        {
            idle.Add(Connect(Europe));
            Story.Send(idle[^1], $"BEGIN; {Read}");
        }

        Assert.InRange(idle.Count, 4, 8);
        idle.ForEach(connection => Story.Send(connection, "ROLLBACK"));
        Assert.True(IsKept(rows: 1));

        // The next block of the session must ask the leaseholder for a commit that is not kept.
        bool IsKept(int rows)
        {
            Story.Host.RunFor(4_000);
            Assert.Equal("", Commit($"UPSERT INTO notes SELECT i, repeat('x', 500000) FROM generate_series(1, {rows}) i"));
            return Far.Session.SeenAt < Far.Session.CommittedAt;
        }
    }

    [Fact]
    [Long]
    public void A_block_sees_a_commit_of_its_session_whose_outcome_was_unknown()
    {
        Assert.Equal("", Send($"BEGIN; {Add}; SET LOCAL statement_timeout = 40"));
        Assert.Equal(("40003", ""), (Send("COMMIT"), Send("BEGIN; COMMIT")));
        Story.Host.RunFor(200);

        Assert.Equal("1", Send($"BEGIN; {Read}"));
    }

    [Fact]
    [Long]
    public void A_block_that_only_reads_is_validated_only_after_recent_commits()
    {
        const string Both = "SELECT n FROM items WHERE id <= 2";
        Must("UPDATE items SET n = 5 WHERE id = 2");
        Assert.Equal(("0; 0", "", 0), (Send($"BEGIN; {Both}"), Send("COMMIT"), Far.Session.RoundTrips));
        Assert.Equal("", Commit(Add));

        Assert.Equal(("1; 5", ""), (Send($"BEGIN READ ONLY; {Both}"), Send("COMMIT")));
        var other = Connect(Europe);
        Assert.Equal(("1; 0", "40001"), (Story.Send(other, $"BEGIN; {Both}"), Story.Send(other, "COMMIT")));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(BlockRunner.BugReportsStaleErrors, "an outdated row has caused an error")]
    public void A_constraint_fails_only_on_the_newest_rows()
    {
        Must("CREATE TABLE parts (id int PRIMARY KEY, item bigint REFERENCES items)");
        Settled(Story);
        Must("DELETE FROM items WHERE id = 2; INSERT INTO items (id) VALUES (5)");
        var (second, third) = (Connect(Europe), Connect(Europe));
        Assert.Equal("0", Story.Send(third, "BEGIN; SELECT n FROM items WHERE id = 2"));

        Assert.Equal("", Story.Send(second, "BEGIN; SELECT FROM parts WHERE id = 9"));
        Assert.True(Send("BEGIN; INSERT INTO items (id, u) VALUES (6, 2)") == "", "an outdated row has caused an error");
        Assert.Equal("", Story.Send(second, "INSERT INTO parts VALUES (1, 5); COMMIT"));
        Assert.Equal("40001", Story.Send(third, "INSERT INTO items (id) VALUES (2)"));
        Assert.Equal(("", "23505"), (Send("COMMIT"), Send("BEGIN; INSERT INTO items (id) VALUES (1)")));
    }

    [Theory]
    [Long]
    [InlineData($"{Read} FOR UPDATE")]
    [InlineData(Add)]
    [ShowsPlantedBug(TransactionLocks.BugTakesNoLateLocks, "a commit has passed a lock", $"{Read} FOR UPDATE")]
    public void A_commit_waits_for_the_holder_of_its_row_and_sees_its_writes(string locking)
    {
        const string Count = "SELECT count(*) FROM bookings";
        Must("CREATE TABLE bookings (id int PRIMARY KEY)");
        Settled(Story);
        var holder = Story.Begin(Home, ReadCommitted, $"{Read} FOR UPDATE; {Count}");
        Assert.EndsWith("0", Send($"BEGIN; {locking}; {Count}"), StringComparison.Ordinal);

        var commit = Story.Start(Far, "INSERT INTO bookings VALUES (1); COMMIT");
        Story.Host.RunFor(1_000);

        Assert.False(commit.IsCompleted, "a commit has passed a lock");
        Assert.Equal(("", "40001"), (Story.Send(holder, "INSERT INTO bookings VALUES (2); COMMIT"), Story.Finish(commit).Text));
        var alone = Connect(Europe);
        Settled(Story);
        Assert.Null(Story.Finish(Story.Start(alone, $"BEGIN; {locking}; INSERT INTO bookings VALUES (3)")).Error);
        Assert.Equal(("", 0), (Story.Send(alone, "COMMIT"), Settled(Story).CountLocks()));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(NearbyReads.BugIgnoresChanges, "a block is older than its table")]
    public void A_block_is_not_older_than_the_last_change_of_its_table()
    {
        var host = new ScenarioHost(880_066, static options => options with { ClosedTargetMs = 10_000 }, syncMicros: 200);
        host.CreateItems("regional");
        Ok(host.Query(Home, "INSERT INTO items (id, n) VALUES (1, 1); ALTER TABLE items RENAME n TO m"));
        host.RunFor(500);

        var seen = new SqlClientSession(host, Europe).Query($"SET {SessionSettings.Optimistic} = on; BEGIN; SELECT m FROM items");

        Assert.True(seen.Text == "1", "a block is older than its table");
    }

    [Fact]
    [Long]
    public void Rows_of_any_region_are_read_nearby()
    {
        var story = Settled(new("by row"));
        var far = new SimSqlConnection(story.Host.StoreOf(new(Europe))!, SqlHost.Database, isOptimistic: true);
        for (var n = 1; n <= 3; n++)
        {
            var seen = story.Send(far, $"BEGIN; {Add}; INSERT INTO items (id, u) VALUES (1{n}, 1{n}); SELECT sum(n), count(*) FROM items");
            Assert.Equal(($"{n} {4 + n}", 0, ""), (seen, far.Session.RoundTrips, story.Send(far, "COMMIT")));
        }
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(RecentCommits.BugKeepsAnywhere, "a row was kept outside of its region")]
    public void Rows_that_must_stay_in_their_region_are_read_there()
    {
        Must("DROP TABLE regional");
        Must("ALTER DATABASE geo PLACEMENT RESTRICTED");
        Story.Host.RunFor(20_000);
        Assert.Equal("", Commit(Add));

        Assert.True(Story.Send(Connect(Europe), $"BEGIN; {Read}") == "0", "a row was kept outside of its region");
        Assert.Equal(("1", 1), (Send($"BEGIN; {Read}"), Far.Session.RoundTrips));
    }

    [Fact]
    [Long]
    public void A_region_that_is_cut_off_gets_an_error_instead_of_old_rows()
    {
        Story.Host.Cluster.Network.Partition(WanSide.Regions("europe-west1"), CutDirection.Both);
        Story.Host.RunFor(5_000);

        Assert.Equal("57P03", Send($"BEGIN; {Read}"));
    }

    [Fact]
    [Long]
    public void Features_that_need_locks_or_the_newest_rows_are_refused()
    {
        const string Name = SessionSettings.Optimistic;
        string[] refused =
            [$"SET TRANSACTION ISOLATION LEVEL READ COMMITTED; {Read}", $"{Read} FOR UPDATE NOWAIT", "LOCK items",
                $"WITH job AS ({Read} FOR UPDATE SKIP LOCKED) SELECT * FROM job"];
        foreach (var statement in refused)
        {
            Assert.Equal(("0A000", ""), (Send($"BEGIN; {statement}"), Send("ROLLBACK")));
            Assert.Null(Story.Finish(Story.Start(Far, $"BEGIN; SET LOCAL {Name} = off; {statement}; ROLLBACK")).Error);
        }

        Assert.Equal(("25001", ""), (Send($"BEGIN; SET LOCAL {Name} = off; LOCK items; SET LOCAL {Name} = on; {Read}"), Send("ROLLBACK")));
        Assert.Equal("on; on", Send($"SHOW {Name}; SELECT setting FROM pg_settings WHERE name = '{Name}'"));
        Assert.Equal("300000 ms", Send("SELECT setting, unit FROM pg_settings WHERE name LIKE 'idle_in%'"));
        Assert.Equal(("22023", "25001"), (Send($"SET {Name} = sometimes"), Send($"BEGIN; {Read}; SET {Name} = off")));
    }

    private static LockStory Settled(LockStory story)
    {
        story.Host.RunFor(3_000);
        return story;
    }

    private int NewOrder(int order)
    {
        var trips = 0;
        Send("BEGIN");
        Exchange("SELECT discount, tax FROM customer JOIN warehouse USING (w) WHERE w = 1 AND d = 1 AND c = 1");
        var next = Exchange("SELECT next FROM district WHERE w = 1 AND d = 1 FOR UPDATE");
        Assert.True(next == $"{order}", "a block has missed the commit before it");
        Exchange($"UPDATE district SET next = {order + 1} WHERE w = 1 AND d = 1");
        Exchange($"INSERT INTO orders VALUES (1, 1, {order}, 1)");
        Exchange($"INSERT INTO new_order VALUES (1, 1, {order})");
        for (var i = 1; i <= 5; i++)
        {
            Exchange($"SELECT price FROM item WHERE i = {i}");
            var quantity = Exchange($"SELECT quantity FROM stock WHERE w = 1 AND i = {i} FOR UPDATE");
            Exchange($"UPDATE stock SET quantity = {quantity} - 1 WHERE w = 1 AND i = {i}");
            Exchange($"INSERT INTO order_line VALUES (1, 1, {order}, {i}, {i})");
        }

        Exchange("COMMIT");
        return trips;

        string Exchange(string text)
        {
            var answer = Story.Finish(Story.Start(Far, text));
            Assert.Null(answer.Error);
            trips += Far.Session.RoundTrips;
            return answer.Text;
        }
    }

    private SimSqlConnection Connect(int node) => new(Story.Host.StoreOf(new(node))!, SqlHost.Database, isOptimistic: true);

    private void Must(string text) => Ok(Story.Host.Query(Home, text));

    private string Send(string text) => Story.Send(Far, text);

    private string Commit(string text) => Send($"BEGIN; {text}") + Send("COMMIT");
}
