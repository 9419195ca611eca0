using System.Runtime.CompilerServices;
using OrleansGeo.Requests;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Reading;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql.Running;

/// <summary>Runs one statement of an <see cref="OpenBlock"/>. A statement that fails leaves no writes and no locks.</summary>
internal sealed class BlockRunner(SqlServices sql, OpenBlock block, RequestState scope, SqlText text)
    : StatementRunner<SqlResult>(sql)
{
    /// <summary>Test builds only: an error is reported although newer rows would not cause it.</summary>
    public const string BugReportsStaleErrors = "optimistic.reports-stale-errors";

    /// <summary>Test builds only: every statement runs before the commit that its transaction follows.</summary>
    public const string BugReadsAhead = "pipelines.reads-ahead";

    /// <summary>Test builds only: a statement reports what a version has caused whose commit is not known.</summary>
    public const string BugReportsAhead = "pipelines.reports-ahead";

    /// <summary>Test builds only: a statement begins again although the changes of the schema before it were rolled back.</summary>
    public const string BugRepeatsInLostDraft = "drafts.repeats-after-loss";

    /// <summary>Test builds only: a statement of a function follows a commit, although its code sees its result.</summary>
    public const string BugFollowsInFunction = "pipelines.follows-in-function";

    // The statement keeps its locks, and others wait while it pauses.
    private const int RoundsWithoutPause = 4;

    private BlockDefinition? _definition;
    private ImmutableArray<AuditName> _changesWithin = [];
    private LargeStep? _large;
    private bool _hasStoredRowsWithin;

    private bool HasStoredRows => _hasStoredRowsWithin || _large is { HasStoredRows: true };

    private RowFollower Follower => block.Locks.Transaction.Follower;

    // An error or a missing row is reported only after the followed commit, whose other writes may change the result.
    private bool MustConfirm => Follower.Followed is not null && !PlantedBug.Is(BugReportsAhead);

    /// <summary>True if it may end with a <see cref="RowsElsewhereException"/>.</summary>
    public bool MayLeave { get; init; }

    /// <inheritdoc cref="PartRequest.Granted"/>
    public StatementNeeds? Granted { get; init; }

    /// <summary>True if its result may be returned in pieces.</summary>
    public bool MayStream { get; init; }

    /// <inheritdoc cref="PartRequest.StatementBegan"/>
    public HlcTimestamp? Began { get; init; }

    /// <inheritdoc cref="SqlStep.Large"/>
    public SqlLargeWrite? Large { get; set; }

    /// <summary>The memory of the earlier results of the step.</summary>
    public long EarlierBytes { get; init; }

    /// <summary>The memory of its result.</summary>
    public long ResultBytes { get; private set; }

    /// <summary>True if it has ended without any effect, and with a <see cref="StatementRestart"/>.</summary>
    public bool WillRunAgain { get; private set; }

    /// <inheritdoc cref="DraftRun.Changes"/>
    public ImmutableArray<AuditName> Changes => _changesWithin.AddRange(_definition?.Changes ?? []);

    /// <inheritdoc cref="CallStack.MayDefine"/>
    public bool MayDefine { get; init; }

    public OpenBlock Block => block;

    /// <summary>Returns the result or the error, whose position counts in the text.</summary>
    /// <param name="parsed">The statement, if it is parsed already.</param>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<(SqlResult? Result, GeoError? Error)> RunAsync(ScriptPart? parsed)
    {
        var (kept, before) = (default(KeptResult), block.State.Mark);
        try
        {
            var part = parsed ?? (await Sql.Scripts.ParseAsync(scope, text.Text, isPart: true))[0];
            var request = Check(part, isOfThisNode: parsed is not null);
            if (part.Statements[0] is not QueryStatement || Large is not null)
            {
                SqlErrors.ThrowIf(await Follower.AwaitCommitAsync(scope));
            }

            if (part.Statements[0] is DefinitionStatement definition)
            {
                var meter = new WorkMeter(Sql.Core, scope);
                return (await DefineAsync(request, definition) with { Work = meter.WorkOf(request) }, null);
            }

            if (part.Statements[0] is SessionStatement.LockTable locking)
            {
                var tables = new BlockTables(Sql, block, scope);
                var waiting = locking.IsShared ? tables.ShareAsync(request, locking) : tables.LockAsync(request, locking);
                return (await waiting, null);
            }

            kept = request.Kept;
            var running = Large is { } large ? new(RunLargeAsync(request, large))
                : Began is null ? RunQueryAsync(request) : RunWithinDefinitionAsync(request);
            var result = await running;
            if (kept is { HasMore: true })
            {
                result = await LargeResult.BeginKeptAsync(Sql, block, request, result);
            }

            return (result, null);
        }
        catch (Exception failure) when (SqlErrors.OfFailure(failure, text.Text) is { } error)
        {
            kept?.Dispose();
            return (null, Began is null && StatementRestart.HasNeeds(failure) ? PrepareRestart(error, before) : error);
        }
    }

    /// <summary>Executes a statement of its code or of its routines.</summary>
    /// <exception cref="StoreFailedException">That statement has failed.</exception>
    public async Task<SqlResult> RunWithinAsync(BlockRunner inner, ScriptPart part)
    {
        var (result, error) = await inner.RunInCodeAsync(part);
        _changesWithin = _changesWithin.AddRange(inner.Changes);
        _hasStoredRowsWithin |= inner.HasStoredRows;
        return result ?? throw new StoreFailedException(error!);
    }

    protected override void Accept(PartRequest request, PreparedPart prepared)
    {
        var plan = prepared.Plan;
        if (prepared.Bound is not ReadBound.StrongRead)
        {
            throw SqlException.Unsupported("AS OF SYSTEM TIME in a transaction of several statements", request.Part.Offset);
        }

        if (block.State.Nearby is not null && plan.LocksRows && plan.Queries.Any(static query => AsksForFreeRows(query.Plan)))
        {
            throw SessionSettings.NotOptimistic("NOWAIT or SKIP LOCKED");
        }

        block.HasTriedToChange |= plan.FirstWritten is not null || plan.LocksRows;
    }

    protected override bool MayMove(PartRequest request, PreparedPart prepared) => MayLeave;

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    protected override async ValueTask<Admission> AdmitAsync(PartRequest request, PreparedPart prepared)
    {
        var plan = prepared.Plan;
        if (Follower.Followed is { } followed && (!plan.ShowsOnlyCount || followed.Committed.IsCompleted) && !PlantedBug.Is(BugReadsAhead))
        {
            SqlErrors.ThrowIf(await Follower.AwaitCommitAsync(scope));
        }

        // READ COMMITTED would let the rows of a concurrent transaction outlast a TRUNCATE. Otherwise that is a conflict.
        var locksTables = block.IsReadCommitted && request.Part.Truncates
            && !plan.Tables.All(static table => TemporaryNames.IsTable(table.Spec.Name));
        if ((locksTables || block.Draft is not null || !Sql.Core.View.Drafts.IsEmpty)
            && !await new BlockTables(Sql, block, scope).AdmitAsync(plan, locksTables))
        {
            return new(BindAgain: request);
        }

        if (plan.Needs.HasFlag(StatementNeeds.ExportedSnapshot) && text.Connection is not null)
        {
            prepared.Binding.ExportedAt = await block.Snapshot.TryExportAsync(scope, request.Part.IsReadOnly);
        }
        else if (plan.ReadsDefinitions && !block.Snapshot.IsExported && DumpCatalog.IsWantedBy(text.Connection))
        {
            // A dump must have the rows of the moment at which it lists the tables.
            await block.Snapshot.TryExportAsync(scope, request.Part.IsReadOnly);
        }

        if (block.Snapshot.TryStayBeforeLoad(plan) is { } before)
        {
            return new(Answer: await ReadBeforeLoad.RunAsync(Sql, request, before, MayStream));
        }

        await block.Snapshot.BeginRunAsync(scope, plan, request.Part.IsReadOnly);
        if (request.IndexedAt is null && block.Snapshot.FindTimeBeforeIndex(plan) is { } at)
        {
            return new(BindAgain: request with { IndexedAt = at });
        }

        if (plan.FilledAt > block.State.ReadAt)
        {
            await new BlockTables(Sql, block, scope).ReachAsync(plan);
        }

        if (request.Part.Truncates)
        {
            request.Part.Inner?.Caller.Admit(plan, own: null);
            return new(Answer: await new LargeTruncation(Sql, request, plan).TryInBlockAsync(block));
        }

        return default;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    protected override async ValueTask<SqlResult> ExecuteAsync(PartRun run)
    {
        var (request, plan) = (run.Request, run.Prepared.Plan);
        if (Large is { } large)
        {
            run.Taken.Import(large.Unused);
        }

        try
        {
            Follower.IsAllowed = plan is { UpdatesOneRow: true, ShowsOnlyCount: true } && block.Snapshot.Queries is null
                && (!request.Part.IsWithinStatement || PlantedBug.Is(BugFollowsInFunction));
            var result = await RunOperatorsAsync(run);
            if (result.RowCount == 0 && MustConfirm)
            {
                throw Unconfirmed();
            }

            return result;
        }
        catch (Exception failure) when (MustConfirm && IsCausedByRows(request.ErrorOf(failure)))
        {
            throw Unconfirmed();
        }
        catch (Exception failure) when ((plan.ReadsRows || plan.SetsConstraints) && MayComeFromStaleRows(request.ErrorOf(failure)))
        {
            block.State.Nearby!.HasEnded = true;
            throw new StoreFailedException(OpenTransactionErrors.Conflict("a statement has failed on rows that may be outdated"));
        }
        finally
        {
            Follower.IsAllowed = false;
        }
    }

    private ValueTask<(SqlResult? Result, GeoError? Error)> RunInCodeAsync(ScriptPart part)
    {
        (scope.Schema.Draft, _changesWithin) = (block.Draft, TruncateAudit.NamesOf(block.View, block.Database, part, text.Connection));
        return RunAsync(part);
    }

    // The reads stay, so the transaction keeps its timestamp.
    private GeoError PrepareRestart(GeoError error, WriteMark before)
    {
        if (HasStoredRows)
        {
            return StatementRestart.RefusalAfter("a large write");
        }

        block.State.ReturnTo(before);
        block.Draft?.UpdateTransaction();
        WillRunAgain = true;
        return error;
    }

    private Task<SqlResult> DefineAsync(PartRequest request, DefinitionStatement statement)
    {
        _definition = new(Sql, block, request);
        return statement switch
        {
            DoStatement code => DoRun.RunAsync(Sql, this, request, code),
            CreateTableAsStatement create => new TableFromQuery(Sql, request, create).RunAsync(_definition, RunWithinDefinitionAsync),
            _ => _definition.RunAsync(statement),
        };
    }

    // Its step has the time for a large write already.
    private async ValueTask<SqlResult> RunWithinDefinitionAsync(PartRequest request)
    {
        if (request.Part.IsWithinStatement)
        {
            // The reads of the calling statement must stay.
            block.Snapshot.Queries?.Reads.Statement = null;
            return await AttemptAsync(request);
        }

        try
        {
            return await RunQueryAsync(request);
        }
        catch (StoreFailedException failure) when (AsksForLargeWrite(request, failure.Error))
        {
            return await RunLargeAsync(request, StatementRestart.LargeWriteOf(failure.Error)!);
        }
    }

    private Task<SqlResult> RunLargeAsync(PartRequest request, SqlLargeWrite large)
    {
        _large = new(Sql, block, request, RunOrdinaryAsync);
        return _large.RunAsync(large);

        ValueTask<SqlResult> RunOrdinaryAsync(PartRequest again, string unused)
        {
            Large = large with { Unused = unused };
            return RunQueryAsync(again);
        }
    }

    private bool AsksForLargeWrite(PartRequest request, GeoError error) =>
        StatementRestart.LargeWriteOf(error) is not null && LargeWriteRules.MayApply(text, request.Part);

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<SqlResult> RunQueryAsync(PartRequest request)
    {
        SqlResult? result = null;
        block.Locks.Transaction.BeginStatement(block.IsReadCommitted);
        try
        {
            return result = await RepeatAsync(request);
        }
        finally
        {
            block.Snapshot.EndStatement();
            await block.Locks.Transaction.EndStatementAsync(hasFailed: result is null);
        }
    }

    private PartRequest Check(ScriptPart part, bool isOfThisNode)
    {
        if (part.Statements is not [QueryStatement or ExplainStatement or DefinitionStatement or SessionStatement.LockTable]
            || (text.Connection is null && !isOfThisNode))
        {
            throw new SqlException(SqlStates.ProtocolViolation, "a step must consist of single statements of a connection");
        }

        var settings = text.Connection?.Settings ?? SqlSession.NoSettings;
        part = SessionSettings.ValueOf(settings, SessionSettings.ReadOnly) == "on" ? part with { IsReadOnly = true } : part;
        var kind = block.State.Nearby is null ? BlockKind.Locking : BlockKind.Optimistic;
        var request = new PartRequest(scope, new(block.Database, text, ReadBound.Strong), part, RequestName.None)
        {
            Block = kind,
            Advisory = part.IsWithinStatement ? part.Inner!.Caller.Site.Request.Advisory : BeginAdvisory(),
            Now = block.Now,
            Granted = Granted,
            Settings = block.Settings,
            Kept = MayStream && part.Statements is [QueryStatement] ? new(Sql.Core) : null,
            StatementBegan = Began,
        };
        if (EarlierBytes > RequestRun.ResultBytesMax)
        {
            throw RequestRun.ResultTooLarge();
        }

        SqlErrors.ThrowIf(part.FirstWritten is null ? null : CallerStore.RefusalOfWrites(request.Whole));
        return request;
    }

    private AdvisoryClient? BeginAdvisory() => text.Connection?.Advisory is { } claim ? block.BeginAdvisory(claim) : null;

    // A statement can begin again as long as the reads and the tables of the earlier ones are unchanged.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<SqlResult> RepeatAsync(PartRequest request)
    {
        var tables = block.State.Tables.All.Count;
        for (var round = 0; ; round++)
        {
            GeoError? error;
            try
            {
                return await AttemptAsync(request);
            }
            catch (StoreFailedException failure)
            {
                error = failure.Error;
            }

            // The statement will run again. Two blocks that still used its tables would wait for each other when they close them.
            if (AsksForLargeWrite(request, error))
            {
                block.Snapshot.Queries?.Reads.Statement?.ForgetAll();
                var conflict = await block.Locks.Transaction.RestartStatementAsync(scope);
                block.State.Tables.KeepFirst(tables);
                WillRunAgain = conflict is null && Large is null && _definition is null;
                throw new StoreFailedException(conflict ?? error);
            }

            if (GatewayServices.IsOutdated(error))
            {
                await new BlockTables(Sql, block, scope).AwaitOpenAsync();
            }

            if (await MayRestartAsync(error, tables))
            {
                error = await RestartAsync(tables, round);
            }

            if (error is not null)
            {
                throw new StoreFailedException(GatewayServices.IsOutdated(error) ? OpenTransactionErrors.TableChanged : error);
            }
        }
    }

    private async ValueTask<bool> MayRestartAsync(GeoError error, int earlierTables)
    {
        if (TransactionAccess.IsConflict(error) || (LockErrors.IsDeadlock(error) && block.Locks.Transaction.TryYield()))
        {
            return !scope.IsOver;
        }

        return await Sql.Core.FollowSchemaAsync(scope, error) && block.State.Tables.All.Take(earlierTables).All(IsCurrent);
    }

    // Returns null, or the conflict of the earlier statements.
    private async ValueTask<GeoError?> RestartAsync(int earlierTables, int round)
    {
        SqlErrors.ThrowIf(PlantedBug.Is(BugRepeatsInLostDraft) ? null : block.Draft?.FindLoss());
        scope.Whole.Statistics.AddRetry();
        block.Snapshot.NoteRestart();
        block.State.Tables.KeepFirst(earlierTables);
        await RemoveExpiredAsync();
        if (round >= RoundsWithoutPause)
        {
            await Sql.Core.BackOffAsync(scope, round - RoundsWithoutPause);
        }

        scope.Schema.UseTablesOf(block.State);
        var error = await block.Locks.Transaction.RestartStatementAsync(scope);
        if (!_changesWithin.IsEmpty)
        {
            // A function of the statement has run DDL, which the restart has undone.
            block.Draft?.UpdateTransaction();
        }

        return error is not null && TransactionAccess.IsConflict(error) && block.Snapshot.TryStay() ? null : error;
    }

    private bool IsCurrent(TableDescriptor table) => scope.View.TableOf(table.Id)?.Info.SchemaVersion == table.SchemaVersion;

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<SqlResult> RunOperatorsAsync(PartRun run)
    {
        var meter = new WorkMeter(Sql.Core, scope);
        var statement = new RequestRun(run, block.Continue(run, lockedRows: null));
        SqlResult result;
        try
        {
            result = (await statement.RunAsync()).Items[0];
        }
        catch (SqlException)
            when (MayStream && statement.ResultBytes > RequestRun.ResultBytesMax && LargeResult.CanRunTwice(run.Prepared.Plan))
        {
            result = await LargeResult.BeginAsync(Sql, block, run);
        }

        ResultBytes = statement.ResultBytes;
        meter.CountTables(run.Request, run.Prepared, block.Use);
        await block.Snapshot.EndRunAsync(scope);
        await RemoveExpiredAsync();
        return result;
    }

    private static bool AsksForFreeRows(PlanNode plan) =>
        plan.Descendants().Any(static node => node is LockNode { Locking: RowLocking.NoWait or RowLocking.SkipLocked });

    // These classes are errors of cardinalities, values and constraints.
    private static bool IsCausedByRows(GeoError? error) =>
        error is { Code: SqlErrors.Code } && SqlErrors.State(error) is ['2', '1' or '2' or '3', ..];

    private static StoreFailedException Unconfirmed() =>
        new(OpenTransactionErrors.Conflict("a statement has run before the commit that it follows"));

    // The statement runs again on the newest rows.
    private bool MayComeFromStaleRows(GeoError? error) =>
        block.State.Nearby is { HasEnded: false } && IsCausedByRows(error) && !PlantedBug.Is(BugReportsStaleErrors);

    private async ValueTask RemoveExpiredAsync() => SqlErrors.ThrowIf(await Sql.Rows.Removal.RemoveFoundAsync(scope));
}
