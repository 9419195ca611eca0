using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// The <see cref="SwitchStep.Pause"/> of a leaseholder. To new transactions, the keys seem to have row locks. So a writer gives
/// up its intents before it waits, and no earlier transaction waits for it.
/// </summary>
internal sealed class WriterPause(Node node, RangeReplica replica)
{
    /// <summary>Test builds only: writers continue during a pause.</summary>
    public const string BugIgnoresPause = "switches.ignores-pause";

    // A range with more locks and intents counts as busy, because each costs a search.
    private const int ExaminedMax = 20_000;

    private SwitchStep.Pause? _pause;
    private MonoTime _until;

    private bool IsOn => _pause is not null && node.Clock.Mono() < _until && !PlantedBug.Is(BugIgnoresPause);

    public RangeOutcome Take(SwitchStep.Pause pause)
    {
        // A repetition does not prolong the pause, and a late copy does not begin it again.
        if (!(pause.Since <= _pause?.Since) || (pause.Since == _pause!.Since && pause.Ms == 0))
        {
            (_pause, _until) = (pause, node.Clock.Mono().AddMicros(pause.Ms * 1_000L));
            replica.At(_until, replica.Switch.Gate.Retry);
        }

        return new RangeOutcome.ConditionChecked(pause.Ms == 0 || !IsInUse(Covers, lockOwner: default, attempt: default));
    }

    /// <summary>True if a request for row locks must wait.</summary>
    public bool Holds(RangeOperation.LockRows request) => IsOn && request.Began >= _pause!.Since && request.Keys.Any(Covers);

    /// <summary>Returns the answer to writes of a caller without row locks; null if they may continue.</summary>
    public RangeOutcome.RowsLocked? Against(in Caller caller, ImmutableArray<KeyWrite> writes) =>
        IsOn && caller.LockOwner == default && writes.FirstOrDefault(write => !write.IsSharedLock && Covers(write.Key)) is { } held
            ? new([new(held.Key, new(default, node.Id))])
            : null;

    /// <summary>True if another transaction has a row lock, an intent or a write in flight on one of some keys of the range.</summary>
    public bool IsInUse(Func<Key, bool> isAmong, TransactionId lockOwner, TransactionId attempt)
    {
        var keys = node.IncomingRequests.RowLocks.KeysIn(replica.Descriptor!.Span, besides: lockOwner)
            .Concat(replica.Data.Intents.All.Where(intent => intent.By.Id != attempt && !intent.IsReceipt).Select(static one => one.Key))
            .Concat(replica.Proposals.KeysInFlight(besides: attempt));
        return keys.Index().Any(one => one.Index >= ExaminedMax || isAmong(one.Item));
    }

    private bool Covers(Key key) => replica.Descriptor!.Span.Contains(key) && (key == _pause!.Row
        || (replica.Data.Prepared is { IsCommitted: false, State: { } state } prepared && state.Id == _pause.Id
            && prepared.Find(key) is not null));
}
