using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Tenants.TenantStory;

namespace OrleansGeo.Tests.Simulation.Tenants;

/// <summary>Tests an erasure that meets the copies of a large move.</summary>
public sealed class ErasedMoveTests
{
    [Fact]
    [Long]
    [ShowsPlantedBug(NodeErasures.BugIgnoresSwitch, "the erasure has not waited")]
    public void An_erasure_waits_for_a_move_that_has_copied_the_rows()
    {
        var story = new OperatedTenants(static options => options with { WorkLimits = options.WorkLimits with { SwitchKeysMax = 1 } });
        var host = story.Host;
        var sql = new SqlText($"UPDATE tenants SET region = 'us-east1' WHERE id = '{OperatedTenants.First}'", []);
        host.Cluster.Net.Loses = static (_, message) =>
            message is RangeRequest { Operation.Unwrapped: RangeOperation.Switch { Step: SwitchStep.Pause } };
        var patient = new RequestOptions(TimeSpan.FromHours(1));
        host.Begin(() => host.StoreOf(new(West))!.ExecuteSqlAsync(SqlHost.Database, sql, ReadBound.Strong, patient, default));
        host.RunUntil(() => host.Cluster.View.Operations.Values.Any(static one => one.Job?.Examined == 5), 20_000, "nothing is copied");
        var move = host.Cluster.View.Operations.Values.Single(static one => one.Job?.Examined == 5).Id;
        Steer(OperationCommand.Pause);
        host.Cluster.Net.Loses = null;

        var erasure = story.BeginErasure();
        story.AwaitActivity(erasure, "copies for the move");

        Assert.True(story.Backups.Get(erasure).Ended is null, "the erasure has not waited");
        Steer(OperationCommand.Resume);
        story.End(erasure);
        story.AssertErased();

        void Steer(OperationCommand command) =>
            Ok(host.Ask(East, store => store.SteerOperationAsync(move, command, SqlHost.Patient, default)));
    }
}
