using OrleansGeo.Consensus;
using OrleansGeo.Placement;
using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.QuorumRecovery;

/// <summary>
/// Recovers ranges that lost their quorum permanently, when an operation asks for it. The leader of the system range runs it, for a limited
/// number of ranges at a time. It asks every reachable node what it has of them, and writes the resulting records (<see
/// cref="QuorumRecoveryRules"/>) to the range directory. The nodes do the rest when they apply these records (<c>Node.QuorumRecovery</c>).
/// The new ranges get their replicas like any other range.
/// </summary>
internal sealed class QuorumRecoveryJob(GatewayServices core, CatalogReader catalog, CatalogCommit commit) : IPeriodicTask
{
    /// <summary>Test builds only: a range is recovered although its left neighbour may still merge it.</summary>
    public const string BugRecoversOffered = "merges.recovers-offered";

    private const int RangesMax = 100;
    private static readonly TimeSpan s_stepTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_nodeTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_retryDelay = TimeSpan.FromSeconds(10);
    private readonly Dictionary<RangeId, long> _askedAt = [];

    public Task StartStep()
    {
        foreach (var operation in core.View.Operations.Values)
        {
            if (operation.State == OperationState.Running
                && operation.Change is DatabaseChange.DropRegion { Force: true } or DatabaseChange.StartAnew
                && RangesToRecover(operation) is { Length: > 0 } lost)
            {
                return RecoverAsync(operation, lost);
            }
        }

        return Task.CompletedTask;
    }

    private ImmutableArray<RangeDescriptor> RangesToRecover(OperationRecord operation)
    {
        var lost = new UnrecoverableRanges(core, operation.Database);
        var mayBeEmpty = MayBeEmpty(operation);
        var ranges = lost.All().Where(range => !lost.AwaitedFor(range).IsSome && (mayBeEmpty || !AskedRecently(range.Id))).ToList();
        var unbegun = core.View.QuorumRecoveries.Values
            .Where(recovery => recovery.Operation == operation.Id && !AskedRecently(recovery.New))
            .Select(UnbegunRange).OfType<RangeDescriptor>();
        return [.. ranges.Concat(unbegun).DistinctBy(static range => range.Id).Take(RangesMax)];
    }

    // The new range of a recovery, while its live source is its only voter. It may not have begun.
    private RangeDescriptor? UnbegunRange(QuorumRecoveryRecord recovery) =>
        core.View.RangesByStart.GetValueOrDefault(recovery.Span.Start) is { Configuration.Voters: [var voter] } range
        && range.Id == recovery.New && voter == recovery.Source && core.Host.StatusOf(voter) is NodeStatus.Live or NodeStatus.Draining
            ? range
            : null;

    private static bool MayBeEmpty(OperationRecord operation) => operation.Change is DatabaseChange.StartAnew { Empty: true };

    private bool AskedRecently(RangeId range) =>
        _askedAt.TryGetValue(range, out var at) && core.Host.Time.GetElapsedTime(at) < s_retryDelay;

    private async Task RecoverAsync(OperationRecord operation, ImmutableArray<RangeDescriptor> lost)
    {
        var scope = core.Host.NewRequest(s_stepTimeout);
        var unbegun = core.View.QuorumRecoveries.Values.Where(recovery => UnbegunRange(recovery) is not null)
            .ToDictionary(static recovery => recovery.New);
        if (await AskAllAsync(lost) is { } survivors)
        {
            await WriteAsync(scope, operation, lost, unbegun, survivors);
        }
    }

    // Returns null when a live node does not answer: it may have more data than the others.
    private async Task<List<(NodeId Node, SurvivingReplica Replica)>?> AskAllAsync(ImmutableArray<RangeDescriptor> lost)
    {
        var request = new RangeOperation.FindSurvivors([.. lost.Select(static range => range.Span)]);
        NodeId[] live = [.. core.View.Nodes.Keys.Where(core.Host.IsLive)];
        var answers = await Task.WhenAll(
            live.Select(node => core.Host.CallAsync(node, SystemKeys.RangeId, request, s_nodeTimeout, CancellationToken.None)));
        return Array.TrueForAll(answers, static answer => answer.Outcome is RangeOutcome.Survivors)
            ? [.. live.SelectMany((node, i) => ((RangeOutcome.Survivors)answers[i].Outcome!).Replicas.Select(replica => (node, replica)))]
            : null;
    }

    // Writes all or nothing, and only if the directory has not changed since the ranges were found lost.
    private async Task WriteAsync(
        RequestState scope, OperationRecord operation, ImmutableArray<RangeDescriptor> lost,
        Dictionary<RangeId, QuorumRecoveryRecord> unbegun, List<(NodeId Node, SurvivingReplica Replica)> survivors)
    {
        var (found, _) = await catalog.ReadAsync(scope, [SystemKeys.NextId, .. lost.Select(static range => SystemKeys.Range(range.Id))]);
        if (found is null)
        {
            return;
        }

        var next = CatalogChanges.NextId(found.Values[0]);
        var first = next;
        var replaced = new HashSet<RangeId>();
        var writes = ImmutableArray.CreateBuilder<KeyWrite>();
        for (var i = 0; i < lost.Length; i++)
        {
            var entry = found.Values[i + 1];
            if (entry.Value is null || RangeDescriptor.Decode(entry.Value).Generation != lost[i].Generation
                || MayStillBeMerged(lost[i], replaced) || writes.Any(write => write.Key == entry.Key))
            {
                continue;
            }

            if (unbegun.TryGetValue(lost[i].Id, out var earlier) && !QuorumRecoveryRules.CannotBegin(earlier, survivors))
            {
                _askedAt[lost[i].Id] = core.Host.Time.GetTimestamp();
                continue;
            }

            switch (QuorumRecoveryRules.Choose(lost[i], survivors))
            {
                case QuorumRecoveryChoice.IsServed:
                    break;
                case QuorumRecoveryChoice.HasMoved { Newer: var newer }:
                    writes.AddRange(newer.SelectMany(range => Publish(lost[i], entry.Version, range)));
                    break;
                case var _ when SourcesOf(operation, lost[i], survivors) is { } sources:
                    replaced.Add(lost[i].Id);
                    writes.Add(new(WriteKind.Delete, SystemKeys.Range(lost[i].Id), default, Precondition.VersionIs(entry.Version)));
                    sources.ForEach(source => writes.AddRange(Recover(operation, source.Part, new(next++), source.Node, source.From)));
                    break;
                default:
                    _askedAt[lost[i].Id] = core.Host.Time.GetTimestamp();
                    break;
            }
        }

        if (next != first)
        {
            writes.Add(CatalogChanges.Counter(found.Values[0], next));
            writes.AddRange(InvalidateForeignKeys(lost.Where(range => replaced.Contains(range.Id))));
        }

        if (writes.Count > 0)
        {
            // Both halves of a split may write the same tombstone.
            await commit.WriteOnceAsync(scope, [.. writes.DistinctBy(static write => write.Key)]);
        }
    }

    // A recovered range may lack a parent, or the deletion of a child.
    private IEnumerable<KeyWrite> InvalidateForeignKeys(IEnumerable<RangeDescriptor> ranges)
    {
        var hit = ranges.Select(range => core.View.TableOf(range.PartitionId)?.Info.Id).ToHashSet();
        foreach (var table in core.View.Tables.Values)
        {
            if (ForeignKeyStates.AfterLoss(table.Info, key => hit.Contains(table.Info.Id) || hit.Contains(key.Link!.Parent)) is { } next)
            {
                yield return IndexRequests.Write(table, next);
                if (table.Info.Hold is { } hold)
                {
                    // Its definition has the valid key.
                    yield return core.View.Drafts[hold.Draft].Abandon();
                }
            }
        }
    }

    // The left neighbour may have the data of this range, and take over its keys. So wait until it has merged, cancelled, or is replaced.
    private bool MayStillBeMerged(RangeDescriptor lost, HashSet<RangeId> replaced) =>
        lost.Merge?.Offer is { } offer && !replaced.Contains(offer.Left) && !PlantedBug.Is(BugRecoversOffered)
        && core.View.RangesByStart.Values.Any(left => MergeRules.IsOffered(left, lost));

    private KeyWrite[] Publish(RangeDescriptor lost, HlcTimestamp version, RangeDescriptor newer)
    {
        var put = new KeyWrite(WriteKind.Put, SystemKeys.Range(newer.Id), newer.Encode(), Precondition.Absent);
        return newer.Id == lost.Id
            ? [put with { Precondition = Precondition.VersionIs(version) }, .. MergeRules.Tombstones(lost, newer, core.View)]
            : core.View.RangesByStart.ContainsKey(newer.Span.Start) ? [] : [put, .. MergeRules.Tombstones(null, newer, core.View)];
    }

    // The node on which each part of a range begins, and its replica; null if a part has no survivor and must not begin empty.
    private List<(RangeDescriptor Part, NodeId Node, QuorumRecoveryChoice.From? From)>? SourcesOf(
        OperationRecord operation, RangeDescriptor lost, List<(NodeId Node, SurvivingReplica Replica)> survivors)
    {
        var sources = new List<(RangeDescriptor, NodeId, QuorumRecoveryChoice.From?)>();
        foreach (var part in QuorumRecoveryRules.PartsOf(lost, survivors))
        {
            var from = QuorumRecoveryRules.Choose(part, survivors) as QuorumRecoveryChoice.From;
            if ((from?.Node ?? (MayBeEmpty(operation) ? NodeForEmptyRange(part) : NodeId.None)) is not { IsSome: true } node)
            {
                return null;
            }

            sources.Add((part, node, from));
        }

        return sources;
    }

    private KeyWrite[] Recover(OperationRecord operation, RangeDescriptor lost, RangeId id, NodeId node, QuorumRecoveryChoice.From? from)
    {
        var table = core.View.TableOf(lost.PartitionId)?.Info;
        var recovery = new QuorumRecoveryRecord(
            lost.Id, id, lost.Span, $"{table?.Database}.{table?.Spec.Name}", operation.Id, core.Host.Clock, node)
        {
            From = from?.Replica.Descriptor.Id,
            Through = from?.Replica.Through ?? default,
            Term = from?.Replica.Term ?? default,
            CompleteUpTo = from?.CompleteUpTo ?? default,
        };

        // The other survivors follow the new range at once. They replace their old data once they have the new.
        var followers = lost.Configuration.Members().Where(member => member != node && core.Host.IsLive(member));
        var begun = lost with
        {
            Id = id,
            Generation = lost.NextEra,
            Configuration = Configuration.Of([node], followers),
            Merge = lost.Merge is null ? null : new(lost.MergeGeneration),

            // The directory may not contain yet which schema versions the old range rejects.
            MinSchemaVersion = Math.Max(lost.MinSchemaVersion, table?.MinSchemaVersion ?? 0),
        };
        return
        [
            new(WriteKind.Put, SystemKeys.Range(id), begun.Encode(), Precondition.Absent),
            new(WriteKind.Put, SystemKeys.QuorumRecovery(lost.Id), recovery.Encode(), Precondition.Absent),
        ];
    }

    // Returns a node for a range that begins empty. The planner later moves the range to where it belongs.
    private NodeId NodeForEmptyRange(RangeDescriptor lost)
    {
        var home = PlacementCheck.NeedsOf(core.View, lost)?.HomeRegion;
        return core.View.Nodes.Values.Where(node => core.Host.StatusOf(node.Id) == NodeStatus.Live)
            .OrderBy(node => node.Region == home ? 0 : 1).ThenBy(static node => node.Id)
            .Select(static node => node.Id).FirstOrDefault();
    }
}
