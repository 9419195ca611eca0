namespace OrleansGeo.Tests.Membership.Simulated;

/// <summary>Tests the register during random faults, and tests these tests: at least one seed must detect each planted bug.</summary>
public sealed class RegisterSeedTests(ITestOutputHelper output)
{
    private const int Seeds = 300;

    [Fact]
    public void Register_is_linearizable_during_loss_delays_crashes_pauses_and_partitions() => RunSeeds(restores: false);

    [Fact]
    public void Acceptor_restored_from_an_old_backup_is_refused_and_does_no_harm() => RunSeeds(restores: true);

    [Fact]
    public void Same_seed_gives_the_same_run() =>
        Assert.Equal(RegisterRun.Run(5, null, restores: false), RegisterRun.Run(5, null, restores: false));

    [Theory]
    [InlineData("register.accept-any-ballot", false)]
    [InlineData("register.promise-not-stored", false)]
    [InlineData("register.lowest-ballot-chosen", false)]
    [InlineData("register.retry-applies-again", false)]
    [InlineData("register.read-takes-any-value", false)]
    [InlineData("register.floor-ignored", true)]
    [InlineData("register.trusts-every-life", true)]
    public void Planted_bug_is_detected(string bug, bool restores)
    {
        for (var seed = 1UL; seed <= Seeds; seed++)
        {
            if (RegisterRun.Run(seed, bug, restores).Failure is { } failure)
            {
                output.WriteLine($"{bug}: {failure.Split('\n')[0]}");
                return;
            }
        }

        Assert.Fail($"{bug} went through {Seeds} seeds unseen");
    }

    private void RunSeeds(bool restores)
    {
        var results = TestSeeds.Take(Seeds).Select(seed => RegisterRun.Run(seed, null, restores)).ToList();
        var (answered, unknown) = (results.Sum(result => result.Answered), results.Sum(result => result.Unknown));
        output.WriteLine($"{results.Count} seeds, {answered} answered, {unknown} unknown");
        var failures = results.Select(result => result.Failure).OfType<string>().ToList();
        Assert.True(failures.Count == 0, $"{failures.Count} seeds failed\n\n{string.Join("\n\n", failures.Take(3))}");
    }
}
