using OrleansGeo.Consensus;

namespace OrleansGeo.Tests.Unit.Consensus;

/// <summary>
/// A small version of how nodes exchange read grants. Every node asks the leader that it knows, and counts the duration of a grant from the
/// time of its request. After every event, the rule is checked against true time: a node that may answer reads has appended every committed
/// entry, and no newer term has a leader.
/// </summary>
internal sealed class GrantExchange
{
    private const long AskMicros = 250_000;
    private const int DriftPpm = 10_000;
    private readonly ReplicaCluster _cluster;
    private readonly Dictionary<NodeId, Held> _held = [];

    /// <summary>Starts the exchange for the given nodes, or for all nodes.</summary>
    public GrantExchange(ReplicaCluster cluster, IReadOnlyCollection<NodeId>? askers = null)
    {
        _cluster = cluster;
        cluster.Grants = this;
        foreach (var node in cluster.Nodes.Where(node => askers?.Contains(node.Id) != false))
        {
            AskLater(node);
        }
    }

    private sealed record Held(int Life, NodeId By, ReadGrant Grant, MonoTime Until);

    /// <summary>The number of times that a node could answer reads, counted after each event.</summary>
    public long Answering { get; private set; }

    /// <summary>True when the node may answer a read now.</summary>
    public bool MayAnswer(ClusterNode node) => node.IsUp && _held.TryGetValue(node.Id, out var held) && held.Life == node.Life
        && node.Mono < held.Until && node.Replica!.Term == held.Grant.Term && node.Replica.Leader == held.By
        && (held.Grant.Index <= node.Replica.CommitIndex || node.Replica.TermAt(held.Grant.Index) == held.Grant.Term);

    public void Check()
    {
        foreach (var node in _cluster.Nodes)
        {
            if (!MayAnswer(node))
            {
                continue;
            }

            Answering++;
            var chosen = _cluster.Checks.Chosen;
            if (node.Replica!.LastIndex.Value < chosen
                || (chosen > node.Replica.CommitIndex.Value && node.Replica.TermAt(new(chosen)) != _cluster.Checks.TermAt(chosen)))
            {
                throw new ClusterCheckException($"{node.Id} may answer reads with {node.Replica.LastIndex}, {chosen} is committed");
            }

            if (_cluster.Nodes.Find(other => other.IsUp && other.Replica!.IsLeader && other.Replica.Term > node.Replica.Term) is { } newer)
            {
                throw new ClusterCheckException(
                    $"{node.Id} may answer reads under {node.Replica.Term}, {newer.Id} leads {newer.Replica!.Term}");
            }
        }
    }

    private void AskLater(ClusterNode node) => _cluster.Later(AskMicros, () =>
    {
        AskLater(node);
        if (node.IsUp && node.PausedUntil <= _cluster.Now && node.Replica!.Leader is { IsSome: true } leader && leader != node.Id)
        {
            var (life, askedAt) = (node.Life, node.Mono);
            _cluster.Transmit(node.Id, leader, asked => asked.Turn(() => Answer(asked, node, life, askedAt)));
        }
    });

    private void Answer(ClusterNode leader, ClusterNode asker, int life, MonoTime askedAt)
    {
        if (leader.Replica!.GrantReads(asker.Id, leader.Mono) is not { } grant)
        {
            return;
        }

        var lasts = (long)((Int128)grant.Until.MicrosSince(leader.Mono) * (1_000_000 - DriftPpm) / 1_000_000);
        _cluster.Transmit(leader.Id, asker.Id, _ =>
        {
            var until = askedAt.AddMicros(lasts);
            if (asker.Life == life && (!_held.TryGetValue(asker.Id, out var known) || known.Life != life || known.Until < until))
            {
                _held[asker.Id] = new(life, leader.Id, grant, until);
            }
        });
    }
}
