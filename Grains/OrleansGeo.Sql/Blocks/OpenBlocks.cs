using OrleansGeo.Requests;

namespace OrleansGeo.Sql;

/// <summary>
/// The transactions of connections that this node has in its memory. One ends with its last step, when it was idle for too long, when
/// the node of its connection is lost, or when its database is dropped.
/// </summary>
internal sealed class OpenBlocks(SqlServices sql)
{
    private const int OvertakenMin = 1_000;

    private static readonly TimeSpan s_sweep = TimeSpan.FromMilliseconds(500);

    private readonly SortedDictionary<Key, Entry> _byId = [];
    private readonly OpenTransactionQuota _quota = sql.Core.OpenQuota;

    // The newest blocks whose rollback found nothing. Their first step may still arrive, and must not take locks.
    private readonly RecentItems<Key, bool> _overtaken = new(OvertakenMin);

    // The newest blocks that have ended because their database was dropped.
    private readonly RecentItems<Key, bool> _dropped = new(OpenTransactionQuota.OpenMax);
    private bool _isSweeping;

    private IGatewayHost Host => sql.Core.Host;

    /// <summary>True if this node has a transaction in the database with an id.</summary>
    public bool AreAnyIn(long database) => _byId.Values.Any(entry => entry.DatabaseId == database && !IsAbandoned(entry));

    /// <summary>Executes a step that another node has sent.</summary>
    public async Task<GeoResult<SqlStepAnswer>> AnswerAsync(RequestState scope, StepSqlBlock request) =>
        scope.Ok(await StepAsync(scope, request, parts: null, mayLeave: false));

    /// <summary>Executes a step.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="request">The step.</param>
    /// <param name="parts">Its statements, if they are parsed already.</param>
    /// <param name="mayLeave">True if a first step may end with a <see cref="RowsElsewhereException"/>.</param>
    public async ValueTask<SqlStepAnswer> StepAsync(RequestState scope, StepSqlBlock request, ScriptPart[]? parts, bool mayLeave)
    {
        var (step, id) = (request.Step, new Key([.. request.Step.Id]));
        var entry = _byId.GetValueOrDefault(id) is { } known && known.Block.Database == request.Database ? known : null;
        if (request is { Statements.IsEmpty: true, Step.End: SqlStepEnd.Discard })
        {
            if (entry is null)
            {
                _overtaken.Set(id, true);
            }

            End(id, entry);
            return new([], null, IsOpen: false);
        }

        if (entry is null && step.Number == 0 && !_byId.ContainsKey(id) && !_overtaken.TryGet(id, out _))
        {
            if (_quota.Check(step.Caller, Host.OpenTransactionBytesMax, step.CallerOpenMax) is { } refused)
            {
                return new([], refused, IsOpen: false);
            }

            _byId.Add(id, entry = new(new(sql, request.Database, scope.Began), step, Host.IncarnationOf(new(step.From))));
            _quota.Add(step.Caller, 1, 0);
            _ = SweepAsync();
        }

        EndIfDatabaseIsDropped(id, entry);
        if (entry is not { HasEnded: false } && _dropped.TryGet(id, out _))
        {
            return new([], DatabaseUse.Dropped(request.Database), IsOpen: false);
        }

        // The connection has stopped waiting for an earlier step that still runs, or that arrives only now.
        if (entry is not null && step.Number >= entry.NextNumber)
        {
            entry.NextNumber = step.Number + 1;
            await entry.InterruptAsync();
        }

        return entry is { HasEnded: false, Running: null } && entry.NextNumber == step.Number + 1
            ? await RunAsync(scope, id, entry, new(request, parts, mayLeave))
            : new([], BlockErrors.Lost("it was idle for too long, or its node has restarted"), IsOpen: true);
    }

    private async ValueTask<SqlStepAnswer> RunAsync(RequestState scope, Key id, Entry entry, BlockStep step)
    {
        var (answer, block) = (default(SqlStepAnswer), entry.Block);
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(scope.Cancellation);
        var ended = new TaskCompletionSource();
        entry.Running = (cancellation, ended.Task);
        try
        {
            var part = scope.Fork(cancellation.Token);
            var full = step.Request.Statements.IsEmpty ? null : _quota.CheckGrowth(entry.Caller, Host.OpenTransactionBytesMax);
            answer = await block.StepAsync(part, step, full);
            scope.Join([part]);

            // A failed statement shows no rows, and its answer must not be replaced by an error of their removal.
            scope.RowsToRemove = null;
            return answer.Error is { Kind: not GeoErrorKind.OutcomeUnknown } && IsDatabaseDropped(entry)
                ? answer with { Error = DatabaseUse.Dropped(block.Database) }
                : answer;
        }
        finally
        {
            (entry.Running, entry.UsedAt) = (null, Host.Time.GetTimestamp());
            if (entry.HasEnded)
            {
                block.End();
            }
            else
            {
                _quota.Add(entry.Caller, 0, block.Bytes - entry.Bytes);
                entry.Bytes = block.Bytes;
                End(id, answer is { IsOpen: true } ? null : entry);
            }

            ended.SetResult();
        }
    }

    private void EndIfDatabaseIsDropped(Key id, Entry? entry)
    {
        if (entry is { HasEnded: false } && IsDatabaseDropped(entry))
        {
            _dropped.Set(id, true);
            End(id, entry);
        }
    }

    private bool IsDatabaseDropped(Entry entry)
    {
        var now = sql.Core.DatabaseUse.IdOf(entry.Block.Database);
        entry.DatabaseId ??= now;
        return entry.DatabaseId != now;
    }

    // A step that still runs ends the block when it returns.
    private void End(Key id, Entry? entry)
    {
        if (entry is null)
        {
            return;
        }

        entry.HasEnded = true;
        _byId.Remove(id);
        _quota.Add(entry.Caller, -1, -entry.Bytes);
        if (entry.Running is null)
        {
            entry.Block.End();
        }
        else
        {
            _ = entry.InterruptAsync();
        }
    }

    // Runs only while there are transactions.
    private async Task SweepAsync()
    {
        if (_isSweeping)
        {
            return;
        }

        _isSweeping = true;
        while (_byId.Count > 0)
        {
            await Task.Delay(s_sweep, Host.Time);
            foreach (var (id, entry) in _byId.Where(pair => IsAbandoned(pair.Value) || IsDatabaseDropped(pair.Value)).ToArray())
            {
                EndIfDatabaseIsDropped(id, entry);
                End(id, entry.HasEnded ? null : entry);
            }
        }

        _isSweeping = false;
    }

    private bool IsAbandoned(Entry entry) => entry.Running is null
        && (Host.Time.GetElapsedTime(entry.UsedAt) > entry.Block.IdleTimeout || !Host.IsLive(entry.From)
            || (entry.Incarnation is not null && Host.IncarnationOf(entry.From) != entry.Incarnation));

    private sealed class Entry(OpenBlock block, SqlStep first, Incarnation? incarnation)
    {
        public OpenBlock Block => block;

        public string? Caller => first.Caller;

        public NodeId From => new(first.From);

        /// <summary>The incarnation of the connection's node, which may restart so quickly that it never seems lost.</summary>
        public Incarnation? Incarnation => incarnation;

        /// <summary>The id of its database; null until this node knows the database.</summary>
        public long? DatabaseId { get; set; }

        public int NextNumber { get; set; }

        public (CancellationTokenSource Cancellation, Task Ended)? Running { get; set; }

        public long UsedAt { get; set; }

        public long Bytes { get; set; }

        public bool HasEnded { get; set; }

        public Task InterruptAsync()
        {
            var running = Running;
            running?.Cancellation.Cancel();
            return running?.Ended ?? Task.CompletedTask;
        }
    }
}
