using OrleansGeo.Schema.Drafts;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Executes a write for which its block had no room, or for which a <see cref="LargeWrite"/> is faster. Errors are thrown. See
/// docs/adr/0065.
/// </summary>
/// <param name="sql">The parts of SQL.</param>
/// <param name="block">The block.</param>
/// <param name="request">The statement.</param>
/// <param name="runOrdinary">Executes it in the ordinary way, with some <see cref="SqlLargeWrite.Unused"/> values.</param>
internal sealed class LargeStep(
    SqlServices sql, OpenBlock block, PartRequest request, Func<PartRequest, string, ValueTask<SqlResult>> runOrdinary)
{
    /// <summary>Test builds only: the statement keeps a plan for a table that another replaces meanwhile.</summary>
    public const string BugPlansBeforeHold = "large-writes.plans-before-hold";

    // After this wait for the users of a table, a write that fits into memory leaves the table open.
    private static readonly TimeSpan s_optionalWait = TimeSpan.FromSeconds(1);

    private readonly RequestState _scope = request.Scope;
    private string _unused = "";

    /// <summary>True once rows may have left the memory of the transaction. Only a savepoint can return to the state before that.</summary>
    public bool HasStoredRows { get; private set; }

    public async Task<SqlResult> RunAsync(SqlLargeWrite large)
    {
        if (!LargeWriteRules.MayApply(request.Whole.Sql, request.Part))
        {
            throw new SqlException(SqlStates.ProtocolViolation, "this statement cannot be a large write");
        }

        // After this error, the session takes locks until a block commits.
        if (block.State.Nearby is not null)
        {
            throw new SqlException(SqlStates.SerializationFailure, "a large write cannot be optimistic; begin the transaction again");
        }

        _unused = large.Unused;
        var isOrdinary = (large.IsOptional && !await IsWorthClosingAsync())
            || (large is { IsOptional: false, IsOfCopy: false } && await TryMakeRoomAsync());
        try
        {
            if (isOrdinary && await TryOrdinaryAsync() is { } result)
            {
                return result;
            }

            return await RunInChunksAsync(large);
        }
        catch (StoreFailedException failure) when (GatewayServices.IsOutdated(failure.Error))
        {
            throw new StoreFailedException(OpenTransactionErrors.TableChanged);
        }
    }

    private async Task<SqlResult> RunInChunksAsync(SqlLargeWrite large)
    {
        var draft = await block.DraftAsync(_scope, mayBeTemporary: true);
        var plan = await HoldAsync(draft);
        (block.HasTriedToChange, HasStoredRows) = (true, true);
        var copy = large.IsOfCopy ? block.Copy = OpenCopy.Continue(block.Copy, large, request, sql.Core.Host.Time) : null;
        var result = await new LargeWrite(sql, block, draft, request) { Copy = copy }.RunAsync(plan, _unused);
        block.Copy = large.HasMore ? copy : null;
        return copy?.Finish(result) ?? result;
    }

    // Another large write may replace a table until this one holds it. The statement is then planned for the successor.
    private async Task<PartPlan> HoldAsync(CatalogDraft draft)
    {
        while (true)
        {
            var plan = await AdmitAsync();
            if (LargeWriteRules.RefusalOf(request, plan) is { } refusal)
            {
                throw refusal;
            }

            var (view, written) = (draft.View, LargeWrite.TablesWrittenBy(plan).Select(static table => table.Id).ToArray());
            if (PlantedBug.Is(BugPlansBeforeHold))
            {
                return plan;
            }

            var error = DraftHolds.Outdated;
            if (!Array.Exists(written, view.Dropped.ContainsKey))
            {
                error = await new DraftHolds(sql.Core, sql.Drafts, draft).HoldAsync(_scope, view, written);
            }

            if (!ReferenceEquals(error, DraftHolds.Outdated) || _scope.IsOver)
            {
                SqlErrors.ThrowIf(error);
                return plan;
            }
        }
    }

    private async Task<PartPlan> AdmitAsync()
    {
        while (true)
        {
            var plan = (await StatementRunner.BindAsync(sql, request)).Plan;
            if (await new BlockTables(sql, block, _scope).AdmitAsync(plan, locksTables: false))
            {
                return plan;
            }
        }
    }

    // Another load may have filled the table while this one has waited for it. A table that is held would have to be closed in any case.
    private async Task<bool> IsWorthClosingAsync()
    {
        var (plan, part) = (await AdmitAsync(), _scope.Fork());
        part.Schema.ForgetTables();
        if (!await LargeWriteRules.IsFasterAsync(sql.Core, sql.Rows, request with { Scope = part }, plan, block.State, isWhole: true))
        {
            return false;
        }

        TableDescriptor[] open = [.. LargeWrite.TablesWrittenBy(plan).Where(table => block.Draft?.Has(table.Id) != true)];
        var others = open.Where(table => block.State.Tables.Find(table.Id) is null && !TemporaryTables.HasId(table.Id));
        ImmutableArray<TableFence> fences = [.. others.Select(static table => new TableFence(table.Id, table.SchemaVersion + 1))];
        return Array.TrueForAll(open, table => table.Hold is null && DraftHolds.IsSettled(table, database: null))
            && (fences.IsEmpty || await sql.Core.TableUsers.AwaitNoneAsync(_scope.Fork(s_optionalWait), fences, holder: null) is null);
    }

    private async Task<bool> TryMakeRoomAsync() => HasStoredRows = block.State.Limits.IsHalfUsedBy(block.State.Writes)
        && await new PrivateTables(sql, block, await block.DraftAsync(_scope, mayBeTemporary: true), _scope).MakeRoomAsync();

    private async Task<SqlResult?> TryOrdinaryAsync()
    {
        block.State.DeclinesLargeWrites = true;
        try
        {
            return await runOrdinary(request, _unused);
        }
        catch (StoreFailedException failure) when (StatementRestart.LargeWriteOf(failure.Error) is { } again)
        {
            _unused = again.Unused;
            return null;
        }
        finally
        {
            block.State.DeclinesLargeWrites = false;
        }
    }
}
