using OrleansGeo.Requests;

namespace OrleansGeo.Reports;

/// <summary>The kinds of sessions.</summary>
internal enum SessionKind : byte
{
    /// <summary>A connection of the SQL port.</summary>
    Connection = 1,

    /// <summary>An open transaction without such a connection.</summary>
    Transaction = 2,

    /// <summary>A running request of REST or the SDK.</summary>
    Request = 3,
}

/// <summary>The states of a session.</summary>
internal enum SessionStatus : byte
{
    Active = 1,
    Idle = 2,
    IdleInTransaction = 3,
    IdleInFailedTransaction = 4,
}

/// <summary>A session as its node knows it. It has no values of rows. Times are Unix milliseconds of that node's clock.</summary>
/// <param name="Origin">The <see cref="WorkOrigin.Session"/> of its requests.</param>
/// <param name="Pid">Its process id, which no other session of the cluster has.</param>
/// <param name="Kind">Its kind.</param>
/// <param name="Database">The stored name of its database.</param>
/// <param name="Status">Its state.</param>
/// <param name="Began">When it began.</param>
[Encoded]
internal sealed record SessionReport(WorkOrigin Origin, int Pid, SessionKind Kind, string Database, SessionStatus Status, long Began)
{
    /// <summary>The user that a connection has named.</summary>
    public string? User { get; init; }

    public string Application { get; init; } = "";

    /// <summary>See <see cref="RequestSource.Key"/>.</summary>
    public string? Key { get; init; }

    public string? Address { get; init; }

    public int? Port { get; init; }

    public long? TransactionBegan { get; init; }

    /// <summary>The name of the node that has its open transaction; null for none.</summary>
    public string? TransactionNode { get; init; }

    /// <summary>Its running or last statements without literals, or the name of its request.</summary>
    public string Query { get; init; } = "";

    public long? QueryBegan { get; init; }

    public long StatusChanged { get; init; }

    /// <summary>The time since <see cref="StatusChanged"/>.</summary>
    public long StatusMs { get; init; }

    /// <summary>The state as PostgreSQL names it.</summary>
    public string StatusText => Status switch
    {
        SessionStatus.Active => "active",
        SessionStatus.Idle => "idle",
        SessionStatus.IdleInTransaction => "idle in transaction",
        _ => "idle in transaction (aborted)",
    };
}

/// <summary>The kinds of things that are locked.</summary>
internal enum LockKind : byte
{
    Row = 1,
    Table = 2,
    Advisory = 3,
}

/// <summary>A thing that is locked.</summary>
/// <param name="Kind">Its kind.</param>
/// <param name="Database">The stored name of its database.</param>
/// <param name="Table">The stored name of its table; empty for an advisory lock.</param>
/// <param name="TableIdentity">The id of that table that outlasts rewrites.</param>
/// <param name="Number">A hash of the key of a row, or the number of an advisory lock; else zero.</param>
[Encoded]
internal sealed record LockTarget(LockKind Kind, string Database, string Table, long TableIdentity, long Number)
{
    /// <summary>True if the number of an advisory lock has two integers, with the first in the high half.</summary>
    public bool IsPair { get; init; }
}

/// <summary>A transaction or session that keeps another from getting a lock.</summary>
/// <param name="Id">Its name, which only its own node can connect to a session.</param>
/// <param name="Mode">The mode of its lock.</param>
[Encoded]
internal readonly record struct LockBlocker(string Id, string Mode);

/// <summary>The wait for a lock.</summary>
/// <param name="Began">Its start, in Unix milliseconds.</param>
/// <param name="Ms">Its duration so far.</param>
/// <param name="Blockers">The holders that the waiter knows.</param>
[Encoded]
internal sealed record LockWait(long Began, long Ms, ImmutableArray<LockBlocker> Blockers);

/// <summary>A lock that a session has or waits for.</summary>
/// <param name="Session">The <see cref="WorkOrigin.Session"/> of the work; none if it is not known.</param>
/// <param name="Target">The locked thing.</param>
/// <param name="Mode">The mode, as PostgreSQL names it.</param>
/// <param name="Wait">Null if it is granted.</param>
[Encoded]
internal sealed record LockReport(WorkOrigin Session, LockTarget Target, string Mode, LockWait? Wait)
{
    /// <summary>
    /// For the use of a table, the version of its schema. For a wait, all uses of lower versions are in its way. Else null.
    /// </summary>
    public int? SchemaVersion { get; init; }
}

/// <summary>Connects a <see cref="LockBlocker.Id"/> to its session.</summary>
[Encoded]
internal readonly record struct HolderReport(string Id, WorkOrigin Session);

/// <summary>The sessions of one node, and the locks of the work that it does for any session.</summary>
[Encoded]
internal sealed record NodeSessions(
    ImmutableArray<SessionReport> Sessions, ImmutableArray<LockReport> Locks, ImmutableArray<HolderReport> Holders);

/// <summary>A session with its node.</summary>
/// <param name="Report">The session.</param>
/// <param name="Node">The name of its node.</param>
/// <param name="Region">The region of its node.</param>
/// <param name="Awaited">The lock for which it has waited longest; null if it waits for none.</param>
/// <param name="BlockedBy">The process ids of the sessions that have the locks for which it waits.</param>
[Encoded]
internal sealed record ClusterSession(SessionReport Report, string Node, string Region, LockReport? Awaited, ImmutableArray<int> BlockedBy);

/// <summary>A lock with the process id of its session. That is null for background work, and if its node gave no answer.</summary>
[Encoded]
internal sealed record ClusterLock(int? Pid, LockReport Lock);

/// <summary>The sessions and locks of all nodes that have answered, by their process ids.</summary>
[Encoded]
internal sealed record ClusterSessions(
    ImmutableArray<ClusterSession> Sessions, ImmutableArray<ClusterLock> Locks, ImmutableArray<MissingNode> Missing);

/// <summary>The worst present delays on one node.</summary>
/// <param name="LongestWait">The longest time for which a request has been waiting for a lock.</param>
/// <param name="LongestIdle">The longest time for which an open transaction has been waiting for its client.</param>
[Encoded]
internal sealed record SessionFigures(TimeSpan LongestWait, TimeSpan LongestIdle);
