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

    // A timestamp up to which the gateway's views have all changes.
    private HlcTimestamp _viewResolved;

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

        if (visits.TryRead((this, range, view), Read, out var state))
        {
            return _states[range] = state;
        }

        return _states.TryGetValue(range, out var recent) ? recent : _states[range] = visits.StopAndRead((this, range, view), Read);
    }

    private static LocalReplicaStatus? Read((RecentReplicas Self, RangeId Range, SystemView View) of) => of.Self.Read(of.Range, of.View);

    private LocalReplicaStatus? Read(RangeId range, SystemView view)
    {
        var state = node.LocalReplica(range);
        if (state is null || range != SystemKeys.RangeId || PlantedBug.Is(BugIgnoresView))
        {
            return state;
        }

        if (!ReferenceEquals(node.System, view))
        {
            return state with { Applied = view.Applied, Resolved = _viewResolved };
        }

        _viewResolved = state.Resolved;
        return state;
    }
}
