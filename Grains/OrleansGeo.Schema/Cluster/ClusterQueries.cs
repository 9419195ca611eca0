using System.Reflection;
using OrleansGeo.Descriptions;

namespace OrleansGeo.Schema.Cluster;

/// <summary>Answers queries about the cluster as this node knows it, and executes an operator's commands on single ranges.</summary>
internal sealed class ClusterQueries(GatewayServices core, CatalogChanges changes)
{
    // Ask at most this many leaseholders for one answer. For the other ranges, trust the hints of this node.
    private const int LeasesAskedMax = 256;
    private static readonly TimeSpan s_leaseProofValidity = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_attemptMargin = TimeSpan.FromMilliseconds(50);

    private readonly Dictionary<RangeId, (NodeId Leader, long At)> _provenLeases = [];

    /// <summary>The build of this node.</summary>
    public static string Version { get; } =
        typeof(ClusterQueries).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0]
            ?? "0";

    public ClusterInfo Cluster()
    {
        var view = core.View;
        var self = core.Host.Self;
        return new(
            view.ClusterId,
            self.Name,
            self.Region,
            self.Zone,
            view.Nodes.Keys.Count(core.Host.IsLive),
            view.Nodes.Count,
            [.. view.Nodes.Values.Select(node => node.Region).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)],
            Version)
        {
            ClusterVersion = (int)view.Version,
            OlderNodes = core.Host.OlderNodes(),
        };
    }

    public Listing<NodeInfo> Nodes()
    {
        var (replicas, leads) = (new Dictionary<NodeId, int>(), new Dictionary<NodeId, int>());
        foreach (var (_, range) in core.View.RangesByStart)
        {
            foreach (var member in range.Configuration.Members())
            {
                replicas[member] = replicas.GetValueOrDefault(member) + 1;
            }

            if (LeaderOf(range) is { IsSome: true } leader)
            {
                leads[leader] = leads.GetValueOrDefault(leader) + 1;
            }
        }

        var nodes = ImmutableArray.CreateBuilder<NodeInfo>();
        foreach (var (id, node) in core.View.Nodes)
        {
            var isSelf = id == core.Host.Self.Id;
            nodes.Add(new(
                node.Name,
                id.Value,
                node.Region,
                node.Zone,
                core.Host.IsLive(id),
                core.Host.IsDraining(id),
                isSelf ? 0 : core.Host.LastHeardMicros(id) / 1000.0,
                isSelf ? 0 : core.Host.RttMicros(id) / 1000.0,
                replicas.GetValueOrDefault(id),
                leads.GetValueOrDefault(id),
                node.HttpAddress,
                StatusOf(id, replicas.GetValueOrDefault(id))));
        }

        return new(nodes.ToImmutable());
    }

    // Every node follows the system range, even a node without any other replica.
    private string StatusOf(NodeId node, int replicas) => core.View.IsLeaving(node)
        ? replicas <= 1 && !IsVoterOfSystem(node) ? "left" : "leaving"
        : core.Host.StatusOf(node).ToString().ToLowerInvariant();

    private bool IsVoterOfSystem(NodeId node) =>
        core.Router.ById(core.View, SystemKeys.RangeId) is { } system && system.Configuration.IsVoter(node);

    public Listing<LatencyInfo> Latencies()
    {
        var self = core.Host.Self;
        var latencies = ImmutableArray.CreateBuilder<LatencyInfo>();
        foreach (var (id, node) in core.View.Nodes)
        {
            if (id != self.Id && core.Host.RttMicros(id) is { } micros)
            {
                latencies.Add(new(self.Name, self.Region, node.Name, node.Region, micros / 1000.0));
            }
        }

        return new(latencies.ToImmutable());
    }

    public Listing<RangeInfo> Ranges(TableDescriptor? table)
    {
        var ranges = ImmutableArray.CreateBuilder<RangeInfo>();
        var placement = CheckPlacement();
        foreach (var range in core.Router.All(core.View))
        {
            if (table is null || table.HomeOf(range.PartitionId) is not null)
            {
                ranges.Add(Describe(Newest(range), placement));
            }
        }

        return new(ranges.ToImmutable());
    }

    public async Task<Readiness> ReadinessAsync(RequestState scope)
    {
        var reasons = ImmutableArray.CreateBuilder<string>();
        if (core.Host.IsDraining(core.Host.Self.Id))
        {
            return new(false, ["this node is draining"]);
        }

        if (core.View.ClusterId.Length == 0)
        {
            return new(false, ["this node has not applied the system range yet"]);
        }

        var asked = new List<(RangeDescriptor Range, Task<CallEnd> Call, RequestState Part)>();
        foreach (var (_, range) in core.View.RangesByStart)
        {
            if (IsProven(range))
            {
                continue;
            }

            if (asked.Count < LeasesAskedMax)
            {
                var part = scope.Fork();
                asked.Add((range, core.AskAsync(part, range.Span.Start, new RangeOperation.Get([], null)), part));
            }
            else if (LeaderOf(range) is not { IsSome: true } leader || !core.Host.IsLive(leader))
            {
                reasons.Add($"{core.View.Describe(range)} has no leaseholder known to this node");
            }
        }

        foreach (var (range, call, part) in asked)
        {
            var end = await call;
            if (end.Error is { } error)
            {
                reasons.Add(error.Facts?.ContainsKey("range") == true ? error.Detail : $"{core.View.Describe(range)}: {error.Detail}");
            }
            else
            {
                _provenLeases[range.Id] = (part.Cost.ServedBy, core.Host.Time.GetTimestamp());
            }
        }

        return new(reasons.Count == 0, reasons.ToImmutable());
    }

    public async Task<GeoResult<RangeInfo>> SplitAsync(RequestState scope, long id, ImmutableArray<Datum>? at)
    {
        var (range, unknown) = await FindAsync(scope, id);
        if (range is null)
        {
            return scope.Fail<RangeInfo>(unknown!);
        }

        Key? splitKey = null;
        if (at is { } values)
        {
            if (SplitKey(range, values, out var key) is { } invalid)
            {
                return scope.Fail<RangeInfo>(invalid);
            }

            splitKey = key;
        }

        var (newRange, error) = await changes.AllocateIdAsync(scope);
        if (error is not null)
        {
            // The only thing that may have been used up is an id. The range is unchanged, so the outcome is known.
            return scope.Fail<RangeInfo>(
                error.Kind == GeoErrorKind.OutcomeUnknown ? GatewayServices.Deadline("no id for the new range in time") : error);
        }

        return await AdministerAsync(scope, range, splitKey ?? range.Span.Start, new RangeOperation.Split(splitKey, new(newRange)));
    }

    public async Task<GeoResult<RangeInfo>> TransferAsync(RequestState scope, long id, string node)
    {
        var (range, unknown) = await FindAsync(scope, id);
        if (range is null)
        {
            return scope.Fail<RangeInfo>(unknown!);
        }

        var target = core.View.Nodes.Values.FirstOrDefault(record => string.Equals(record.Name, node, StringComparison.Ordinal));
        if (target is null)
        {
            return scope.Fail<RangeInfo>(new(GeoErrorKind.NotFound, "node-not-found", $"there is no node {node}", "node"));
        }

        if (!range.Configuration.IsVoter(target.Id) || range.Configuration.IsWitness(target.Id))
        {
            var detail = $"{node} cannot lead {core.View.Describe(range)}: it is not a voter with data";
            return scope.Fail<RangeInfo>(new(GeoErrorKind.Unprocessable, "not-a-voter", detail, "node"));
        }

        var result = await AdministerAsync(scope, range, range.Span.Start, new RangeOperation.TransferLeader(target.Id));
        core.Router.NoteLeaseholder(range.Id, target.Id);
        for (var round = 0; result.IsOk && !scope.IsOver; round++)
        {
            // The transfer takes a round trip or two. The node that answers a strong read is the leader now.
            var read = await core.AskAsync(scope, range.Span.Start, new RangeOperation.Get([], null));
            if (read.Outcome is RangeOutcome.Found && (scope.Cost.ServedBy == target.Id || round >= TransferRoundsMax))
            {
                return scope.Ok(Describe(Newest(range)));
            }

            await core.BackOffAsync(scope, round);
        }

        return result;
    }

    private const int TransferRoundsMax = 12;

    private async Task<GeoResult<RangeInfo>> AdministerAsync(RequestState scope, RangeDescriptor range, Key route, RangeOperation operation)
    {
        var end = await AskWhileChangingAsync(scope, range, route, operation);
        if (end.Outcome is not RangeOutcome.Described described)
        {
            return scope.Fail<RangeInfo>(end.Error ?? CatalogReader.Unexpected(end.Outcome));
        }

        var left = range;
        foreach (var descriptor in described.Descriptors)
        {
            core.Router.Learn(core.View, descriptor);
            left = descriptor.Id == range.Id ? descriptor : left;
        }

        return scope.Ok(Describe(left));
    }

    // The rebalancer also moves replicas and leases, often right after a split. Retry until such a move has ended.
    private async Task<CallEnd> AskWhileChangingAsync(RequestState scope, RangeDescriptor range, Key route, RangeOperation operation)
    {
        for (var round = 0; ; round++)
        {
            var before = scope.Remaining;
            var end = await core.AskAsync(scope, route, operation);
            if (end.Outcome is not RangeOutcome.Unsuitable refusal || !refusal.IsTemporary)
            {
                return end;
            }

            if (operation is RangeOperation.TransferLeader { To: var target } && !core.Host.IsLive(target))
            {
                return Conflict(
                    $"{core.View.NameOf(target)} sends no heartbeats, so it cannot lead; choose another node or try again later");
            }

            // A split that the deadline interrupts has an unknown outcome. So begin only an attempt that has time for its answer.
            var needed = (2 * (before - scope.Remaining)) + s_attemptMargin;
            await core.BackOffAsync(scope, round);
            if (scope.IsOver || scope.Remaining < needed)
            {
                return Conflict(refusal.Why);
            }

            // The operation is routed by key, so it might now reach another range.
            if (core.Router.ById(core.View, range.Id)?.Span != range.Span)
            {
                return Conflict($"range {range.Id} was split or merged meanwhile; list the ranges and try again");
            }
        }

        static CallEnd Conflict(string why) => new(null, new(GeoErrorKind.Conflict, "unsuitable", why, RetryAfterMs: 500));
    }

    private async Task<(RangeDescriptor? Range, GeoError? Error)> FindAsync(RequestState scope, long id)
    {
        if (core.Router.ById(core.View, new(id)) is { } known)
        {
            return (known, null);
        }

        if (await core.RefreshSystemAsync(scope) is { } error)
        {
            return (null, error);
        }

        return core.Router.ById(core.View, new(id)) is { } found
            ? (found, null)
            : (null, new(GeoErrorKind.NotFound, "range-not-found", $"there is no range {id}", "range"));
    }

    private GeoError? SplitKey(RangeDescriptor range, ImmutableArray<Datum> at, out Key key)
    {
        key = default;
        if (core.View.TableOf(range.PartitionId) is not { } table)
        {
            return new(GeoErrorKind.Unprocessable, "system-range", $"range {range.Id} belongs to no table and cannot be split", "range");
        }

        if (at.IsDefaultOrEmpty)
        {
            return new(GeoErrorKind.Invalid, "wrong-key-length", "a split key must have at least the first key column", "at");
        }

        if (RowMapper.TryPrefix(table.Info, at, "at", out key) is { } invalid)
        {
            return invalid;
        }

        if (RowLayout.Of(table.Info).Regions is { } regions)
        {
            key = regions.In(regions.Partitions.First(partition => partition.Id == range.PartitionId), key);
        }

        return !range.Span.Contains(key) || key == range.Span.Start
                ? new(GeoErrorKind.Unprocessable, "split-key-outside", $"the key is not inside range {range.Id}, or is its first key", "at")
                : null;
    }

    private RangeInfo Describe(RangeDescriptor range, PlacementCheck? placement = null)
    {
        var local = core.Host.LocalReplica(range.Id);
        var shortfall = core.Availability.Shortfall(range);
        var leader = LeaderOf(range);
        return new(
            range.Id.Value,
            core.View.OwnerNameOf(range),
            Readable(range.Span.Start),
            Readable(range.Span.End),
            range.Generation,
            leader.IsSome ? core.View.NameOf(leader) : null,
            local?.Term.Value,
            [.. range.Configuration.Members().Select(member => Replica(range, member))],
            range.PartitionId == 0 ? "system" : core.Availability.GoalOf(range).ToString().ToLowerInvariant(),
            shortfall is null,
            shortfall,
            local?.SizeBytes,
            local?.Resolved,
            local is null || local.Resolved == HlcTimestamp.Zero ? null
                : Math.Max(0, core.Host.Clock.WallMillis - local.Resolved.WallMillis),
            (placement ?? CheckPlacement()).Difference(range))
        {
            HomeRegion = core.View.HomeOf(range),
            Owner = core.View.OwnerOf(range),
        };
    }

    private PlacementCheck CheckPlacement() => new(core.View, PlacementNodes.Of(core.View, core.Host.StatusOf));

    private ReplicaInfo Replica(RangeDescriptor range, NodeId member)
    {
        core.View.Nodes.TryGetValue(member, out var node);
        var role = range.Configuration.IsWitness(member) ? "witness" : range.Configuration.IsVoter(member) ? "voter" : "non-voter";
        return new(node?.Name ?? member.ToString(), node?.Region ?? "?", node?.Zone ?? "?", role, core.Host.IsFit(range.Id, member));
    }

    // The local replica may have a newer descriptor than the router.
    private RangeDescriptor Newest(RangeDescriptor range) =>
        core.Host.LocalReplica(range.Id) is { } local && local.Descriptor.Generation > range.Generation ? local.Descriptor : range;

    /// <summary>Returns the leader of a range as far as this node knows; none when it knows no leader.</summary>
    internal NodeId LeaderOf(RangeDescriptor range) => core.LeaseholderHint(range.Id);

    private bool IsProven(RangeDescriptor range) =>
        core.Host.LocalReplica(range.Id) is { HasLease: true }
        || (_provenLeases.TryGetValue(range.Id, out var proven) && core.Host.IsLive(proven.Leader)
            && core.Host.Time.GetElapsedTime(proven.At) < s_leaseProofValidity);

    private static string Readable(Key key)
    {
        if (key.Length == 0 || key.Span[0] != TableKeys.UserSpace)
        {
            return key.ToString();
        }

        return !TableKeys.TryDecodeRow(key.Span, out var table, out var index, out var columns) ? key.ToString()
            : columns.Length == 0 ? $"table {table} index {index}"
            : (index == TableKeys.PrimaryIndex ? string.Empty : $"index {index} ")
                + string.Join(',', columns.Select(column => column.ToString()));
    }
}
