using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Storage.Memory;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>A snapshot that is too large for memory goes to the disk, and replaces the replica at once or not at all.</summary>
public sealed class LargeSnapshotTests
{
    private const int RowBytes = 8_000;
    private const int Versions = 40;
    private const long SyncMicros = 1_000;
    private const long FreeBytesMin = 400_000;
    private static readonly TableRef s_table = ScenarioHost.Zonal;

    private readonly ScenarioHost _host = new(
        71,
        static options => options with
        {
            LogKeepBytes = 8 << 10,
            SnapshotChunkBytes = 4 << 10,
            SnapshotMemoryBytes = 16 << 10,
            SnapshotBytesPerSecond = 4 << 20,
            FreeDiskBytesMin = FreeBytesMin,
            RangeChangesMax = 0,
        },
        SyncMicros);

    private readonly RangeDescriptor _range;
    private readonly NodeId _leader;
    private readonly NodeId _away;
    private int _writes;

    public LargeSnapshotTests()
    {
        (_range, _leader) = (_host.RangeOf(s_table), _host.LeaseholderOf(s_table));
        _away = _range.Configuration.Voters.Last(node => node != _leader);
    }

    private MemoryDisk Disk => _host.Cluster.DiskOf(_away);

    private RangeReplica? Replica => _host.Cluster.Cluster.Nodes[_away].Node?.Replicas.GetValueOrDefault(_range.Id);

    private bool IsInstalled => _host.Cluster.Cluster.Nodes[_away].Node?.Counters.SnapshotsApplied > 0;

    [Fact]
    [ShowsPlantedBug(StagedSnapshot.BugStaysInMemory, "were on the disk")]
    public void History_of_one_row_goes_to_the_disk_as_it_arrives()
    {
        MissWrites(Versions);
        var most = MostOnDiskUntilInstalled();
        Assert.True(most >= Versions * RowBytes, $"only {most} bytes were on the disk");
        AssertCatchesUp();
    }

    [Fact]
    [ShowsPlantedBug(StagedSnapshot.BugWritesRunsLater, "neither the old nor the new replica")]
    public void Crash_at_any_point_leaves_the_old_or_the_new_replica()
    {
        var outcomes = new HashSet<bool>();
        for (var round = 0; round < 12; round++)
        {
            var old = MissWrites(5);
            var fresh = StateOf(_host.NodeOf(_leader).Storage);
            _host.Restart([_away]);
            RunUntil(() => Disk.RunBytes > (3 + Math.Min(round, 2)) * RowBytes);
            if (round >= 3)
            {
                // From the write of the batch until after its sync.
                RunUntil(() => IsInstalled);
                _host.World.RunFor((round - 3) * SyncMicros / 4);
            }

            _host.Crash([_away]);
            var found = StoredState();
            Assert.True(found == old || found.Versions == fresh.Versions, $"neither the old nor the new replica: {found}, {old}, {fresh}");
            Assert.Equal(found == old, found.Applied == old.Applied);
            Assert.Equal(0, Disk.RunBytes);
            outcomes.Add(found == old);
            _host.Restart([_away]);
            AssertCatchesUp();
        }

        Assert.Equal(2, outcomes.Count);
    }

    [Fact]
    public void Snapshot_that_does_not_fit_waits_until_the_disk_has_space()
    {
        var old = MissWrites(3 * Versions);
        Disk.CapacityBytes = Disk.UsedBytes + (2 * Versions * RowBytes);
        _host.Restart([_away]);
        RunUntil(() => Disk.RunBytes > 0);
        RunUntil(() => Disk.RunBytes == 0);
        Assert.False(_host.World.RunUntil(() => Disk.RunBytes > 0, _host.World.NowMicros + 10_000_000), "the disk was filled again");
        Assert.Equal(old, StateOf(_host.NodeOf(_away).Storage));

        Disk.CapacityBytes = long.MaxValue;
        AssertCatchesUp();
    }

    [Fact]
    public void Node_continues_when_other_files_fill_the_disk_during_a_snapshot()
    {
        MissWrites(Versions);
        _host.Restart([_away]);
        RunUntil(() => Disk.RunBytes > 20 * RowBytes);
        Disk.CapacityBytes = Disk.UsedBytes + (RowBytes / 2);
        RunUntil(() => Disk.RunBytes == 0);
        Assert.False(IsInstalled || Replica!.HasFailed || _host.NodeOf(_away).IsStopped);

        Disk.CapacityBytes = long.MaxValue;
        AssertCatchesUp();
    }

    [Fact]
    public void Parts_are_dropped_while_other_snapshots_wait_for_the_disk()
    {
        const long Others = 1 << 30;
        MissWrites(Versions);
        _host.Restart([_away]);
        RunUntil(() => Disk.RunBytes > 0);
        _host.NodeOf(_away).SnapshotIntake.BacklogBytes += Others;
        _host.RunFor(2_000);
        Assert.InRange(Disk.RunBytes, 1, Versions * RowBytes / 2);

        _host.NodeOf(_away).SnapshotIntake.BacklogBytes -= Others;
        AssertCatchesUp();
    }

    [Fact]
    public void Failed_replica_removes_the_parts_that_have_arrived()
    {
        MissWrites(Versions);
        _host.Restart([_away]);
        RunUntil(() => Disk.RunBytes > 0);
        _host.Cluster.FailReplica(_away, _range.Id);
        _host.RunFor(500);
        Assert.Equal((0, false), (Disk.RunBytes, IsInstalled));
        AssertCatchesUp();
    }

    [Fact]
    public void Row_that_was_read_from_memory_is_replaced_by_the_snapshot()
    {
        Write(1);
        _host.RunFor(1_000);
        var key = MvccKey.Decode(FirstVersion()).Key;
        Assert.Equal(NewestOn(_away), NewestOn(_away));

        var cut = _host.Cluster.Network.Partition(Hosting.WanSide.Nodes(_away), Hosting.CutDirection.Both);
        Write(Versions);
        _host.Cluster.Network.Heal(cut);
        RunUntil(() => IsInstalled);
        Assert.Equal(NewestOn(_leader), NewestOn(_away));

        // The second read of a row keeps it in memory.
        HlcTimestamp NewestOn(NodeId node)
        {
            Assert.True(_host.NodeOf(node).Rows.Newest.TryGet(key, HlcTimestamp.Max, out var newest));
            return newest.Timestamp;
        }

        byte[] FirstVersion()
        {
            var bounds = MvccKey.SpanBounds(_range.Span);
            using var cursor = _host.NodeOf(_away).Storage.OpenCursor(bounds.Start, bounds.End);
            Assert.True(cursor.SeekAtOrAfter(bounds.Start));
            return cursor.Key.ToArray();
        }
    }

    // Returns what the node had before.
    private (LogIndex Applied, int Versions) MissWrites(int count)
    {
        _host.Crash([_away]);
        _host.RunFor(2_000);
        Write(count);
        return StoredState();
    }

    private void Write(int count)
    {
        for (var i = 0; i < count; i++)
        {
            Assert.True(_host.Write(_leader.Value, s_table, "k", $"{++_writes}".PadRight(RowBytes)).IsOk);
        }
    }

    private long MostOnDiskUntilInstalled()
    {
        var most = 0L;
        _host.Restart([_away]);
        RunUntil(() => (most = Math.Max(most, Disk.RunBytes)) >= 0 && IsInstalled);
        return most;
    }

    private void AssertCatchesUp()
    {
        var end = _host.LogEndOf(s_table);
        _host.RunUntil(() => Replica?.Applied >= end, 20_000, "the replica did not catch up");
        _host.RunFor(100);
        Assert.Equal(_writes, StateOf(_host.NodeOf(_away).Storage).Versions);
        Assert.Equal((0, 0), (Disk.RunBytes, _host.NodeOf(_away).SnapshotIntake.BacklogBytes));
    }

    private void RunUntil(Func<bool> condition) => Assert.True(_host.World.RunUntil(condition, _host.World.NowMicros + 20_000_000));

    private (LogIndex Applied, int Versions) StoredState()
    {
        using var engine = Disk.Open(_host.Time);
        return StateOf(engine);
    }

    private (LogIndex Applied, int Versions) StateOf(IOrderedReader storage)
    {
        var (bounds, versions) = (MvccKey.SpanBounds(_range.Span), 0);
        using var cursor = storage.OpenCursor(bounds.Start, bounds.End);
        for (var more = cursor.SeekAtOrAfter(bounds.Start); more; more = cursor.MoveNext())
        {
            versions++;
        }

        return (ReplicaStore.Load(storage, _range.Id).Applied, versions);
    }
}
