using OrleansGeo.Patterns;

namespace OrleansGeo.Tests.Simulation.Patterns;

/// <summary>Each pattern behaves as its nature demands, and its losses can be counted again from its history.</summary>
[Long]
public sealed class PatternTests
{
    private const string West = "us-west1";

    [Theory]
    [InlineData("hot-standby-zone")]
    [InlineData("hot-standby-region")]
    [InlineData("hot-standby")]
    [InlineData("cold-standby")]
    [InlineData("replicas")]
    public void Single_primary_loses_exactly_the_writes_that_its_successor_lacked(string pattern)
    {
        var run = PatternRuns.Of(pattern);
        var (history, score) = (run.History, new Score(run));
        var unshipped = score.Acknowledged.Where(write =>
        {
            var began = history.Takeovers.FindLastIndex(one => one.Server == write.Server && one.AtMicros <= write.AnsweredMicros);
            return history.Takeovers.ElementAtOrDefault(began + 1) is { } next
                && !(history.StoredAt(next.Server, write.Request.Item) <= next.AtMicros);
        });
        Assert.NotEmpty(score.Lost);
        Assert.Equal(Items(unshipped), Items(score.Lost));
        Assert.Empty(score.Overwritten);
    }

    [Theory]
    [InlineData("last-writer-wins")]
    [InlineData("keep-both")]
    public void Active_active_loses_unshipped_writes_and_overwrites_concurrent_ones(string pattern)
    {
        // With this seed, the node that is destroyed has writes that it has not shipped.
        var run = Experiment.Run(Pattern.All().Single(one => one.Name == pattern), seed: 2);
        var (history, score) = (run.History, new Score(run));
        Assert.NotEmpty(score.Lost);
        var unshipped = score.Acknowledged.Where(
            write => run.Pattern.Machines.Count(server => history.StoredAt(server, write.Request.Item) is not null) == 1);
        Assert.Equal(Items(unshipped.Except(score.Overwritten)), Items(score.Lost));

        var writes = history.Calls.Where(static call => call.Request.IsWrite).ToLookup(static write => write.Request.Key);
        Assert.NotEmpty(score.Overwritten);
        Assert.All(score.Overwritten, write => Assert.Contains(writes[write.Request.Key], other => IsBlindTo(other, write)));

        // The server of the first write executed it before it had the second.
        bool IsBlindTo(Call write, Call other) => history.StoredAt(write.Server, write.Request.Item) is { } at
            && write.Server != other.Server && !(history.StoredAt(write.Server, other.Request.Item) <= at);
    }

    [Fact]
    public void Keeping_both_versions_saves_carts_and_counter_but_not_names()
    {
        var kinds = (string pattern) =>
            new Score(PatternRuns.Of(pattern)).Overwritten.Select(static write => write.Request.Key.Split('/')[0]).Distinct().Order();
        Assert.Equal(["cart", "counter", "name"], kinds("last-writer-wins"));
        Assert.Equal(["name"], kinds("keep-both"));
    }

    [Fact]
    public void Hot_standby_has_two_primaries_during_a_cut()
    {
        var run = PatternRuns.Of("hot-standby");
        var inside = run.During(FaultKind.Cut, Places.Home, writes: true).FindAll(static write => write.IsAcknowledgedWrite);
        Assert.NotEmpty(inside);
        Assert.Empty(inside.Except(new Score(run).Lost));
        Assert.All(run.During(FaultKind.Cut, West, writes: true), static write => Assert.Equal(Places.EuropeA, write.Server));
    }

    [Theory]
    [InlineData("cold-standby", false)]
    [InlineData("replicas", true)]
    [InlineData("two-masters", true)]
    public void Writes_stop_until_a_person_acts(string pattern, bool reads)
    {
        var run = PatternRuns.Of(pattern);
        Assert.All(run.During(FaultKind.Node, West, writes: true, Experiment.ReactionSeconds), Refused(true));
        Assert.All(run.During(FaultKind.Node, West, writes: false, Experiment.ReactionSeconds), Refused(!reads));
        Assert.Contains(run.During(FaultKind.Node, West, writes: true), static write => write.IsAcknowledgedWrite);
    }

    [Fact]
    public void Failing_back_returns_the_writes_to_the_first_primary()
    {
        var run = PatternRuns.Of("hot-standby");
        int[] primaries = [1, 7, 1, 7, 1, 7, 1, 7, 1, 7];
        Assert.Equal(primaries, run.History.Takeovers.Select(static takeover => takeover.Server.Value));
        Assert.Equal(4, run.History.Steps.Count);
    }

    [Theory]
    [InlineData("two-masters")]
    [InlineData("consensus-zone")]
    [InlineData("consensus-region")]
    public void Synchronous_patterns_lose_no_write(string pattern)
    {
        var score = new Score(PatternRuns.Of(pattern));
        Assert.True(score.Acknowledged.Length > 5_000, $"only {score.Acknowledged.Length} writes");
        Assert.Equal((0, 0, 0), (score.Lost.Length, score.Overwritten.Length, score.WrongReads));
    }

    [Theory]
    [InlineData("consensus-zone")]
    [InlineData("consensus-region")]
    public void Consensus_survives_a_zone_without_a_person_or_stale_reads(string pattern)
    {
        var run = PatternRuns.Of(pattern);
        Assert.Equal((0, 0), (run.History.Steps.Count, new Score(run).StaleReads));
        foreach (var fault in Fault.Series.Where(static fault => fault.Kind is FaultKind.Node or FaultKind.Zone or FaultKind.Disk))
        {
            // The fault has hit the leader: otherwise no user in another region would have noticed it.
            Assert.Contains(run.History.Calls, call =>
                call.Region == West && call.IsRefused && call.SentMicros / 1_000_000 - fault.FromSeconds is >= -1 and < 4);
            Assert.All(Places.Regions.SelectMany(region => run.During(fault.Kind, region, writes: true)), Refused(false));
        }
    }

    [Theory]
    [InlineData("consensus-zone", FaultKind.Region, West, false)]
    [InlineData("consensus-zone", FaultKind.Cut, West, false)]
    [InlineData("consensus-zone", FaultKind.Cut, Places.Home, true)]
    [InlineData("consensus-region", FaultKind.Region, Places.Home, true)]
    [InlineData("consensus-region", FaultKind.Cut, West, true)]
    [InlineData("consensus-region", FaultKind.Cut, Places.Home, false)]
    public void Consensus_answers_only_users_that_reach_a_majority(string pattern, FaultKind fault, string region, bool reachesMajority)
    {
        var run = PatternRuns.Of(pattern);
        Assert.All(run.During(fault, region, writes: true), Refused(!reachesMajority));
        Assert.All(run.During(fault, region, writes: false), Refused(!reachesMajority));
    }

    // The one-way time from us-east1 to the farthest region is 33 ms.
    [Theory]
    [InlineData("hot-standby", 1, 100, 140)]
    [InlineData("replicas", 0, 100, 240)]
    [InlineData("two-masters", 0, 0, 0)]
    [InlineData("consensus-zone", 8, 25, 40)]
    public void Idle_machines_and_lag_follow_from_the_design(string pattern, int idle, int lagMsMin, int lagMsMax)
    {
        var run = PatternRuns.Of(pattern);
        Assert.Equal(idle, new Score(run).IdleMachines);
        Assert.InRange(run.LagMicros / 1000, lagMsMin, lagMsMax);
    }

    [Fact]
    public void All_patterns_get_the_same_requests()
    {
        var requests = (string pattern) => PatternRuns.Of(pattern).History.Calls.Select(static call => call.Request)
            .OrderBy(static request => (request.Key, request.Item));
        Assert.Equal(3 * Shop.RequestsPerSecond * Experiment.Seconds, requests("replicas").Count());
        Assert.All(Pattern.All(), pattern => Assert.True(requests("replicas").SequenceEqual(requests(pattern.Name)), pattern.Name));
    }

    private static Action<Call> Refused(bool expected) => call => Assert.Equal(expected, call.IsRefused);

    private static IEnumerable<string> Items(IEnumerable<Call> writes) => writes.Select(static write => write.Request.Item).Order();
}
