using OrleansGeo.Ranges;

namespace OrleansGeo.Hosting;

/// <summary>
/// Tells a gateway the states of the node's replicas. Each stale or global read needs some, and must not stop a busy node for them. So the
/// state may then be a few milliseconds old, as it may be after any pause. Used on the gateway's scheduler.
/// </summary>
internal sealed class RecentReplicas(Node node, NodeVisits visits)
{
    /// <summary>Test builds only: the state of the system range may be newer than the view of the gateway.</summary>
    public const string BugIgnoresView = "threads.replica-ahead-of-view";

    private const long AgeMicrosMax = 5_000;

    private readonly Dictionary<RangeId, LocalReplicaStatus?> _states = [];
    private MonoTime _expires = MonoTime.Never;

    /// <summary>Returns the state of a replica; null without one.</summary>
    /// <param name="range">The range.</param>
    /// <param name="view">The view of the running piece. Callers conclude from the system range's state that it is complete.</param>
    public LocalReplicaStatus? Of(RangeId range, SystemView view)
    {
        if (node.Clock.Mono() is var now && now >= _expires)
        {
            _states.Clear();
            _expires = now.AddMicros(AgeMicrosMax);
        }

        if (!visits.TryRead((node, range, view), Read, out var read))
        {
            if (_states.TryGetValue(range, out var recent))
            {
                return recent;
            }

            read = visits.Read((node, range, view), Read);
        }

        return read.IsAhead ? _states.GetValueOrDefault(range) : _states[range] = read.State;
    }

    private static (LocalReplicaStatus? State, bool IsAhead) Read((Node Node, RangeId Range, SystemView View) of) => (
        of.Node.LocalReplica(of.Range),
        of.Range == SystemKeys.RangeId && !ReferenceEquals(of.Node.System, of.View) && !PlantedBug.Is(BugIgnoresView));
}
