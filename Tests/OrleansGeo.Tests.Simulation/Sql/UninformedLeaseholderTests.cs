using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests a leaseholder whose replica of the system range does not have the cluster version yet, as after a join.</summary>
public sealed class UninformedLeaseholderTests
{
    private const string Totals = "SELECT count(*), sum(id) FROM items";
    private const string Lock = "SELECT FROM items WHERE id = 4 FOR UPDATE";

    private readonly LockStory _story = new();
    private readonly int _caller;

    public UninformedLeaseholderTests()
    {
        var systemLeader = Host.NodeOf(new(1)).LeaderHint(SystemKeys.RangeId);
        var behind = ScenarioHost.NodesOf(ScenarioHost.Home).Last(node => node != systemLeader);
        var (range, name) = (Host.RangeOf(Items).Id.Value, Host.NodeOf(behind).Self.Name);
        Ok(Host.Ask(1, store => store.TransferLeaderAsync(range, name, SqlHost.Patient, default)));
        OlderBuild.Keep(Host);

        _caller = _story.Followers[0];
        Host.Cluster.Net.Loses = null;
        Host.Cluster.Net.Delays = message =>
            message is Consensus.Message sent && sent.To == behind && sent.Range == SystemKeys.RangeId ? 600_000_000 : 0;
        Host.RunUntil(() => Host.NodeOf(new(_caller)).System.Version == ClusterVersions.Newest, 10_000, "the version does not rise");
        Assert.Equal((behind, ClusterVersions.Minimum), (Host.LeaseholderOf(Items), Host.NodeOf(behind).System.Version));
    }

    private ScenarioHost Host => _story.Host;

    [Fact]
    [ShowsPlantedBug(KnownVersion.BugIgnoresEnvelopes, "Actual: Third")]
    public void It_answers_in_the_version_of_its_callers()
    {
        Assert.Equal("4 10", _story.Send(_story.Connect(_caller, timeoutSeconds: 2), Totals));
        Assert.Equal(ClusterVersions.Newest, Host.NodeOf(Host.LeaseholderOf(Items)).Version.Current);
    }

    [Fact]
    [Long]
    public void It_notices_a_lost_lock()
    {
        var loser = _story.Begin(_caller, ReadCommitted, Lock);
        Host.Cluster.Net.Loses = static (_, message) => message is RangeRequest { Operation: RangeOperation.FindLockOwners };
        Host.RunFor(4_000);
        Host.Cluster.Net.Loses = null;
        Assert.Equal("", _story.Send(_story.Begin(_caller, ReadCommitted, Lock), "COMMIT"));
        Assert.Equal("40001", _story.Send(loser, "INSERT INTO zonal VALUES ('a', 'b'); COMMIT"));
    }
}
