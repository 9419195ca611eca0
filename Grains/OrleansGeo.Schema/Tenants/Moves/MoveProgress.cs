using OrleansGeo.Expressions;

namespace OrleansGeo.Schema.Tenants;

/// <summary>
/// Shows a move that takes longer than a moment as an operation, through which users can also pause and cancel it. The record is stored in
/// every region, so it does not name the tenant. A report that is lost does no harm.
/// </summary>
internal sealed class MoveProgress(GatewayServices core, CatalogCommit commit, TableDescriptor root, string what)
{
    /// <summary>The <see cref="JobState.Kind"/>.</summary>
    public const string Kind = "move-tenant";

    private readonly string _id = OperationRecords.NewId(core, root.Database, null);
    private readonly HlcTimestamp _began = core.Host.Clock;

    public static TimeSpan Period { get; } = TimeSpan.FromSeconds(1);

    public static GeoError OutOfTime { get; } =
        GatewayServices.Deadline("the request ended before the rows of the tenant were copied; it has not moved");

    /// <summary>The present step, for users.</summary>
    public string Stage { get; set; } = "copying the rows";

    public bool IsPaused => Operation?.State == OperationState.Paused;

    /// <summary>The error of the statement if a user has cancelled the operation; else null.</summary>
    public GeoError? Cancellation => Operation?.State == OperationState.Cancelling
        ? DefinitionErrors.Of(SqlStates.QueryCanceled, "move-cancelled", $"the operation {_id} was cancelled", "sql")
        : null;

    private OperationRecord? Operation => core.View.Operations.GetValueOrDefault(_id);

    /// <summary>Records how far a copy has got.</summary>
    public Task ReportAsync(MovedTables tables, TenantCopy copy)
    {
        if (IsPaused || (Operation ?? Begin()) is not { HasEnded: false } operation)
        {
            return Task.CompletedTask;
        }

        var ends = tables.Followers.Index().SelectMany(
            one => RangesOf(tables.RowsOf(one.Item.Table)),
            (one, range) => (Table: one.Index, range.Span.Intersect(tables.RowsOf(one.Item.Table)).End)).ToList();
        var done = ends.Count(range => copy.Position is not var (table, next)
            || range.Table < table || (range.Table == table && range.End <= next));
        var job = operation.Job! with { Ranges = ends.Count, RangesDone = done, Examined = copy.Rows, Waits = Stage };
        return commit.ReportAsync(core, operation with { Job = job });
    }

    /// <summary>Ends the operation, if there is one.</summary>
    /// <param name="failure">Null if the statement has succeeded.</param>
    /// <param name="rows">The rows that were copied.</param>
    public Task EndAsync(string? failure, long rows)
    {
        if (Operation is not { HasEnded: false, Job: { } job } operation)
        {
            return Task.CompletedTask;
        }

        var isCancelled = failure is not null && Cancellation is not null;
        return commit.ReportAsync(core, operation with
        {
            State = failure is null ? OperationState.Done : isCancelled ? OperationState.Cancelled : OperationState.Failed,
            Ended = core.Host.Clock,
            Job = job with
            {
                RangesDone = failure is null ? job.Ranges : job.RangesDone,
                Examined = rows,
                Waits = null,
                Failure = isCancelled ? null : failure,
            },
        });
    }

    private OperationRecord? Begin() => OperationRecords.TooMany(core) is not null ? null
        : new(_id, root.Database, root.Spec.Name, OperationState.Running, _began, null) { Job = new(Kind, what, []) };

    private List<RangeDescriptor> RangesOf(KeySpan rows) => core.Router.TryCover(core.View, rows, out var ranges) ? ranges : [];
}
