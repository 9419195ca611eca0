using OrleansGeo.Consensus;

namespace OrleansGeo.Ranges;

/// <summary>
/// Receives a snapshot. The leader offers it, and this replica fetches it part by part, sets the parts aside, and installs them in one
/// batch that replaces log and data.
/// </summary>
internal sealed class SnapshotInstaller(Node node, RangeReplica replica, MonoTime startGraceEnds)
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
    private MonoTime _snapshotWakeAt = MonoTime.Forever;
    private MonoTime _installedAt = MonoTime.Never;

    /// <summary>True while a complete snapshot waits for the turn that installs it.</summary>
    public bool HasArrived { get; private set; }

    /// <summary>The index from which the log is needed to continue after the snapshot that is being fetched.</summary>
    public LogIndex? NeededFrom => _receiver.NeededFrom;

    /// <summary>
    /// True while a leader is expected to send a snapshot: one is being fetched, or this replica was created a moment ago. A leader that
    /// was known before may not lead any more.
    /// </summary>
    public bool IsAwaited => replica.Core.Leader.IsSome && (_receiver.IsReceiving || node.Clock.Mono() < startGraceEnds);

    /// <summary>True shortly after a snapshot or a start, while the entries after the snapshot may still be on their way.</summary>
    public bool IsRecent => node.Clock.Mono() < MonoTime.Max(_installedAt, startGraceEnds).AddMicros(RecentSnapshotMicros);

    /// <summary>True while a snapshot is being fetched.</summary>
    public bool IsFetching => _receiver.IsReceiving;

    /// <summary>Fetches a snapshot that reaches at least an index.</summary>
    public void Fetch(NodeId source, LogIndex atLeast)
    {
        var now = node.Clock.Mono();
        var wouldBeRefused = _refusedSnapshot is { } refused && now < refused.Until && node.Overlaps.OverlapsOther(replica, refused.Range);

        // First install what has arrived. If that is not enough, the leader offers another snapshot.
        if (!HasArrived && !wouldBeRefused)
        {
            Perform(
                _receiver.Offered(source, LogIndex.Max(atLeast, replica.Log.State.Truncated), now, node.Liveness.RttMicros(source)), null);
        }
    }

    public void Receive(NodeId from, SnapshotPart part)
    {
        if (replica.Stopped)
        {
            return;
        }

        var (now, rttMicros) = (node.Clock.Mono(), node.Liveness.RttMicros(from));
        if (part.Gone)
        {
            Perform(_receiver.Gone(from, part.Snapshot, now, rttMicros), part);
        }
        else if (!node.Space.HasRoomForSnapshot(replica, _stagedBytes + part.Bytes))
        {
            Perform(_receiver.Refused(from, part.Snapshot), null);
        }
        else if (!node.Overlaps.OverlapsOther(replica, part.Descriptor!))
        {
            Perform(_receiver.Received(from, part.Info, now, rttMicros), part);
        }
        else if (node.Overlaps.HoldsNewerRange(part.Descriptor!))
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

    // Called inside a turn, after all effects of the core were performed. What the core answers leaves after the sync that makes the
    // snapshot durable.
    public void Install(GroupCommitBatch turn)
    {
        HasArrived = false;
        SnapshotPart[] parts = [.. _staged];
        _staged.Clear();
        var last = parts[^1];
        var descriptor = last.Descriptor!;
        if (!replica.Core.CanInstall(last.Point) || node.Overlaps.OverlapsOther(replica, descriptor))
        {
            return;
        }

        node.QuorumRecoveries.RemoveRetiredReplicas(replica, descriptor);
        node.Removal.RemoveMerged(descriptor);

        // The keys of a replica without data may belong to another replica; see RangeMerges.Apply.
        if (replica.Descriptor is { } before && !replica.Core.IsLogOnly)
        {
            ReplicaStore.DeleteData(turn.Batch, before.Span);
        }

        ReplicaStore.DeleteData(turn.Batch, descriptor.Span);

        // A witness keeps none of the data, whatever was sent.
        var isLogOnly = descriptor.Configuration.IsWitness(node.Id);
        (byte[] Key, byte[] Value)[] pairs = isLogOnly ? [] : [.. parts.SelectMany(part => part.Pairs)];
        foreach (var (key, value) in pairs)
        {
            turn.Batch.Put(key, value);
        }

        replica.Content.TakeTransactions(pairs);
        replica.Log.StartAfter(last, isLogOnly, turn);
        replica.GlobalReads.NoteSnapshot();
        _installedAt = node.Clock.Mono();
        node.Counters.SnapshotsApplied++;
        node.GlobalReadLeases.Track(replica);
        replica.RefreshCampaignDelay();
        turn.ReloadsSystem |= replica.Id == SystemKeys.RangeId;
        replica.AppliedWaiters.Wake();
    }

    public void DropArrived() => HasArrived = false;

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
                    if (node.System.Version >= ClusterVersion.TaggedFields)
                    {
                        node.Messages.SendAlone(
                            cancel.Source, new SnapshotCancel { Range = replica.Id, Snapshot = cancel.Snapshot }, Lane.Normal);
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
                    HasArrived = true;
                    node.Turns.MarkDirty(replica);
                    break;
                default:
                    Invariant.Fail($"an effect of type {effect.GetType().Name}");
                    break;
            }
        }
    }

    private void Ask(SnapshotReceiverEffect.Ask ask)
    {
        node.Send(ask.Source, new SnapshotFetch
        {
            Range = replica.Id,
            Snapshot = ask.Snapshot,
            AtLeast = ask.AtLeast,
            After = ask.Position.ToArray(),
        });

        ArmTimer(ask.Source);
    }

    // A timer for each request would be too many: parts arrive much faster than a request times out.
    private void ArmTimer(NodeId source)
    {
        if (_receiver.NextWake >= _snapshotWakeAt)
        {
            return;
        }

        var at = _snapshotWakeAt = _receiver.NextWake;
        replica.At(at, () =>
        {
            if (_snapshotWakeAt == at)
            {
                _snapshotWakeAt = MonoTime.Forever;
                Perform(_receiver.Wake(node.Clock.Mono(), node.Liveness.RttMicros(source)), null);
                ArmTimer(source);
            }
        });
    }
}
