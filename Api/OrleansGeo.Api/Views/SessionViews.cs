using OrleansGeo.Reports;

namespace OrleansGeo.Api.Views;

/// <summary>
/// A lock that a session has or waits for. <c>kind</c> is <c>row</c>, <c>table</c> or <c>advisory</c>, and <c>mode</c> is named as in
/// PostgreSQL. <c>table</c> is null for an advisory lock. <c>waitedMs</c> is null if the lock is granted. <c>pid</c> is null for background
/// work, and if the node of the session is missing.
/// </summary>
internal sealed record LockView(int? Pid, string Kind, string Database, string? Table, string Mode, long? WaitedMs)
{
    /// <summary>The arguments that name an advisory lock, such as <c>7</c> or <c>1, 2</c>.</summary>
    public string? Number { get; init; }

    /// <summary>Creates the view.</summary>
    public static LockView Of(int? pid, LockReport one)
    {
        var (target, isAdvisory) = (one.Target, one.Target.Kind == LockKind.Advisory);
        var kind = target.Kind.ToString().ToLowerInvariant();
        return new(pid, kind, target.Database, isAdvisory ? null : target.Table, one.Mode, one.Wait?.Ms)
        {
            Number = isAdvisory ? NumberOf(target) : null,
        };
    }

    private static string NumberOf(LockTarget target) => target.IsPair
        ? FormattableString.Invariant($"{(int)(target.Number >> 32)}, {(int)target.Number}")
        : FormattableString.Invariant($"{target.Number}");
}

/// <summary>
/// A session. <c>kind</c> is <c>connection</c>, <c>transaction</c> or <c>request</c>. <c>state</c> is named as in PostgreSQL, and has
/// lasted <c>stateMs</c>. <c>query</c> has its running or last statements without literals, or the name of its request.
/// </summary>
internal sealed record SessionView(
    int Pid, string Kind, string Node, string Region, string Database, string State, long StateMs, string Query, DateTime Began)
{
    /// <summary>The name of the key or token; without one, the user that a connection has named.</summary>
    public string? User { get; init; }

    /// <summary>The setting application_name of a connection.</summary>
    public required string Application { get; init; }

    /// <summary>The name of its API key, token or certificate.</summary>
    public string? Key { get; init; }

    /// <summary>The address of its client.</summary>
    public string? Address { get; init; }

    /// <summary>The start of its transaction.</summary>
    public DateTime? TransactionBegan { get; init; }

    /// <summary>The node that has its open transaction.</summary>
    public string? TransactionNode { get; init; }

    /// <summary>The lock for which it waits.</summary>
    public LockView? WaitsFor { get; init; }

    /// <summary>The sessions that have this lock.</summary>
    public required ImmutableArray<int> BlockedBy { get; init; }

    /// <summary>Creates the view.</summary>
    public static SessionView Of(ClusterSession session)
    {
        var one = session.Report;
        return new(
            one.Pid, one.Kind.ToString().ToLowerInvariant(), session.Node, session.Region, one.Database, one.StatusText, one.StatusMs,
            one.Query, TimeOf(one.Began))
        {
            User = one.User,
            Application = one.Application,
            Key = one.Key,
            Address = one.Address,
            TransactionBegan = one.TransactionBegan is { } began ? TimeOf(began) : null,
            TransactionNode = one.TransactionNode,
            WaitsFor = session.Awaited is { } awaited ? LockView.Of(one.Pid, awaited) : null,
            BlockedBy = session.BlockedBy,
        };
    }

    private static DateTime TimeOf(long unixMs) => DateTimeOffset.FromUnixTimeMilliseconds(unixMs).UtcDateTime;
}

/// <summary>The sessions of all nodes that have answered, their tables and advisory locks, and the rows for which one waits.</summary>
internal sealed record SessionsView(
    ImmutableArray<SessionView> Sessions, ImmutableArray<LockView> Locks, ImmutableArray<MissingNodeView> Missing)
{
    /// <summary>Creates the view.</summary>
    public static SessionsView Of(ClusterSessions all) => new(
        [.. all.Sessions.Select(SessionView.Of)], [.. all.Locks.Select(static one => LockView.Of(one.Pid, one.Lock))],
        [.. all.Missing.Select(MissingNodeView.Of)]);
}

/// <summary>A session that was told to stop, with the <c>state</c> that it had before.</summary>
internal sealed record SignalledSessionView(int Pid, string Database, string State);
