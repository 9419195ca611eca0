using OrleansGeo.Localities;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests which rows a statement locks.</summary>
public sealed class LockedRowTests
{
    private const string Upsert = "INSERT INTO items (id, u) VALUES (2, 2) ON CONFLICT (id) DO UPDATE SET n = 7 WHERE items.n > 0";
    private const string Free = "SELECT id FROM items ORDER BY id FOR UPDATE SKIP LOCKED";

    private readonly LockStory _story = new();

    [Fact]
    public void A_statement_locks_the_rows_that_PostgreSQL_locks()
    {
        (string Statement, string Free)[] cases =
        [
            (Upsert, "1; 3; 4"),
            ("INSERT INTO items (id, u) VALUES (8, 2), (9, 3) ON CONFLICT (u) DO UPDATE SET n = 0 WHERE false", "1; 4"),
            ("INSERT INTO items (id) VALUES (2) ON CONFLICT DO NOTHING", "1; 2; 3; 4"),
            ("UPSERT INTO items (id) VALUES (2)", "1; 3; 4"),
            ("UPDATE items SET n = n WHERE u = 2", "1; 3; 4"),
            ("WITH c AS (SELECT * FROM items WHERE id < 3 FOR UPDATE) SELECT count(*) FROM c WHERE n > 0", "3; 4"),
            ("WITH c AS (SELECT * FROM items WHERE id < 4 FOR UPDATE) SELECT FROM items JOIN c USING (id) WHERE items.u = 1", "4"),
            ("WITH c AS (SELECT * FROM items ORDER BY id FOR UPDATE) SELECT * FROM c LIMIT 1", "2; 3; 4"),
            ("WITH c AS (SELECT * FROM items WHERE id < 4 FOR UPDATE) SELECT id FROM c ORDER BY id LIMIT 1", "4"),
            ("WITH c AS (SELECT * FROM items FOR UPDATE) SELECT 1", "1; 2; 3; 4"),
            ("SELECT FROM items a JOIN (SELECT * FROM items) b ON b.id = a.id + 1 WHERE a.id = 1 FOR UPDATE OF b", "1; 3; 4"),
            ("SELECT FROM (items a JOIN items b ON b.id = a.id + 1 AND a.id = 1) j FOR UPDATE", "3; 4"),
            ("SELECT FROM items a WHERE id = 1 AND EXISTS (SELECT FROM items WHERE id = a.id + 2 FOR UPDATE)", "1; 2; 4"),
            ("SELECT (SELECT n FROM items WHERE id = 4 FOR SHARE)", "1; 2; 3"),
        ];
        foreach (var (statement, free) in cases)
        {
            var holder = _story.Begin(1, ReadCommitted, statement);
            _story.Host.RunFor(50);
            Assert.Equal((statement, free), (statement, _story.Send(_story.Connect(2), Free)));
            Assert.Equal("", _story.Send(holder, "ROLLBACK"));
            _story.Host.RunFor(50);
        }

        string[] unlockable =
            ["c", "(items a JOIN items b USING (id)) c", "items a JOIN items b USING (id) AS c", "generate_series(1, 2) c"];
        Assert.All(unlockable, from =>
            Assert.Equal("0A000", _story.Send(_story.Connect(1), $"WITH c AS (SELECT * FROM items) SELECT FROM {from} FOR UPDATE OF c")));
    }

    [Fact]
    [Long]
    public void An_upsert_in_one_request_waits_before_it_tests_its_condition()
    {
        var holder = _story.Begin(1, ReadCommitted, "UPDATE items SET n = 1 WHERE id = 2");
        var upsert = _story.StartWaiting(_story.Connect(2), Upsert);
        Assert.Equal(("", "", "0; 7; 0; 0"), (_story.Send(holder, "COMMIT"), _story.Finish(upsert).Text, _story.Values()));
    }

    [Fact]
    [Long]
    public void Thousands_of_rows_are_all_locked_and_follow_the_lease()
    {
        Ok(_story.Host.Query(1, "INSERT INTO items (id) SELECT generate_series(5, 12000)"));
        const string Batch = "SELECT min(id), max(id) FROM (SELECT id FROM items ORDER BY id LIMIT 11000 FOR UPDATE SKIP LOCKED) batch";
        var (node, heir) = (_story.Followers[0], _story.Host.NodeOf(new(_story.Followers[1])).Self.Name);
        var (first, second) = (_story.Begin(node, ReadCommitted), _story.Begin(node, ReadCommitted));
        Assert.Equal("1 11000", _story.Send(first, Batch));
        var range = _story.Host.RangeOf(Items).Id.Value;
        Ok(_story.Host.Ask(node, store => store.TransferLeaderAsync(range, heir, SqlHost.Patient, default)));
        _story.Host.RunFor(200);
        Assert.Equal("11001 12000", _story.Send(second, Batch));

        Assert.Equal(("", ""), (_story.Send(first, "DELETE FROM items WHERE id < 9; COMMIT"), _story.Send(second, "COMMIT")));
        _story.Host.RunFor(200);
        Assert.Equal(0, _story.CountLocks());
    }

    [Fact]
    [Long]
    public void Locks_of_unique_values_do_not_count_as_rows_after_a_restart()
    {
        const int Last = 110_000;
        var first = _story.Begin(1, ReadCommitted, $"INSERT INTO items (id, u) VALUES ({Last}, {Last})");
        var insert = $"INSERT INTO items (id, u) SELECT i, i FROM generate_series(5, {Last}) i ON CONFLICT DO NOTHING";
        var waiting = _story.Start(_story.Begin(1, ReadCommitted), insert);
        _story.Host.RunFor(10_000);
        Assert.Equal((false, ""), (waiting.IsCompleted, _story.Send(first, "COMMIT")));

        var answer = _story.Finish(waiting);

        Assert.Equal((null, Last - 5L), (answer.State, answer.Results.FirstOrDefault()?.RowCount));
    }

    [Fact]
    [Long]
    public void A_transaction_locks_no_more_rows_than_it_may_write()
    {
        var rows = TransactionLimits.OfStatements.RowsMax - 2;
        var holder = _story.Begin(1, ReadCommitted, $"INSERT INTO zonal SELECT i::text, '' FROM generate_series(1, {rows}) i");
        Assert.Equal(("1; 2", rows + 2), (_story.Send(holder, "SELECT id FROM items WHERE id < 3 FOR UPDATE"), _story.CountLocks()));
        Assert.Equal("54000", _story.Send(holder, "SELECT FROM items WHERE id = 3 FOR UPDATE"));
    }
}
