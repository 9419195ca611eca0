using OrleansGeo.Consensus;

namespace OrleansGeo.Tests.Unit.Consensus;

/// <summary>
/// Checks random schedules against the rules of <see cref="ClusterChecks"/>, and that the cluster recovers on a healed network. A failure
/// names its seed, and GEO_TRACE=1 prints every message.
/// </summary>
public sealed class ReplicaProperties
{
    private const int Seeds = 200;
    private const ulong SeedsPerBug = 400;

    [Fact]
    public void Random_schedules_break_no_rule_and_recover()
    {
        foreach (var seed in TestSeeds.Take(Seeds))
        {
            Run(seed);
        }
    }

    [Fact]
    public void Reordered_messages_of_every_kind_break_no_rule()
    {
        foreach (var seed in TestSeeds.Take(Seeds / 2))
        {
            Run(seed, delaysKinds: true);
            RunWitness(seed, delaysKinds: true);
        }
    }

    [Fact]
    [Long]
    public void A_member_with_a_read_grant_has_all_committed_entries()
    {
        var answering = 0L;
        foreach (var seed in TestSeeds.Take(Seeds))
        {
            answering += Run(seed, grants: true).Grants!.Answering;
        }

        Assert.True(answering > 0);
    }

    [Fact]
    [Long]
    public void Surviving_voters_of_a_range_with_a_witness_have_all_committed_entries()
    {
        var led = 0;
        foreach (var seed in TestSeeds.Take(Seeds))
        {
            led += RunWitness(seed).WitnessLed ? 1 : 0;
        }

        TestContext.Current.TestOutputHelper?.WriteLine($"a witness led at the end of {led} schedules");
        Assert.True(led > 0);
    }

    [Theory]
    [Long]
    [InlineData(Replica.BugLetsGoEarly)]
    [InlineData(Replica.BugCountsAsHolder)]
    [InlineData(Replica.BugLeads)]
    public void Schedules_with_a_witness_catch_a_planted_bug(string bug) => AssertCaught(bug, seed => RunWitness(seed));

    [Theory]
    [InlineData(Replica.BugCommitsWithoutHolder)]
    [InlineData(Replica.BugLiftsPromise)]
    [InlineData(Replica.BugNoIndex)]
    [InlineData(Replica.BugOutlivesLease)]
    public void Random_schedules_with_read_grants_catch_a_planted_bug(string bug) => AssertCaught(bug, seed => Run(seed, grants: true));

    [Theory]
    [InlineData("consensus.count-stale-lease")]
    [InlineData("consensus.vote-ignores-log")]
    [InlineData("consensus.fortify-ignored")]
    [InlineData("consensus.append-ack-before-persist")]
    [InlineData("consensus.bound-ignored")]
    [InlineData("consensus.serve-before-leader-start")]
    [InlineData("consensus.commit-without-joint-majority")]
    public void Random_schedules_catch_a_planted_bug(string bug) => AssertCaught(bug, seed => Run(seed));

    [Fact]
    public void Reordered_messages_catch_a_withdrawal_for_a_term_that_can_be_won() =>
        AssertCaught(Replica.BugDefortifiesOwnTerm, seed => Run(seed, delaysKinds: true));

    private static void AssertCaught(string bug, Action<ulong> run)
    {
        PlantedBug.Active = bug;
        try
        {
            for (ulong seed = 1; seed <= SeedsPerBug; seed++)
            {
                try
                {
                    run(seed);
                }
                catch (ClusterCheckException e)
                {
                    TestContext.Current.TestOutputHelper?.WriteLine(e.Message);
                    return;
                }
            }
        }
        finally
        {
            PlantedBug.Active = null;
        }

        Assert.Fail($"{SeedsPerBug} schedules did not catch {bug}");
    }

    private static RandomSchedule Run(ulong seed, bool grants = false, bool delaysKinds = false)
    {
        var schedule = new RandomSchedule(seed, grants);
        Run(seed, schedule.Cluster, schedule.Run, delaysKinds);
        return schedule;
    }

    private static WitnessSchedule RunWitness(ulong seed, bool delaysKinds = false)
    {
        var schedule = new WitnessSchedule(seed);
        Run(seed, schedule.Cluster, schedule.Run, delaysKinds);
        return schedule;
    }

    private static void Run(ulong seed, ReplicaCluster cluster, Action run, bool delaysKinds)
    {
        cluster.Delays = delaysKinds ? new KindDelays(cluster, seed).Of : null;
        try
        {
            if (Environment.GetEnvironmentVariable("GEO_TRACE") is not null)
            {
                cluster.OnSend = m => Console.WriteLine($"{cluster.Now} {Transcribe.Line(m)}");
            }

            run();
        }
        catch (Exception e) when (e is ClusterCheckException or InvariantViolationException)
        {
            throw new ClusterCheckException($"GEO_SEED={seed}: {e.Message}\n{e.StackTrace}");
        }
    }
}
