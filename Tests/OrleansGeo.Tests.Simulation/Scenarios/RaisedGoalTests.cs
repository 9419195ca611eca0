using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Tests the status of a table while its replicas move to reach a higher survival goal.</summary>
public sealed class RaisedGoalTests
{
    [Fact]
    [Long]
    public void The_goal_is_not_reported_as_met_before_the_voters_are_in_three_regions()
    {
        var host = new ScenarioHost(880_101, null, 200);
        host.CreateItems("regional");
        Assert.True(GoalsAreMet());

        host.Begin(() => host.StoreOf(new(1))!.ExecuteSqlAsync(
            SqlHost.Database, new("ALTER TABLE items SURVIVE REGION FAILURE", []), ReadBound.Strong, SqlHost.Patient, default));
        host.RunUntil(() => host.TableOf("items").EffectiveGoal == SurvivalGoal.Region, 5_000, "the goal was not raised");

        Assert.False(GoalsAreMet());
        host.RunFor(30_000);
        Assert.True(GoalsAreMet());

        bool GoalsAreMet() => Ok(host.Ask(1, store => store.GetSurvivalAsync(SqlHost.Patient, default))).Databases.Single().GoalsMet;
    }
}
