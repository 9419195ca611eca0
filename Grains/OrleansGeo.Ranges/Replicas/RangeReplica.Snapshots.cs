using OrleansGeo.Consensus;

namespace OrleansGeo.Ranges;

// Receiving a snapshot: the leader offers it, and this replica fetches it part by part, sets the parts aside, and installs them in one
// batch that replaces log and data.
internal sealed partial class RangeReplica
{
    /// <summary>Test builds only: a replica waits forever for a snapshot from before a split.</summary>
    public const string BugKeepsOutdatedSnapshot = "snapshots.keeps-outdated";

    /// <summary>Test builds only: a snapshot that cannot be installed is requested again and again, and keeps its turn.</summary>
    public const string BugRefusedKeepsTurn = "snapshots.refused-keeps-turn";

    // Long enough for a sender of an older build to forget the request.
    private const long RefusedMicros = SnapshotSender.IdleMicros + 2_000_000;

    private const long RecentSnapshotMicros = 30_000_000;

    private readonly SnapshotReceiver _receiver = new();
    private readonly List<SnapshotPart> _staged = [];
    private long _stagedBytes;
    private (RangeDescriptor Range, MonoTime Until)? _refusedSnapshot;
    private bool _hasArrived;
    private MonoTime _snapshotWakeAt = MonoTime.Forever;
    private MonoTime _installedAt = MonoTime.Never;

    /// <summary>
    /// True while a leader is expected to send a snapshot: one is being fetched, or this replica was created a moment ago. A leader that
    /// was known before may not lead any more.
    /// </summary>
    public bool AwaitsSnapshot => _core.Leader.IsSome && (_receiver.IsReceiving || _node.Clock.Mono() < _startGraceEnds);

    /// <summary>True shortly after a snapshot or a start, while the entries after the snapshot may still be on their way.</summary>
    public bool HasRecentSnapshot => _node.Clock.Mono() < MonoTime.Max(_installedAt, _startGraceEnds).AddMicros(RecentSnapshotMicros);

    /// <summary>True while a snapshot is being fetched.</summary>
    public bool FetchesSnapshot => _receiver.IsReceiving;

    /// <summary>Fetches a snapshot that reaches at least an index.</summary>
    public void FetchSnapshot(NodeId source, LogIndex atLeast)
    {
        var now = _node.Clock.Mono();
        var wouldBeRefused = _refusedSnapshot is { } refused && now < refused.Until && _node.OverlapsOther(this, refused.Range);

        // First install what has arrived. If that is not enough, the leader offers another snapshot.
        if (!_hasArrived && !wouldBeRefused)
        {
            Perform(_receiver.Offered(source, LogIndex.Max(atLeast, _state.Truncated), now, _node.Liveness.RttMicros(source)), null);
        }
    }

    public void Receive(NodeId from, SnapshotPart part)
    {
        if (Stopped)
        {
            return;
        }

        var (now, rttMicros) = (_node.Clock.Mono(), _node.Liveness.RttMicros(from));
        if (part.Gone)
        {
            Perform(_receiver.Gone(from, part.Snapshot, now, rttMicros), part);
        }
        else if (!_node.Space.HasRoomForSnapshot(this, _stagedBytes + part.Bytes))
        {
            Perform(_receiver.Refused(from, part.Snapshot), null);
        }
        else if (!_node.OverlapsOther(this, part.Descriptor!))
        {
            Perform(_receiver.Received(from, part.Info, now, rttMicros), part);
        }
        else if (_node.HoldsNewerRange(part.Descriptor!))
        {
            // The range was split after the snapshot was taken, and its right half is here already.
            Perform(PlantedBug.Is(BugKeepsOutdatedSnapshot) ? [] : _receiver.Outdated(from, part.Index, now, rttMicros), null);
        }
        else if (!PlantedBug.Is(BugRefusedKeepsTurn))
        {
            // Another replica here must first apply a split, and may need a snapshot of the same sender for that.
            _refusedSnapshot = (part.Descriptor!, now.AddMicros(RefusedMicros));
            Perform(_receiver.Refused(from, part.Snapshot), null);
        }
    }

    private void Perform(IReadOnlyList<SnapshotReceiverEffect> effects, SnapshotPart? part)
    {
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case SnapshotReceiverEffect.Ask ask:
                    Ask(ask);
                    break;
                case SnapshotReceiverEffect.Cancel cancel:
                    if (_node.System.Version >= ClusterVersion.TaggedFields)
                    {
                        _node.Messages.SendAlone(cancel.Source, new SnapshotCancel { Range = Id, Snapshot = cancel.Snapshot }, Lane.Normal);
                    }

                    break;
                case SnapshotReceiverEffect.Discard:
                    _staged.Clear();
                    _stagedBytes = 0;
                    break;
                case SnapshotReceiverEffect.Stage:
                    _staged.Add(part!);
                    _stagedBytes += part!.Bytes;
                    break;
                case SnapshotReceiverEffect.Install:
                    _hasArrived = true;
                    _node.MarkDirty(this);
                    break;
                default:
                    Invariant.Fail($"an effect of type {effect.GetType().Name}");
                    break;
            }
        }
    }

    private void Ask(SnapshotReceiverEffect.Ask ask)
    {
        _node.Send(ask.Source, new SnapshotFetch
        {
            Range = Id,
            Snapshot = ask.Snapshot,
            AtLeast = ask.AtLeast,
            After = ask.Position.ToArray(),
        });

        ArmSnapshotTimer(ask.Source);
    }

    // A timer for each request would be too many: parts arrive much faster than a request times out.
    private void ArmSnapshotTimer(NodeId source)
    {
        if (_receiver.NextWake >= _snapshotWakeAt)
        {
            return;
        }

        var at = _snapshotWakeAt = _receiver.NextWake;
        At(at, () =>
        {
            if (_snapshotWakeAt == at)
            {
                _snapshotWakeAt = MonoTime.Forever;
                Perform(_receiver.Wake(_node.Clock.Mono(), _node.Liveness.RttMicros(source)), null);
                ArmSnapshotTimer(source);
            }
        });
    }

    // Called inside a turn, after all effects of the core were performed. What the core answers leaves after the sync that makes the
    // snapshot durable.
    private void InstallSnapshot(GroupCommitBatch turn)
    {
        if (!_hasArrived)
        {
            return;
        }

        _hasArrived = false;
        SnapshotPart[] parts = [.. _staged];
        _staged.Clear();
        var last = parts[^1];
        var descriptor = last.Descriptor!;
        if (!_core.CanInstall(last.Point) || _node.OverlapsOther(this, descriptor))
        {
            return;
        }

        _node.RemoveRetiredReplicas(this, descriptor);
        _node.RemoveMergedReplicas(descriptor);

        // The keys of a replica without data may belong to another replica; see ApplyMerge.
        if (Descriptor is { } before && !_core.IsLogOnly)
        {
            DeleteData(turn.Batch, before.Span);
        }

        DeleteData(turn.Batch, descriptor.Span);

        // A witness keeps none of the data, whatever was sent.
        var isLogOnly = descriptor.Configuration.IsWitness(_node.Id);
        (byte[] Key, byte[] Value)[] pairs = isLogOnly ? [] : [.. parts.SelectMany(part => part.Pairs)];
        foreach (var (key, value) in pairs)
        {
            turn.Batch.Put(key, value);
        }

        TakeTransactions(pairs);
        var lastStored = LogIndex.Max(_lastStored, _core.LastIndex);
        var keepsLog = _core.KeepsLogBehind(last.Point);
        ReplicaStore.DeleteEntries(turn.Batch, Id, _core.FirstIndex, keepsLog ? last.Index : lastStored);
        _unapplied.Clear();
        _newestVersion = null;
        _applied = last.Index;
        _lastStored = keepsLog ? _lastStored : last.Index;
        _state = new(descriptor, last.Index, last.Term, descriptor.Configuration) { IsLogOnly = isLogOnly };
        ReplicaStore.PutState(turn.Batch, Id, _state, turn.Buffer);
        turn.Batch.Delete(LocalKeys.Replica(Id, LocalKeys.SweptKind));
        _storesApplied = true;
        StoreApplied(turn);
        turn.Batch.Delete(LocalKeys.Replica(Id, LocalKeys.RemovedKind));
        turn.NeedsSync();
        _core.SnapshotInstalled(last.Point, _node.Clock.Mono());
        foreach (var entry in _core.EntriesBehind(last.Index))
        {
            NoteAppended(entry);
        }

        _installedAt = _node.Clock.Mono();
        _node.Counters.SnapshotsApplied++;
        _node.GlobalReadLeases.Track(this);
        RefreshCampaignDelay();
        _node.SnapshotInstalled(this, turn);
        WakeAppliedWaiters();
    }
}
