using System.Runtime.ExceptionServices;
using OrleansGeo.Consensus;
using OrleansGeo.Storage;

namespace OrleansGeo.Ranges;

/// <summary>
/// Receives a snapshot. The leader offers it, and this replica fetches it part by part, sets the parts aside
/// (<see cref="StagedSnapshot"/>), and installs them in one batch that replaces log and data. Until then the replica keeps all that it has.
/// </summary>
internal sealed class SnapshotInstaller(Node node, RangeReplica replica, MonoTime startGraceEnds)
{
    /// <summary>Test builds only: a replica waits forever for a snapshot from before a split.</summary>
    public const string BugKeepsOutdatedSnapshot = "snapshots.keeps-outdated";

    /// <summary>Test builds only: a snapshot that cannot be installed is requested again and again, and keeps its turn.</summary>
    public const string BugRefusedKeepsTurn = "snapshots.refused-keeps-turn";

    /// <summary>Test builds only: an empty replica waits for minutes for the snapshot of a range that was removed.</summary>
    public const string BugAwaitsSilentSource = "snapshots.awaits-silent-source";

    // Long enough for a sender of an older build to forget the request.
    private const long RefusedMicros = SnapshotSender.IdleMicros + 2_000_000;
    private const long RecentSnapshotMicros = 30_000_000;

    // Each attempt to fetch a snapshot that does not fit fills the disk for a moment.
    private const long NoRoomMicros = 60_000_000;

    private readonly SnapshotReceiver _receiver = new();
    private StagedSnapshot? _staged;
    private (long Bytes, MonoTime Until)? _noRoom;
    private (RangeDescriptor Range, MonoTime Until)? _refusedSnapshot;
    private MonoTime _snapshotWakeAt = MonoTime.Forever;
    private MonoTime _installedAt = MonoTime.Never;

    /// <summary>True while a complete snapshot waits for the turn that installs it.</summary>
    public bool HasArrived { get; private set; }

    /// <summary>The index from which the log is needed to continue after the snapshot that is being fetched.</summary>
    public LogIndex? NeededFrom => _receiver.NeededFrom ?? _staged?.Point.Index.Next;

    /// <summary>
    /// True while a leader is expected to send a snapshot: one is being fetched, or this replica was created a moment ago. A leader that
    /// was known before may not lead any more, and a silent one may have removed the range.
    /// </summary>
    public bool IsAwaited => replica.Core.Leader.IsSome && (IsFetching || node.Clock.Mono() < startGraceEnds)
        && (!_receiver.IsSourceSilent || PlantedBug.Is(BugAwaitsSilentSource));

    /// <summary>True shortly after a snapshot or a start, while the entries after the snapshot may still be on their way.</summary>
    public bool IsRecent => node.Clock.Mono() < MonoTime.Max(_installedAt, startGraceEnds).AddMicros(RecentSnapshotMicros);

    /// <summary>True while a snapshot is being fetched, or waits to be installed.</summary>
    public bool IsFetching => _receiver.IsReceiving || _staged is not null;

    /// <summary>Fetches a snapshot that reaches at least an index.</summary>
    public void Fetch(NodeId source, LogIndex atLeast)
    {
        var now = node.Clock.Mono();
        var wouldBeRefused = _refusedSnapshot is { } refused && now < refused.Until && node.Overlaps.OverlapsOther(replica, refused.Range);
        var wouldNotFit = _noRoom is { } noRoom && now < noRoom.Until && !node.Space.MayRetrySnapshot(replica, noRoom.Bytes);

        // First install what has arrived. If that is not enough, the leader offers another snapshot.
        if (_staged is not { IsComplete: true } && !wouldBeRefused && !wouldNotFit)
        {
            Perform(
                _receiver.Offered(source, LogIndex.Max(atLeast, replica.Log.State.Truncated), now, node.Liveness.RttMicros(source)), null);
        }
    }

    public void Receive(NodeId from, SnapshotPart part)
    {
        if (replica.Stopped || (node.SnapshotIntake.IsFull && !part.Gone))
        {
            return;
        }

        var (now, rttMicros) = (node.Clock.Mono(), node.Liveness.RttMicros(from));
        if (part.Gone)
        {
            Perform(_receiver.Gone(from, part.Snapshot, now, rttMicros), null);
        }
        else if (!node.Space.HasRoomForSnapshot(replica, part.Descriptor!, (_staged?.Bytes ?? 0) + part.Bytes, _staged?.IsOnDisk == true))
        {
            NoteNoRoom();
            Perform(_receiver.Refused(from, part.Snapshot), null);
        }
        else if (!node.Overlaps.OverlapsOther(replica, part.Descriptor!))
        {
            Perform(_receiver.Received(from, part.Info, now, rttMicros), (from, part));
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

    /// <summary>Lets the next turn install the complete snapshot.</summary>
    public void Admit()
    {
        HasArrived = true;
        node.Turns.MarkDirty(replica);
    }

    /// <summary>Gives up a snapshot whose part could not be written. Unless the disk is full, the replica fails with that reason.</summary>
    public void HandleFailedWrite(ExceptionDispatchInfo failure)
    {
        if (failure.SourceException is not DiskFullException)
        {
            failure.Throw();
        }

        NoteNoRoom();
        Perform(_receiver.Refused(_staged!.Source, _staged.Id), null);
        Discard();
    }

    // Called inside a turn, after all effects of the core were performed. What the core answers leaves after the sync that makes the
    // snapshot durable.
    public void Install(GroupCommitBatch turn)
    {
        HasArrived = false;
        var (staged, descriptor) = (_staged!, _staged!.Descriptor);
        if (!replica.Core.CanInstall(staged.Point) || node.Overlaps.OverlapsOther(replica, descriptor))
        {
            Discard();
            return;
        }

        // Storage needs the runs until the batch is written.
        _staged = null;
        turn.Sync.Actions.Add(staged.Discard);
        turn.NeedsSync();
        node.QuorumRecoveries.RemoveRetiredReplicas(replica, descriptor);
        node.Removal.RemoveMerged(descriptor);

        // The keys of a replica without data may belong to another replica; see RangeMerges.Apply.
        if (replica.Descriptor is { } before && !replica.Core.IsLogOnly)
        {
            ReplicaStore.DeleteData(turn.Batch, before.Span);
        }

        staged.WriteTo(turn);
        replica.Content.TakeTransactions(staged.InMemory);
        replica.Log.StartAfter(staged.Point, descriptor, staged.IsLogOnly, turn);
        replica.GlobalReads.NoteSnapshot();
        replica.Locks.Restart();
        _installedAt = node.Clock.Mono();
        node.Counters.SnapshotsApplied++;
        node.GlobalReadLeases.Track(replica);
        replica.RefreshCampaignDelay();
        turn.ReloadsSystem |= replica.Id == SystemKeys.RangeId;
        replica.AppliedWaiters.Wake();
    }

    /// <summary>Removes all parts that have arrived.</summary>
    public void Discard()
    {
        _staged?.Discard();
        (_staged, HasArrived) = (null, false);
    }

    private void NoteNoRoom()
    {
        if (_staged is { IsOnDisk: true } staged)
        {
            _noRoom = (staged.Bytes, node.Clock.Mono().AddMicros(NoRoomMicros));
        }
    }

    private void Perform(IReadOnlyList<SnapshotReceiverEffect> effects, (NodeId From, SnapshotPart Part)? received)
    {
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case SnapshotReceiverEffect.Ask ask when received is not null:
                    // The request acknowledges the part. So the sender's window limits the parts that wait for the disk.
                    _staged!.AfterWrites(() => Ask(ask));
                    break;
                case SnapshotReceiverEffect.Ask ask:
                    Ask(ask);
                    break;
                case SnapshotReceiverEffect.Cancel cancel:
                    node.Messages.SendAlone(
                        cancel.Source, new SnapshotCancel { Range = replica.Id, Snapshot = cancel.Snapshot }, Lane.Normal);
                    break;
                case SnapshotReceiverEffect.Discard:
                    Discard();
                    break;
                case SnapshotReceiverEffect.Stage:
                    var (from, part) = received!.Value;
                    (_staged ??= new(node, replica, from, part)).Add(part);
                    break;
                case SnapshotReceiverEffect.Install:
                    var complete = _staged!;
                    complete.Complete();
                    complete.AfterWrites(() => node.SnapshotIntake.Enqueue(replica, complete));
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
