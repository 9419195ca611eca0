using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Operations;

/// <summary>
/// Makes a column not nullable. The record of the table already forbids writing nulls. First the ranges reject older records. Then the job
/// takes a timestamp above all writes by these records, and reads every row at it. One timestamp is necessary: a row with a null could
/// move to a region that was already read. If a row has a null, or the operation is cancelled, nulls can be written again.
/// </summary>
internal sealed class NullCheckJob(GatewayServices core, SchemaFences fences, FixedTimestampReads reads) : IOperationJob
{
    /// <summary>Test builds only: the rows are read while nodes with an older record can still write nulls.</summary>
    public const string BugSkipsFence = "columns.checks-without-fence";

    private const int RowsPerStep = 1_000;
    private const int BytesPerStep = 1024 * 1024;

    public string Kind => NullCheckState.Kind;

    public async Task<JobStep?> StepAsync(RequestState scope, OperationRecord operation)
    {
        var (job, progress) = (operation.Job!, NullCheckState.Decode(operation.Job!.Data));
        var table = core.View.Dropped.ContainsKey(progress.Table) ? null : core.View.TableOf(progress.Table);
        var position = table?.Info.ColumnIds.IndexOf(progress.Column) ?? -1;
        if (position < 0 || table!.Info.HistoryOf(position)?.NullCheck != operation.Id)
        {
            return new(job with { Failure = "the column was changed again, or it or its table was dropped" }) { IsLast = true };
        }

        if (operation.State == OperationState.Cancelling)
        {
            return End(job, table, position, isNullable: true);
        }

        scope.AddTable(table.Info);
        if (progress.At != HlcTimestamp.Zero)
        {
            return await CheckAsync(scope, job, progress, table, position);
        }

        return await ChooseTimestampAsync(scope, table.Info) is { } at
            ? new(job with { Data = (progress with { At = at }).Encode(), Waits = "checking the rows" }) : null;
    }

    // The question waits for transactions that wrote their intents before the fence, and may commit at a later timestamp.
    private async Task<HlcTimestamp?> ChooseTimestampAsync(RequestState scope, TableInfo table)
    {
        if (!PlantedBug.Is(BugSkipsFence) && await fences.RaiseAsync(scope, table) is not null)
        {
            return null;
        }

        var answers = new List<RangeOutcome?>();
        var error = await SpansByRange.AskAsync(
            core, scope, IndexSpans.Rows(table, null), static span => new RangeOperation.LatestTimestamp(span),
            end => answers.Add(end.Outcome));
        return error is null && answers.TrueForAll(static answer => answer is RangeOutcome.Found)
            ? answers.Cast<RangeOutcome.Found>().Select(static found => found.ReadAt).Aggregate(core.Host.Clock, HlcTimestamp.Later)
            : null;
    }

    private async Task<JobStep?> CheckAsync(RequestState scope, JobState job, NullCheckState progress, TableRecord table, int position)
    {
        core.Host.TryObserve(progress.At);
        var (layout, throttle) = (RowLayout.Of(table.Info), new JobThrottle(core));
        var pin = new FixedReadTimestamp(progress.At, false, $"at;ts={progress.At}", 0, core.Host.Clock.WallMillis);
        while (IndexSpans.Rows(table.Info, progress.Next).ToArray() is [var todo, ..])
        {
            var end = await reads.AskAsync(
                scope, todo.Start, false, pin, new RangeOperation.Scan(todo, pin.At, false, RowsPerStep, BytesPerStep));
            if (end.Outcome is not RangeOutcome.Scanned scanned)
            {
                // After a long pause, the versions at the timestamp are gone. Then the check begins again.
                return end.Outcome is not RangeOutcome.TooOld ? null
                    : new(job with { Data = (progress with { At = HlcTimestamp.Zero, Next = null }).Encode(), Examined = 0 });
            }

            foreach (var row in scanned.Rows)
            {
                var key = RowMapper.KeyOf(row.Key);
                if (layout.Decode(key.AsSpan(), row.Value)[position].IsNull)
                {
                    var failure = $"the row {string.Join('/', key)} has no value in {layout.Column(position).Name}: "
                        + "give all rows a value, then try again";
                    return End(job with { Failure = failure }, table, position, isNullable: true);
                }
            }

            progress = progress with { Next = scanned.Resume?.Start ?? todo.End };
            job = job with { Examined = job.Examined + scanned.Rows.Length };
            if (throttle.IsOver)
            {
                return new(Counted(job with { Data = progress.Encode() }, table.Info, progress.Next));
            }

            await throttle.RestAsync();
        }

        return End(Counted(job, table.Info, TableKeys.Span(table.Info.Partitions.Max(static one => one.Id)).End), table, position, false);
    }

    private JobState Counted(JobState job, TableInfo table, Key? next)
    {
        RangeDescriptor[] ranges = [.. core.View.RangesByStart.Values.Where(range => table.HomeOf(range.PartitionId) is not null)];
        return job with { Ranges = ranges.Length, RangesDone = ranges.Count(range => range.Span.End <= next) };
    }

    private static JobStep End(JobState job, TableRecord table, int position, bool isNullable) => new(job)
    {
        IsLast = true,
        Writes = [IndexRequests.Write(table, ColumnChanges.EndNullCheck(table.Info, position, isNullable))],
    };
}
