using System.Text;
using OrleansGeo.Requests;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Executes a part of a request that needs a draft as an <see cref="OpenBlock"/> on this node, and repeats it after a conflict.
/// <para>
/// <b>Exactly once.</b> An attempt of a named request first takes the name for its draft, and then looks for a receipt. The write that ends
/// the draft leaves the results or the error there (<see cref="DraftReceipts"/>).
/// </para>
/// </summary>
internal sealed class RequestBlock(SqlServices sql, PartRequest request)
{
    /// <summary>Test builds only: a change of the schema that waits for a block does not learn that the block waits too.</summary>
    public const string BugHidesWait = "sql.block-hides-wait";

    /// <summary>Test builds only: a block that ends with ROLLBACK continues after its request.</summary>
    public const string BugRollbackOutlastsRequest = "sql.rollback-outlasts-request";

    private static readonly TimeSpan s_commitTimeout = TimeSpan.FromMinutes(1);

    private readonly GatewayServices _core = sql.Core;
    private readonly DraftReceipt? _receipt = ReceiptOf(request);
    private readonly List<AuditName> _changes = [];
    private TimeSpan? _waitMax;
    private bool _hasOutlastedRequest;
    private GeoError? _refusalOfCommit;

    private string Database => request.Whole.Database;

    /// <summary>Waits for an earlier attempt that is such a block, and returns its answer or the error of the search; else null.</summary>
    public async Task<GeoResult<SqlResults>?> FindEarlierAsync()
    {
        var scope = request.Scope;
        if (_receipt is null)
        {
            return null;
        }

        if ((await _core.RefreshSystemAsync(scope) ?? await sql.Drafts.Receipts.AwaitFreeAsync(scope, _receipt)) is { } error)
        {
            return scope.Fail<SqlResults>(error);
        }

        return await FindAsync(scope, _receipt);
    }

    public async Task<GeoResult<SqlResults>> RunAsync()
    {
        var scope = request.Scope;
        var refusal = request.Part.Statements.OfType<DefinitionStatement>().Where(static one => one.Changes)
            .Select(one => DefinitionRunner.RefusalOf(sql.DefinitionOf(request), one)).FirstOrDefault(static error => error is not null);
        if (refusal is not null)
        {
            return scope.Fail<SqlResults>(refusal);
        }

        // A transaction that is rolled back leaves nothing for a repeat to find. After its request it would only keep others waiting.
        if (request.Whole.Sql.Connection is not null || (request.Part.IsRolledBack && !PlantedBug.Is(BugRollbackOutlastsRequest)))
        {
            return await RepeatAsync(scope);
        }

        var run = new LastingRun(_core, scope);
        _waitMax = run.WaitMax;
        var done = await run.RunAsync(RepeatAsync, unknown =>
        {
            _hasOutlastedRequest = true;
            return scope.Fail<SqlResults>(unknown);
        });
        return done with { Meta = scope.Meta("strong", done.Meta.ReadTimestamp, 0) };
    }

    private static DraftReceipt? ReceiptOf(PartRequest request) =>
        request.Name.IsSome ? DraftReceipt.Plain(Convert.ToHexStringLower(request.Name.Id.AsSpan()), request.Name.BodyHash) : null;

    private static GeoError ConflictOr(GeoError error) =>
        SqlErrors.IsRollback(error) ? OpenTransactionErrors.Conflict(error.Detail) : error;

    // The caller answers the other statements of a part without DDL.
    private static IEnumerable<ScriptPart> StatementsOf(ScriptPart part) => part.Statements.Length == 1 ? [part]
        : (part.NeedsDraft ? part.Statements : part.Queries)
            .Select(one => new ScriptPart(part.First, [one]) { IsReadOnly = part.IsReadOnly });

    private static bool UsesOnlyRows(ScriptPart? part) => part is { Queries.IsEmpty: false, Truncates: false };

    private async Task<GeoResult<SqlResults>?> FindAsync(RequestState scope, DraftReceipt receipt)
    {
        var (answer, at, error) = await sql.Drafts.Receipts.FindAsync(scope, Database, receipt);
        return error is not null ? scope.Fail<SqlResults>(error)
            : answer is null ? null : RequestRecords.ResultOf(scope, RequestRecords.Decode([.. answer]), at);
    }

    private async Task<GeoResult<SqlResults>> RepeatAsync(RequestState scope)
    {
        for (var round = 0; ; round++)
        {
            _changes.Clear();
            var done = await AttemptAsync(scope, open => ExecuteAsync(scope, open));

            // The draft may have been announced, and then only its end shows that no rows have committed. So another records the error.
            if (_refusalOfCommit is { } refusal)
            {
                _refusalOfCommit = null;
                done = await AttemptAsync(scope, open => FailAsync(scope, open.Block, refusal));
            }

            var isConflict = done.Error is { Kind: GeoErrorKind.Conflict } || GatewayServices.IsOutdated(done.Error);
            if (!isConflict || request.Scope.IsOver)
            {
                Audit(done);
                return isConflict ? scope.Fail<SqlResults>(SqlErrors.ConflictsUntilDeadline) : done;
            }

            _core.Host.Metrics?.Retried("transaction");
            request.Scope.Whole.Statistics.AddRetry();
            request.Scope.Whole.Messages = default;
            await _core.BackOffAsync(scope, round);
        }
    }

    // The caller logs each TRUNCATE with the answer to the request, which may lack the outcome.
    private void Audit(GeoResult<SqlResults> done)
    {
        sql.Audit([.. _changes], done.Error, request.Scope);
        if (_hasOutlastedRequest)
        {
            sql.Truncations.Add(request.Scope, Database, request.Part, done.Error);
        }
    }

    private async Task<GeoResult<SqlResults>> AttemptAsync(RequestState scope, Func<Entry, Task<GeoResult<SqlResults>>> execute)
    {
        var open = new Entry(new(sql, Database, scope.Began) { Now = _core.Defaults.Clock.Read() }, scope.Began, request.Whole.Sql.Caller)
        {
            Origin = scope.Whole.Origin,
        };
        try
        {
            return await BeginAsync(scope, open) ?? await execute(open);
        }
        catch (StoreFailedException failure)
        {
            return scope.Fail<SqlResults>(failure.Error);
        }
        finally
        {
            _core.Transactions.Remove(open);
            open.Block.End();
            await open.Block.DraftEnded;
        }
    }

    // Returns the answer of an earlier attempt, or null. That attempt may have dropped the database later, and no limit hides its answer.
    private async Task<GeoResult<SqlResults>?> BeginAsync(RequestState whole, Entry open)
    {
        if (_receipt is null)
        {
            Register(open);
            return null;
        }

        var receipts = sql.Drafts.Receipts;
        SqlErrors.ThrowIf(await receipts.AwaitFreeAsync(request.Scope.Fork(), _receipt));
        var scope = whole.Fork(s_commitTimeout);
        var known = await FindAsync(scope, _receipt);
        if (known is null)
        {
            Register(open);
            if (request.Part.Statements[0] is DefinitionStatement { Changes: true } first)
            {
                await new StatementOrigins(_core, sql.DefinitionOf(request with { Scope = scope })).MarkBlockAsync(first);
            }

            var draft = await open.Block.DraftAsync(scope);
            SqlErrors.ThrowIf(await receipts.ClaimAsync(scope, new(_core, sql.Drafts, draft), draft, _receipt));
            known = await FindAsync(scope, _receipt);
        }

        whole.Join([scope]);
        return known;
    }

    private void Register(Entry open) =>
        SqlErrors.ThrowIf(_core.Transactions.TryAdd(request.Scope, open, request.Whole.Sql.CallerOpenMax));

    private async Task<GeoResult<SqlResults>> ExecuteAsync(RequestState scope, Entry open)
    {
        var (block, results, bytes) = (open.Block, ImmutableArray.CreateBuilder<SqlResult>(), 0L);
        foreach (var part in StatementsOf(request.Part))
        {
            var (result, error) = await RunAsync(scope, open, part, resultBytes: bytes);
            if (result is null)
            {
                error = request.Numbered(error, part.Statements[0]) ?? error!;
                return await FailAsync(scope, block, SqlErrors.InPart(error, request.Whole.Sql.Text, request.Part.Offset));
            }

            results.Add(result);
            bytes += result.Rows.Sum(HeapSize.Of);
        }

        var done = new SqlResults(results.DrainToImmutable());
        if (request.Part.IsRolledBack)
        {
            _changes.AddRange(_changes.Count == 0 ? [] : [new("rollbackTransaction", Database)]);
            return scope.Ok(done, "strong", block.State.ReadAt);
        }

        if (await RemoveDroppedKeysAsync(scope, open) is { } unfinished)
        {
            return await FailAsync(scope, block, unfinished);
        }

        NoteOutcome(block, new(done, null, []), bytes);
        var committed = await StepAsync(scope, open, part: null, SqlStepEnd.Commit, s_commitTimeout);
        if (BlockErrors.InDraft(committed.Error) is not { } refusal)
        {
            return scope.Ok(done, "strong", scope.Seen);
        }

        if (refusal.Kind == GeoErrorKind.OutcomeUnknown)
        {
            return scope.Fail<SqlResults>(RequestState.UnknownOutcome);
        }

        _refusalOfCommit = NeedsReceipt(refusal) ? refusal : null;
        return scope.Fail<SqlResults>(ConflictOr(refusal));
    }

    // As on a connection, only a change of the schema has more time than a request.
    private async Task<(SqlResult? Result, GeoError? Error)> RunAsync(RequestState scope, Entry open, ScriptPart part, long resultBytes)
    {
        if (resultBytes > RequestRun.ResultBytesMax)
        {
            return (null, SqlErrors.Of(RequestRun.ResultTooLarge(), ""));
        }

        if (part.Statements[0] is TransactionStatement control)
        {
            return (new([], []) { Command = control.Tag }, null);
        }

        if (part.FirstWritten is not null && await RemoveDroppedKeysAsync(scope, open) is { } unfinished)
        {
            return (null, unfinished);
        }

        var time = UsesOnlyRows(part) ? scope.Options.Timeout : DefinitionRunner.TimeMax;
        var answer = await StepAsync(scope, open, part, SqlStepEnd.None, time);
        return answer.Error is null ? (answer.Results[0], null) : (null, answer.Error);
    }

    private async Task<GeoError?> RemoveDroppedKeysAsync(RequestState scope, Entry open)
    {
        if (open.Block.Draft is not { } draft || !DraftRun.WithDroppedKeys(draft).Any())
        {
            return null;
        }

        return (await StepAsync(scope, open, part: null, SqlStepEnd.None, DefinitionRunner.TimeMax)).Error;
    }

    private async Task<SqlStepAnswer> StepAsync(RequestState scope, Entry open, ScriptPart? part, SqlStepEnd end, TimeSpan time)
    {
        var (block, registry) = (open.Block, _core.Transactions);
        if (registry.IsDatabaseDropped(open))
        {
            return new([], DatabaseUse.Dropped(Database), IsOpen: false);
        }

        // A query waits until its time is over, and so has 55P03 only from NOWAIT.
        var waitMax = UsesOnlyRows(part) ? null : _waitMax;
        if (_waitMax is not null)
        {
            block.WaitMax = waitMax;
        }

        var step = new SqlStep([], Number: 1, _core.Host.Self.Id.Value, end) { MayOutlastCall = part is null && end == SqlStepEnd.None };
        var (own, sent) = (scope.Fork(time), new StepSqlBlock(Database, part is null ? [] : [request.Whole.Sql], step));
        var full = part is null ? null : registry.CheckGrowth(request.Scope, open);
        var answer = await new StepRun(sql, block, own, new(sent, part is null ? [] : [part], MayLeave: false)).RunAsync(full);
        registry.NoteUsed(open);
        scope.Join([own]);
        scope.Whole.RowsToRemove = null;
        _changes.AddRange(answer.Changes);
        if (answer.Error is { Kind: not GeoErrorKind.OutcomeUnknown } && registry.IsDatabaseDropped(open))
        {
            return answer with { Error = DatabaseUse.Dropped(Database) };
        }

        return answer.Error is { } error && waitMax is not null ? answer with { Error = LastingRun.OfWait(error) } : answer;
    }

    // Without a receipt, a delayed attempt could succeed after the client has got the error.
    private bool NeedsReceipt(GeoError error) => _receipt is not null && error.Code == SqlErrors.Code && !SqlErrors.IsRollback(error);

    private async Task<GeoResult<SqlResults>> FailAsync(RequestState scope, OpenBlock block, GeoError error)
    {
        if (!NeedsReceipt(error))
        {
            return scope.Fail<SqlResults>(ConflictOr(error));
        }

        var (recorded, own) = (SqlErrors.AsRecorded(error), scope.Fork(s_commitTimeout));
        NoteOutcome(block, new(null, recorded, []), bytes: 0);
        var unrecorded = await new DraftCommitter(_core, sql.Drafts, block.Draft!).RecordRollbackAsync(own);
        scope.Join([own]);
        return scope.Fail<SqlResults>(unrecorded ?? recorded);
    }

    // Every region has the catalog, so it gets no values of a database whose rows must stay in their regions.
    private void NoteOutcome(OpenBlock block, SqlOutcome outcome, long bytes)
    {
        if (_receipt is not null)
        {
            var answer = RequestRecords.Encode(outcome, bytes, mayShowRows: !Domicile.Restricts(_core, Database));
            block.Draft!.NoteReceipt(_receipt with { Answer = answer });
        }
    }

    // No two requests of a node have the same age. The attempt removes its entry itself.
    private sealed class Entry(OpenBlock block, HlcTimestamp began, string? caller)
        : RegisteredTransaction(new([.. Encoding.UTF8.GetBytes($"request {began}")]), block.Database, caller)
    {
        public OpenBlock Block => block;

        public override TransactionState State => block.State;

        public override (int Open, long Bytes) Needed => (1, block.State.Bytes);

        public override bool IsAbandoned(TimeSpan idle) => false;

        public override TableUser? UseBelow(TableFence fence)
        {
            var user = block.UseBelow(fence);
            return user is not null && PlantedBug.Is(BugHidesWait) ? user with { Waiter = null } : user;
        }
    }
}
