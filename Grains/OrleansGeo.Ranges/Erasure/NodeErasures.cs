using OrleansGeo.Storage.RocksDb;

namespace OrleansGeo.Ranges;

/// <summary>
/// The part of a node in erasures: it answers <see cref="RangeOperation.CheckErased"/>, and purges its logs and files. Its progress is only
/// in memory, so a node that restarts before it has said that it is done begins again. See docs/adr/0099.
/// </summary>
internal sealed class NodeErasures(Node node)
{
    /// <summary>Test builds only: the logs keep the entries that wrote the erased rows.</summary>
    public const string BugKeepsLog = "erasure.keeps-log";

    /// <summary>Test builds only: a node is done although one of its replicas has not applied the erasure.</summary>
    public const string BugIgnoresSeal = "erasure.ignores-seal";

    /// <summary>Test builds only: a node is done although the prepared writes of a move may have the erased rows.</summary>
    public const string BugIgnoresSwitch = "erasure.ignores-switch";

    private const long StepMicros = 100_000;

    // A node that forgets a check only repeats its work.
    private const int ChecksMax = 4 * GeoLimits.OperationsMax;

    private readonly SortedDictionary<(HlcTimestamp Seal, bool Purges), Check> _checks = [];
    private readonly List<Check> _awaitingPurge = [];
    private bool _isPurging;

    public RangeOutcome.ErasureChecked Answer(RangeOperation.CheckErased request)
    {
        if (!_checks.TryGetValue((request.Seal, request.Purges), out var check))
        {
            if (_checks.Count == ChecksMax)
            {
                _checks.Remove(_checks.Keys.First());
            }

            check = _checks[(request.Seal, request.Purges)] = new();
        }

        // The followers of an idle range would not learn that their leader has removed the record of an aborted transaction.
        foreach (var replica in node.Replicas.Values)
        {
            replica.AnnounceCommits();
        }

        // In a range with a witness, the other nodes can shorten their logs only if the leader allows it.
        foreach (var replica in node.Replicas.Values.Where(static one => one.Leads && one.Log.Core.KeepsLogForVoters))
        {
            replica.Log.Core.HurryTruncation();
            node.Turns.MarkDirty(replica);
        }

        if (!check.HasCleanReplicas)
        {
            check.Waits = FindObstacle(request, check);
            check.HasCleanReplicas = check.Waits is null;
            if (check.HasCleanReplicas && request.Purges)
            {
                RequestPurge(check);
            }
        }

        return new(check.Waits);
    }

    // It visits all replicas, so that they work at the same time.
    private string? FindObstacle(RangeOperation.CheckErased request, Check check)
    {
        var first = node.Storage is RocksDbEngine engine && DamagedStore.ListSetAside(engine.Folder) is [var folder, ..]
            ? $"it keeps a damaged store in {Path.GetFileName(folder)}; delete that folder"
            : null;
        foreach (var replica in node.Replicas.Values)
        {
            var obstacle = FindObstacle(request, check, replica);
            first ??= obstacle is null ? null : $"its replica of {replica.Id} {obstacle}";
        }

        return first;
    }

    private string? FindObstacle(RangeOperation.CheckErased request, Check check, RangeReplica replica)
    {
        if (replica.Descriptor is not { PartitionId: not 0 } range)
        {
            return replica.Snapshots.IsFetching ? "receives a snapshot" : null;
        }

        var table = node.System.TableOf(range.PartitionId)?.Info;
        var database = node.System.TableOf(request.Table)?.Info.Database ?? request.Database;
        if (range.PartitionId > request.PartitionMax || (table is not null && table.Database != database))
        {
            return null;
        }

        if (!check.CleanUpTo.TryGetValue(replica.Id, out var index))
        {
            if (FindData(request, replica, range) is { } obstacle)
            {
                return obstacle;
            }

            // The log is cut only at the next call. The followers have these entries by then.
            check.CleanUpTo[replica.Id] = replica.Applied;
            return request.Purges ? "shortens its log" : null;
        }

        if (!request.Purges || replica.Log.State.Truncated >= index || PlantedBug.Is(BugKeepsLog))
        {
            return null;
        }

        replica.Log.MustDiscard = LogIndex.Max(replica.Log.MustDiscard, index);
        node.Turns.MarkDirty(replica);
        return "shortens its log";
    }

    // The erasure has not seen the garbage that the leaseholder had collected. Records of transactions have keys.
    private string? FindData(RangeOperation.CheckErased request, RangeReplica replica, RangeDescriptor range) =>
        replica.Stopped ? "has stopped, and is not removed yet"
        : range.ErasureSeal < request.Seal && !PlantedBug.Is(BugIgnoresSeal) ? "is behind, or is not removed yet"
        : replica.Data.Prepared.State?.BegunAt <= request.DeletedAt && !PlantedBug.Is(BugIgnoresSwitch)
            ? "has copies for the move of a tenant"
        : !replica.Garbage.IsSwept ? "collects old versions"
        : replica.Snapshots.IsFetching || node.Snapshots.Sends(replica.Id) ? "sends or receives a snapshot"
        : replica.Data.Records.All.Any(record => record.Tag.Priority <= request.DeletedAt)
            || replica.Data.Intents.All.Any(intent => intent.By.Priority <= request.DeletedAt)
            ? "keeps the record of an earlier transaction for up to ten minutes"
        : null;

    private void RequestPurge(Check check)
    {
        check.Waits = "it will rewrite its files";
        _awaitingPurge.Add(check);
        if (!_isPurging)
        {
            _isPurging = true;
            Later(BeginPurge);
        }
    }

    // One purge serves all erasures that wait when it begins.
    private void BeginPurge()
    {
        Check[] served = [.. _awaitingPurge];
        _awaitingPurge.Clear();
        _isPurging = served.Length > 0;
        if (_isPurging)
        {
            ContinuePurge(node.Storage.Purge().GetEnumerator(), served);
        }
    }

    private void ContinuePurge(IEnumerator<string> steps, Check[] served)
    {
        var waits = steps.MoveNext() ? steps.Current : null;
        Array.ForEach(served, check => check.Waits = waits);
        Later(waits is null ? BeginPurge : () => ContinuePurge(steps, served));
    }

    private void Later(Action work) => node.Timers.At(node.Clock.Mono().AddMicros(StepMicros), work);

    private sealed class Check
    {
        /// <summary>For each replica that had none of the data, its applied index at that time.</summary>
        public Dictionary<RangeId, LogIndex> CleanUpTo { get; } = [];

        public bool HasCleanReplicas { get; set; }

        public string? Waits { get; set; }
    }
}
