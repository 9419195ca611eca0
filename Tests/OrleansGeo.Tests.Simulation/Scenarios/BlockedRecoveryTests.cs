using OrleansGeo.Consensus;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Storage;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Transactions;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>A replica that cannot take its next step does not keep others from theirs.</summary>
public sealed class BlockedRecoveryTests
{
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));
    private static readonly TableRef s_zonal = ScenarioHost.Zonal;

    // A node that missed a split refuses the snapshot of the right half until that of the left half has arrived.
    [Fact]
    [ShowsPlantedBug(SnapshotInstaller.BugRefusedKeepsTurn, "the node has not caught up")]
    public void A_refused_snapshot_does_not_block_the_one_that_it_waits_for()
    {
        var host = new ScenarioHost(810_008, syncMicros: 200);
        var (left, leader) = (host.RangeOf(s_zonal), host.LeaseholderOf(s_zonal));
        var behind = left.Configuration.Voters.First(node => node != leader);
        host.Crash([behind]);
        for (var i = 0; i < 16; i++)
        {
            Ok(host.Write(4, s_zonal, $"{(i % 2 == 0 ? 'a' : 'z')}{i}", new('v', 400_000), s_patient));
        }

        Ok(host.Ask(4, store => store.SplitRangeAsync(left.Id.Value, ScenarioHost.Key("m"), s_patient, default)));
        host.RunFor(2_000);

        // The first offer of the left half is lost, so the right half is requested first.
        var offers = 0;
        host.Cluster.Net.Delays = message =>
            message is Message { Kind: MessageKind.SnapshotOffer } offer && offer.Range == left.Id && offers++ == 0 ? 3_600_000_000 : 0;
        host.Restart([behind]);
        host.RunFor(100);
        host.RunUntil(
            () => host.NodeOf(behind).Replicas.Values.Count(one => one.Descriptor?.PartitionId == left.PartitionId) == 2,
            10_000,
            "the node has not caught up");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [ShowsPlantedBug(ReplicaRecovery.BugRetriesFailingEntry, "the range is not recovered", 1)]
    public void A_lost_range_is_recovered_although_survivors_fail_at_an_entry(int failing)
    {
        var host = new ScenarioHost(810_011, syncMicros: 200);
        Ok(host.Ask(4, store => store.PurgeTableAsync(ScenarioHost.Regional, s_patient, default)));
        var (range, leader) = (host.RangeOf(s_zonal), host.LeaseholderOf(s_zonal));
        Ok(host.Write(4, s_zonal, "k", "v"));
        WriteFailingEntry(host, range, leader, range.Configuration.NonVoters.Take(failing));
        host.Crash(ScenarioHost.NodesOf(ScenarioHost.Home));
        host.RunFor(4_000);
        DatabaseChange[] changes =
            [new DatabaseChange.Set(PrimaryRegion: "us-west1"), new DatabaseChange.DropRegion(ScenarioHost.Home, Force: true)];
        Assert.All(changes, change => Ok(host.Ask(4, store => store.ChangeDatabaseAsync("geo", change, s_patient, default))));
        host.RunUntil(
            () => host.NodeOf(new(4)).System.Operations.Values.All(static operation => operation.State == OperationState.Done),
            90_000,
            "the range is not recovered");
        Ok(host.Read(4, s_zonal, "k"));

        // If no survivor could apply the last write, they report it.
        host.RunFor(30_000);
        Assert.True(failing == 1 || host.NodeOf(new(4)).System.LeftBehind.Values.Any(static left => left is { Writes: 1, IsExact: false }));
    }

    // These nodes find another record of a request than the one that they should store.
    private static void WriteFailingEntry(ScenarioHost host, RangeDescriptor range, NodeId leader, IEnumerable<NodeId> failing)
    {
        var key = TableKeys.Row(range.PartitionId, TableKeys.PrimaryIndex, Datum.FromString("a"));
        ImmutableArray<byte> id = [.. new byte[15], 1];
        var (place, record, batch) = (new CodecWriter(), new CodecWriter(), new WriteBatch());
        RequestRecordKey.Encode(place, key, id.AsSpan());
        new RequestRecord(HlcTimestamp.Max, [.. id], []).Encode(record);
        batch.Put(place.Written, record.Written);
        foreach (var node in failing)
        {
            host.NodeOf(node).Storage.Write(batch);
            host.Cluster.AllowFailure(node, range.Id);
        }

        var write = new RangeOperation.Write([KeyWrite.Nothing(key)], id, id, 1_000, false);
        host.Begin(() => host.Cluster.CallAsync(leader, range.Id, write, TimeSpan.FromSeconds(2)));
        host.RunFor(1_000);
    }
}
