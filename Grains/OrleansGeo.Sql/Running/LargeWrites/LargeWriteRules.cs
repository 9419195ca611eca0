using OrleansGeo.Schema;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Decides which statements become a <see cref="LargeWrite"/>. A statement first runs in the ordinary way, and ends with a
/// <see cref="StatementRestart"/>. Its connection then sends it again, as a step that may take hours.
/// </summary>
internal static class LargeWriteRules
{
    /// <summary>Test builds only: every write of several rows is large, and has small chunks. This must change no result.</summary>
    public const string Always = "large-writes.always";

    /// <summary>Test builds only: a setting that has the same effect on one connection.</summary>
    public const string AlwaysSetting = "large_writes.always";

    /// <summary>Test builds only: the transactions of blocks keep only a few rows in memory. This must change no result.</summary>
    public const string SmallTransactions = "large-writes.small-transactions";

    // The changes of an ordinary statement with this much memory exceed the bytes of a transaction.
    private const long OrdinaryBytesMax = 160L << 20;

    /// <summary>Returns the number of changes in one chunk.</summary>
    public static int ChunkRowsOf(PartRequest request) => IsAlways(request) || PlantedBug.Is(SmallTransactions) ? 2 : 10_000;

    /// <summary>Returns the memory for the index entries that <see cref="PlainInserts"/> sorts together.</summary>
    public static long EntryBytesMaxOf(PartRequest request) => ChunkRowsOf(request) * 5_000L;

    /// <summary>Adds the values that the statement has taken from sequences to such an error, so that they leave no gap.</summary>
    public static GeoError WithUnused(GeoError error, PartRun run) =>
        MayApply(run.Request.Whole.Sql, run.Request.Part) && run.Taken.Export() is [_, ..] unused
            ? StatementRestart.WithUnused(error, unused)
            : error;

    /// <summary>True for a write of a connection.</summary>
    public static bool MayApply(SqlText text, ScriptPart part) =>
        part is { FirstWritten: not null, Statements: [QueryStatement { Query: not TruncateSyntax }] } && text.Connection is not null
        && !part.IsWithinStatement;

    /// <summary>Returns the error for a write that is too large for a transaction, and that cannot be made in chunks.</summary>
    public static SqlException Refusal(string why) =>
        new(SqlStates.LimitExceeded, $"the transaction writes more rows than fit into memory, and {why}; write fewer rows at once");

    /// <summary>Returns null if a statement can run in chunks.</summary>
    public static SqlException? RefusalOf(PartRequest request, PartPlan plan) =>
        plan.LocksRows || request.UsesAdvisoryLocks(plan) ? Refusal("the statement also takes locks")
        : plan.FiresTriggers && request.Whole.Sql.Connection?.CopyData?.Rows is not null
            ? SqlException.Unsupported("an atomic import that fires triggers")
        : plan is { FiresTriggers: true } and ({ TriggersPrecedeRows: false } or { ActionsFireTriggers: true } or { CallsUseRows: true })
            ? SqlException.Unsupported("a large write that fires triggers, other than BEFORE triggers of its rows that use no tables,")
        : plan.CallsUseRows ? Refusal("the statement calls a function that uses tables")
        : plan.Tables.Select(RefusalOf).FirstOrDefault(static refusal => refusal is not null);

    /// <summary>Does the same for a table. A copy would change the age of its rows, and chunks cannot remove the expired ones.</summary>
    public static SqlException? RefusalOf(TableDescriptor table) =>
        table.Spec.Expiry is null ? null : Refusal($"the rows of \"{table.Spec.Name}\" expire");

    /// <summary>Returns the error that ends an ordinary statement with so many changes; null if it continues.</summary>
    public static async Task<GeoError?> CheckAsync(PartRun run, TransactionState state, int changes, long bytes)
    {
        if (!MayApply(run.Request.Whole.Sql, run.Request.Part))
        {
            return null;
        }

        if (changes > state.Limits.RowsMax || bytes > OrdinaryBytesMax)
        {
            return ErrorOf(isOptional: false);
        }

        var isFirst = changes <= ChunkRowsOf(run.Request) && bytes < 2 * IRowSink.ChunkBytes;
        var isFaster = isFirst && !state.DeclinesLargeWrites && state.Nearby is null && RefusalOf(run.Request, run.Prepared.Plan) is null
            && await IsFasterAsync(run.Core, run.Rows, run.Request, run.Prepared.Plan, state, state.EndsWithRequest);
        return isFaster ? ErrorOf(isOptional: true) : null;
    }

    /// <summary>
    /// True if a statement that fits into memory should be a large write anyway. It must copy nearly nothing, must not keep others
    /// waiting for longer than they would in PostgreSQL or than its commit would, and must not risk another error.
    /// </summary>
    public static async Task<bool> IsFasterAsync(
        GatewayServices core, RowServices rows, PartRequest request, PartPlan plan, TransactionState state, bool isWhole)
    {
        if (IsAlways(request) || plan.Queries is not [{ Command: "INSERT" or "COPY", WrittenTables: [var written] }])
        {
            return IsAlways(request);
        }

        var (table, read, deferred) = (StoreCatalog.InfoOf(written), LargeWrite.TablesReadBy(plan), state.Writes.Deferred);
        var settings = request.Whole.Sql.Connection!.Settings;
        var mayFail = !deferred.Pending.IsEmpty || table.Spec.ForeignKeys.Any(key => deferred.DefersChildren(table, key))
            || (SessionSettings.IsSnapshotIsolation(settings) ? !isWhole
                : !SessionSettings.IsReadCommitted(settings) && !read.All(IsClosed));
        var isClosed = state.Truncated.Contains(table.Id) || IsClosed(table.Id);
        if (mayFail || (!isClosed && !(isWhole && !TableWait.LinkedTo(table).Any())))
        {
            return false;
        }

        if (PrivateTables.IsPrivate(state, table) && !read.Contains(table.Id))
        {
            return true;
        }

        var stored = await new RowEstimates(core, rows.Catalog).EstimateAsync(request.Scope, IndexSpans.Rows(table, null));
        return stored.Value?.Rows <= (isClosed ? LargeTruncation.DeletedRowsMax : 0);

        bool IsClosed(long id) => state.Draft is CatalogDraft held && held.HoldsExclusively(id);
    }

#if PLANTED_BUGS
    private static bool IsAlways(PartRequest request) =>
        PlantedBug.Is(Always) || request.Whole.Sql.Connection?.Settings.ContainsKey(AlwaysSetting) == true;
#else
    private static bool IsAlways(PartRequest _) => false;
#endif

    private static GeoError ErrorOf(bool isOptional) =>
        StatementRestart.AsLargeWrite(SqlErrors.Of(new(SqlStates.LimitExceeded, "the statement writes too many rows"), ""), isOptional);
}
