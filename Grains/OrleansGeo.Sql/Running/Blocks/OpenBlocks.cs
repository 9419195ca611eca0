using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using OrleansGeo.Requests;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// The transactions of connections that this node has in its memory. One ends with its last step, when it was idle for too long, when
/// the node of its connection is lost, or when its database is dropped.
/// </summary>
internal sealed class OpenBlocks(SqlServices sql)
{
    private const int OvertakenMin = 1_000;

    private static readonly TimeSpan s_longStepPatience = TimeSpan.FromSeconds(10);
    private static readonly SqlStepAnswer s_lost =
        new([], BlockErrors.Lost("it was idle for too long, or its node has restarted"), IsOpen: true);

    private readonly TransactionRegistry _registry = sql.Core.Transactions;

    // The newest blocks whose rollback found nothing. Their first step may still arrive, and must not take locks.
    private readonly RecentItems<Key, bool> _overtaken = new(OvertakenMin);

    // The newest blocks that have ended because their database was dropped.
    private readonly RecentItems<Key, bool> _dropped = new(OpenTransactionQuota.OpenMax);

    /// <summary>Executes a step that another node has sent.</summary>
    public async Task<GeoResult<SqlStepAnswer>> AnswerAsync(RequestState scope, StepSqlBlock request)
    {
        var running = request.Step.MayOutlastCall ? StepBeyondCallAsync(scope, request)
            : request.Step.MayRunLong ? StepProlongedAsync(scope, request)
            : StepAsync(scope, request);
        return scope.Ok(await running);
    }

    /// <inheritdoc cref="AnswerAsync"/>
    public Task<GeoResult<SqlStepAnswer>> AnswerWithReadsAsync(RequestState scope, StepSqlBlockWithReads request) => AnswerAsync(
        scope,
        new(
            request.Database,
            request.Statements,
            request.Step with
            {
                GlobalReads = request.GlobalReads,
                MayStream = request.MayStream,
                MayPause = request.MayPause,
                MayOutlastCall = request.MayOutlastCall,
                MayRunLong = request.MayRunLong,
                Large = request.Large,
            }));

    /// <summary>Returns the draft that the next statement of a block would see; null if this node has none for it.</summary>
    public async ValueTask<ICatalogDraft?> DraftOfAsync(string database, SqlBlock block)
    {
        if (Find(database, block.Transaction!.Id) is not { Block.Draft: { } draft } entry)
        {
            return null;
        }

        await entry.InterruptAsync();
        if (block.RollBackTo is { } savepoint && entry is { HasEnded: false, Running: null })
        {
            entry.Block.RollBackTo($"{savepoint}");
        }

        return draft;
    }

    /// <summary>Returns the transaction of a step once no earlier step runs in it; or the answer, if the step must not run.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<(Entry? Entry, SqlStepAnswer? Answer)> AwaitTurnAsync(RequestState scope, StepSqlBlock request)
    {
        var (step, id) = (request.Step, KeyOf(request.Step.Id));
        var known = _registry.Find(id);
        var entry = known?.Database == request.Database ? known as Entry : null;
        if (request is { Statements.IsEmpty: true, Step.End: SqlStepEnd.Discard })
        {
            await DiscardAsync(id, entry);
            return (null, Ended(null));
        }

        if (known is null && step.Number == 0 && !_overtaken.TryGet(id, out _))
        {
            entry = new(this, id, new(sql, request.Database, scope.Began), step, sql.Core.Host) { Origin = OriginOf(scope) };
            entry.Block.OnUsed = entry.NoteUsed;
            if (_registry.TryAdd(scope, entry, step.CallerOpenMax) is { } refused)
            {
                return (null, Ended(refused));
            }
        }

        if (entry is not null && _registry.IsDatabaseDropped(entry))
        {
            _registry.Remove(entry);
        }

        // The connection must keep its handle. Otherwise a return to a savepoint would let it commit without its writes.
        if (entry is not { HasEnded: false } && _dropped.TryGet(id, out _))
        {
            return (null, s_lost with { Error = DatabaseUse.Dropped(request.Database) });
        }

        if (entry is null || step.Number < entry.NextNumber)
        {
            return (null, s_lost);
        }

        // The connection has stopped waiting for an earlier step that still runs, or that arrives only now.
        var next = entry.NextNumber = step.Number + 1;
        await entry.InterruptAsync();
        return entry is { HasEnded: false, Running: null } && entry.NextNumber == next ? (entry, null) : (null, s_lost);
    }

    /// <summary>Lets the next step run, or ends the transaction.</summary>
    public void EndTurn(Entry entry, bool isOpen)
    {
        entry.Running = null;
        if (entry.HasEnded)
        {
            entry.Block.End();
        }
        else if (isOpen)
        {
            _registry.NoteUsed(entry);
        }
        else
        {
            _registry.Remove(entry);
        }

        entry.NoteStepEnded();
    }

    private static Key KeyOf(ImmutableArray<byte> id) => new(ImmutableCollectionsMarshal.AsArray(id)!);

    private static SqlStepAnswer Ended(GeoError? error) => new([], error, IsOpen: false);

    private async ValueTask DiscardAsync(Key id, Entry? entry)
    {
        if (entry is null)
        {
            _overtaken.Set(id, true);
            return;
        }

        // After ROLLBACK, the next statement of the client must not meet an index that the draft has prepared.
        _registry.Remove(entry);
        if (entry.Block.Draft is not null)
        {
            await entry.InterruptAsync();
            await entry.Block.DraftEnded;
        }
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<SqlStepAnswer> StepAsync(RequestState scope, StepSqlBlock request)
    {
        var answer = await StepRun.RunInTurnAsync(sql, scope, new(request, Parts: null, MayLeave: false));
        return answer.Error is { } error ? answer with { Error = CurrentValues.AddTo(error, scope.Whole) } : answer;
    }

    // The block is a session of its own if it has no connection, as in an import.
    private WorkOrigin OriginOf(RequestState scope) =>
        scope.Whole.Origin.IsConnection ? scope.Whole.Origin : new(WorkOrigin.PidOf(sql.Core.Host.Self.Id.Value, 0), scope.Began);

    private Entry? Find(string database, ImmutableArray<byte> id) =>
        _registry.Find(KeyOf(id)) is Entry entry && entry.Database == database ? entry : null;

    // The step has a deadline of its own. It ends early if a later step arrives, or if its connection stops asking for it.
    private async ValueTask<SqlStepAnswer> StepBeyondCallAsync(RequestState scope, StepSqlBlock request)
    {
        if (Find(request.Database, request.Step.Id) is not { } entry || request.Step.End != SqlStepEnd.None)
        {
            return s_lost;
        }

        if (entry.LongStep?.Number != request.Step.Number)
        {
            var own = DefinitionRunner.BeyondRequest(sql.Core, scope);
            entry.LongStep = (request.Step.Number, own, StepAsync(own, request).AsTask());
        }

        var ((_, part, running), call) = (entry.LongStep.Value, ++entry.LongCalls);
        try
        {
            var answer = await running.WaitAsync(scope.Remaining.Duration(), sql.Core.Host.Time, scope.Cancellation);
            scope.Join([part]);
            return answer;
        }
        catch (Exception late) when (late is TimeoutException or OperationCanceledException)
        {
            _ = InterruptUnlessAskedAsync(entry, call, running);
            return new([], null, IsOpen: true) { IsRunning = true };
        }
    }

    // A step that has not ended after half of its call continues like one that may outlast it, while it makes progress.
    private async ValueTask<SqlStepAnswer> StepProlongedAsync(RequestState scope, StepSqlBlock request)
    {
        var settings = request.Statements.FirstOrDefault()?.Connection?.Settings ?? SqlSession.NoSettings;
        scope.Deadline.AllowProlonging(SessionSettings.StatementTimeoutOf(settings));
        var running = StepAsync(scope, request).AsTask();
        try
        {
            return await running.WaitAsync(scope.Remaining.Duration() / 2, sql.Core.Host.Time);
        }
        catch (TimeoutException)
        {
            if (Find(request.Database, request.Step.Id) is not { } entry || entry.NextNumber != request.Step.Number + 1)
            {
                return s_lost;
            }

            entry.LongStep = (request.Step.Number, scope, running);
            _ = InterruptUnlessAskedAsync(entry, ++entry.LongCalls, running);
            return new([], null, IsOpen: true) { IsRunning = true };
        }
    }

    private async Task InterruptUnlessAskedAsync(Entry entry, int call, Task running)
    {
        await Task.Delay(s_longStepPatience, sql.Core.Host.Time);
        if (entry.LongCalls == call && !running.IsCompleted)
        {
            await entry.InterruptAsync();
        }
    }

    /// <summary>A transaction with the state of its steps.</summary>
    internal sealed class Entry(OpenBlocks blocks, Key id, OpenBlock block, SqlStep first, IGatewayHost host)
        : RegisteredTransaction(id, block.Database, first.Caller)
    {
        // The node of the connection may restart so quickly that it never seems lost.
        private readonly Incarnation? _incarnation = host.IncarnationOf(new(first.From));

        private TaskCompletionSource? _stepEnded;

        public OpenBlock Block => block;

        public override TransactionState State => block.State;

        public int NextNumber { get; set; }

        public CancellationTokenSource? Running { get; set; }

        /// <summary>The last step that may outlast its call; null if there was none.</summary>
        public (int Number, RequestState Scope, Task<SqlStepAnswer> Answer)? LongStep { get; set; }

        /// <summary>The number of calls for such steps.</summary>
        public int LongCalls { get; set; }

        public bool HasEnded { get; private set; }

        public override (int Open, long Bytes) Needed => (1, block.State.Bytes + block.Snapshot.Bytes);

        private TimeSpan IdleMax => block.IdleTimeout * (first.From == host.Self.Id.Value ? 1 : 1 + GlobalReads.SilentShare);

        private bool IsConnectionLost =>
            !host.IsLive(new(first.From)) || (_incarnation is not null && host.IncarnationOf(new(first.From)) != _incarnation);

        public override bool IsAbandoned(TimeSpan idle) =>
            blocks._registry.IsDatabaseDropped(this) || (Running is null && (idle > IdleMax || IsConnectionLost));

        public override TableUser? UseBelow(TableFence fence) => block.UseBelow(fence);

        public override void Terminate() => blocks._registry.Remove(this);

        // A step that still runs ends the block when it returns.
        public override void OnRemoved()
        {
            HasEnded = true;
            if (blocks._registry.IsDatabaseDropped(this))
            {
                blocks._dropped.Set(Id, true);
            }

            if (Running is null)
            {
                block.End();
            }

            _ = InterruptAsync();
        }

        public void NoteUsed() => UsedAt = host.Time.GetTimestamp();

        public Task InterruptAsync()
        {
            var ended = Running is null ? Task.CompletedTask : (_stepEnded ??= new()).Task;
            Running?.Cancel();
            return ended;
        }

        public void NoteStepEnded()
        {
            (var ended, _stepEnded) = (_stepEnded, null);
            ended?.SetResult();
        }
    }
}
