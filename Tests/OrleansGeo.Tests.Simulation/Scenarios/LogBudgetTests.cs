using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>The logs of a node have a limit together, so that its memory does not grow with the number of its ranges.</summary>
public sealed class LogBudgetTests
{
    private const long BudgetBytes = 100_000;
    private static readonly TableRef s_table = ScenarioHost.Zonal;

    private readonly ScenarioHost _host = new(92, static options => options with { AllLogsBytes = BudgetBytes });

    [Fact]
    [ShowsPlantedBug(LogBudget.BugHasNoLimit, "the logs have")]
    public void Idle_logs_are_shortened_and_stay_so_after_a_restart()
    {
        var leader = _host.LeaseholderOf(s_table);
        for (var row = 0; row < 30; row++)
        {
            Ok(_host.Write(leader.Value, s_table, $"{row}", new('v', 10_000)));
        }

        _host.RunFor(65_000);
        var follower = ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != leader);
        _host.Crash([follower]);
        _host.Restart([follower]);
        Ok(_host.Write(leader.Value, s_table, "last", "v"));
        _host.RunFor(3_000);
        Assert.All([leader, follower], node =>
        {
            var bytes = _host.NodeOf(node).Replicas.Values.Sum(static replica => replica.Core.LogBytes);
            Assert.True(bytes is > BudgetBytes / 4 and <= BudgetBytes, $"the logs have {bytes} bytes");
        });
        Assert.Equal(0, _host.NodeOf(follower).Counters.SnapshotsApplied);
        Assert.Equal(_host.LogEndOf(s_table), _host.NodeOf(follower).Replicas[_host.RangeOf(s_table).Id].Applied);
    }
}
