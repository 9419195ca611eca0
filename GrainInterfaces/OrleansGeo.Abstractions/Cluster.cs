using OrleansGeo.Descriptions;

namespace OrleansGeo;

/// <summary>The cluster as a node sees it.</summary>
[Encoded]
public sealed record ClusterInfo(
    string ClusterId, string Node, string Region, string Zone, int LiveNodes, int Nodes, ImmutableArray<string> Regions, string Version)
{
    /// <summary>The formats that all nodes read. It rises some seconds after the last node was upgraded.</summary>
    [Since(2)]
    internal int ClusterVersion { get => Math.Max(field, SinceAttribute.First); init; }

    /// <summary>The nodes that keep the cluster version below that of the called node's build: they are older, or down.</summary>
    [Since(2)]
    internal ImmutableArray<string> OlderNodes { get => field.IsDefault ? [] : field; init; }
}

/// <summary>A lifecycle change of a node that an operator can request.</summary>
public enum NodeLifecycleAction : byte
{
    /// <summary>
    /// Prepare the node for a temporary stop: it hands over its leases and gets no new replicas. It keeps its replicas. Draining ends when
    /// the node restarts.
    /// </summary>
    Drain = 1,

    /// <summary>Decommission the node: move all its replicas to other nodes, so that it can be stopped permanently.</summary>
    Leave = 2,
}

/// <summary>A node as seen from the called one.</summary>
/// <param name="Name">The stable name of the node.</param>
/// <param name="Id">The id of the node.</param>
/// <param name="Region">The region of the node.</param>
/// <param name="Zone">The zone of the node.</param>
/// <param name="Live">True while the node answers heartbeats.</param>
/// <param name="Draining">True once the node drains: it hands over its leases and gets no new ones.</param>
/// <param name="LastHeardMs">Milliseconds since its last message; null if there was none.</param>
/// <param name="RttMs">The measured round-trip time from the called node in milliseconds; null if it was never measured.</param>
/// <param name="Replicas">The number of its replicas, according to the range directory.</param>
/// <param name="Leaseholders">The number of ranges that it leads, as far as the called node knows.</param>
/// <param name="HttpAddress">The address of its REST interface, if known.</param>
/// <param name="Standing">
/// The status of the node. <c>live</c>; <c>draining</c>; <c>silent</c>: the node does not answer but may return soon; <c>dead</c>: its
/// replicas are rebuilt elsewhere; <c>leaving</c>: its replicas move to other nodes; <c>left</c>: it can be stopped permanently.
/// </param>
[Encoded]
public sealed record NodeInfo(
    string Name, int Id, string Region, string Zone, bool Live, bool Draining, double? LastHeardMs, double? RttMs, int Replicas,
    int Leaseholders, string? HttpAddress, string Standing);

/// <summary>A replica of a range. It is live if its node answers and has disk space, and it has neither failed nor fallen behind.</summary>
[Encoded]
public sealed record ReplicaInfo(string Node, string Region, string Zone, string Role, bool Live);

/// <summary>A range as the called node knows it.</summary>
/// <param name="Id">The id of the range.</param>
/// <param name="Table">Database and table as <c>db.table</c>, <c>dropped table name@id of db</c>, or <c>system</c>.</param>
/// <param name="Start">The first key, in readable form.</param>
/// <param name="End">The key after the last one, in readable form.</param>
/// <param name="Generation">A number that every split and reconfiguration increases.</param>
/// <param name="Leaseholder">The leaseholder, if known.</param>
/// <param name="Term">The consensus term of the local replica; null without a local replica.</param>
/// <param name="Replicas">The replicas of the range.</param>
/// <param name="Goal">The survival goal: zone, region or system.</param>
/// <param name="GoalMet">Whether the live replicas meet the goal now.</param>
/// <param name="Shortfall">Why the goal is not met; null if it is met.</param>
/// <param name="SizeBytes">The approximate size of the local replica; null without a local replica.</param>
/// <param name="ClosedTimestamp">The timestamp up to which the local replica can serve reads; null without a local replica.</param>
/// <param name="ClosedLagMs">How many milliseconds the closed timestamp is behind the present.</param>
/// <param name="Misplaced">Which replicas are not where the database and table require them, and why; null if all are.</param>
[Encoded]
public sealed record RangeInfo(
    long Id, string Table, string Start, string End, long Generation, string? Leaseholder, long? Term,
    ImmutableArray<ReplicaInfo> Replicas, string Goal, bool GoalMet, string? Shortfall, long? SizeBytes,
    HlcTimestamp? ClosedTimestamp, double? ClosedLagMs, string? Misplaced)
{
    /// <summary>The home region of the range's rows. Null for system data.</summary>
    [Since(2)]
    public string? HomeRegion { get; init; }

    /// <summary>The facts of <see cref="Table"/>.</summary>
    [Since(2)]
    internal RangeOwner Owner { get => field ?? new(RangeOwnerKind.Table, null, Table); init; }
}

/// <summary>The measured round-trip time between the called node and another.</summary>
[Encoded]
public sealed record LatencyInfo(string From, string FromRegion, string To, string ToRegion, double RttMs);

/// <summary>A list of items, as the result of a request.</summary>
[Encoded]
public sealed record Listing<T>(ImmutableArray<T> Items);

/// <summary>Whether a node or the cluster is ready, and the reasons if it is not.</summary>
[Encoded]
public sealed record Readiness(bool Ready, ImmutableArray<string> Reasons);
