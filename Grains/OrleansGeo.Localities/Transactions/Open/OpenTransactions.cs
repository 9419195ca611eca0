namespace OrleansGeo.Localities;

/// <summary>
/// Manages open transactions. Each is on the node where it was begun, and other nodes forward its steps. The reads and pending writes of an
/// open transaction are in the memory of that node and nowhere else. It locks nothing and leaves nothing in the ranges. So it is lost with
/// its node, and it is simply removed when it was idle for too long. It commits like any other transaction
/// (<see cref="TransactionCoordinator"/>). The transaction's id is the request id, so a repeated commit finds the outcome of the first.
/// </summary>
internal sealed class OpenTransactions(GatewayServices core, OpenSteps steps)
{
    /// <summary>Test builds only: a change of the schema does not wait for these transactions.</summary>
    public const string BugIsNotAwaited = "drafts.aborts-requests";

    /// <summary>Test builds only: a change of the schema waits for one of them for as long as it is open.</summary>
    public const string BugIsAwaitedForever = "drafts.awaits-abandoned";

    /// <summary>Test builds only: a transaction begins to use a table that a draft has closed.</summary>
    public const string BugEntersClosedTable = "drafts.step-enters-closed-table";

    // The size of its entry here, of its handle, and of an empty transaction.
    private const int EmptyBytes = 512;
    private static readonly TimeSpan s_endedKept = TimeSpan.FromMinutes(1);

    // No lost connection shows that a client is gone, and the search for deadlocks does not know what a client waits for.
    private static readonly TimeSpan s_awaitedMax = TimeSpan.FromSeconds(10);

    private readonly TransactionRegistry _registry = core.Transactions;
    private readonly RowRequestUse _rowUse = new(core);
    private ulong? _incarnation;

    public async Task<GeoResult<TransactionBegun>> BeginAsync(RequestState scope, string database, TransactionBegin begin)
    {
        if (NearestStayingNode() is { } stays)
        {
            return await PeerStore.AskAsync(
                core, scope, stays, peer => peer.BeginTransactionAsync(database, begin, new(scope.Remaining), scope.Cancellation));
        }

        if ((CheckBegin(begin) ?? await steps.CheckAsync(scope, database, begin)) is { } error)
        {
            return scope.Fail<TransactionBegun>(error);
        }

        var id = core.RandomId();
        _incarnation ??= core.Host.Prng.NextUInt64();
        var transaction = new TransactionState(new(core.Host.Self.Id, _incarnation.Value, id), database, begin);
        var source = scope.Options.Source is { } client ? client with { Span = null } : null;
        var entry = new Entry(transaction, begin.Caller, core) { Origin = scope.Whole.Origin, Source = source };
        if (_registry.TryAdd(scope, entry, begin.CallerOpenMax) is { } refused)
        {
            return scope.Fail<TransactionBegun>(refused);
        }

        return scope.Ok(new TransactionBegun(
            transaction.Handle.Seal(core.Host.TokenSecret.Span), core.Host.Self.Name, transaction.IdleTimeout));
    }

    public async Task<GeoResult<TransactionAnswer>> StepAsync(RequestState scope, string database, string text, TransactionStep step)
    {
        if (TransactionHandle.TryOpen(core.Host.TokenSecret.Span, text) is not { } handle)
        {
            return scope.Fail<TransactionAnswer>(OpenTransactionErrors.Unknown());
        }

        if (handle.Node != core.Host.Self.Id)
        {
            return await ForwardAsync(scope, handle, database, text, step);
        }

        if (handle.Incarnation != _incarnation)
        {
            return scope.Fail<TransactionAnswer>(OpenTransactionErrors.Lost(core.Host.Self.Name, "has restarted since"));
        }

        if (_registry.Find(new([.. handle.Id])) is not Entry entry || entry.Database != database || _registry.IsAbandoned(entry))
        {
            return scope.Fail<TransactionAnswer>(OpenTransactionErrors.Unknown());
        }

        return await StepAsync(scope, entry, step, scope.Options.IdempotencyKey);
    }

    private async Task<GeoResult<TransactionAnswer>> StepAsync(RequestState scope, Entry entry, TransactionStep step, string? key)
    {
        if (entry.IsBusy)
        {
            return scope.Fail<TransactionAnswer>(OpenTransactionErrors.Busy());
        }

        if (key is not null && entry.Last is { } last && string.Equals(last.Key, key, StringComparison.Ordinal))
        {
            return last.Hash.AsSpan().SequenceEqual(RequestIds.BodyHash(step).AsSpan())
                ? scope.Ok(last.Answer, "strong", entry.State.ReadAt)
                : scope.Fail<TransactionAnswer>(IdempotencyTable.Mismatch);
        }

        // A commit that is in doubt may have succeeded before the drop, so it must find its outcome.
        if (_registry.IsDatabaseDropped(entry) && entry is { Ended: null, State.IsInDoubt: false })
        {
            entry.Ended = new(step, null, DatabaseUse.Dropped(entry.Database));
            entry.State.Clear();
        }

        if (entry.Ended is { } ended)
        {
            _registry.NoteUsed(entry);
            return ended.AnswerTo(step) is { } again ? scope.Ok(again) : scope.Fail<TransactionAnswer>(ended.ErrorOf());
        }

        // Other steps are always allowed, because they let the transaction end, which frees memory.
        if (step is TransactionStep.Read or TransactionStep.Scan or TransactionStep.Write
            && _registry.CheckGrowth(scope, entry) is { } refused)
        {
            return scope.Fail<TransactionAnswer>(refused);
        }

        if (entry.State.IsInDoubt && step is not TransactionStep.Commit)
        {
            return scope.Fail<TransactionAnswer>(OpenTransactionErrors.InDoubt());
        }

        (entry.IsBusy, scope.Whole.Origin) = (true, entry.Origin);
        try
        {
            // A transaction that reads at a given timestamp commits nothing, so it cannot depend on an outdated table.
            scope.Schema.RelyOn(entry.State.AsOf is null ? entry.State.Tables : null);
            GeoResult<TransactionAnswer> result;
            if (!core.View.Drafts.IsEmpty && await AwaitTablesAsync(scope, entry.State, step) is { } closed)
            {
                result = scope.Fail<TransactionAnswer>(closed);
            }
            else
            {
                result = await steps.RunAsync(scope, entry.State, step);
            }

            result = !GatewayServices.IsOutdated(result.Error) ? result
                : scope.Fail<TransactionAnswer>(OpenTransactionErrors.Conflict("a table that the transaction uses was changed"));
            Note(entry, step, result);
            if (result.IsOk && entry.State.AsOf is null)
            {
                _rowUse.AddStep(entry.Use, entry.Database, step, scope.Cost.RoundTrips);
            }

            entry.Last = key is not null && result.IsOk ? (key, RequestIds.BodyHash(step), result.Value) : null;
            return result;
        }
        finally
        {
            entry.IsBusy = false;
            entry.EndIfTerminated();
            _registry.NoteUsed(entry);
        }
    }

    // Otherwise the draft would have ever new transactions to wait for, and its fence would abort the last ones.
    private Task<GeoError?> AwaitTablesAsync(RequestState scope, TransactionState transaction, TransactionStep step)
    {
        var tables = transaction.AsOf is not null || PlantedBug.Is(BugEntersClosedTable) ? [] : step switch
        {
            TransactionStep.Read read => Find(read.Rows.Select(static row => row.Table)),
            TransactionStep.Scan scan => Find([scan.Table]),
            TransactionStep.Write write => Find(write.Writes.Select(static one => one.Table)),
            TransactionStep.Commit => transaction.Writes.Deferred.Pending.SelectMany(static one => one.Tables),
            _ => [],
        };
        var wait = new TableWait(core, holder: null);
        return wait.RunAsync(scope, () => new(wait.FindClosedTo(scope, transaction, tables, step is TransactionStep.Write) is { } closed
            ? TableObstacle.OfClosed(core.View, closed) : null));

        IEnumerable<TableDescriptor> Find(IEnumerable<string> names) =>
            names.Distinct().Select(name => core.View.FindTable(new(transaction.Database, name))?.Info).OfType<TableDescriptor>();
    }

    private static void Note(Entry entry, TransactionStep step, GeoResult<TransactionAnswer> result)
    {
        entry.State.IsInDoubt |= step is TransactionStep.Commit && result.Error is { Kind: GeoErrorKind.OutcomeUnknown };
        entry.Ended = (result.Value, step) switch
        {
            (TransactionAnswer.Committed committed, _) => new(step, committed, null),
            (TransactionAnswer.Done done, TransactionStep.Rollback) => new(step, done, null),
            _ => result.Error is { Code: OpenTransactionErrors.ConflictCode } conflict ? new(step, null, conflict) : null,
        };
        if (entry.Ended is not null)
        {
            entry.State.Clear();
        }
    }

    private static GeoError? CheckBegin(TransactionBegin begin)
    {
        if (begin.Isolation is < TransactionIsolation.Serializable or > TransactionIsolation.Strict)
        {
            return TransactionMapper.UnknownIsolation;
        }

        return begin.IdleTimeout is { } idle && (idle < TimeSpan.FromMilliseconds(1) || idle > GeoLimits.IdleTimeoutMax)
            ? new(
                GeoErrorKind.Invalid,
                "bad-idle-timeout",
                $"the idle timeout must be between 1 and {(long)GeoLimits.IdleTimeoutMax.TotalMilliseconds} milliseconds",
                "idleTimeoutMs")
            : null;
    }

    private async Task<GeoResult<TransactionAnswer>> ForwardAsync(
        RequestState scope, TransactionHandle handle, string database, string text, TransactionStep step)
    {
        var name = core.View.NameOf(handle.Node);
        if (!core.Host.IsLive(handle.Node))
        {
            return scope.Fail<TransactionAnswer>(step is TransactionStep.Commit
                ? OpenTransactionErrors.Lost(name, "cannot be reached from here; if an earlier commit was sent, it may have succeeded")
                : OpenTransactionErrors.Lost(name, "cannot be reached from here"));
        }

        var result = await PeerStore.AskAsync(core, scope, handle.Node, peer => peer.StepTransactionAsync(
            database, text, step, scope.Options with { Timeout = scope.Remaining }, scope.Cancellation));
        if (result.Value is TransactionAnswer.Committed committed)
        {
            scope.AddTimestamp(committed.Result.CommitTimestamp);
        }

        return result with { Meta = result.Meta with { Session = scope.Meta("strong", null, 0).Session } };
    }

    // A draining node would take the transaction with it when it stops. The nearest node that stays begins it instead.
    private NodeId? NearestStayingNode()
    {
        if (!core.Host.IsDraining(core.Host.Self.Id))
        {
            return null;
        }

        var staying = core.View.Nodes.Keys.Where(node => core.Host.IsLive(node) && !core.Host.IsDraining(node));
        return staying.OrderBy(node => core.Host.RttMicros(node) ?? long.MaxValue).ThenBy(static node => node).Cast<NodeId?>()
            .FirstOrDefault();
    }

    private sealed class Entry(TransactionState transaction, string? caller, GatewayServices core)
        : RegisteredTransaction(new([.. transaction.Handle.Id]), transaction.Database, caller)
    {
        // By table: when the current change began to wait for this transaction, or the time of its last step if it was idle. Each change
        // writes the record of its table, so the version of that record identifies the change.
        private Dictionary<long, (HlcTimestamp? Change, long Since)>? _awaited;
        private bool _isTerminated;

        public override TransactionState State => transaction;

        public TransactionUse Use => field ??= new(core.TableUsage, transaction.Database);

        public bool IsBusy { get; set; }

        public Ending? Ended { get; set; }

        // The previous step, if it had an idempotency key and succeeded.
        public (string Key, ImmutableArray<byte> Hash, TransactionAnswer Answer)? Last { get; set; }

        public override (int Open, long Bytes) Needed =>
            (Ended is null ? 1 : 0, EmptyBytes + transaction.Bytes + HeapSize.Of(Last?.Answer) + HeapSize.Of(Ended?.Answer));

        public override bool IsAbandoned(TimeSpan idle) => !IsBusy && idle > (Ended is null ? transaction.IdleTimeout : s_endedKept);

        public override void Terminate()
        {
            _isTerminated = true;
            EndIfTerminated();
            core.Transactions.NoteUsed(this);
        }

        // A commit that is in doubt may have succeeded, so its client must still find the outcome.
        public void EndIfTerminated()
        {
            if (_isTerminated && !IsBusy && Ended is null && !transaction.IsInDoubt)
            {
                Ended = new(new TransactionStep.Commit(), null, SessionErrors.Terminated);
                transaction.Clear();
            }
        }

        public override TableUser? UseBelow(TableFence fence)
        {
            var usesOlder = Ended is null && transaction.Tables.Find(fence.Table)?.VersionInRequests < fence.Fence;
            if (!usesOlder || PlantedBug.Is(BugIsNotAwaited))
            {
                return null;
            }

            var (time, change) = (core.Host.Time, core.View.TableOf(fence.Table)?.Version);
            if (!(_awaited ??= []).TryGetValue(fence.Table, out var awaited) || awaited.Change != change)
            {
                _awaited[fence.Table] = awaited = (change, IsBusy ? time.GetTimestamp() : UsedAt);
            }

            var isAwaited = time.GetElapsedTime(awaited.Since) < s_awaitedMax || PlantedBug.Is(BugIsAwaitedForever);
            return isAwaited ? new(fence.Table, Waiter: null) : null;
        }
    }

    // The step that ended a transaction, and the answer to it.
    private sealed record Ending(TransactionStep Step, TransactionAnswer? Answer, GeoError? Error)
    {
        // A repeated step gets the same answer. A rollback succeeds after any end but a commit.
        public TransactionAnswer? AnswerTo(TransactionStep step) =>
            step is TransactionStep.Rollback && Answer is not TransactionAnswer.Committed ? new TransactionAnswer.Done()
            : step.GetType() == Step.GetType() ? Answer
            : null;

        public GeoError ErrorOf() =>
            Error ?? OpenTransactionErrors.Ended(Answer is TransactionAnswer.Committed ? "committed" : "rolled back");
    }
}
