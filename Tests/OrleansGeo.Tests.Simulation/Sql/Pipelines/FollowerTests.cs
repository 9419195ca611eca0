using OrleansGeo.Localities;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.Pipelines.PipelineStory;

namespace OrleansGeo.Tests.Simulation.Sql.Pipelines;

/// <summary>A transaction changes a row while the last holder of its lock is still committing.</summary>
public sealed class FollowerTests
{
    private readonly PipelineStory _story = new();

    private LockStory Locks => _story.Locks;

    [Fact]
    [ShowsPlantedBug(ReadRequests.BugReadsBehindOffer, "Actual: Tuple (57014")]
    public void Each_follower_commits_a_version_of_its_own()
    {
        var feed = new ChangeRequest(SqlHost.Database, "items", new ChangeStart.Since(_story.Host.NodeOf(new(_story.Node)).Clock.Peek()));
        var (second, third) = (_story.Begin(), _story.Begin("UPDATE items SET n = 7 WHERE id = 3"));
        Task<SimSqlAnswer>[] commits =
            [_story.Follow(_story.Begin(Increment), second), _story.Follow(second, third), Locks.Start(third, "COMMIT")];

        _story.HeldRows.Clear();

        Assert.Equal("ok ok ok", _story.Outcomes(commits));
        var values = new List<long>();
        _story.Host.RunUntil(
            () =>
            {
                var page = Ok(_story.Host.Ask(1, store => store.ReadChangesAsync(feed, SqlHost.Patient, default)));
                feed = feed with { Start = new ChangeStart.After(page.Cursor) };
                values.AddRange(page.Changes.Select(static change => change.Row!["n"].AsInt64()).Where(static n => n > 0));
                return values.Count == 4;
            },
            30_000, "the feed lacks versions");
        Assert.Equal([1, 2, 3, 7], values);
    }

    [Fact]
    [ShowsPlantedBug(BlockRunner.BugReadsAhead, "did not wait")]
    public void A_query_of_a_follower_waits_and_sees_the_whole_commit()
    {
        var second = _story.Begin();
        _ = _story.Follow(_story.Begin($"{Increment}; UPDATE items SET n = 5 WHERE id = 2"), second);

        var query = Locks.StartWaiting(second, "SELECT n FROM items WHERE id = 2");
        _story.HeldRows.Clear();

        Assert.Equal(("5", "", "2; 5; 0; 0"), (Locks.Finish(query).Text, Locks.Send(second, "COMMIT"), Locks.Values()));
    }

    [Theory]
    [InlineData($"{Increment} AND n = 0")]
    [InlineData("UPDATE items SET n = 1 / (1 - n) WHERE id = 1")]
    [ShowsPlantedBug(BlockRunner.BugReportsAhead, "Actual: UPDATE 0", $"{Increment} AND n = 0")]
    public void A_failed_commit_causes_no_error_and_hides_no_row(string update)
    {
        var second = _story.Begin();
        var (_, waiting) = _story.Meet(_story.Begin(Increment, timeoutSeconds: 2), second, update);

        Assert.Equal("UPDATE 1", Locks.Finish(waiting).ToString());

        _story.HeldRows.Clear();
        Assert.Equal(("", "1; 0; 0; 0"), (Locks.Send(second, "COMMIT"), Locks.Values()));
    }

    [Theory]
    [InlineData($"{Increment} RETURNING n", "2")]
    [InlineData("UPDATE items SET n = n + 1, u = 9 WHERE id = 1", "UPDATE 1")]
    [InlineData("SELECT n FROM items WHERE id = 1 FOR UPDATE", "1")]
    public void Other_statements_wait_for_the_commit(string statement, string expected)
    {
        var (_, waiting) = _story.Meet(_story.Begin(Increment), _story.Begin(), statement);
        _story.Host.RunFor(1_000);
        Assert.False(waiting.IsCompleted);

        _story.HeldRows.Clear();

        Assert.Equal(expected, Locks.Finish(waiting).ToString());
    }

    [Fact]
    [ShowsPlantedBug(RowPipeline.BugIgnoresFailure, "Actual: ok 57014 ok")]
    public void The_followers_of_a_failed_commit_fail_too()
    {
        var (second, third) = (_story.Begin("UPDATE items SET n = 5 WHERE id = 2", timeoutSeconds: 4), _story.Begin());
        _story.HeldRows.Add(2);
        var (one, two) = (_story.Follow(_story.Begin(Increment), second), _story.Follow(second, third));
        var three = Locks.Start(third, "COMMIT");

        _story.HeldRows.Remove(1);

        Assert.Equal("ok 57014 40001", _story.Outcomes(one, two, three));
        Assert.Equal("1; 0; 0; 0", Locks.Values());
    }

    [Fact]
    [ShowsPlantedBug(RowPipeline.BugGrowsAfterFailure, "Actual: 40001")]
    public void No_transaction_follows_a_commit_that_must_fail()
    {
        var (second, third) = (_story.Begin("UPDATE items SET n = 5 WHERE id = 2", timeoutSeconds: 8), _story.Begin());
        _story.HeldRows.Add(2);
        var one = _story.Follow(_story.Begin(Increment, timeoutSeconds: 2), second);
        _ = Locks.Start(second, "COMMIT");
        Locks.Finish(one);

        Locks.Send(third, Increment);
        _story.HeldRows.Clear();

        Assert.Equal("ok", _story.Outcomes(Locks.Start(third, "COMMIT")));
    }

    [Fact]
    [ShowsPlantedBug(CommitPipelines.BugOffersAlways, "Actual: 40001 ok 40001")]
    public void A_conflict_of_a_commit_does_not_reach_the_next_holder()
    {
        var first = _story.Begin($"{Increment}; SELECT n FROM items WHERE id = 2", level: LockStory.Serializable);
        var second = _story.Begin();
        Ok(_story.Host.Query(1, "UPDATE items SET n = 5 WHERE id = 2"));
        _story.LosesRefreshes = true;
        var (commit, update) = _story.Meet(first, second);
        _story.Host.RunFor(1_000);

        _story.LosesRefreshes = false;
        _story.HeldRows.Clear();

        Assert.Equal("40001 ok ok", $"{_story.Outcomes(commit, update)} {_story.Outcomes(Locks.Start(second, "COMMIT"))}");
    }

    [Fact]
    [ShowsPlantedBug(RowFollower.BugFollowsInSavepoint, "Actual: UPDATE 1")]
    public void A_statement_after_a_savepoint_never_sees_a_failed_commit()
    {
        var (_, waiting) = _story.Meet(_story.Begin(Increment, timeoutSeconds: 2), _story.Begin("SAVEPOINT s"), $"{Increment} AND n = 1");

        Assert.Equal("UPDATE 0", Locks.Finish(waiting).ToString());
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(BlockRunner.BugFollowsInFunction, "Actual: t")]
    public void A_statement_of_a_function_never_sees_a_failed_commit()
    {
        Ok(_story.Host.Query(
            1, $"CREATE FUNCTION second() RETURNS bool LANGUAGE plpgsql AS 'BEGIN {Increment} AND n = 1; RETURN FOUND; END'"));

        var (_, waiting) = _story.Meet(_story.Begin(Increment, timeoutSeconds: 2), _story.Begin(), "SELECT second()");

        Assert.Equal("f", Locks.Finish(waiting).Text);
    }

    [Fact]
    [ShowsPlantedBug(CommitPipelines.BugOffersUnlocked, "Assert.False() Failure")]
    public void A_commit_that_deletes_an_index_entry_offers_no_lock()
    {
        Ok(_story.Host.Query(1, "CREATE INDEX ON items (region); UPDATE items SET region = 'a'"));
        var (_, waiting) = _story.Meet(_story.Begin($"{Increment}; UPDATE items SET region = 'b' WHERE id = 2"), _story.Begin());

        _story.Host.RunFor(1_000);

        Assert.False(waiting.IsCompleted);
    }

    [Fact]
    [ShowsPlantedBug(SqlCommit.BugCancelsMember, "40001")]
    public void A_client_cannot_cancel_a_commit_that_another_follows()
    {
        using var cancellation = new CancellationTokenSource();
        var (first, second) = (_story.Begin(Increment), _story.Begin());
        var update = Locks.StartWaiting(second, Increment);
        _story.HeldRows.Add(1);
        _ = Locks.Start(() => first.QueryAsync("COMMIT", cancellation.Token));
        Locks.Finish(update);

        _story.Host.Begin(() =>
        {
            cancellation.Cancel();
            return Task.CompletedTask;
        });
        _story.Host.RunFor(1_000);
        _story.HeldRows.Clear();

        Assert.Equal(("", "2; 0; 0; 0"), (Locks.Send(second, "COMMIT"), Locks.Values()));
    }

    [Fact]
    public void The_wait_for_a_followed_commit_ends_at_lock_timeout()
    {
        var second = _story.Begin("SET LOCAL lock_timeout = '3s'");
        _ = _story.Follow(_story.Begin(Increment), second);

        Assert.Equal("55P03", Locks.Send(second, "SELECT n FROM items WHERE id = 2"));
    }

    [Fact]
    public void Transactions_that_add_children_to_the_row_follow_each_other()
    {
        const string Child = "INSERT INTO children (up) VALUES (1)";
        Ok(_story.Host.Query(1, "CREATE TABLE children (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, up bigint REFERENCES items)"));
        var (second, third) = (_story.Begin(), _story.Begin());
        var one = _story.Follow(_story.Begin($"{Increment}; {Child}"), second);
        Assert.Equal("", Locks.Send(second, Child));
        var two = _story.Follow(second, third);

        _story.HeldRows.Clear();

        Assert.Equal("ok ok ok", _story.Outcomes(one, two, Locks.Start(third, "COMMIT")));
        Assert.Equal("3 2", _story.Host.Query(1, "SELECT n, count(*) FROM items JOIN children ON up = items.id GROUP BY n").Text());
    }

    [Fact]
    public void A_follower_can_load_rows_into_the_same_table()
    {
        var second = _story.Begin();
        _ = _story.Follow(_story.Begin(Increment), second);
        _story.HeldRows.Clear();

        Assert.Null(Locks.Finish(Locks.Start(() => second.CopyAsync("COPY items (id, n) FROM STDIN", ["5\t5\n", "6\t6\n"]))).Error);

        Assert.Equal(("", "2; 0; 0; 0; 5; 6"), (Locks.Send(second, "COMMIT"), Locks.Values()));
    }

    [Fact]
    [ShowsPlantedBug(WriteAttempts.BugKeepsOffer, "Assert.Single() Failure")]
    public void Single_statements_behind_a_failed_commit_run_again_in_turn()
    {
        var first = _story.Begin(Increment, timeoutSeconds: 2);
        Task<SimSqlAnswer>[] others = [.. Enumerable.Range(0, 3).Select(_ => Locks.StartWaiting(Locks.Connect(_story.Node), Increment))];
        _story.HeldRows.Add(1);
        Assert.Equal("40003", Locks.Send(first, "COMMIT"));

        _story.HeldWriters.Clear();
        _story.Host.RunFor(2_000);

        Assert.Single(_story.HeldWriters);
        _story.HeldRows.Clear();
        Assert.Equal(("ok ok ok", "3; 0; 0; 0"), (_story.Outcomes(others), Locks.Values()));
    }

    // The locks of the transaction with fewer rows arrive first.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ShowsPlantedBug(RowLocks.BugForgetsPassing, "40001", false)]
    public void The_locks_of_a_pipeline_move_with_their_lease(bool followerHasMore)
    {
        const string Other = "UPDATE items SET n = n + 0 WHERE id = 2";
        var second = _story.Begin(followerHasMore ? Other : "");
        var one = _story.Follow(_story.Begin(followerHasMore ? Increment : $"{Other}; {Increment}"), second);
        var two = Locks.Start(second, "COMMIT");

        Locks.MoveLease(Locks.Followers[1]);
        _story.HeldRows.Clear();

        Assert.Equal("ok ok", _story.Outcomes(one, two));
        Assert.Equal("2; 0; 0; 0", Locks.Values());
    }

    [Fact]
    [ShowsPlantedBug(PipelinedAttempt.BugTrustsSilence, "Actual: ok 40001")]
    public void A_commit_without_an_answer_is_decided_by_its_record()
    {
        var second = _story.Begin("UPDATE items SET n = 5 WHERE id = 2");
        var one = _story.Follow(_story.Begin(Increment), second);
        var two = Locks.Start(second, "COMMIT");

        _story.LosesAnswers = true;
        _story.HeldRows.Clear();

        Assert.Equal("ok ok", _story.Outcomes(one, two));
        Assert.Equal("2; 5; 0; 0", Locks.Values());
    }
}
