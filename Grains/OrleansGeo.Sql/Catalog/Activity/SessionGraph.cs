using OrleansGeo.Reports;
using OrleansGeo.Requests;
using OrleansGeo.Schema.Cluster;

namespace OrleansGeo.Sql.Catalog;

/// <summary>
/// Joins the reports of nodes. A session, its waiting work and the holder of the lock may be on three nodes, so only all reports together
/// show who waits for whom. Pure.
/// </summary>
internal sealed class SessionGraph
{
    private readonly (NodeRecord Node, SessionReport Report)[] _sessions;
    private readonly LockReport[] _locks;
    private readonly Dictionary<WorkOrigin, int> _pids;
    private readonly ILookup<string, WorkOrigin> _holders;
    private readonly ILookup<LockTarget, LockReport> _uses;

    /// <summary>Takes the parts of the answers that belong to some databases.</summary>
    public SessionGraph(NodeAnswer<NodeSessions>[] answers, Func<string, bool> showsDatabase)
    {
        _sessions =
        [
            .. answers.SelectMany(static answer => answer.Value?.Sessions ?? [], static (answer, report) => (answer.Node, report))
                .Where(one => showsDatabase(one.report.Database)).OrderBy(static one => one.report.Pid),
        ];
        _locks = [.. answers.SelectMany(static answer => answer.Value?.Locks ?? []).Where(one => showsDatabase(one.Target.Database))];
        _pids = _sessions.ToDictionary(static one => one.Report.Origin, static one => one.Report.Pid);
        _holders = answers.SelectMany(static answer => answer.Value?.Holders ?? [])
            .ToLookup(static one => one.Id, static one => one.Session);
        _uses = _locks.Where(static one => one is { Wait: null, SchemaVersion: not null }).ToLookup(static one => one.Target);
    }

    public ClusterSessions ToSessions(ImmutableArray<MissingNode> missing)
    {
        var waits = _locks.Where(static one => one.Wait is not null).ToLookup(static one => one.Session);
        var sessions = _sessions.Select(one => new ClusterSession(
            one.Report, one.Node.Name, one.Node.Region, waits[one.Report.Origin].MaxBy(static wait => wait.Wait!.Ms),
            [.. waits[one.Report.Origin].SelectMany(BlockersOf).Select(held => PidOf(held.Session)).OfType<int>().Distinct().Order()]));

        // A holder of an advisory lock reports it itself, and a blocker may be a waiter.
        var locks = _locks.Concat(_locks.Where(static one => one is { Wait: not null, Target.Kind: not LockKind.Advisory })
                .SelectMany(BlockersOf))
            .Select(one => new ClusterLock(PidOf(one.Session), one))
            .DistinctBy(static one => (one.Lock.Session, one.Lock.Target, one.Lock.Mode, one.Lock.Wait is null))
            .OrderBy(static one => (one.Pid, one.Lock.Target.TableIdentity, one.Lock.Target.Kind, one.Lock.Target.Number))
            .ThenBy(static one => one.Lock.Mode, StringComparer.Ordinal);
        return new([.. sessions], [.. locks], missing);
    }

    // Returns the locks that are in the way. A waiter may have got its lock since it last asked.
    private IEnumerable<LockReport> BlockersOf(LockReport wait) =>
        wait.Wait!.Blockers.Select(one => new LockReport(_holders[one.Id].FirstOrDefault(), wait.Target, one.Mode, null))
            .Concat(_uses[wait.Target].Where(use => use.SchemaVersion < wait.SchemaVersion))
            .Where(held => held.Session != wait.Session);

    // The id of a connection is known also if its node is silent.
    private int? PidOf(WorkOrigin session) => session.IsConnection ? session.Pid : _pids.TryGetValue(session, out var pid) ? pid : null;
}
