using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Localities.LocalityStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Localities;

/// <summary>A node first tries a write in its own region. If it has to repeat that attempt, no key of a super region stays there.</summary>
public sealed class RepeatedWriteResidencyTests
{
    private static readonly string s_boundKey = "k" + Domiciles.MarkOf(Eu);

    private readonly LocalityStory _story = new();

    [Fact]
    [ShowsPlantedBug(RegionalWrites.BugRecordsForeignKey, "stores data of eu")]
    public void The_key_of_a_row_in_a_super_region_is_not_recorded_elsewhere()
    {
        Create(Database with { SuperRegions = [Eu] });
        Ok(_story.Put(s_boundKey, "v", Europe));

        Assert.Equal(GeoErrorKind.OutcomeUnknown, AfterLostMessage(Delete(s_boundKey)).Error?.Kind);
        Ok(_story.Write(Delete(s_boundKey)));
    }

    [Fact]
    public void A_refused_move_leaves_no_key_in_its_target()
    {
        Create(Database with { SuperRegions = [Eu] });
        Ok(_story.Put(s_boundKey, "v", Europe));

        Assert.False(AfterLostMessage(PutInEast(s_boundKey) with { Precondition = Precondition.Absent }).IsOk);
    }

    [Fact]
    public void A_new_row_that_names_its_region_is_written_although_the_first_message_is_lost()
    {
        Create(Database with { SuperRegions = [Eu] });

        Assert.True(Ok(AfterLostMessage(PutInEast("k"))).Created);
    }

    [Fact]
    public void A_local_row_is_written_although_the_first_message_is_lost()
    {
        Create(Database with { SuperRegions = [Eu] });
        Ok(_story.Put("k", "v", East));

        Ok(AfterLostMessage(Delete("k")));
    }

    [Fact]
    public void Without_a_super_region_a_remote_row_is_written_although_the_first_message_is_lost()
    {
        _story.Create(ByRow);
        Ok(_story.Put("k", "v", Europe));

        Ok(AfterLostMessage(Delete("k")));
    }

    private static RowWrite Delete(string key) => new(WriteKind.Delete, ScenarioHost.Key(key), [], Precondition.None);

    private static RowWrite PutInEast(string key) =>
        new(WriteKind.Put, ScenarioHost.Key(key), [new("region", Datum.FromString(East))], Precondition.None);

    private void Create(DatabaseSpec database)
    {
        _story.Create(ByRow, database);
        _story.Host.Cluster.Residency.Marked = [Eu];
    }

    private GeoResult<WriteResult> AfterLostMessage(RowWrite write)
    {
        var (leaseholder, writes) = (_story.Host.LeaseholderOf(Table), 0);
        _story.Host.Cluster.Net.Loses = (_, message) =>
            message is RangeRequest { Operation.Unwrapped: RangeOperation.Write } && ++writes == 1;
        var result = _story.Write(write, ScenarioHost.NodesOf(East).First(node => node != leaseholder).Value);
        Assert.InRange(writes, 2, int.MaxValue);
        return result;
    }
}
