namespace OrleansGeo.Ranges;

/// <summary>
/// Keeps requests off the prepared keys of a switch that is locked or committed, as intents would. They wait without latches, and start
/// again when the lock is resolved or their keys are unfolded. Requests for other keys pass.
/// </summary>
internal sealed class SwitchGate(Node node, RangeReplica replica)
{
    /// <summary>Test builds only: reads of keys ignore the prepared writes.</summary>
    public const string BugReadsPass = "switches.reads-pass";

    /// <summary>Test builds only: so do writes.</summary>
    public const string BugWritesPass = "switches.writes-pass";

    /// <summary>Test builds only: so do the checks of a commit.</summary>
    public const string BugRefreshesPass = "switches.refreshes-pass";

    private readonly List<(Caller Caller, RangeOperation Operation)> _waiting = [];
    private bool _hasChanged;

    public bool HasWaiting => _waiting.Count > 0;

    private PreparedWrites Prepared => replica.Data.Prepared;

    private KeySpan Range => replica.Descriptor!.Span;

    /// <summary>True if an operation cannot run now. A scan runs if it can read the beginning of its span.</summary>
    public bool Stops(RangeOperation operation) => Prepared.AreInTheWay && InTheWayOf(operation).Any()
        && (ScanOf(operation) is not { IsBulk: false } scan || Prepared.ReadablePart(scan, Range).IsEmpty);

    /// <summary>Takes a request that is stopped or paused.</summary>
    public void Hold(Caller caller, RangeOperation operation)
    {
        // A commit that checks its reads has intents, for which the owner of the lock may wait.
        if (operation is RangeOperation.Refresh { ListsChanges: false } refresh && !(refresh.IsOfExistence && Prepared.IsCommitted))
        {
            node.Reply(caller, new RangeOutcome.ConditionChecked(false, MayHoldLater: !Prepared.IsCommitted)
            {
                Changed = InTheWayOf(refresh).FirstOrDefault()?.Key,
                ChangedAt = Prepared.State?.CommittedAt ?? HlcTimestamp.Zero,
            });
        }
        else if (_waiting.Count < node.Options.ParkedMax)
        {
            _waiting.Add((caller, operation));
        }
        else
        {
            node.Reply(caller, new RangeOutcome.Overloaded("requests waiting for the move of a tenant"));
        }

        if (replica.Data.Intents.SwitchLock is { } held)
        {
            replica.Transactions.Watch(held.By, mustEnd: false);
        }
    }

    /// <summary>Returns the prepared writes for which requests wait. A scan needs only the first ones.</summary>
    public IEnumerable<KeyWrite> Awaited(int countOfScan) =>
        _waiting.SelectMany(one => InTheWayOf(one.Operation).Take(ScanOf(one.Operation) is null ? int.MaxValue : countOfScan));

    /// <summary>Returns a waiting scan that will probably read more than some rows; null if there is none.</summary>
    public RangeOperation.Scan? FindLongScan(int rows) => _waiting.Select(static one => ScanOf(one.Operation))
        .FirstOrDefault(scan => scan?.RowsMax >= rows || scan?.Fragment is { Reduces: true });

    /// <summary>Notes that the waiting requests may be able to run when storage shows the turn.</summary>
    public void NoteChange(GroupCommitBatch turn)
    {
        _hasChanged = true;
        turn.ServeAfterTurn(replica);
    }

    /// <summary>Starts the waiting requests again if the switch has changed.</summary>
    public void ServeAfterTurn()
    {
        if (_hasChanged)
        {
            Retry();
            replica.Switch.Steps.ContinueIfDue();
        }
    }

    /// <summary>Starts the waiting requests again, unless their callers have given up.</summary>
    public void Retry()
    {
        var waiting = _waiting.ToArray();
        _waiting.Clear();
        _hasChanged = false;
        foreach (var (caller, operation) in waiting.Where(one => one.Caller.Deadline >= node.Clock.Mono()))
        {
            replica.Requests.Handle(caller, operation);
        }
    }

    /// <summary>Answers all requests when leadership ends.</summary>
    public void Refuse()
    {
        var waiting = _waiting.ToArray();
        _waiting.Clear();
        Array.ForEach(waiting, one => node.Reply(one.Caller, replica.Lease.NotLeaseholder()));
    }

    private static RangeOperation.Scan? ScanOf(RangeOperation operation) => operation is RangeOperation.TransactionalScan scan
        ? ReadOperations.PlainScanOf(scan) with { Fragment = scan.Fragment }
        : operation as RangeOperation.Scan;

    private IEnumerable<KeyWrite> InTheWayOf(RangeOperation operation) => operation switch
    {
        _ when ScanOf(operation) is { } scan => Prepared.InTheWayOf(scan, Range),
        { IsWrite: true } when PlantedBug.Is(BugWritesPass) => [],
        RangeOperation.Get or RangeOperation.TransactionalGet when PlantedBug.Is(BugReadsPass) => [],
        RangeOperation.Get get when get.At < Prepared.From => [],
        RangeOperation.Refresh refresh when Passes(refresh) => [],
        RangeOperation.LatestTimestamp when Prepared.IsCommitted => [],
        { IsRead: true } => On(ReadOperations.KeysOf(operation))
            .Concat(ReadOperations.SpansOf(operation).SelectMany(span => Prepared.In(span.Intersect(Range)))),
        RangeOperation.LockRows rows => On(rows.Keys),
        RangeOperation.Write write => On(write.Writes.Select(static one => one.Key).Concat(write.Checks.Select(static one => one.Key))),
        RangeOperation.WriteIntents intents when !HasLock(intents.Transaction.Id) => On(intents.Writes.Select(static one => one.Key)),
        RangeOperation.CommitPipeline pipeline => On([pipeline.WriteOf(pipeline.Commits[0]).Key]),
        _ => [],
    };

    private bool Passes(RangeOperation.Refresh refresh) => (refresh.To < Prepared.From && !refresh.IsNewest) || HasLock(refresh.By)
        || (Prepared.IsCommitted && refresh.From >= Prepared.From && !refresh.IsOfExistence) || PlantedBug.Is(BugRefreshesPass);

    private bool HasLock(Transactions.TransactionId? id) => replica.Data.Intents.SwitchLock is { } held && held.By.Id == id;

    private IEnumerable<KeyWrite> On(IEnumerable<Key> keys) => keys.Where(Range.Contains).Select(Prepared.Find).OfType<KeyWrite>();
}
