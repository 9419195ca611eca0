using OrleansGeo.Requests;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Decides when a statement of an <see cref="OpenBlock"/> may use its tables. It waits for those that other transactions have closed, and
/// makes those of its own draft exclusive. Errors are thrown.
/// </summary>
internal sealed class BlockTables(SqlServices sql, OpenBlock block, RequestState scope)
{
    /// <summary>Test builds only: a statement uses a table that its block has changed while others still write it.</summary>
    public const string BugUsesOpenTable = "drafts.uses-open-table";

    /// <summary>Test builds only: TRUNCATE locks only the rows that it finds.</summary>
    public const string BugTruncatesOpenTable = "drafts.truncates-open-table";

    private readonly GatewayServices _core = sql.Core;
    private readonly TableWait _wait = new(sql.Core, block.Holder);

    /// <summary>Returns the tables that a LOCK TABLE names, with all changes that have returned on any node.</summary>
    public static async Task<TableDescriptor[]> FindAsync(
        GatewayServices core, RequestState scope, ExecuteSql request, SessionStatement.LockTable statement)
    {
        SqlErrors.ThrowIf(await core.RefreshSystemAsync(scope) ?? await TableWait.AwaitPublicationAsync(core, scope, request.Database));
        return [.. TablesOf(statement, StoreCatalog.OfNames(scope.View, request.Database, request.Sql.Connection))];
    }

    /// <summary>Returns the table with a name in a LOCK TABLE, or the tables of that view.</summary>
    public static List<TableDescriptor> TablesOf(TableSyntax name, StoreCatalog catalog)
    {
        var tables = StoredViews.TablesOf(StoreCatalog.InfoOf(TableResolution.FindTableOrView(name, catalog)), catalog).ToList();
        if (tables.Count == 0)
        {
            throw SqlException.Unsupported("LOCK of a view without tables", name.Offset);
        }

        return tables;
    }

    /// <summary>
    /// Returns true if the plan may run. After false, its tables may have changed, so the statement must be planned again.
    /// </summary>
    /// <param name="plan">The plan.</param>
    /// <param name="locksTables">The block must keep all others from its tables.</param>
    public async Task<bool> AdmitAsync(PartPlan plan, bool locksTables)
    {
        if (locksTables && !plan.Tables.All(table => block.Draft?.Has(table.Id) == true) && !PlantedBug.Is(BugTruncatesOpenTable))
        {
            // A hold on a table that was dropped meanwhile would change the time of its drop.
            await new DraftRun(sql, await block.DraftAsync(scope))
                .LockAsync(scope, view => plan.Tables.Select(static table => table.Id).Where(id => !view.Dropped.ContainsKey(id)));
            return false;
        }

        if (_wait.FindClosedTo(scope, block.State, plan.Tables, writes: plan.FirstWritten is not null) is { } closed)
        {
            SqlErrors.ThrowIf(await _wait.AwaitOpenAsync(scope, [closed.Id]));
            return false;
        }

        return block.Draft is not { } draft || await AdmitToDraftAsync(plan, draft);
    }

    /// <summary>Lets the block read those of the tables of a plan that have replaced others after its timestamp.</summary>
    public async Task ReachAsync(PartPlan plan)
    {
        scope.Schema.UseTablesOf(block.State);
        var newest = plan.Tables.MaxBy(static table => table.FilledAt)!;
        SqlErrors.ThrowIf(await sql.Drafts.Reads.ReachAsync(scope, block.State, newest));
    }

    /// <summary>Executes LOCK TABLE in the mode ACCESS SHARE. The block then uses the tables, as it does after a query.</summary>
    public async Task<SqlResult> ShareAsync(PartRequest request, SessionStatement.LockTable statement)
    {
        var wait = new TableWait(_core, block.Holder) { Timeout = statement.NoWait ? TimeSpan.Zero : block.Holder.Timeout };
        var tables = await FindAsync(_core, scope, request.Whole, statement);
        while (wait.FindClosedTo(scope, block.State, tables, writes: false) is { } closed)
        {
            SqlErrors.ThrowIf(await wait.AwaitOpenAsync(scope, [closed.Id]));
            tables = await FindAsync(_core, scope, request.Whole, statement);
        }

        if (DumpCatalog.IsWantedBy(request.Whole.Sql.Connection) && block.Snapshot.HasOtherTables(tables))
        {
            throw new StoreFailedException(
                SqlErrors.SerializationFailure("a table was created or dropped while the dump began; start it again", facts: null));
        }

        foreach (var table in tables.Where(table => block.Draft?.Has(table.Id) != true && block.State.Tables.Find(table.Id) is null))
        {
            block.State.Tables.Add(table);
        }

        return new([], []) { Command = statement.Tag };
    }

    /// <summary>Executes LOCK TABLE in another mode, which closes its tables until the transaction ends.</summary>
    public async Task<SqlResult> LockAsync(PartRequest request, SessionStatement.LockTable statement)
    {
        // The node of the connection has checked this, but any client can send a step.
        SqlErrors.ThrowIf(CallerStore.RefusalOfWrites(request.Whole));
        if (block.State.Nearby is not null)
        {
            throw new SqlException(SqlStates.ProtocolViolation, $"{statement.Tag} cannot be a step of this transaction");
        }

        block.Holder.Timeout = statement.NoWait ? TimeSpan.Zero : block.Holder.Timeout;
        await new DraftRun(sql, await block.DraftAsync(scope)).LockAsync(scope, view =>
            TablesOf(statement, StoreCatalog.OfNames(view, block.Database, request.Whole.Sql.Connection)).Select(static one => one.Id));
        return new([], []) { Command = statement.Tag };
    }

    /// <summary>Waits until the tables that the block uses are open, after a range has refused one of them.</summary>
    public async Task AwaitOpenAsync() =>
        SqlErrors.ThrowIf(await _wait.AwaitOpenAsync(scope, [.. block.State.Tables.All.Select(static table => table.Id)]));

    private static IEnumerable<TableDescriptor> TablesOf(SessionStatement.LockTable statement, StoreCatalog catalog) =>
        statement.Tables.SelectMany(name => TablesOf(TableResolution.InSchema(name, catalog), catalog)).DistinctBy(static one => one.Id);

    // The commit checks what foreign keys read of other tables, so these need not be closed yet. But new ones need their ranges.
    private async Task<bool> AdmitToDraftAsync(PartPlan plan, CatalogDraft draft)
    {
        SqlErrors.ThrowIf(draft.FindLoss());
        if (plan.FirstWritten is not null && DraftRun.WithDroppedKeys(draft).Any() && !PlantedBug.Is(DraftRun.BugKeepsDroppedKey))
        {
            await new DraftRun(sql, draft).RemoveDroppedKeysAsync(scope);
            return false;
        }

        var followsKeys = plan.SetsConstraints ? !block.State.Writes.Deferred.Pending.IsEmpty
            : plan.FirstWritten is not null && plan.Tables.SelectMany(TableWait.LinkedTo).Any();
        long[] own = [.. plan.Tables.Select(static table => table.Id).Where(draft.Has)];
        long[] open =
        [
            .. own.Where(id => draft.IsNew(id) || !PlantedBug.Is(BugUsesOpenTable))
                .Concat(followsKeys ? draft.Result.Keys.Where(draft.IsNew) : [])
                .Where(id => !draft.HoldsExclusively(id)),
        ];
        if (open.Length > 0)
        {
            await new DraftRun(sql, draft).MakeExclusiveAsync(scope, open);
            return false;
        }

        scope.Schema.UseTablesOf(block.State);
        if (own.Length > 0 || followsKeys)
        {
            SqlErrors.ThrowIf(await sql.Drafts.MoveTimestampAsync(scope, draft, draft.SettledAt));
        }

        return true;
    }
}
