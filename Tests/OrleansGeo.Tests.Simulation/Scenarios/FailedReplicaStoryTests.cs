using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Storage;
using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>A range whose replica stops because its code throws an exception.</summary>
public sealed class FailedReplicaStoryTests
{
    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(10));
    private static readonly RangeId s_right = new(9_000);
    private readonly ScenarioHost _host = new(900_100, static options => options with { SnapshotChunkBytes = 64 << 10 });
    private readonly RangeDescriptor _range;
    private readonly NodeId _leader;

    public FailedReplicaStoryTests()
    {
        _range = _host.RangeOf(ScenarioHost.Zonal);
        _leader = _host.LeaseholderOf(ScenarioHost.Zonal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_range_gets_a_new_leader_when_its_leader_fails(bool isGlobal)
    {
        TableRef table = new("geo", "rates");
        _host.CreateTable(table, SurvivalGoal.Zone, isGlobal ? new TableLocality.Global() : null);
        _host.RunFor(2_000);
        var leader = _host.LeaseholderOf(table);
        _host.Cluster.FailReplica(leader, _host.RangeOf(table).Id);
        _host.RunFor(10);
        Assert.Single(_host.Cluster.FailedReplicas);
        AssertWritten(1, table, "k");
        Assert.NotEqual(leader, _host.LeaseholderOf(table));
    }

    [Fact]
    public void A_failed_replica_votes_again_within_a_minute()
    {
        var followers = _range.Configuration.Voters.Where(node => node != _leader).ToArray();
        _host.Cluster.FailReplica(followers[0], _range.Id);
        _host.RunFor(60_000);
        _host.Crash([followers[1]]);
        AssertWritten(_leader.Value, ScenarioHost.Zonal, "k");
    }

    [Fact]
    public void A_table_moves_away_from_a_node_whose_system_replica_failed()
    {
        _host.Cluster.FailReplica(_leader, SystemKeys.RangeId);
        _host.RunFor(1_000);
        var moved = _host.Ask(4, store => store.MoveTableAsync(
            ScenarioHost.Zonal, new(new TableLocality.Regional("europe-west1")), s_options, CancellationToken.None));
        Assert.True(moved.IsOk, moved.Error?.ToString());
        _host.RunUntil(
            () => _host.LeaseholderOf(ScenarioHost.Zonal) is { IsSome: true } now && ScenarioHost.RegionOf(now) == "europe-west1",
            10_000,
            "the table does not move");
        _host.RunFor(1_000);
        Assert.All(_host.Nodes, node => Assert.Equal(_host.NodeOf(new(4)).System.Applied, _host.NodeOf(node).System.Applied));
    }

    [Fact]
    public void A_follower_that_fails_after_a_split_recovers_its_data()
    {
        // A transaction without a coordinator leaves an intent in the future right half.
        var now = _host.NodeOf(_leader).Clock.Peek();
        var tag = new TransactionTag(new(1, 1), KeyOf("x"), now, new(4));
        Call(_range.Id, new RangeOperation.WriteIntents(tag, now, [KeyWrite.Nothing(KeyOf("x"))], [], null));
        var (follower, cause) = FailFollowerBehindSplit();

        // The right half continues, and the intent is resolved there, before the follower can apply the write.
        _host.RunFor(1_000);
        Call(s_right, new RangeOperation.Finish([], [new(KeyOf("x"), tag.Id, now.AddMillis(1))], []));
        _host.RunFor(1_000);
        var batch = new WriteBatch();
        batch.Delete(cause);
        _host.NodeOf(follower).Storage.Write(batch);
        for (var i = 0; i < 3; i++)
        {
            _host.RunFor(20_000);
            Assert.NotNull(_host.NodeOf(follower).LocalReplica(s_right));
            Assert.Equal(DataOf(_leader), DataOf(follower));
            _host.Crash([follower]);
            _host.Restart([follower]);
        }
    }

    [Fact]
    public void A_node_that_cannot_apply_a_snapshot_does_not_fetch_it_repeatedly()
    {
        for (var i = 0; i < 10; i++)
        {
            AssertWritten(1, ScenarioHost.Zonal, $"x{i}", new('v', 100_000));
        }

        // The follower fails after every restart, so the node cannot take the right half.
        var (follower, _) = FailFollowerBehindSplit();
        _host.RunFor(60_000);
        Assert.InRange(_host.Cluster.FailedReplicas.Count, 4, 6);
        Assert.Null(_host.NodeOf(follower).LocalReplica(s_right));
        Assert.InRange(_host.NodeOf(_leader).Counters.SnapshotsSent, 0, 10);
    }

    // The follower applies the split and the following write in one batch. It throws because it finds another record of the request than
    // the one that it should store.
    private (NodeId Follower, byte[] Cause) FailFollowerBehindSplit()
    {
        var follower = _range.Configuration.Voters.First(node => node != _leader);
        ImmutableArray<byte> id = [.. new byte[15], 1];
        var (cause, record, batch) = (new CodecWriter(), new CodecWriter(), new WriteBatch());
        RequestRecordKey.Encode(cause, KeyOf("a"), id.AsSpan());
        new RequestRecord(HlcTimestamp.Max, [.. id], []).Encode(record);
        batch.Put(cause.Written, record.Written);
        _host.NodeOf(follower).Storage.Write(batch);
        _host.Cluster.AllowFailure(follower, _range.Id);
        _host.Cluster.Pause(follower, 300_000);
        Call(_range.Id, new RangeOperation.Split(KeyOf("m"), s_right));
        Call(_range.Id, new RangeOperation.Write([KeyWrite.Nothing(KeyOf("a"))], id, id, 1_000, false));
        _host.RunUntil(() => _host.Cluster.FailedReplicas.Count > 0, 1_000, "the follower does not fail");
        return (follower, cause.ToArray());
    }

    private Key KeyOf(string key) => TableKeys.Row(_range.PartitionId, TableKeys.PrimaryIndex, Datum.FromString(key));

    private void Call(RangeId range, RangeOperation operation)
    {
        var answer = _host.World.RunTask(
            _host.Cluster.Driver, () => _host.Cluster.CallAsync(_leader, range, operation, TimeSpan.FromSeconds(2)), 5_000_000);
        Assert.False(answer.Outcome is null or RangeOutcome.Unsuitable or RangeOutcome.NotLeaseholder, $"{answer}");
    }

    private List<string> DataOf(NodeId node)
    {
        var found = new List<string>();
        foreach (var bounds in ReplicatedSpaces.Of(_range.Span))
        {
            using var cursor = _host.NodeOf(node).Storage.OpenCursor(bounds.Start, bounds.End);
            for (cursor.SeekAtOrAfter(bounds.Start); cursor.IsValid; cursor.MoveNext())
            {
                found.Add($"{Convert.ToHexString(cursor.Key)} {Convert.ToHexString(cursor.Value)}");
            }
        }

        return found;
    }

    private void AssertWritten(int node, TableRef table, string key, string value = "v")
    {
        var written = _host.Write(node, table, key, value, s_options);
        Assert.True(written.IsOk, written.Error?.ToString());
    }
}
