using OrleansGeo.Expressions;
using OrleansGeo.Schema.Jobs;
using OrleansGeo.Sql;

namespace OrleansGeo.Schema.Operations;

/// <summary>
/// Tests the rows of a table for a <see cref="NewConstraint"/>. The record of the table already forbids writes that violate it. First the
/// ranges reject older records. Then the job takes a timestamp above all writes by these records, and reads every row at it. One timestamp
/// is necessary: a row could move to a region that was already read. If a row violates the constraint, or the operation is cancelled, the
/// constraint is removed again. For FOLLOWS, the job moves such a row to its parent instead.
/// </summary>
internal sealed class ValidationJob(string kind, GatewayServices core, SchemaFences fences, RowTests tests, IGeoStore store) : IOperationJob
{
    /// <summary>Test builds only: the rows are read while nodes with an older record can still violate the constraint.</summary>
    public const string BugSkipsFence = "columns.checks-without-fence";

    // The first timestamp that each operation has lost. A new leader begins without this, which only costs another attempt.
    private readonly Dictionary<string, HlcTimestamp> _lost = new(StringComparer.Ordinal);

    public string Kind => kind;

    public async Task<JobStep?> StepAsync(RequestState scope, OperationRecord operation)
    {
        var (job, progress) = (operation.Job!, ValidationState.Decode(operation.Job!.Data));
        var table = core.View.Dropped.ContainsKey(progress.Table) ? null : core.View.TableOf(progress.Table);
        if (table is null || NewConstraint.Of(core.View, table.Info, operation.Id) is not { } constraint)
        {
            var changed = kind switch
            {
                ValidationKinds.AddCheck => "the check, one of its columns or",
                ValidationKinds.AddForeignKey or ValidationKinds.ValidateForeignKey =>
                    "lost data was recovered, or the foreign key, one of its columns or",
                _ => "the column was changed again, or it or",
            };
            return new(job with { Failure = $"{changed} its table was dropped" }) { IsLast = true };
        }

        if (operation.State == OperationState.Cancelling)
        {
            return End(job, table, constraint.Withdraw());
        }

        TableDescriptor[] tables = [table.Info, .. constraint.OtherTables];
        Array.ForEach(tables, scope.AddTable);
        if (progress.At != HlcTimestamp.Zero && progress.At >= constraint.ReadableFrom)
        {
            return await TestAsync(scope, operation.Id, job, progress, table, constraint);
        }

        if (await MustWaitAsync(scope, progress, constraint) || await ChooseTimestampAsync(scope, tables) is not { } at)
        {
            return null;
        }

        progress = progress with { At = HlcTimestamp.Later(at, constraint.ReadableFrom), Next = null };
        job = job with { Data = progress.Encode(), Waits = "checking the rows" };
        return await TestAsync(scope, operation.Id, job, progress, table, constraint) ?? new(job);
    }

    private async Task<bool> MustWaitAsync(RequestState scope, ValidationState progress, NewConstraint constraint)
    {
        foreach (var parent in constraint.OtherTables)
        {
            var patience = progress.PatienceAt(core.Host.Clock);
            var isLast = patience <= SchemaFences.UsersTime;
            if (patience > TimeSpan.Zero
                && await fences.AwaitUnusedAsync(scope, parent, isLast ? patience : SchemaFences.UsersTime) is not null)
            {
                return !isLast;
            }
        }

        return false;
    }

    private async Task<HlcTimestamp?> ChooseTimestampAsync(RequestState scope, TableDescriptor[] tables)
    {
        foreach (var table in tables)
        {
            if (!PlantedBug.Is(BugSkipsFence) && await fences.RaiseAsync(scope, table) is not null)
            {
                return null;
            }
        }

        return await tests.LatestAsync(scope, tables);
    }

    private async Task<JobStep?> TestAsync(
        RequestState scope, string id, JobState job, ValidationState progress, TableRecord table, NewConstraint constraint)
    {
        var (layout, throttle, pin) = (RowLayout.Of(table.Info), new JobThrottle(core), tests.Pin(progress.At));
        while (IndexSpans.Rows(table.Info, progress.Next).ToArray() is [var todo, ..])
        {
            var end = await tests.ReadPageAsync(scope, todo, constraint, pin);
            (RowFault? fault, CallEnd? unread) = (null, end);
            if (end.Outcome is RangeOutcome.Scanned some)
            {
                (fault, unread) = await tests.FindFaultAsync(scope, layout, constraint, some.Rows, pin, WriteBuffer.Empty);
            }

            List<FollowerMove> moves = [];
            if (unread is null && constraint.Following is { } key)
            {
                var rows = ((RangeOutcome.Scanned)end.Outcome!).Rows;
                (moves, unread) = await tests.FindMisplacedAsync(scope, key, rows, pin, WriteBuffer.Empty);
            }

            if (unread is not null || end.Outcome is not RangeOutcome.Scanned scanned)
            {
                return unread?.Outcome is RangeOutcome.TooOld ? BeginAgain(id, job, progress, table, constraint) : null;
            }

            var haveMoved = true;
            if (fault is null)
            {
                (haveMoved, fault) = await new FollowerGathering(store).RunAsync(table.Info, moves);
            }

            if (fault is not null)
            {
                return Fail(job, progress, fault.SqlState, fault.Description, table, constraint);
            }

            if (!haveMoved || (constraint.RewritesValues && !await RewriteAsync(layout, constraint, scanned.Rows)))
            {
                return null;
            }

            progress = progress with { Next = scanned.Resume?.Start ?? todo.End };
            job = job with { Examined = job.Examined + scanned.Rows.Length };
            if (throttle.IsOver)
            {
                return new(Counted(job with { Data = progress.Encode() }, table.Info, progress.Next));
            }

            if (!scanned.Rows.IsEmpty)
            {
                await throttle.RestAsync();
            }
        }

        job = Counted(job, table.Info, TableKeys.Span(table.Info.Partitions.Max(static one => one.Id)).End);
        return constraint.TryAccept(out var next) is { } error
            ? Fail(job, progress, error.Facts?.GetValueOrDefault(SqlFacts.State), error.Detail, table, constraint)
            : End(job, table, next);
    }

    // The versions at the timestamp are gone. Once, a pause may be the cause. A check that needs so long would begin again forever.
    private JobStep BeginAgain(string id, JobState job, ValidationState progress, TableRecord table, NewConstraint constraint)
    {
        const string TooLong = "checking the rows took longer than old versions of rows are kept; keep them for longer, and try again";
        foreach (var ended in _lost.Keys.Where(one => core.View.Operations.GetValueOrDefault(one) is not { HasEnded: false }))
        {
            _lost.Remove(ended);
        }

        return _lost.TryAdd(id, progress.At) || _lost[id] == progress.At
            ? new(job with { Data = (progress with { At = HlcTimestamp.Zero, Next = null }).Encode(), Examined = 0 })
            : Fail(job, progress, SqlStates.SnapshotTooOld, TooLong, table, constraint);
    }

    private async Task<bool> RewriteAsync(RowLayout layout, NewConstraint constraint, ImmutableArray<FoundValue> rows)
    {
        var outdated = await core.Host.ScanBesideAsync(() => RowTests.FindOutdated(layout, constraint, rows));
        return outdated.Count == 0 || await new ValueRewrites(store).RunAsync(layout.Table, outdated);
    }

    private JobState Counted(JobState job, TableDescriptor table, Key? next)
    {
        RangeDescriptor[] ranges = [.. core.View.RangesByStart.Values.Where(range => table.HomeOf(range.PartitionId) is not null)];
        return job with { Ranges = ranges.Length, RangesDone = ranges.Count(range => range.Span.End <= next) };
    }

    private JobStep Fail(
        JobState job, ValidationState progress, string? sqlState, string why, TableRecord table, NewConstraint constraint) =>
        End(job with { Failure = why, Data = (progress with { SqlState = sqlState }).Encode() }, table, constraint.Withdraw());

    // The parent of a foreign key that is removed again loses its entry.
    private JobStep End(JobState job, TableRecord table, TableDescriptor next)
    {
        ImmutableArray<KeyWrite> writes = [IndexRequests.Write(table, next)];
        var hasFewerKeys = next.Spec.ForeignKeys.Length < table.Info.Spec.ForeignKeys.Length;
        var both = hasFewerKeys ? ForeignKeyRecords.Follow(core.View, writes).Plan : null;
        return new(job) { IsLast = true, Writes = both?.Writes ?? writes };
    }
}
