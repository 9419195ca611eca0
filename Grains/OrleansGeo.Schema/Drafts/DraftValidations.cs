using OrleansGeo.Expressions;
using OrleansGeo.Schema.Operations;

namespace OrleansGeo.Schema.Drafts;

/// <summary>
/// Tests the rows of a table for a new constraint of a draft. The table is closed first, so its stored rows no longer change, and they need
/// not be reads of the transaction. The rows that the transaction writes count instead of the stored ones.
/// A check that calls a function needs <c>evaluate</c>.
/// </summary>
internal sealed class DraftValidations(
    GatewayServices core, DraftServices services, CatalogDraft draft, DraftHolds holds, DraftEvaluator? evaluate = null)
{
    /// <summary>Test builds only: the rows that the transaction has written are not tested.</summary>
    public const string BugSkipsOwnRows = "drafts.validation-skips-own-rows";

    private const int RowsPerStep = 1_000;
    private const string Unread = "the rows could not be tested";

    /// <summary>Returns null if every row meets the constraint, or else the fault or the reason why that is not known.</summary>
    public async Task<GeoError?> TestAsync(RequestState scope, RowWork.TestRows work)
    {
        var (own, pending) = (PlantedBug.Is(BugSkipsOwnRows) ? [] : draft.RowsWrittenTo(work.Table), draft.Transaction.Writes);
        var isNew = draft.HasOnlyOwnRows(work.Table.Id);
        if (isNew && own.Length == 0)
        {
            return null;
        }

        if (await holds.MakeExclusiveAsync(scope, work.Tables.Select(static table => table.Id)) is { } error)
        {
            return error;
        }

        var part = ScopeOf(scope, work);
        core.Host.TryObserve(draft.SettledAt);
        foreach (var some in own.Chunk(RowsPerStep))
        {
            FoundValue[] rows = [.. some.Select(key => new FoundValue(key, HlcTimestamp.Zero, pending.Find(key)!.Value))];
            if (await TestAsync(part, work, rows, core.Host.Clock) is { } fault)
            {
                return fault;
            }
        }

        if (isNew)
        {
            return null;
        }

        // No row changes, so each page can have a timestamp of its own. A long test then needs no old versions.
        return await TestStoredAsync(part, work, () => core.Host.Clock);
    }

    /// <summary>
    /// Does the same for a foreign key that all writes obey already. Its tables stay open, and are read at one timestamp.
    /// </summary>
    public async Task<GeoError?> TestEnforcedAsync(RequestState scope, RowWork.TestRows work)
    {
        foreach (var table in work.Tables)
        {
            if (await holds.FenceAsync(scope, table.Id) is { } error)
            {
                return error;
            }
        }

        var part = ScopeOf(scope, work);
        if (await services.Tests.LatestAsync(part, work.Tables) is not { } at)
        {
            return DraftServices.Unfinished(part, Unread);
        }

        return await TestStoredAsync(part, work, () => at);
    }

    private RequestState ScopeOf(RequestState scope, RowWork.TestRows work)
    {
        var part = scope.Fork();
        part.Schema.RelyOn(new());
        foreach (var table in work.Tables)
        {
            part.AddTable(draft.Usable(table));
        }

        return part;
    }

    private async Task<GeoError?> TestStoredAsync(RequestState scope, RowWork.TestRows work, Func<HlcTimestamp> timestamp)
    {
        var pending = draft.Transaction.Writes;
        for (Key? next = null; IndexSpans.Rows(work.Table, next).ToArray() is [var todo, ..];)
        {
            var end = await services.Tests.ReadPageAsync(scope, todo, work.Constraint, services.Tests.Pin(timestamp()));
            if (end.Outcome is not RangeOutcome.Scanned page)
            {
                return DraftServices.Unfinished(scope, Unread);
            }

            if (await TestAsync(scope, work, page.Rows.RemoveAll(row => pending.ContainsKey(row.Key)), timestamp()) is { } fault)
            {
                return fault;
            }

            next = page.Resume?.Start ?? todo.End;
        }

        return null;
    }

    private async Task<GeoError?> TestAsync(RequestState scope, RowWork.TestRows work, IReadOnlyList<FoundValue> rows, HlcTimestamp at)
    {
        var (layout, pin) = (RowLayout.Of(work.Table), services.Tests.Pin(at));
        if (work.Constraint.NeedsSql)
        {
            RowFault? found = null;
            var error = await evaluate!(
                scope, rows.Count, async sql => found = await RowTests.FindFaultAsync(layout, work.Constraint, rows, sql));
            return error ?? (found is null ? null : DraftServices.Violation(found.SqlState, found.Description));
        }

        var (fault, unread) = await services.Tests.FindFaultAsync(scope, layout, work.Constraint, rows, pin, draft.Transaction.Writes);
        if (fault is not null || unread is not null)
        {
            return fault is null ? DraftServices.Unfinished(scope, Unread) : DraftServices.Violation(fault.SqlState, fault.Description);
        }

        if (work.Constraint.Following is { } key && await TestRegionsAsync(scope, key, rows, pin) is { } misplaced)
        {
            return misplaced;
        }

        if (!work.Constraint.RewritesValues)
        {
            return null;
        }

        var outdated = await core.Host.ScanBesideAsync(() => RowTests.FindOutdated(layout, work.Constraint, rows));
        if (outdated.Count == 0)
        {
            return null;
        }

        return await RewriteAsync(scope.Fork(), draft.Usable(work.Table), outdated);
    }

    // No rollback could undo the moves quickly, so only an operation makes them.
    private async Task<GeoError?> TestRegionsAsync(
        RequestState scope, ForeignKey key, IReadOnlyList<FoundValue> rows, FixedReadTimestamp pin)
    {
        var (moves, unread) = await services.Tests.FindMisplacedAsync(scope, key, rows, pin, draft.Transaction.Writes);
        return unread is not null ? DraftServices.Unfinished(scope, Unread)
            : moves.Count == 0 ? null
            : DraftServices.Violation(
                SqlStates.ActiveTransaction,
                $"rows of {key.Child.Spec.Name} would have to move to their parents in {key.Spec.ReferencedTable}; "
                + "set its locality with FOLLOWS outside of a transaction, after all other changes");
    }

    // The transaction writes the values again, which gives them the form of their present type.
    private async Task<GeoError?> RewriteAsync(RequestState scope, TableDescriptor table, List<OutdatedValue> values)
    {
        var (writes, region) = (new StepWrite[values.Count], core.Host.Self.Region);
        foreach (var (i, value) in values.Index())
        {
            if (StepWrite.TryMap(table, value.Rewrite with { Precondition = Precondition.None }, [], region, out writes[i]) is { } invalid)
            {
                return invalid;
            }
        }

        scope.Schema.UseTablesOf(draft.Transaction);
        scope.AddTable(table);
        return await services.MoveTimestampAsync(scope, draft, core.Host.Clock)
            ?? await new ForeignKeyEnforcer(core, services.Rows.TransactionReads, services.Rows.Reads) { SkipsTriggers = true }
                .WriteAsync(scope, draft.Transaction, writes, region, mayDefer: false);
    }
}
