using OrleansGeo.Requests;

namespace OrleansGeo.Sql.Sessions;

/// <summary>
/// Gives the sessions of this node their process ids. A request or a transaction gets one only when it is first listed. So the 65,535
/// numbers of a node return slowly, and an id that an operator has seen hardly ever means another session.
/// </summary>
internal sealed class ProcessIds(GatewayServices core)
{
    private readonly HashSet<int> _taken = [];
    private readonly Dictionary<WorkOrigin, int> _listed = [];

    // A node that has restarted should not begin with the same numbers.
    private ushort? _last;

    /// <summary>Takes the wanted id if it is free, or else the next one. Returns zero if all are taken.</summary>
    public int Take(int wanted = 0)
    {
        var node = core.Host.Self.Id.Value;
        if (WorkOrigin.NodeOf(wanted) == node && _taken.Add(wanted))
        {
            return wanted;
        }

        while (_taken.Count < ushort.MaxValue)
        {
            _last = (ushort)((_last ?? core.Host.WallTime.WallMillis) + 1);
            if (_last != 0 && WorkOrigin.PidOf(node, _last.Value) is var pid && _taken.Add(pid))
            {
                return pid;
            }
        }

        return 0;
    }

    public void Release(int pid) => _taken.Remove(pid);

    /// <summary>Returns the id of a session that is not a connection.</summary>
    public int Of(WorkOrigin session) => _listed.TryGetValue(session, out var pid) ? pid : _listed[session] = Take();

    /// <summary>Releases the ids of all such sessions but some.</summary>
    public void KeepOnly(IReadOnlySet<WorkOrigin> sessions)
    {
        foreach (var (session, pid) in _listed.Where(one => !sessions.Contains(one.Key)).ToArray())
        {
            _listed.Remove(session);
            Release(pid);
        }
    }
}
