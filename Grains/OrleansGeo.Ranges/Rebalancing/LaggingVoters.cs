using OrleansGeo.Consensus;

namespace OrleansGeo.Ranges;

/// <summary>
/// Finds the voters that lag behind the ranges that this node leads. Under load every follower lacks the latest entries. So a voter lags
/// only if it needs long for entries that were committed when it was last looked at, or cannot get them from the log at all.
/// </summary>
internal sealed class LaggingVoters(Node node)
{
    private const long LagMicros = 3_000_000;

    private readonly SortedDictionary<RangeId, SortedDictionary<NodeId, Backlog>> _backlogs = [];

    // The voter has lacked the entries up to an index since a time.
    private readonly record struct Backlog(LogIndex UpTo, MonoTime Since, bool Lags);

    /// <summary>Looks at the voters of a range. True if it must do so again soon, even if nothing happens in the range.</summary>
    public bool Check(RangeReplica replica)
    {
        var (core, now) = (replica.Core, node.Clock.Mono());
        _backlogs.Remove(replica.Id, out var before);
        var isOpen = false;
        foreach (var peer in core.Peers)
        {
            if (peer.Match >= core.CommitIndex || !core.Configuration!.IsVoter(peer.Peer))
            {
                continue;
            }

            var backlog = before?.TryGetValue(peer.Peer, out var known) == true ? known : new Backlog(core.CommitIndex, now, false);
            var isSlow = now.MicrosSince(backlog.Since) > LagMicros;
            var isLive = node.IsLive(peer.Peer);
            backlog = peer.Match >= backlog.UpTo
                ? new(core.CommitIndex, now, isSlow && backlog.Lags)
                : backlog with { Lags = backlog.Lags || isSlow };
            if (!_backlogs.TryGetValue(replica.Id, out var voters))
            {
                _backlogs[replica.Id] = voters = [];
            }

            voters[peer.Peer] = backlog with { Lags = backlog.Lags || !isLive || peer.State == ProgressState.Snapshot };
            isOpen |= isLive;
        }

        return isOpen;
    }

    /// <summary>Returns the lagging voters in order.</summary>
    public IEnumerable<ReplicaPlace> All()
    {
        foreach (var range in _backlogs.Keys.Where(range => node.Replicas.GetValueOrDefault(range)?.Leads != true).ToArray())
        {
            _backlogs.Remove(range);
        }

        return _backlogs.SelectMany(static range =>
            range.Value.Where(static voter => voter.Value.Lags).Select(voter => new ReplicaPlace(range.Key, voter.Key)));
    }
}
