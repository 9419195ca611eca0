using OrleansGeo.Schema;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Running;

/// <summary>The records whose ranges refuse a node that has missed a change of a routine.</summary>
/// <param name="Record">The record of the routine.</param>
/// <param name="Tables">See <see cref="StoredRoutines.DistantTablesOf"/>.</param>
internal sealed record RoutineFences(TableDescriptor Record, ImmutableArray<TableDescriptor> Tables)
{
    /// <summary>Returns those of the routines that some queries call. Only its own connection changes a temporary one.</summary>
    public static Dictionary<SqlRoutine, RoutineFences> Of(IEnumerable<SqlRoutine> routines, StoreCatalog catalog) =>
        routines.Distinct().Where(static one => !TemporaryNames.IsSchema(one.Schema)).ToDictionary(
            static routine => routine,
            routine => new RoutineFences(
                catalog.RecordOfRoutines(routine.Schema, routine.Syntax.Name)!,
                [.. StoredRoutines.DistantTablesOf(routine, name => catalog.FindTable(name)?.Tag as TableDescriptor)]));
}

/// <summary>
/// Makes sure that a query has not run a routine which was replaced or dropped before. It asks the range of each routine, once for a
/// statement of a client, unless the transaction has used a table that such a change closes too. Runs on the gateway's thread.
/// </summary>
internal sealed class RoutineVersions(PartRun run, PreparedQuery query, QueryCalls calls)
{
    /// <summary>Test builds only: a node does not ask whether a routine was replaced.</summary>
    public const string BugTrustsCatalog = "routines.trusts-catalog";

    private IEnumerable<RoutineFences> Unconfirmed =>
        from call in run.Prepared.Bound is ReadBound.StrongRead && !PlantedBug.Is(BugTrustsCatalog) ? query.Routines : []
        let fences = run.Prepared.Plan.Fences!.GetValueOrDefault(call.Routine)
        where fences is not null && !call.IsOfDefinition
            && !calls.Stack.ConfirmedRoutines.Contains(VersionOf(fences.Record))
            && calls.Block?.Draft?.Has(fences.Record.Id) != true
        select fences;

    public bool AreConfirmed => !Unconfirmed.Any();

    /// <summary>Confirms the routines for which the query can use no such table.</summary>
    /// <exception cref="StoreFailedException">One has changed, so the statement must begin again; or its range did not answer.</exception>
    public Task ConfirmBeforeAsync() => AskAsync(Unconfirmed.Where(static one => one.Tables.IsEmpty));

    /// <summary>Confirms the others. No commit checks the writes of a query that has failed.</summary>
    /// <inheritdoc cref="ConfirmBeforeAsync" path="/exception"/>
    public async Task<bool> ConfirmAfterAsync(bool hasFailed)
    {
        await AskAsync(Unconfirmed.Where(one => !one.Tables.Any(table => HasRead(table) || (!hasFailed && HasWritten(table)))));
        return true;
    }

    private static (long, int) VersionOf(TableDescriptor record) => (record.Id, record.SchemaVersion);

    private bool HasWritten(TableDescriptor table) =>
        table.Partitions.Any(partition => calls.Transaction?.Writes.CountIn(TableKeys.Span(partition.Id)) > 0);

    private bool HasRead(TableDescriptor table) => calls.Transaction is { } transaction
        && transaction.Reads.Spans.All.Select(static span => span.Start)
        .Concat(transaction.Reads.Rows.Where(static row => !row.Value.IsAssumed).Select(static row => row.Key))
        .Any(key => table.HomeOf(key) is not null);

    private async Task AskAsync(IEnumerable<RoutineFences> routines)
    {
        TableDescriptor[] records = [.. routines.Select(static one => one.Record).DistinctBy(static record => record.Id)];
        var ends = await run.Scope.InParallelAsync(records, (part, record) =>
        {
            // A transaction that used the record would make its next change wait.
            part.Schema.RelyOn(new());
            part.Schema.Tables!.Add(record);
            var key = TableKeys.Span(record.Partitions[0].Id).Start;
            return run.Core.AskAsync(part, key, new RangeOperation.Get([key], At: null));
        });
        Array.ForEach(ends, static end => SqlErrors.ThrowIf(end.Error));
        calls.Stack.ConfirmedRoutines.UnionWith(records.Select(VersionOf));
    }
}
