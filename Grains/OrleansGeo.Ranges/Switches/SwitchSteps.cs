using System.Diagnostics;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>A change of the switch, from its arrival until it is applied.</summary>
internal sealed class PendingSwitch(Caller caller, RangeOperation.Switch operation) : PendingCommand(caller)
{
    public RangeOperation.Switch Operation { get; } = operation;
}

/// <summary>
/// Evaluates the changes of a switch at the leaseholder. They and the write of its lock take one latch, so each finds the state to which
/// its entry is applied. Only the resolution of the lock takes none, and nothing else changes a switch that is locked.
/// </summary>
internal sealed class SwitchSteps(Node node, RangeReplica replica)
{
    /// <summary>Test builds only: a late copy of prepared writes replaces later ones.</summary>
    public const string BugAcceptsOldRound = "switches.accepts-old-round";

    /// <summary>Test builds only: a switch that was dropped counts as complete after a late copy of its beginning.</summary>
    public const string BugAcceptsLateBegin = "switches.accepts-late-begin";

    /// <summary>Test builds only: a range takes a lock that was meant for its keys before a split.</summary>
    public const string BugLocksAnySpan = "switches.locks-any-span";

    /// <summary>Test builds only: a switch is locked although other transactions use its keys.</summary>
    public const string BugLocksUsedKeys = "switches.locks-used-keys";

    private const long AbandonedMicros = 30_000_000;
    private const long RestMicrosMax = 2_000_000;
    private const long FollowedMicros = 500_000;
    private const int RestsPerStep = 10;
    private const int UnfoldedBytesMax = 512 << 10;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(10);
    private static readonly RangeOutcome.ConditionChecked s_done = new(true);
    private static readonly NextStep.Answer s_refused = new(new RangeOutcome.ConditionChecked(false));
    private static readonly NextStep.Answer s_notNow = new(new RangeOutcome.ConditionChecked(false, MayHoldLater: true));

    private (Term Term, MonoTime At) _heard;
    private (RangeOperation.Scan? Scan, MonoTime Until) _followed;
    private bool _isContinuing;

    public static Key Latch { get; } = new([SwitchKeys.StatePrefix]);

    private PreparedWrites Prepared => replica.Data.Prepared;

    private bool IsLocked => replica.Data.Intents.SwitchLock is not null;

    // The next pages of a long scan are unfolded while its answer is on the way.
    private RangeOperation.Scan? FollowedScan => node.Clock.Mono() < _followed.Until ? _followed.Scan : null;

    private bool IsDue => Prepared.IsCommitted || (Prepared.State is not null && !IsLocked
        && _heard.Term == replica.Core.Term && node.Clock.Mono().MicrosSince(_heard.At) > AbandonedMicros);

    public NextStep Evaluate(PendingSwitch pending) => pending.Operation.Step switch
    {
        _ when !replica.MayServe() => new NextStep.Redirect(replica.Lease.NotLeaseholder()),
        SwitchStep.Continue => IsDue ? Propose(pending, Prepared.IsCommitted ? Unfold() : new(null), s_done) : s_refused,
        _ when replica.AppliedWaiters.FindMissingPart(pending.Operation.Span) is { } moved => new NextStep.Redirect(moved),
        SwitchStep.Begin begin => Begin(pending, begin.Id),
        SwitchStep.Prepare prepare => Prepare(pending, prepare),
        SwitchStep.Drop drop => Drop(pending, drop.Id),
        SwitchStep.Pause => throw new UnreachableException("a pause takes no latch"),
    };

    /// <summary>Returns null unless some intents include a lock of the switch that must be refused.</summary>
    public RangeOutcome.Refused? RefuseLock(PendingIntentWrite pending)
    {
        foreach (var (position, write) in pending.Writes.Index().Where(static one => one.Item.IsSwitchLock))
        {
            // An intent of another transaction may become a version above the switch, where its owner does not look.
            var (ticket, span) = SwitchLock.Of(write);
            if (!Has(ticket) || IsLocked || (span != replica.Descriptor!.Span && !PlantedBug.Is(BugLocksAnySpan))
                || (replica.Switch.Pause.IsInUse(key => Prepared.Find(key) is not null, pending.Caller.LockOwner, pending.Transaction.Id)
                    && !PlantedBug.Is(BugLocksUsedKeys)))
            {
                return new(position, RefusalReason.Precondition, HlcTimestamp.Zero);
            }
        }

        return null;
    }

    /// <summary>Begins to unfold a committed switch, or to drop one whose owner is silent.</summary>
    public void ContinueIfDue()
    {
        _heard = _heard.Term == replica.Core.Term && Prepared.State is not null ? _heard : (replica.Core.Term, node.Clock.Mono());
        if (!_isContinuing && IsDue && replica.MayServe())
        {
            _isContinuing = true;
            _ = node.Supervisor.WatchAsync(replica, ContinueAsync());
        }
    }

    private static NextStep.Propose Propose(PendingSwitch pending, SwitchCommand command, RangeOutcome outcome)
    {
        pending.Outcome = _ => outcome;
        return new(RangeCommand.Switch(command));
    }

    // Takes writes until one of the limits is reached. Returns false if some are left.
    private static bool TryTake(SortedDictionary<Key, KeyWrite> taken, IEnumerable<KeyWrite> writes, int keysMax, out Key? last)
    {
        (last, var keys, var bytes) = (null, 0, 0L);
        foreach (var write in writes)
        {
            if (keys++ == keysMax || bytes >= UnfoldedBytesMax)
            {
                return false;
            }

            (taken[write.Key], last, bytes) = (write, write.Key, bytes + write.Bytes);
        }

        return true;
    }

    private bool Has(SwitchTicket ticket) => Prepared.State is { CommittedAt: null } state && state.Id == ticket.Id
        && state.Era == replica.Descriptor!.Era && (state.BegunAt <= ticket.BegunBy || PlantedBug.Is(BugAcceptsLateBegin));

    private NextStep Begin(PendingSwitch pending, long id)
    {
        if (Prepared.State is { } state)
        {
            return state.Id == id ? new NextStep.Answer(new RangeOutcome.SwitchBegun(state.BegunAt)) : s_notNow;
        }

        var now = node.Clock.Now();
        _heard = (replica.Core.Term, node.Clock.Mono());
        return Propose(pending, new(new(id, now, replica.Descriptor!.Era)), new RangeOutcome.SwitchBegun(now));
    }

    private NextStep Prepare(PendingSwitch pending, SwitchStep.Prepare prepare)
    {
        var (ticket, writes) = prepare;
        if (!Has(ticket) || (!writes.IsEmpty && ticket.Round < Prepared.State!.Round && !PlantedBug.Is(BugAcceptsOldRound)))
        {
            return s_refused;
        }

        // Each replica raises its clock to the ticket. So if the switch is dropped and begun again, that is later.
        _heard = (replica.Core.Term, node.Clock.Mono());
        var state = Prepared.State! with { BegunAt = ticket.BegunBy, Round = ticket.Round };
        return writes.IsEmpty ? new NextStep.Answer(s_done)
            : IsLocked || !node.Clock.TryObserve(ticket.BegunBy) ? s_notNow
            : replica.View.RefuseForSpace(writes) is { } full ? new NextStep.Answer(full)
            : Propose(pending, new(state) { Prepared = writes }, s_done);
    }

    private NextStep Drop(PendingSwitch pending, long id) => Prepared.State?.Id != id || Prepared.IsCommitted ? new NextStep.Answer(s_done)
        : IsLocked ? s_notNow
        : Propose(pending, new(null), s_done);

    // The keys for which requests wait come first, in a small entry.
    private SwitchCommand Unfold()
    {
        var (taken, keysMax) = (new SortedDictionary<Key, KeyWrite>(), node.SwitchKeysMax);
        _followed = replica.Switch.Gate.FindLongScan(keysMax) is { } scan ? (scan, node.Clock.Mono().AddMicros(FollowedMicros)) : _followed;
        var ahead = FollowedScan is { } followed ? Prepared.InTheWayOf(followed, replica.Descriptor!.Span) : [];
        TryTake(taken, replica.Switch.Gate.Awaited(countOfScan: 1 + (keysMax / 2)).Concat(ahead), keysMax, out _);
        var othersMax = taken.Count == 0 ? keysMax : 1 + (keysMax / 8);
        var isComplete = TryTake(taken, Prepared.In(replica.Descriptor!.Span), othersMax, out var last);
        return new(isComplete ? null : Prepared.State! with { Next = last!.Value.Successor })
        {
            Unfolded = [.. taken.Values],
            UnfoldedAt = Prepared.From,
        };
    }

    // Housekeeping begins it again after a failure.
    private async Task ContinueAsync()
    {
        try
        {
            await Task.Yield();
            while (!node.IsStopped && !replica.Stopped && IsDue)
            {
                var began = node.Clock.Mono();
                var step = await node.CallAsync(node.Id, replica.Id, new SwitchStep.Continue().In(default), s_timeout, default);
                if (step.Outcome is not RangeOutcome.ConditionChecked { Holds: true })
                {
                    return;
                }

                // The answer arrives inside the work of the replica.
                await Task.Yield();
                await RestAsync(node.Clock.Mono().MicrosSince(began));
            }
        }
        finally
        {
            _isContinuing = false;
        }
    }

    // A busy node takes longer for a step, and then rests longer. The way to the other voters is no work.
    private async Task RestAsync(long stepMicros)
    {
        var voters = replica.Descriptor!.Configuration.Voters;
        var wayMicros = voters.Select(voter => voter == node.Id ? 0 : node.RttMicros(voter) ?? 0).Order().ElementAt(voters.Length / 2);
        var until = node.Clock.Mono().AddMicros(Math.Clamp(RestsPerStep * (stepMicros - wayMicros), 1, RestMicrosMax));
        while (node.Clock.Mono() < until && !replica.Switch.Gate.HasWaiting && FollowedScan is null)
        {
            await Task.Delay(s_pause, node.Time);
        }
    }
}
