using OrleansGeo.Consensus;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

// Splits.
//
// A split is one log entry. The leader latches the whole range from the evaluation until the entry is applied, so no request is in progress
// when the range becomes two. Each replica that applies the entry creates the right-hand replica from its own data, in the same batch. The
// new replica has the same members and an empty log, which begins after a fixed index, in the term of the entry. The node that led the
// range campaigns for the right-hand range at once. Like any new leader, it starts its clock and its timestamp cache above every bound that
// its voters have acknowledged. That covers everything that the left-hand leader has served, because a majority of the same voters had
// acknowledged its bound.
internal sealed partial class RangeReplica
{
    /// <summary>
    /// The log of a new range begins after this index. It is above zero, so that a replica without state needs a snapshot.
    /// </summary>
    public static readonly LogIndex InitialIndex = new(10);

    /// <summary>Test builds only: a split that is applied late creates a replica that the node has removed before.</summary>
    public const string BugRevivesRemoved = "merges.revives-removed";

    private long _bytesWritten;
    private long _sizeBytes;
    private bool _splitAsked;

    // The last search found no key to split at, for example because all data is versions of one row. Each attempt would use a range id.
    private bool _isIndivisible;
    private readonly RangeLoad _load;

    private void HandleSplit(Caller caller, RangeOperation.Split split)
    {
        if (MustGoElsewhere(caller, split))
        {
            return;
        }

        if (Id == SystemKeys.RangeId)
        {
            _node.Reply(caller, new RangeOutcome.Unsuitable("the system range cannot be split"));
            return;
        }

        if (_node.HasReplica(split.NewRange))
        {
            // A caller that did not receive the answer repeats the split.
            var right = _node.LocalReplica(split.NewRange)?.Descriptor;
            _node.Reply(
                caller,
                right is not null && right.Span.Start == Descriptor!.Span.End && (split.At is not { } key || key == right.Span.Start)
                    ? Describe([Descriptor, right])
                    : new RangeOutcome.Unsuitable($"{split.NewRange} exists already"));
            return;
        }

        if (split.At is { } at && (!Descriptor!.Span.Contains(at) || at == Descriptor.Span.Start))
        {
            _node.Reply(
                caller,
                Descriptor.Span.Contains(at)
                    ? new RangeOutcome.Unsuitable("the range begins at that key already")
                    : _node.MovedFrom(this, at));
            return;
        }

        var pending = new PendingSplit(caller, split);
        pending.Latch.AddWholeRange();
        Acquire(pending);
    }

    public void Evaluate(PendingSplit pending)
    {
        var descriptor = Descriptor!;
        if (!_core.MayServe(_node.Clock.Mono()))
        {
            Finish(pending, NotLeaseholder(false));
            return;
        }

        if (descriptor.Configuration.IsJoint || IsMergeUnpublished)
        {
            Finish(pending, RangeOutcome.Unsuitable.CreateTemporary("the range is being reconfigured"));
            return;
        }

        var at = pending.Split.At ?? MiddleKey.Find(_node.Storage, descriptor.Span);
        _isIndivisible = at is null;
        if (at is not { } key || !descriptor.Span.Contains(key) || key == descriptor.Span.Start)
        {
            Finish(pending, new RangeOutcome.Unsuitable("the range has no key to split at"));
            return;
        }

        // A split withdraws an offer to be merged.
        descriptor = descriptor with { Merge = descriptor.Merge is { } merge ? merge with { Offer = null } : null };
        var left = descriptor with { Span = new(descriptor.Span.Start, key), Generation = descriptor.Generation + 1 };
        var right = descriptor with
        {
            Id = pending.Split.NewRange,
            Span = new(key, descriptor.Span.End),
            Generation = descriptor.Generation + 1,
        };
        if (_core.Propose(RangeCommand.Split(left, right), _node.Clock.Mono(), out var index) != ProposeOutcome.Accepted)
        {
            Finish(pending, NotLeaseholder(false));
            return;
        }

        (pending.Term, pending.Right) = (_core.Term, right);
        _proposed.Add(index.Value, pending);

        // Later writes to the right half go to another log. So replicas must have applied the split before they serve timestamps that are
        // closed from now on.
        _node.Closed.Touch(this);
        _node.MarkDirty(this);
    }

    // Both halves, so that the caller knows them before the directory does.
    private RangeOutcome SplitOutcome(PendingSplit pending)
    {
        if (pending.Right is { } right && Descriptor!.Span.End == right.Span.Start)
        {
            return Describe([Descriptor, right]);
        }

        return RangeOutcome.Unsuitable.CreateTemporary("the range was reconfigured meanwhile");
    }

    private void ApplySplit(in LogEntry entry, RangeDescriptor left, RangeDescriptor right, GroupCommitBatch turn)
    {
        if (Descriptor!.Generation + 1 != left.Generation)
        {
            // The members have changed since the split was evaluated. It was made for an earlier descriptor, and has no effect.
            return;
        }

        SetDescriptor(left, turn);
        _sizeBytes /= 2;
        _bytesWritten = 0;
        _load.Restart(_applied.Value, _node.Clock.Mono());
        _load.ForgetLow();
        var state = new ReplicaState(right, InitialIndex, entry.Term, right.Configuration) { IsLogOnly = _core.IsLogOnly };
        if (right.MergeGeneration > 0 && _node.HasRemoved(right.Id) && !PlantedBug.Is(BugRevivesRemoved))
        {
            // The right half came to this node and left it while this replica was still before a merge. A new replica with the first
            // members would vote without the entries that the removed one has acknowledged.
            if (!_core.IsLogOnly)
            {
                DeleteData(turn.Batch, right.Span);
            }
        }
        else if (_node.CreateReplica(right.Id, state, entry.Term, _core.Leader) is { } replica)
        {
            replica.Inherit(this, turn);

            // The right half begins with everything that was written up to here.
            replica.Keep(new(InitialIndex, Resolved().Resolved, _resolvedSince));
        }

        _versionPoint = null;
        _requestPoint = null;
        _intents.DropFrom(right.Span.Start);
        _records.DropFrom(right.Span.Start);
        _wakesAllWaiters = true;
        turn.ServeAfterTurn(this);
    }

    /// <summary>False after the directory was found to be older than the range. A leaseholder then checks it again soon.</summary>
    public bool IsPublished { get; set; } = true;

    /// <summary>True while this replica waits for a housekeeping visit; see <see cref="Node.QueueHousekeeping"/>.</summary>
    public bool IsHousekeepingQueued { get; set; }

    /// <summary>True if the next housekeeping pass must visit this replica again, whatever happens until then.</summary>
    public bool NeedsHousekeeping => (Leads && (!IsPublished || IsMerging || _node.IsDraining(_node.Id)))
        || _intents.Count > 0 || _records.HasWork(_node.Clock.Peek()) || _recordsToRemove.Count > 0 || _locks.Waiting > 0
        || (Leads && (_core.IsWitnessLogFull || Descriptor is { IsWitnessLogTruncated: true }))
        || _parked.Count > 0 || _awaitingLog.Count > 0 || _appliedWaiters.Count > 0 || MustSplit;

    private bool MustSplit => _sizeBytes > _node.Options.SplitBytes && !_isIndivisible;

    /// <summary>Checks the size of the range and which node should lead it, and cleans up.</summary>
    public void RunHousekeeping()
    {
        RetryWaitingRequests();
        DropUnusedRecentWrites();
        if (Descriptor is not { } descriptor || !_core.MayServe(_node.Clock.Mono()))
        {
            return;
        }

        ContinueMerge(descriptor);
        if (IsFrozen)
        {
            HandOver();
            return;
        }

        if (_bytesWritten > _node.Options.SplitBytes / 16)
        {
            _bytesWritten = 0;
            var bounds = MvccKey.SpanBounds(descriptor.Span);
            _sizeBytes = _node.Storage.EstimateBytes(bounds.Start, bounds.End);
            _isIndivisible = _isIndivisible && MiddleKey.Find(_node.Storage, descriptor.Span) is null;
        }

        RequestSplit(descriptor);
        LimitWitnessLog();
        CollectGarbage();
        FinishRecords();
        WatchAbandoned();
        HandOver();
    }

    // A range is split when it is large, near its middle, or when it has had many requests for a while, where they are divided. Dividing
    // the requests helps only if another node can take half of them.
    private void RequestSplit(RangeDescriptor descriptor)
    {
        var now = _node.Clock.Mono();
        var isBusy = _load.IsHigh(_node.Options.SplitReadsPerSecond, _applied.Value, now);
        if (Id == SystemKeys.RangeId || _splitAsked)
        {
            return;
        }

        if (MustSplit)
        {
            Ask(null);
        }
        else if (isBusy)
        {
            var divider = _node.Rebalancer.CanShareLoad(this) ? _load.ChooseKey(descriptor.Span) : null;
            _load.Restart(_applied.Value, now);
            if (divider is not null)
            {
                Ask(divider);
            }
        }

        void Ask(Key? at)
        {
            _splitAsked = true;
            _node.AskSplit(this, at);
        }
    }

    // Several writes in one request may belong to several transactions, so each of them stands for itself.
    private void SampleLoad(RangeOperation operation)
    {
        var pick = (int)(_load.Requests % int.MaxValue);
        _load.Sample(
            operation switch
            {
                RangeOperation.Get get => Around(get.Keys),
                RangeOperation.TransactionalGet get => Around(get.Keys),
                RangeOperation.Write write => Around(
                    [.. write.Writes.Select(static one => one.Key), .. write.Checks.Select(static one => one.Key)]),
                RangeOperation.WriteIntents { Writes: { Length: > 0 } writes } => KeySpan.Of(writes[pick % writes.Length].Key),
                _ => null,
            },
            operation is RangeOperation.Scan or RangeOperation.TransactionalScan);

        static KeySpan? Around(ImmutableArray<Key> keys) => keys.IsEmpty ? null : new(keys.Min(), keys.Max().Successor);
    }

    public void SplitAnswered() => _splitAsked = false;

    public long SizeBytes => _sizeBytes;

    /// <summary>Campaigns as the first leader of a new range.</summary>
    public void CampaignAtBirth()
    {
        _core.CampaignAtBirth(_node.Clock.Mono());
        _node.MarkDirty(this);
    }

    /// <summary>Gives no write a timestamp at or below one that was served before by replicas whose votes this one does not need.</summary>
    public void ProtectReads(HlcTimestamp servedBelow) => _reads.RaiseLowWater(servedBelow);
}
