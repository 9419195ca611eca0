using OrleansGeo.Storage;
using OrleansGeo.Storage.RocksDb;

namespace OrleansGeo.Ranges;

/// <summary>
/// Collects statistics of all replicas and directory entries of a node. Runs on the node's scheduler, between turns. It takes time for each
/// range of the cluster, so it runs only while the node is watched.
/// </summary>
internal sealed class NodeStatisticsCollector(Node node)
{
    private static readonly ImmutableArray<Lane> s_lanes = [Lane.Liveness, Lane.Normal, Lane.Bulk];

    private readonly DirectoryStatisticsCollector _directory = new(node, new(node));
    private readonly Dictionary<NodeId, (long Appends, long Behind)> _progress = [];

    public NodeStatistics Take()
    {
        _progress.Clear();
        var lags = new SortedDictionary<string, double>(StringComparer.Ordinal);
        var (leads, serves, misplaced, oversized) = (0, 0, 0, 0);
        var (dataBytes, uncommitted) = (0L, 0L);
        var now = node.Clock.Peek().WallMillis;
        foreach (var replica in node.Replicas.Values)
        {
            if (replica.Stopped)
            {
                continue;
            }

            dataBytes += replica.Data.SizeBytes;
            if (replica.Leads)
            {
                leads++;
                serves += replica.MayServe() ? 1 : 0;
                misplaced += replica.Placement.LastCheck is { Conforms: false } ? 1 : 0;
                oversized += replica.Splits.IsOversized ? 1 : 0;
                uncommitted += replica.Core.UncommittedBytes;
                AddProgress(replica);
            }

            AddLag(lags, replica, now);
        }

        return new(
            node.Replicas.Count, leads, serves, misplaced, dataBytes, uncommitted, Peers(), [.. lags], _directory.Take(),
            LogOf(node.Storage))
        {
            Disk = node.Space.Last is { } space ? (space.FreeBytes, node.Space.LimitBytes) : null,
            Oversized = oversized,
            ColumnBytes = node.Rows.Columns.Bytes,
        };
    }

    private void AddProgress(RangeReplica replica)
    {
        var last = replica.Core.LastIndex.Value;
        var peers = replica.Core.Peers;
        for (var i = 0; i < peers.Count; i++)
        {
            var peer = peers[i];
            var (appends, behind) = _progress.GetValueOrDefault(peer.Peer);
            _progress[peer.Peer] = (appends + peer.Inflight, Math.Max(behind, last - peer.Match.Value));
        }
    }

    // If no timestamp was ever closed here, the lag is unknown: the first closed timestamp is on its way, or the replica is.
    private void AddLag(SortedDictionary<string, double> lags, RangeReplica replica, long now)
    {
        if (replica.Timestamps.Resolved().Resolved is var resolved && resolved != HlcTimestamp.Zero && HomeOf(replica) is { } home)
        {
            lags[home] = Math.Max(lags.GetValueOrDefault(home), (now - resolved.WallMillis) / 1000.0);
        }
    }

    private string? HomeOf(RangeReplica replica) =>
        replica.Descriptor is { LeasePreferences: [var home, ..] } ? home
        : node.System.Nodes.TryGetValue(replica.Core.Leader, out var leader) ? leader.Region
        : null;

    private ImmutableArray<PeerFigures> Peers()
    {
        var peers = ImmutableArray.CreateBuilder<PeerFigures>();
        foreach (var (id, record) in node.System.Nodes)
        {
            if (id != node.Id)
            {
                var (appends, behind) = _progress.GetValueOrDefault(id);
                var bytes = ImmutableArray.CreateBuilder<KeyValuePair<Lane, long>>();
                foreach (var lane in s_lanes)
                {
                    if (node.Messages.BytesInFlight(id, lane) is { } inFlight)
                    {
                        bytes.Add(new(lane, inFlight));
                    }
                }

                peers.Add(new(record, node.IsLive(id), node.RttMicros(id), appends, behind, bytes.ToImmutable()));
            }
        }

        return peers.ToImmutable();
    }

    private static LogFigures? LogOf(IStorageEngine storage) =>
        storage is RocksDbEngine engine ? new(engine.LogSegments, engine.LogBytes) : null;
}
