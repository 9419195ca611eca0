using OrleansGeo.Localities;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Localities.LocalityStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Localities;

/// <summary>A precondition still holds after a row was rehomed, but not after a client has changed the row's region.</summary>
public sealed class RehomedVersionTests
{
    private readonly LocalityStory _story = new();

    [Fact]
    [ShowsPlantedBug(RehomedVersions.BugMoveIsChange, "PreconditionFailed")]
    public void A_precondition_holds_after_the_row_was_rehomed_but_not_after_a_write()
    {
        _story.Create(ByRow with { Rehome = RehomePolicy.OnAccess });
        string[] keys = ["plain", "named", "one-shot", "open"];
        var versions = keys.ToDictionary(static key => key, key => Ok(_story.Put(key, "0", Europe)).Version);
        ReadUntilMoved(keys, 4, West);
        ReadUntilMoved(keys, 1, East);

        var written = Ok(_story.Write(PutIf("plain"), node: 7));
        Ok(_story.Write(PutIf("named"), idempotencyKey: "once"));
        TransactionRequest oneShot = new(TransactionIsolation.Serializable, [], [], [new(Table.Table, PutIf("one-shot"))]);
        Ok(_story.Host.Ask(1, store => store.TransactAsync(Table.Database, oneShot, Patient, default)));
        var open = Ok(_story.Host.Ask(1, store => store.BeginTransactionAsync(Table.Database, new(), Patient, default))).Id;
        var step = new TransactionStep.Write([new(Table.Table, PutIf("open"))]);
        Ok(_story.Host.Ask(1, store => store.StepTransactionAsync(Table.Database, open, step, Patient, default)));

        Assert.Equal(GeoErrorKind.PreconditionFailed, _story.Write(PutIf("plain")).Error?.Kind);
        versions["plain"] = written.Version;
        Ok(_story.Put("plain", "1", West));
        Assert.Equal(GeoErrorKind.PreconditionFailed, _story.Write(PutIf("plain")).Error?.Kind);

        RowWrite PutIf(string key) => ScenarioHost.Put(key, "1") with { Precondition = Precondition.VersionIs(versions[key]) };
    }

    [Fact]
    public void A_precondition_holds_after_many_moves()
    {
        _story.Create(ByRow with { Rehome = RehomePolicy.OnAccess });
        var version = Ok(_story.Put("k", "0", East)).Version;
        for (var round = 0; round < 5; round++)
        {
            ReadUntilMoved(["k"], 4, West);
            ReadUntilMoved(["k"], 1, East);
        }

        Ok(_story.Write(ScenarioHost.Put("k", "1") with { Precondition = Precondition.VersionIs(version) }));
    }

    [Fact]
    public void A_row_is_not_rehomed_out_of_its_super_region()
    {
        _story.Create(ByRow with { Rehome = RehomePolicy.OnAccess }, Database with { SuperRegions = [Eu] });
        Ok(_story.Put("bound", "0", Europe));
        Ok(_story.Put("free", "0", West));

        for (var use = 0; use < 2 * RehomeCounter.UsesMin; use++)
        {
            RegionOf("bound", 1);
        }

        ReadUntilMoved(["free"], 1, East);
        Assert.Equal(Europe, RegionOf("bound", 1));
    }

    private void ReadUntilMoved(string[] keys, int node, string region) =>
        _story.Host.RunUntil(() => keys.All(key => RegionOf(key, node) == region), 30_000, "the rows did not move");

    private string RegionOf(string key, int node) => Ok(_story.Host.Read(node, Table, key)).Row["region"].AsString();
}
