using OrleansGeo.Schema.Jobs;
using OrleansGeo.Wire;

namespace OrleansGeo.Schema.Expiry;

/// <summary>
/// Deletes the rows with a prefix that satisfy conditions, in key order. A strong scan finds them, in all partitions at one timestamp, so a
/// row that moves to another region is not missed. <see cref="RowRemoval"/> then tests each row again, and deletes it only if it is
/// unchanged. So repeating a step does no harm. Expired rows are deleted too, because a change of the rule could make them visible again.
/// </summary>
internal sealed class RowDeletionJob(
    GatewayServices core, CatalogReader catalog, CatalogCommit commit, TableScans scans, RowRemoval removal) : IOperationJob
{
    /// <summary>Test builds only: a row is deleted although it no longer satisfies the conditions.</summary>
    public const string BugNoRecheck = "deleting.no-recheck";

    private const int PageRows = 1_000;

    // One parent may have as many children as a transaction can write. This is the longest time that a write may take.
    private static readonly TimeSpan s_cascadeTimeout = TimeSpan.FromMinutes(1);

    // The result of a step is not recorded if the operation was paused or cancelled meanwhile. The next step adds its deleted rows.
    private readonly Dictionary<string, long> _deleted = new(StringComparer.Ordinal);

    public string Kind => "delete-rows";

    /// <summary>Begins an operation. The result is its record.</summary>
    public Task<CatalogEnd> BeginAsync(RequestState scope, TableRef name, RowSelection rows) => commit.BeginOperationAsync(
        scope, name.Database, $"delete rows of {name.Database} {name.Table} {RequestIds.Hex(rows, StoreCodec.Write)}",
        id => PlanAsync(scope, name, rows, id));

    public async Task<JobStep?> StepAsync(RequestState scope, OperationRecord operation)
    {
        var state = RowDeletionState.Decode(operation.Job!.Data.AsSpan());
        var job = operation.Job with { Examined = Math.Max(operation.Job.Examined, _deleted.GetValueOrDefault(operation.Id)) };
        var table = core.View.Dropped.ContainsKey(state.TableId) ? null : core.View.TableOf(state.TableId)?.Info;
        JobStep step;
        if (operation.State == OperationState.Cancelling)
        {
            step = new(job) { IsLast = true };
        }
        else if (FindObstacle(table, state) is { } failure)
        {
            step = new(job with { Failure = failure }) { IsLast = true };
        }
        else
        {
            step = await DeleteAsync(scope, operation, job, table!, state);
        }

        foreach (var id in _deleted.Keys.Where(id => core.View.Operations.GetValueOrDefault(id) is not { HasEnded: false }).ToArray())
        {
            _deleted.Remove(id);
        }

        _deleted[operation.Id] = step.Job!.Examined;
        return step;
    }

    private static ScanRequest ScanOf(TableDescriptor table, RowSelection rows) =>
        new(rows.Prefix, null, null, rows.Where, false, PageRows, null) { Columns = table.Spec.PrimaryKey };

    private static GeoError? Check(RowSelection rows) => (HasFilter: !rows.Prefix.IsEmpty || !rows.Where.IsEmpty, rows.AllRows) switch
    {
        (false, false) => new(
            GeoErrorKind.Invalid, "no-filter", "give a prefix or a condition, or confirm that all rows are to be deleted", "all"),
        (true, true) => new(
            GeoErrorKind.Invalid, "filter-with-all", "all rows cannot be selected together with a prefix or a condition", "all"),
        _ => null,
    };

    private GeoError? Check(TableDescriptor table, RowSelection rows) => table.HasTriggersFor(TriggerEvent.Delete)
        ? TriggerErrors.Unsupported(table, "would fire for many rows")
        : TryPlan(table, rows, out _, out _);

    private GeoError? TryPlan(
        TableDescriptor table, RowSelection rows, out ScanPageBuilder page, out KeySpan span) => ScanPageBuilder.TryPlan(
        table, new(table.Database, table.Spec.Name), ScanOf(table, rows), core.Host, out page, out span, out _);

    private async Task<(CatalogPlan? Plan, GeoError? Error)> PlanAsync(RequestState scope, TableRef name, RowSelection rows, string id)
    {
        if ((Check(rows) ?? await core.RefreshSystemAsync(scope)) is { } error)
        {
            return (null, error);
        }

        var (table, missing) = await catalog.TableAsync(scope, name);
        if ((missing ?? Check(table!.Info, rows) ?? OperationRecords.TooMany(core)) is { } refused)
        {
            return (null, refused);
        }

        var info = table!.Info;

        // Callers that may not read rows can see the description, so it has no values.
        var what = rows.AllRows ? $"delete all rows of {name.Table}"
            : $"delete rows of {name.Table} by {(rows.Where.IsEmpty ? "prefix" : "filter")}";
        var names = info.Spec.Columns.Select(static one => one.Name).Concat(info.ColumnHistories.SelectMany(static one => one.FormerNames));
        var state = new RowDeletionState(info.Id, rows, [.. names.Select(one => (one, info.ColumnIds[info.IndexOf(one)]))], null);
        return (new([OperationRecords.Begin(new(id, name.Database, name.Table, OperationState.Running, core.Host.Clock, null)
        {
            Job = new(Kind, what, state.Encode()),
        })]), null);
    }

    private string? FindObstacle(TableDescriptor? table, RowDeletionState state) =>
        core.View.TableOf(state.TableId)?.Info.Successor > 0 ? "the table was rewritten or truncated; begin the deletion again"
        : table is null ? "the table was dropped"
        : !state.Rows.Where.IsEmpty
            && state.Columns.Any(column => table.IndexOf(column.Name) is >= 0 and var i && table.ColumnIds[i] != column.Id)
            ? "a column of the table has taken the name of another one; begin the deletion again"
        : Check(table, state.Rows) is { } invalid ? $"the table was changed: {invalid.Detail}"
        : null;

    private async Task<JobStep> DeleteAsync(
        RequestState scope, OperationRecord operation, JobState job, TableDescriptor table, RowDeletionState state)
    {
        scope.AddTable(table);
        scope.Schema.IsReliedOn = true;
        if (!table.Referrers.IsEmpty)
        {
            scope.Deadline.SetRemaining(s_cascadeTimeout);
        }

        var (throttle, deleted, error) = (new JobThrottle(core), 0L, default(GeoError));
        TryPlan(table, state.Rows, out var whole, out var all);
        var rest = all with { Start = state.Next ?? all.Start };
        while (!rest.IsEmpty && error is null && !throttle.IsOver && IsUnchanged(operation))
        {
            (var count, var next, error) = await DeletePageAsync(scope, operation, table, state.Rows, rest, throttle);
            (deleted, rest) = (deleted + count, rest with { Start = next });
        }

        var (ranges, left) = (whole.PlacesOf(all).Sum(CountRanges), rest.IsEmpty ? 0 : whole.PlacesOf(rest).Sum(CountRanges));

        // A foreign key refuses the same rows again.
        var isRefused = error is { Kind: GeoErrorKind.Unprocessable or GeoErrorKind.TooLarge } && !table.Referrers.IsEmpty;
        return new(job with
        {
            Data = (state with { Next = rest.Start }).Encode(),
            Failure = isRefused ? error!.Detail : null,
            Examined = job.Examined + deleted,
            Ranges = ranges,
            RangesDone = ranges - left,
            Waits = error?.Detail,
        })
        {
            IsLast = rest.IsEmpty || isRefused,
            IsWaiting = error is not null && !isRefused,
        };
    }

    // Returns the key at which to continue.
    private async Task<(int Deleted, Key Next, GeoError? Error)> DeletePageAsync(
        RequestState scope, OperationRecord operation, TableDescriptor table, RowSelection rows, KeySpan span, JobThrottle throttle)
    {
        TryPlan(table, rows, out var page, out _);
        page.IsTimeUp = () => throttle.IsOver;
        page.IncludesExpired = true;
        var found = await scans.FirstPageAsync(scope, page, span, ReadBound.Strong);
        if (!found.IsOk)
        {
            return (0, span.Start, found.Error);
        }

        await throttle.RestAsync();
        var (layout, deleted) = (RowLayout.Of(table), 0);
        RowFilter.TryCreate(table, rows.Where, out var filter);
        foreach (var batch in found.Value.Rows.Chunk(RowRemoval.BatchRows))
        {
            var some = Array.ConvertAll(
                batch, row => new RowLocations(table, row.Key, TableKeys.Row(table.Id, TableKeys.PrimaryIndex, row.Key.AsSpan())));
            if (!IsUnchanged(operation))
            {
                return (deleted, some[0].Name, null);
            }

            var (count, error) = await removal.RemoveAsync(
                scope, table, some.SelectMany(static row => row.Places), IsWanted, table.Partitions.Length,
                part => ConfirmAsync(part, operation));
            deleted += count;
            if (error is not null)
            {
                return (deleted, some[0].Name, error);
            }

            await throttle.RestAsync();
        }

        var next = found.Value.Next is { } token ? PageToken.TryOpen(TokenKeys.Of(core.Host, token), token)!.Rest.Start : span.End;
        return (deleted, next, null);

        bool IsWanted(FoundValue row, HlcTimestamp at) => PlantedBug.Is(BugNoRecheck)
            || filter.Matches(layout.Decode(row));
    }

    // This node's view may be old, and a read of rows may be delayed. If the record is unchanged after the rows were read, none of them was
    // written after the operation stopped.
    private async Task<GeoError?> ConfirmAsync(RequestState scope, OperationRecord operation)
    {
        var (found, error) = await catalog.ReadAsync(scope, SystemKeys.Operation(operation.Id));
        return found is null ? error
            : found.Values[0].Version == operation.Version ? null
            : new(GeoErrorKind.Conflict, "operation-changed", "the operation was stopped, or another node has continued it");
    }

    // False once the operation was paused or cancelled, or another leader has continued it.
    private bool IsUnchanged(OperationRecord operation) =>
        core.View.Operations.GetValueOrDefault(operation.Id)?.Version == operation.Version;

    private int CountRanges(KeySpan span)
    {
        core.Router.TryCover(core.View, span, out var ranges);
        return ranges.Count;
    }
}
