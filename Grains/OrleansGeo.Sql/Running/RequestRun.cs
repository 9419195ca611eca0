using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Explaining;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>One execution of the statements of a transaction, which collects their rows.</summary>
internal sealed class RequestRun(PartRun run, IStoreReads reads) : IRowSource, IQueryHost, IOwnRowVersion, IReadMeter
{
    /// <summary>The maximum size of all results of a request.</summary>
    public const long ResultBytesMax = 16L << 20;

    /// <summary>Test builds only: replicas get no work but their spans. This must change no result.</summary>
    public const string WithoutPushdown = "sql.without-pushdown";

    private const long PieceBytes = 1L << 20;

    // While the node is short of memory, statements spill at this part of theirs, so that fewer must be refused.
    private const int ScarceShare = 8;

    private readonly QueryThread _thread = new(run.Core.Host, run.Prepared.BeginsOnNode) { Prolonged = run.Request.ProlongedScope };
    private readonly EvaluationContext _context = run.Prepared.Context;
    private readonly TransactionAccess? _transaction = reads as TransactionAccess;
    private GatewayCalls? _calls;
    private QueryCalls? _routines;
    private SessionContext? _session;
    private StatementMemory _memory;
    private long _heldBytes;
    private bool _isMemoryScarce;

    /// <summary>True to let the only read of the statements choose the timestamp.</summary>
    public bool IsOnlyRead { get; init; }

    /// <summary>Null unless its only statement is a large write.</summary>
    public LargeWrite? Large { get; init; }

    /// <summary>The memory of the results so far.</summary>
    public long ResultBytes { get; private set; }

    /// <summary>Null unless the present statement calls code, or is a part of some.</summary>
    public CallStack? Stack => _routines?.Stack ?? run.Request.Part.Inner?.Caller.Site.Stack;

    /// <summary>The session of the client's statement. It is created when the statement first calls code or set_config.</summary>
    public SessionContext Session => run.Request.Part.Inner?.Caller.Site.Stack.Session
        ?? (_session ??= new(run.Request, run.Prepared, run.Statement?.Block.Holder ?? run.Scope.Holder));

    // Without a disk, an early spill would only fail a statement that fits into memory.
    long IQueryHost.WorkBytesMax => Spilling.WorkBytesMax / (_isMemoryScarce && Spilling.NodeBytesMax > 0 ? ScarceShare : 1);

    ITriggerHost IQueryHost.Triggers => _routines!.Triggers!;

    // The memory that it shares with the statements of its routines.
    private long SharedBytes => Math.Max(0, (_transaction?.Bytes ?? 0) - run.Scope.Whole.TransactionBytesCounted)
        + (_routines?.Stack.Code.BytesWithMessages ?? 0) + run.Scope.Whole.MessageBytes;

    private SpillSettings Spilling => run.Core.SpillQuota.Settings;

    public static SqlException ResultTooLarge() =>
        new(SqlStates.LimitExceeded, $"the result is larger than {ResultBytesMax >> 20} MiB; read it in parts, with LIMIT");

    /// <summary>Call it on the gateway's thread.</summary>
    /// <exception cref="SqlException">A statement failed.</exception>
    /// <exception cref="StoreFailedException">Rows could not be read in time, or a write was refused.</exception>
    public ValueTask<SqlResults> RunAsync()
    {
        run.Request.Part.Inner?.Begin(run.Prepared.Plan);
        _thread.Meter = this;
        if (run.Request.Part.Inner is null)
        {
            run.Scope.Whole.Tenant = default;
        }

        // The parameters of an inner statement are variables, which its code has counted.
        _memory.CountParameters(run.Request.Part.Inner is null ? _context.Parameters : []);
        return _thread.RunAsync(this, static self => self.CollectAllAsync());
    }

    /// <inheritdoc cref="QueryCalls.ShowWrites"/>
    public void ShowWritesOfCalls() => _routines?.ShowWrites();

    /// <summary>Returns the reason why the statements must end, such as their deadline; or null. Call it on the gateway's thread.</summary>
    public GeoError? Obstacle() => run.Scope.IsOver ? SqlErrors.OutOfTime : ChargeMemory();

    /// <summary>
    /// Updates the share of the statements in the node's memory, and returns an error if they do not fit. A piece of the query may call it
    /// too. It should do so after it has grown, because other queries allocate while it waits for the gateway.
    /// </summary>
    public GeoError? ChargeMemory()
    {
        var bytes = _heldBytes + _memory.Bytes + ResultBytes + (run.Request.Part.IsWithinStatement ? 0 : SharedBytes);
        return run.Memory.Set(bytes, _memory.IsLasting(_context))
            ?? (_context.WorkBytes > 2 * NodeMemory.SmallBytesMax ? run.Core.Memory.CheckHeap() : null);
    }

    // A read of large rows has many answers, so they are charged one by one until it ends.
    void IReadMeter.BeginRead()
    {
        _memory.BeginRead(run.Scope.Whole);
        run.Scope.Whole.Answers.BeginCharging(run.Core.Memory, keepsAll: true);
    }

    void IReadMeter.EndRead()
    {
        run.Scope.Whole.Answers.Release();
        SqlErrors.ThrowIf(_memory.EndRead(run.Scope.Whole) ? ChargeMemory() : null);
    }

    uint IOwnRowVersion.Show() => _transaction!.ShowRowVersion(_context.Random);

    IRowCursor IRowSource.Open(TableRead read)
    {
        var calls = _transaction?.ReadsOf(read) ?? reads;
        if (calls.FindsRegions && NamedParents.Of(read) is { } parents)
        {
            if (parents.Columns.SequenceEqual(read.Table.PlacingKeys[0].Columns))
            {
                run.Prepared.Plan.Parents.Note(run.Scope.Whole, StoreCatalog.InfoOf(read.Table), parents.Values);
            }

            return new TenantCursor(read, parents, IsOnlyRead, _thread, calls, _context) { Near = run.Core.Host.Self.Region };
        }

        return (IRowCursor?)KeyCursor.TryOpen(read, IsOnlyRead, _thread, calls, _context)
            ?? (IRowCursor?)ManyKeysCursor.TryOpen(read, IsOnlyRead, _thread, calls, _context)
            ?? new StoreCursor(
                PlantedBug.Is(WithoutPushdown) ? read with { Hints = [], Fragment = null } : read, IsOnlyRead, _thread, calls, _context);
    }

    async ValueTask IQueryHost.YieldAsync(long heldBytes)
    {
        _heldBytes = heldBytes;
        SqlErrors.ThrowIf(ChargeMemory());
        await _thread.LeaveGatewayAsync();
        SqlErrors.ThrowIf(await _thread.OnGatewayAsync(() => Task.FromResult(ReportMemory())));
    }

    async ValueTask<ISpillFile> IQueryHost.CreateFileAsync()
    {
        await _thread.LeaveGatewayAsync();
        return new StatementFile(run.Core.SpillQuota, run.Core.Host.Metrics);
    }

    async ValueTask<SqlValue> IQueryHost.CallAsync(GatewayFunction function, SqlValue[] arguments) =>
        await _thread.OnGatewayAsync(async () =>
        {
            SqlErrors.ThrowIf(ChargeMemory());
            var value = await (_calls ??= new(run, this)).CallAsync(function, arguments);
            (function is AdvisoryFunction ? Stack : null)?.Cursors.ForEach(static cursor => cursor.Work.NoteLock());
            Stack?.HasWaited |= function is AdvisoryFunction { Unlocks: false } or { Name: GatewayFunction.Sleep };
            SqlErrors.ThrowIf(Obstacle());
            return value;
        });

    ValueTask<SqlValue> IQueryHost.CallAsync(BoundRoutine routine, SqlValue[] arguments, PendingChanges? changes) =>
        _routines!.CallAsync(routine, arguments, changes);

    // The node and the query take turns, so the state of the request is at rest.
    WorkReading IQueryHost.ReadWork() => new(
        run.Core.Host.Time.GetElapsedTime(0).TotalMilliseconds, run.Scope.Whole.Answers.RowsRead, run.Scope.Cost.RoundTrips);

    Task<SystemTable> IQueryHost.LoadAsync(ILiveTable table) =>
        _thread.OnGatewayAsync(() => ((LiveTable)table).LoadAsync((_calls ??= new(run, this)).Live));

    private GeoError? ReportMemory()
    {
        var obstacle = Obstacle();
        _isMemoryScarce = run.Memory.IsScarce;
        return obstacle;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<SqlResults> CollectAllAsync()
    {
        if (run.Request.Advisory is { HasCalled: true } advisory && !run.Request.Part.IsWithinStatement)
        {
            await _thread.OnGatewayAsync(() => advisory.CallAsync(run.Scope, new(AdvisoryAction.Restart)));
        }

        run.Taken.BeginAttempt();
        run.Request.Kept?.Dispose();
        _context.OwnRowVersion = _transaction is null ? null : this;
        var results = new SqlResult[run.Prepared.Queries.Length];
        try
        {
            for (var i = 0; i < results.Length; i++)
            {
                results[i] = await RunQueryAsync(i);
            }
        }
        finally
        {
            _session?.Dispose();
        }

        return new(ImmutableCollectionsMarshal.AsImmutableArray(results));
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<SqlResult> RunQueryAsync(int position)
    {
        var (query, shape) = (run.Prepared.Queries[position], run.Prepared.Plan.Results[position]);
        try
        {
            _routines = null;
            if (!query.Routines.IsEmpty || run.Prepared.Plan.FiresTriggers)
            {
                _routines = await BeginCallsAsync(query);
            }

            var running = _routines is { Versions.AreConfirmed: false } ? ExecuteAndConfirmAsync(query, shape) : ExecuteAsync(query, shape);
            var result = await running;
            result = _routines?.Finish(result) ?? result;
            result = _calls?.Finish(result) ?? result;
            return _session?.AddTo(result) ?? result;
        }
        catch (StoreFailedException failure) when (Large is null && StatementRestart.LargeWriteOf(failure.Error) is not null)
        {
            throw new StoreFailedException(LargeWriteRules.WithUnused(failure.Error, run));
        }
        catch (Exception failure) when (_session is { HasSetSequence: true } && StatementRestart.HasNeeds(failure))
        {
            throw new StoreFailedException(StatementRestart.RefusalAfter("setval"));
        }
        catch (Exception failure) when (ResultBytes <= ResultBytesMax && _routines?.WithMessages(failure) is { } told)
        {
            throw new StoreFailedException(Numbered(told, position) ?? told);
        }
        catch (Exception failure) when (Numbered(run.Request.ErrorOf(failure), position) is { } numbered)
        {
            throw new StoreFailedException(numbered);
        }
        finally
        {
            _routines?.Triggers?.Dispose();
        }
    }

    // Code may read the values that the statement changes, or the reverse. The session sends its values only if one of them reads them.
    private bool IsRowByRow(PreparedQuery query) => query.ReadsChangedValue
        || (_routines is not null && run.Request.Whole.Sql.Connection?.CurrentValues is not null
            && (query.ChangesSequences || query.Needs.HasFlag(StatementNeeds.CurrentValues)));

    private GeoError? Numbered(GeoError? error, int query) =>
        run.Request.Part.Queries.ElementAtOrDefault(query) is { } statement ? run.Request.Numbered(error, statement) : null;

    private Task<QueryCalls> BeginCallsAsync(PreparedQuery query) => _thread.OnGatewayAsync(async () =>
    {
        var calls = new QueryCalls(run, query, this, reads) { Thread = _thread, Stack = Stack ?? CallStack.Of(run, Session) };
        if (!calls.Versions.AreConfirmed)
        {
            await calls.Versions.ConfirmBeforeAsync();
        }

        return calls;
    });

    private async ValueTask<SqlResult> ExecuteAndConfirmAsync(PreparedQuery query, ResultShape shape)
    {
        SqlResult result;
        try
        {
            result = await ExecuteAsync(query, shape);
        }
        catch (Exception failure) when (run.Request.ErrorOf(failure) is { Code: SqlErrors.Code, Kind: not GeoErrorKind.Conflict })
        {
            await _thread.OnGatewayAsync(() => _routines!.Versions.ConfirmAfterAsync(hasFailed: true));
            throw;
        }

        await _thread.OnGatewayAsync(() => _routines!.Versions.ConfirmAfterAsync(hasFailed: false));
        return result;
    }

    private ValueTask<SqlResult> ExecuteAsync(PreparedQuery query, ResultShape shape)
    {
        if (query.Truncates)
        {
            PendingDefinitions.RequireNone(_transaction!.Deferred, query.WrittenTables.Select(StoreCatalog.InfoOf));
        }

        return query.ConstraintModes is null ? CollectAsync(query, shape) : SetConstraintsAsync(query);
    }

    private async ValueTask<SqlResult> SetConstraintsAsync(PreparedQuery query) =>
        await _thread.OnGatewayAsync(() => new ConstraintModes(run, query).SetAsync(_transaction));

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<SqlResult> CollectAsync(PreparedQuery query, ResultShape shape)
    {
        shape.CheckDescribed(run.Request.Whole.Sql.Connection);
        _memory.MayWait = query.MayWait;
        var meter = new WorkMeter(run.Core, run.Scope);
        var rows = query.ReturnsRows ? RowsOf(query, shape) : null;
        var cursor = run.Request.Part.Target?.Rows ?? run.Request.Part.Inner?.Cursor?.Rows;
        var sink = new StoreSink(run, _thread, _transaction, this) { IsRowByRow = IsRowByRow(query) };
        var before = _routines is not null || query.Needs.HasFlag(StatementNeeds.ChangesSettings) ? Session.Mark : (SessionMark?)null;
        Stack?.Session.HasSetSequence |= query.SetsSequences;
        _routines?.Sink = sink;
        _routines?.Triggers = run.Prepared.Plan.FiresTriggers ? new(run, query, _routines) : null;
        await foreach (var batch in query.RunAsync(this, sink, this))
        {
            for (var i = 0; i < batch.Count; i++)
            {
                var bytes = rows!.Add(batch[i]);
                (ResultBytes, _context.WorkBytes) = (ResultBytes + bytes, _context.WorkBytes + bytes);
                if (ResultBytes > PieceBytes && run.Emit is not null && rows is IDivisibleRows divisible)
                {
                    await EmitAsync(divisible.TakePiece());
                }
                else if (ResultBytes > (run.Request.Kept is { HasMore: true } ? PieceBytes : ResultBytesMax))
                {
                    await KeepAsync(rows);
                }
                else if (cursor is { IsPageFull: true })
                {
                    await _thread.LeaveGatewayAsync();
                    cursor.WritePage();
                }
            }

            SqlErrors.ThrowIf(ResultBytes < MemoryShare.UnitBytes ? null : ChargeMemory());
        }

        if (before is { } mark && mark.Changes != Session.Mark.Changes)
        {
            Session.RequireIndependent(query, _context, mark);
        }

        await EndWritesAsync(query);
        if (query.Command == "EXPLAIN")
        {
            var cost = await _thread.OnGatewayAsync(new StatementCost(run, new(query, _context)).PredictAsync);
            foreach (var line in query.StepsForJson is { } steps ? [PlanJson.Write(steps, cost, _context)] : cost.ToLines())
            {
                rows!.Add([SqlValue.Text(line)]);
            }
        }

        var count = query.ChangedRows ?? (query.Command == "SELECT" ? rows!.Count : null);
        var work = meter.WorkOf(run.Request);
        return rows is null
            ? new([], []) { Command = query.Command, RowCount = count, Sequences = sink.Taken, Work = work }
            : rows.ToResult() with { Command = query.Command, RowCount = count, Sequences = sink.Taken, Work = work };
    }

    // Enforces the foreign keys, and fires the AFTER triggers.
    private ValueTask EndWritesAsync(PreparedQuery query)
    {
        _routines?.EndCalls();
        return _routines?.Triggers is { } triggers ? triggers.FinishAsync(_transaction!)
            : _transaction is not { HasUncheckedWrites: true } ? default
            : new(_thread.OnGatewayAsync<bool>(query.Truncates ? _transaction.EndTruncationAsync : _transaction.EndStatementAsync));
    }

    private IResultRows RowsOf(PreparedQuery query, ResultShape shape) => (query.Copy, run.Request.Whole.Sql.Connection) switch
    {
        _ when run.Request.Part.Target is { } held => held.Begin(query.Columns),
        _ when run.Request.Part.Inner is { } inner => inner,
        ({ } copy, _) => new CopyRows(copy, _context),
        _ when run.Request.Part.Cursor is not null => new DeclaredRows(shape, query.Settings),
        (_, { } connection) => ConnectionRows.Create(shape, connection.BinaryColumns, _context, connection.Settings),
        _ => new RequestRows(shape, _context),
    };

    private async Task KeepAsync(IResultRows rows)
    {
        if (run.Request.Kept is not { } kept || rows is not IDivisibleRows divisible || run.Request.UsesAdvisoryLocks(run.Prepared.Plan)
            || (!kept.HasMore && LargeResult.CanRunTwice(run.Prepared.Plan)))
        {
            throw ResultTooLarge();
        }

        await _thread.LeaveGatewayAsync();
        kept.Add(divisible.TakePiece());
        ResultBytes = 0;
    }

    private async Task EmitAsync(SqlResult piece)
    {
        SqlErrors.ThrowIf(ChargeMemory());
        SqlErrors.ThrowIf(await _thread.OnGatewayAsync(() => run.Emit!(piece)));
        ResultBytes = 0;
    }
}
