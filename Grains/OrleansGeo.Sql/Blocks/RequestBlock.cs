using OrleansGeo.Requests;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql;

/// <summary>
/// Executes a part of a request that needs a draft as an <see cref="OpenBlock"/> on this node, and repeats it after a conflict.
/// <para>
/// <b>Exactly once.</b> An attempt of a named request first takes the name for its draft, and then looks for a receipt. The write that ends
/// the draft leaves the results or the error there (<see cref="DraftReceipts"/>).
/// </para>
/// </summary>
internal sealed class RequestBlock(SqlServices sql, PartRequest request)
{
    /// <summary>Test builds only: a block runs although an earlier attempt has committed some of its statements without a draft.</summary>
    public const string BugRepeatsPieces = "sql.block-repeats-pieces";

    private static readonly TimeSpan s_commitTimeout = TimeSpan.FromMinutes(1);

    private readonly GatewayServices _core = sql.Core;
    private readonly DraftReceipt? _receipt = ReceiptOf(request);
    private readonly List<AuditName> _changes = [];
    private TimeSpan? _waitMax;

    private string Database => request.Whole.Database;

    private ImmutableArray<ScriptPart> Pieces => request.Part.Pieces.IsEmpty ? [request.Part] : request.Part.Pieces;

    /// <summary>Returns the answer of an earlier attempt that was such a block; null if there was none.</summary>
    /// <exception cref="StoreFailedException">That could not be found out.</exception>
    public async Task<GeoResult<SqlResults>?> FindAsync(RequestState scope)
    {
        var (answer, at, error) = _receipt is null ? default : await sql.Drafts.Receipts.FindAsync(scope, Database, _receipt);
        StepErrors.Require(error);
        return answer is null ? null : RequestRecords.ResultOf(scope, RequestRecords.Decode([.. answer]), at);
    }

    /// <summary>Returns the answer; null if an earlier attempt has executed its first change without a block.</summary>
    /// <param name="nameOf">Returns the name that a piece has in such an attempt.</param>
    public async Task<GeoResult<SqlResults>?> RunAsync(Func<ScriptPart, RequestName> nameOf)
    {
        var scope = request.Scope;
        var refusal = request.Part.Statements.OfType<DefinitionStatement>().Where(static one => one.Changes)
            .Select(one => DefinitionRunner.RefusalOf(sql.DefinitionOf(request), one)).FirstOrDefault(static error => error is not null);
        if (refusal is not null)
        {
            return scope.Fail<SqlResults>(refusal);
        }

        if (request.Whole.Sql.Connection is not null)
        {
            return await RepeatAsync(scope, nameOf);
        }

        var run = new LastingRun(_core, scope);
        _waitMax = run.WaitMax;
        var done = await run.RunAsync(own => RepeatAsync(own, nameOf), unknown => scope.Fail<SqlResults>(unknown));
        return done is null ? null : done with { Meta = scope.Meta("strong", done.Meta.ReadTimestamp, 0) };
    }

    private static DraftReceipt? ReceiptOf(PartRequest request) =>
        request.Name.IsSome ? DraftReceipt.Plain(Convert.ToHexStringLower(request.Name.Id.AsSpan()), request.Name.BodyHash) : null;

    // The caller answers the other statements of a part without pieces.
    private IEnumerable<ScriptPart> StatementsOf(ScriptPart piece) => (request.Part.Pieces.IsEmpty ? piece.Queries : piece.Statements)
        .Select(statement => new ScriptPart(piece.First, [statement]) { IsReadOnly = piece.IsReadOnly });

    private bool UsesOnlyRows(ScriptPart? part) => part is { Queries.IsEmpty: false } && !LargeTruncation.MayApply(_core, part);

    private async Task<GeoResult<SqlResults>?> RepeatAsync(RequestState scope, Func<ScriptPart, RequestName> nameOf)
    {
        for (var round = 0; ; round++)
        {
            var done = await AttemptAsync(scope, nameOf);
            var isConflict = done?.Error is { Kind: GeoErrorKind.Conflict } || GatewayServices.IsOutdated(done?.Error);
            if (!isConflict || request.Scope.IsOver)
            {
                sql.Audit([.. _changes], done?.Error, request.Scope);
                return isConflict ? scope.Fail<SqlResults>(SqlErrors.ConflictsUntilDeadline) : done;
            }

            _core.Host.Metrics?.Retried("transaction");
            await _core.BackOffAsync(scope, round);
        }
    }

    private async Task<GeoResult<SqlResults>?> AttemptAsync(RequestState scope, Func<ScriptPart, RequestName> nameOf)
    {
        var block = new OpenBlock(sql, Database, scope.Began) { Now = _core.Host.WallTime };
        var start = scope.Fork(s_commitTimeout);
        _changes.Clear();
        try
        {
            if (_receipt is not null)
            {
                var known = await ClaimAsync(start, block, _receipt);
                var hasBegun = known is null && await HasBegunInPiecesAsync(start, nameOf);
                scope.Join([start]);
                if (known is not null || hasBegun)
                {
                    return known;
                }
            }

            return await ExecuteAsync(scope, block);
        }
        catch (StoreFailedException failure)
        {
            return scope.Fail<SqlResults>(failure.Error);
        }
        finally
        {
            block.End();
            await block.DraftEnded;
        }
    }

    // Returns the answer of an earlier attempt, or null. That attempt may have dropped the database later.
    private async Task<GeoResult<SqlResults>?> ClaimAsync(RequestState scope, OpenBlock block, DraftReceipt receipt)
    {
        var receipts = sql.Drafts.Receipts;
        StepErrors.Require(await receipts.AwaitFreeAsync(request.Scope.Fork(), receipt));
        if (await FindAsync(scope) is { } known)
        {
            return known;
        }

        var draft = await block.DraftAsync(scope);
        StepErrors.Require(await receipts.ClaimAsync(scope, new(_core, sql.Drafts, draft), draft, receipt));
        return await FindAsync(scope);
    }

    // The pieces run in their order, so only the first one that changes anything needs a look.
    private async Task<bool> HasBegunInPiecesAsync(RequestState scope, Func<ScriptPart, RequestName> nameOf)
    {
        if (PlantedBug.Is(BugRepeatsPieces))
        {
            return false;
        }

        var first = Pieces.First(static piece => piece.Changes);
        var alone = request with { Scope = scope.Fork(), Part = first, Name = nameOf(first) };
        if (first.Statements is [DefinitionStatement definition])
        {
            return !await new StatementOrigins(_core, sql.DefinitionOf(alone)).TryMarkBlockAsync(definition);
        }

        var found = first.FirstWritten is null ? null : await new RequestRecords(_core, sql.Rows).FindAnywhereAsync(alone);
        var isRecorded = found?.Error is not { } error || error.Code == SqlErrors.Code || TransactionRefusals.IsCommitted(error);
        return isRecorded ? found is not null : throw new StoreFailedException(found!.Error!);
    }

    private async Task<GeoResult<SqlResults>> ExecuteAsync(RequestState scope, OpenBlock block)
    {
        var (results, bytes) = (ImmutableArray.CreateBuilder<SqlResult>(), 0L);
        foreach (var part in Pieces.SelectMany(StatementsOf))
        {
            var (result, error) = bytes > RequestRun.ResultBytesMax ? (null, SqlErrors.Of(RequestRun.ResultTooLarge(), ""))
                : await RunAsync(scope, block, part);
            if (result is null)
            {
                return await FailAsync(scope, block, SqlErrors.InPart(error!, request.Whole.Sql.Text, request.Part.Offset));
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

        if (await RemoveDroppedKeysAsync(scope, block) is { } unfinished)
        {
            return await FailAsync(scope, block, unfinished);
        }

        NoteOutcome(block, new(done, null, []), bytes);
        var committed = await StepAsync(scope, block, part: null, SqlStepEnd.Commit, s_commitTimeout);
        return committed.Error switch
        {
            null => scope.Ok(done, "strong", scope.Seen),
            { Kind: GeoErrorKind.OutcomeUnknown } => scope.Fail<SqlResults>(RequestState.UnknownOutcome),
            var refusal => scope.Fail<SqlResults>(BlockErrors.InDraft(refusal)!),
        };
    }

    // As on a connection, only a change of the schema has more time than a request.
    private async Task<(SqlResult? Result, GeoError? Error)> RunAsync(RequestState scope, OpenBlock block, ScriptPart part)
    {
        if (part.Statements[0] is TransactionStatement control)
        {
            return (new([], []) { Command = control.Tag }, null);
        }

        if (part.FirstWritten is not null && await RemoveDroppedKeysAsync(scope, block) is { } unfinished)
        {
            return (null, unfinished);
        }

        var time = UsesOnlyRows(part) ? scope.Options.Timeout : DefinitionRunner.TimeMax;
        var answer = await StepAsync(scope, block, part, SqlStepEnd.None, time);
        return answer.Error is null ? (answer.Results[0], null) : (null, answer.Error);
    }

    private async Task<GeoError?> RemoveDroppedKeysAsync(RequestState scope, OpenBlock block) =>
        block.Draft is not { } draft || !DraftRun.WithDroppedKeys(draft).Any() ? null
        : (await StepAsync(scope, block, part: null, SqlStepEnd.None, DefinitionRunner.TimeMax)).Error;

    private async Task<SqlStepAnswer> StepAsync(RequestState scope, OpenBlock block, ScriptPart? part, SqlStepEnd end, TimeSpan time)
    {
        // A query waits until its time is over, and so has 55P03 only from NOWAIT.
        var waitMax = UsesOnlyRows(part) ? null : _waitMax;
        if (_waitMax is not null)
        {
            block.WaitMax = waitMax;
        }

        var step = new SqlStep([], Number: 1, _core.Host.Self.Id.Value, end) { MayOutlastCall = part is null && end == SqlStepEnd.None };
        var (own, sent) = (scope.Fork(time), new StepSqlBlock(Database, part is null ? [] : [request.Whole.Sql], step));
        var answer = await block.StepAsync(own, new(sent, part is null ? [] : [part], MayLeave: false), refusal: null);
        scope.Join([own]);
        scope.RowsToRemove = null;
        _changes.AddRange(answer.Changes);
        return answer.Error is { } error && waitMax is not null ? answer with { Error = LastingRun.OfWait(error) } : answer;
    }

    // Without a receipt, a delayed attempt could succeed after the client has got the error.
    private async Task<GeoResult<SqlResults>> FailAsync(RequestState scope, OpenBlock block, GeoError error)
    {
        if (SqlErrors.IsRollback(error))
        {
            return scope.Fail<SqlResults>(OpenTransactionErrors.Conflict(error.Detail));
        }

        if (_receipt is null || error.Code != SqlErrors.Code)
        {
            return scope.Fail<SqlResults>(error);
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
            var answer = RequestRecords.Encode(outcome, bytes, mayShowRows: !Domicile.Restricts(_core, Database), _core.View.Version);
            block.Draft!.NoteReceipt(_receipt with { Answer = answer });
        }
    }
}
