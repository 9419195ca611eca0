using OrleansGeo.Localities;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests that a transaction commits only if no other has taken one of its row locks.</summary>
public sealed class LostLockTests
{
    private const string Lock = "SELECT FROM items WHERE id = 4 FOR UPDATE";
    private const string Update = "UPDATE items SET n = 1 WHERE id = 4";
    private const string Booking = "INSERT INTO zonal VALUES ('a', 'b')";
    private const string Violation = "a transaction has committed with a lost lock";

    private readonly LockStory _story = new();

    private ScenarioHost Host => _story.Host;

    private int Leaseholder => Host.LeaseholderOf(Items).Value;

    [Fact]
    [ShowsPlantedBug(RangeLocks.BugFindsNoLoss, Violation)]
    public void A_lock_that_another_took_after_a_crash_fails_the_commit()
    {
        var node = _story.Followers[0];
        string[] ends = ["", Booking, "UPDATE items SET n = 1 WHERE id = 3", $"{Update}; {Booking}"];
        var losers = ends.Select((_, i) =>
            _story.Begin(node, ReadCommitted, $"SELECT FROM items WHERE id = {i + 1} FOR UPDATE")).ToArray();
        Host.Crash([new(Leaseholder)]);
        Assert.Equal("", _story.Send(_story.Begin(node, ReadCommitted, "SELECT FROM items FOR UPDATE"), "COMMIT"));

        Assert.All(losers.Zip(ends), one => Assert.True(_story.Send(one.First, $"{one.Second}; COMMIT") == "40001", Violation));
        Assert.Equal(("0; 0; 0; 0", "0"), (_story.Values(), Host.Query(node, "SELECT count(*) FROM zonal").Text()));
    }

    [Theory]
    [Long]
    [InlineData("silence", "", Booking)]
    [InlineData("silence", "", Update)]
    [InlineData("silence", "crash", Booking)]
    [InlineData("silence", "transfer", Update)]
    [InlineData("silence", "split", Booking)]
    [InlineData("bare transfer", "", Booking)]
    [InlineData("bare transfer", "transfer", Booking)]
    [InlineData("bare transfer", "crash", "")]
    [InlineData("bare transfer", "return", Booking)]
    [InlineData("bare transfer", "return", Update)]
    [ShowsPlantedBug(RangeLocks.BugDropsSilently, Violation, "silence", "crash", Booking)]
    [ShowsPlantedBug(RangeLocks.BugSkipsLeaders, Violation, "bare transfer", "return", Booking)]
    public void A_lock_that_another_took_stays_lost_through_a_later_change(string loss, string change, string end)
    {
        var (first, loser) = (Leaseholder, _story.Begin(_story.Followers[0], ReadCommitted, Lock));
        var (home, other) = (_story.Followers[0], _story.Followers[1]);
        Cause(loss, other);
        Assert.Equal("", _story.Send(_story.Begin(other, ReadCommitted, Lock), "COMMIT"));
        Cause(change, change == "return" ? first : home);
        Assert.True(_story.Send(loser, $"{end}; COMMIT") == "40001", Violation);
    }

    [Theory]
    [Long]
    [InlineData("crash", "")]
    [InlineData("silence", "split")]
    [InlineData("transfer", "transfer")]
    [InlineData("split", "transfer")]
    [InlineData("transfer", "split")]
    public void A_lock_that_no_other_took_lets_its_transaction_commit(string first, string second)
    {
        var (home, other, leaseholder) = (_story.Followers[0], _story.Followers[1], Leaseholder);
        var holder = _story.Begin(home, ReadCommitted, $"{Lock}; UPDATE items SET n = 1 WHERE id = 1");
        Cause(first, other);
        Assert.Equal("", _story.Send(_story.Begin(other, ReadCommitted, "SELECT FROM items WHERE id = 2 FOR UPDATE"), "COMMIT"));
        Cause(second, first == "transfer" ? leaseholder : other);
        Assert.Equal(("", "1; 0; 0; 0"), (_story.Send(holder, $"{Booking}; COMMIT"), _story.Values()));
    }

    [Fact]
    [Long]
    public void A_transaction_fails_at_once_if_another_still_has_its_lock()
    {
        var loser = _story.Begin(_story.Followers[0], Serializable, Update);
        Cause("silence", 0);
        _story.Begin(_story.Followers[1], Serializable, Lock);
        var (state, ms) = Host.Measure(() => _story.Send(loser, "COMMIT"));
        Assert.Equal(("40001", true), (state, ms < 1_000));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(TransactionCoordinator.BugChecksLocksEarly, Violation)]
    public void A_lock_that_is_lost_during_the_commit_fails_it()
    {
        var node = _story.Followers.First(node => node != Host.LeaseholderOf(ScenarioHost.Zonal).Value);
        var loser = _story.Begin(node, ReadCommitted, $"{Lock}; {Booking}");
        Host.Cluster.Net.Loses = static (_, message) =>
            message is RangeRequest { Operation.Unwrapped: RangeOperation.FindLockOwners or RangeOperation.WriteIntents };
        var commit = _story.StartWaiting(loser, "COMMIT");
        var winner = _story.Begin(Leaseholder, ReadCommitted, Lock);
        Assert.Equal("0", _story.Send(winner, "SELECT count(*) FROM zonal"));
        Host.Cluster.Net.Loses = null;
        Assert.True(_story.Finish(commit).Text == "40001", Violation);
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(RowLockTable.BugReleasesLate, "a late release has ended a later lock")]
    public void A_late_release_leaves_a_lock_that_was_taken_again()
    {
        Host.Cluster.Net.Delays = static message => message is RangeRequest { Operation: RangeOperation.UnlockRows } ? 300_000 : 0;
        var holder = _story.Begin(_story.Followers[0], ReadCommitted, "SELECT FROM items WHERE id = 1 FOR UPDATE");

        // In one exchange, the release would share its envelope with the next lock, and its late copy would count as a duplicate.
        var sameLock = Lock.Replace("FOR UPDATE", "FOR NO KEY UPDATE", StringComparison.Ordinal);
        Assert.Equal(("", ""), (_story.Send(holder, $"{Update} AND n = 5"), _story.Send(holder, sameLock)));
        Host.RunFor(500);
        Assert.True(_story.Send(_story.Connect(Leaseholder), $"{Lock} NOWAIT") == "55P03", "a late release has ended a later lock");
    }

    [Fact]
    [Long]
    public void A_request_that_gives_up_its_locks_in_a_deadlock_runs_again()
    {
        var block = _story.Begin(1, ReadCommitted, "INSERT INTO items (id) VALUES (9)");
        var request = _story.StartWaiting(
            _story.Connect(2), "INSERT INTO items (id, n) SELECT 9, n FROM (SELECT n FROM items WHERE id = 4 FOR UPDATE) locked");
        Assert.Equal("", _story.Send(block, $"{Update}; DELETE FROM items WHERE id = 9; COMMIT"));
        Assert.Equal(("", "0; 0; 0; 1; 1"), (_story.Finish(request).Text, _story.Values()));
    }

    private void Cause(string fault, int heir)
    {
        switch (fault)
        {
            case "crash":
                Host.Crash([new(Leaseholder)]);
                break;
            case "silence":
                WhileLosing<RangeOperation.FindLockOwners>(() => Host.RunFor(4_000));
                break;
            case "bare transfer":
                WhileLosing<RangeOperation.AdoptLocks>(() => Transfer(heir));
                break;
            case "transfer" or "return":
                Transfer(heir);
                break;
            case "split":
                var range = Host.RangeOf(Items).Id.Value;
                Ok(Host.Ask(1, store => store.SplitRangeAsync(range, [Datum.FromInt64(3)], SqlHost.Patient, default)));
                Host.RunFor(200);
                break;
            default:
                break;
        }
    }

    private void Transfer(int heir)
    {
        var (range, name) = (Host.RangeOf(Items).Id.Value, Host.NodeOf(new(heir)).Self.Name);
        Ok(Host.Ask(1, store => store.TransferLeaderAsync(range, name, SqlHost.Patient, default)));
        Host.RunFor(200);
    }

    private void WhileLosing<T>(Action action)
    {
        Host.Cluster.Net.Loses = static (_, message) => message is RangeRequest { Operation: T };
        action();
        Host.Cluster.Net.Loses = null;
    }
}
