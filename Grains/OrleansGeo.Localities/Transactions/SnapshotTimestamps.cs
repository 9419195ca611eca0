using System.Collections.Frozen;

namespace OrleansGeo.Localities;

/// <summary>A timestamp at or above every commit that was acknowledged before it was asked for, in some partitions.</summary>
internal readonly record struct SnapshotTimestamp(HlcTimestamp At, IReadOnlySet<long> Partitions);

/// <summary>
/// Finds a timestamp at which a transaction can read any table of a database, and ignore all newer versions. It asks each node with leases
/// of the database for its clock, in one call.
/// <para>
/// A transaction commits at the timestamp of one of its intents, and the clock of a leaseholder is above the intents of its range. So the
/// highest of these clocks is above all acknowledged commits, and no call waits for an intent. That needs every range of the database: a
/// range with an unresolved intent does not know how far another one has moved the commit.
/// </para>
/// </summary>
internal sealed class SnapshotTimestamps(GatewayServices core)
{
    /// <summary>Test builds only: the timestamp of a snapshot is the clock of this node.</summary>
    public const string BugTrustsClock = "snapshots.trusts-own-clock";

    /// <summary>Test builds only: a range is left out if the node that was asked has lost its lease.</summary>
    public const string BugSkipsMovedLease = "snapshots.skips-moved-lease";

    /// <summary>With more ranges, asking them is not cheap even in this region.</summary>
    public const int CheapRangesMax = 1_000;

    // A new leaseholder serves sooner than that.
    private static readonly TimeSpan s_waitMax = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_cheapWaitMax = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<string, FrozenSet<long>> _partitions = new(StringComparer.Ordinal);
    private object? _tables;

    /// <summary>Returns null if a range does not answer in time, or if the timestamp must be cheap and is not.</summary>
    /// <param name="scope">The request.</param>
    /// <param name="database">The database.</param>
    /// <param name="mustBeCheap">Ask only if the ranges are few, and all their leases are in this region.</param>
    public async Task<SnapshotTimestamp?> TryFindAsync(RequestState scope, string database, bool mustBeCheap)
    {
        var partitions = PartitionsOf(database);
        if (TryDivide(partitions, mustBeCheap) is not { } byNode)
        {
            return null;
        }

        var part = scope.Fork(mustBeCheap ? s_cheapWaitMax : s_waitMax);
        part.ForgetTables();
        var answers = PlantedBug.Is(BugTrustsClock) ? []
            : await part.InParallelAsync([.. byNode], (fork, one) => AskAsync(fork, one.Key, one.Value, mustBeCheap));
        scope.Join([part]);
        return Array.TrueForAll(answers, answer => answer is { } at && core.Host.TryObserve(at))
            ? new(HlcTimestamp.Later(core.Host.Clock, scope.Session), partitions)
            : null;
    }

    private FrozenSet<long> PartitionsOf(string database)
    {
        if (!ReferenceEquals(_tables, core.View.Tables))
        {
            _tables = core.View.Tables;
            _partitions.Clear();
        }

        if (!_partitions.TryGetValue(database, out var partitions))
        {
            partitions = _partitions[database] = core.View.Tables.Where(table => table.Key.Database == database)
                .SelectMany(static table => table.Value.Info.Partitions).Where(static one => one.Region.Length > 0)
                .Select(static one => one.Id).ToFrozenSet();
        }

        return partitions;
    }

    private SortedDictionary<NodeId, List<RangePart>>? TryDivide(FrozenSet<long> partitions, bool mustBeCheap)
    {
        if (mustBeCheap && (partitions.Count > CheapRangesMax || core.View.Version < ClusterVersion.Third))
        {
            return null;
        }

        var (byNode, count) = (new SortedDictionary<NodeId, List<RangePart>>(), 0);
        foreach (var span in partitions.Order().Select(TableKeys.Span))
        {
            if (!core.Router.TryCover(core.View, span, out var ranges) || (mustBeCheap && (count += ranges.Count) > CheapRangesMax))
            {
                return null;
            }

            foreach (var range in ranges)
            {
                var node = LeaseholderOf(range);
                if (!node.IsSome || (mustBeCheap && !IsHere(node)) || core.Availability.LossOf(range.Configuration) != RangeLoss.None)
                {
                    return null;
                }

                byNode.TryAdd(node, []);
                byNode[node].Add(new(range.Id, range.Span.Intersect(span), range.Generation, SchemaVersion: 0));
            }
        }

        return byNode;
    }

    private NodeId LeaseholderOf(RangeDescriptor range) =>
        core.LeaseholderHint(range.Id) is { IsSome: true } known && core.Host.IsLive(known) ? known : LeaseholderGuess.Of(core, range);

    private bool IsHere(NodeId node) => core.RegionOf(node) == core.Host.Self.Region;

    private async Task<HlcTimestamp?> AskAsync(RequestState scope, NodeId node, List<RangePart> parts, bool mustBeCheap)
    {
        if (await TryConfirmAsync(scope, node, parts) is not { } found)
        {
            return await AskEachAsync(scope, parts, HlcTimestamp.Zero);
        }

        if (found.Unanswered.IsEmpty || PlantedBug.Is(BugSkipsMovedLease))
        {
            return found.Latest;
        }

        var moved = found.Unanswered.Where(static part => part.Hint.IsSome).ToList();
        moved.ForEach(part => core.Router.NoteLeaseholder(parts[part.Position].Range, part.Hint));
        return mustBeCheap && !moved.TrueForAll(part => IsHere(part.Hint))
            ? null
            : await AskEachAsync(scope, found.Unanswered.Select(part => parts[part.Position]), found.Latest);
    }

    private async Task<RangeOutcome.TimestampsFound?> TryConfirmAsync(RequestState scope, NodeId node, List<RangePart> parts)
    {
        if (core.View.Version < ClusterVersion.Third || scope.IsOver)
        {
            return null;
        }

        var ask = new RangeOperation.ConfirmLeases([.. parts]);
        using var timer = scope.TimeCall(ask, parts[0].Range, node);
        var result = await core.Host.CallAsync(node, parts[0].Range, ask, scope.Remaining / 2, scope.Cancellation);
        scope.AddHops(result.Path);
        return result.Outcome as RangeOutcome.TimestampsFound;
    }

    // These calls follow splits and elections, but they also wait for the intents of their ranges.
    private async Task<HlcTimestamp?> AskEachAsync(RequestState scope, IEnumerable<RangePart> parts, HlcTimestamp latest)
    {
        var ends = new List<CallEnd>();
        var error = await SpansByRange.AskAsync(
            core, scope, parts.Select(static part => part.Span), static span => new RangeOperation.LatestTimestamp(span), ends.Add);
        return error is null && ends.TrueForAll(static end => end.Outcome is RangeOutcome.Found)
            ? ends.Select(static end => ((RangeOutcome.Found)end.Outcome!).ReadAt).Append(latest).Max()
            : null;
    }
}
