using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Operations;

/// <summary>
/// Writes the entries of existing rows into a new index, and removes all entries of a dropped one.
/// <para>
/// While this runs, every request that writes a row also writes its entry, and the ranges reject requests that do not. So the backfill
/// writes an entry only if its row still has the version that was read; otherwise the entry is up to date already. The backfill locks no
/// row and writes no row, and repeating a step does no harm.
/// </para>
/// <para>
/// Entries are written in runs, without a look at the rows. A request that changes the entry of a row writes or deletes the old key, even
/// if nothing is stored there. So a run leaves out the keys that have a version above the timestamp of the read. A request that comes after
/// the run writes above it. In a unique index the key may belong to another row. So a run also leaves out the keys that exist, and a
/// transaction then examines the rows of all that it has left out. Values that must be unique in several regions always need transactions.
/// </para>
/// <para>
/// A step sorts the entries of many pages together, so that its runs are dense and ascend. The replicas make sorted files of such runs.
/// </para>
/// </summary>
/// <param name="core">The gateway.</param>
/// <param name="reads">Reads rows again.</param>
/// <param name="resolver">Ends transactions.</param>
/// <param name="removal">Removes expired rows.</param>
/// <param name="pending">
/// Null unless a draft has closed the table. The rows that its transaction writes are then left out, because that writes their entries.
/// </param>
internal sealed class IndexBackfill(
    GatewayServices core, TransactionReads reads, IntentResolver resolver, RowRemoval removal, WriteBuffer? pending = null)
{
    /// <summary>Test builds only: an entry is written although its row has changed since it was read.</summary>
    public const string BugOverwrites = "indexes.fill-overwrites";

    /// <summary>Test builds only: the rows whose entries a run has left out of a unique index are not examined.</summary>
    public const string BugIgnoresKept = "indexes.fill-ignores-kept";

    private const int RowsPerTransaction = 200;
    private const int RowsPerPageOfRuns = 2 * RunRules.RowsMax;
    private const int BytesPerPage = 512 * 1024;
    private const int EntriesAtOnce = 4 * RunRules.RowsMax;

    // The entries of so much memory, or of the rows that are read in this time, are sorted together.
    private const long SortedBytesMax = 64L << 20;
    private static readonly TimeSpan s_collectTime = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    private readonly EntryTransactions _transactions = new(core, reads, resolver, removal, isOfDraft: pending is not null);

    // The memory of an index shrinks while its steps fail. So it also advances between frequent faults, or where versions are kept only
    // briefly.
    private readonly Dictionary<(long Table, long Index), long> _shrunkBytes = [];

    /// <summary>Fills a part of an index. Returns null when that is not possible now, or when it must stop.</summary>
    public async Task<IndexJobStep?> FillAsync(
        RequestState scope, TableDescriptor table, RowIndex index, IndexJobState job, Func<bool> mustStop)
    {
        var (fill, rows) = (new Filling(scope, table, index, mustStop), IndexSpans.Rows(table, job.Next));
        if (index is { Spec.Unique: true, IsUniqueInPartition: false })
        {
            return await ScanAsync(scope, rows, job, (job, page) => WriteEntriesAsync(fill, job, page.Rows, page.ReadAt));
        }

        var bytesMax = _shrunkBytes.Remove((table.Id, index.State.Id), out var shrunk) ? shrunk : SortedBytesMax;
        var (sorted, began) = (new SortedEntries(), core.Host.Time.GetTimestamp());
        var step = await ScanAsync(
            scope, rows, job, (job, page) => CollectAsync(fill, job, page, sorted), RowsPerPageOfRuns,
            () => sorted.Bytes >= bytesMax || core.Host.Time.GetElapsedTime(began) > s_collectTime || mustStop());
        IndexJobState? next = null;
        if (step is { Task: var read } && !mustStop())
        {
            next = await WriteRunsAsync(fill, read, sorted);
        }

        IndexJobStep? result = next is null ? null : new(next, step is { IsAtEnd: true } && next.Failure is null);
        bytesMax = next is null ? 1 + (sorted.Bytes / 4) : Math.Max(bytesMax, sorted.Bytes * 4);
        if (bytesMax < SortedBytesMax && result is null or { IsAtEnd: false, Task.Failure: null } && !mustStop())
        {
            _shrunkBytes[(table.Id, index.State.Id)] = bytesMax;
        }

        return result;
    }

    /// <summary>Removes some entries of an index that no request maintains any more. Returns null when that is not possible now.</summary>
    public Task<IndexJobStep?> ClearAsync(RequestState scope, TableDescriptor table, IndexJobState job) => ScanAsync(
        scope, IndexSpans.Entries(table, job.IndexId, job.Next), job, async (job, page) =>
        {
            var isCleared = page.Rows.IsEmpty || await TryRemoveAsync(scope, page.Rows);
            return isCleared ? job : null;
        });

    // Ends at the first part that is not possible now, or has a fault.
    private static async Task<IndexJobState?> InPartsAsync<T>(
        IndexJobState job, IEnumerable<T> items, Func<IndexJobState, T[], Task<IndexJobState?>> work)
    {
        IndexJobState? next = job;
        foreach (var some in items.Chunk(RowsPerTransaction).TakeWhile(_ => next is { Failure: null }))
        {
            next = await work(next!, some);
        }

        return next;
    }

    // Works on one page after the other, by default for the time of a step. The work returns the job after it; null when it is not possible
    // now.
    private async Task<IndexJobStep?> ScanAsync(
        RequestState scope, IEnumerable<KeySpan> spans, IndexJobState job,
        Func<IndexJobState, RangeOutcome.Scanned, Task<IndexJobState?>> work, int rowsMax = RowsPerTransaction, Func<bool>? isOver = null)
    {
        var throttle = new JobThrottle(core);
        foreach (var span in spans)
        {
            KeySpan? rest = span;
            while (rest is { IsEmpty: false } todo)
            {
                var end = await core.AskAsync(scope, todo.Start, new RangeOperation.Scan(todo, null, false, rowsMax, BytesPerPage));
                if (end.Outcome is not RangeOutcome.Scanned scanned || await work(job, WithoutPending(scanned)) is not { } advanced)
                {
                    return null;
                }

                // A failure ends the filling of an index. The job keeps it while the index is cleared.
                rest = scanned.Resume;
                job = advanced with { Examined = job.Examined + scanned.Rows.Length, Next = rest?.Start ?? span.End };
                if (job is { IsWanted: true, Failure: not null } || (isOver?.Invoke() ?? throttle.IsOver))
                {
                    return new(job, false);
                }

                if (!scanned.Rows.IsEmpty)
                {
                    await RestAsync(throttle);
                }
            }
        }

        return new(job, true);
    }

    private RangeOutcome.Scanned WithoutPending(RangeOutcome.Scanned page) =>
        pending is null ? page : page with { Rows = page.Rows.RemoveAll(row => pending.ContainsKey(row.Key)) };

    // The entries of one answer are in one range. If it has split since, the write fails and the next run reads them again.
    private async Task<bool> TryRemoveAsync(RequestState scope, ImmutableArray<FoundValue> entries)
    {
        var name = RowWrites.Unnamed(core);
        var gone = entries.Select(static entry => KeyWrite.Nothing(entry.Key)).ToImmutableArray();
        var write = new RangeOperation.Write(gone, name.Id, name.BodyHash, name.RetainMs, false);
        return (await core.AskAsync(scope, gone[0].Key, write)).Outcome is RangeOutcome.Written;
    }

    // The row with a fault may be expired, and then counts for nothing. So transactions examine its whole page.
    private async Task<IndexJobState?> CollectAsync(Filling fill, IndexJobState job, RangeOutcome.Scanned page, SortedEntries sorted)
    {
        List<FoundValue> rows = [.. page.Rows];
        var hasFault = await core.Host.RunBesideAsync(() =>
        {
            var entries = RowEntry.Of(fill.Index, rows);
            var isFaulty = EntryTransactions.HasFault(fill.Table, fill.Index, entries);
            sorted.Add(isFaulty ? [] : SortedRuns.PutsOf(entries.ConvertAll(static one => one.Entry), insertsSole: true), page.ReadAt);
            return isFaulty;
        });
        if (!hasFault)
        {
            return job;
        }

        return await InPartsAsync(job, rows, (job, some) => WriteEntriesAsync(fill, job, some, page.ReadAt));
    }

    private async Task<IndexJobState?> WriteRunsAsync(Filling fill, IndexJobState job, SortedEntries sorted)
    {
        var (rules, next) = (PlantedBug.Is(BugOverwrites) ? RunRules.Plain : new(KeepsAbove: sorted.ReadAt), (IndexJobState?)job);
        for (var throttle = new JobThrottle(core); next is { Failure: null } && !sorted.IsEmpty; await RestAsync(throttle))
        {
            var ((puts, repeated), kept) = (await core.Host.RunBesideAsync(() => sorted.Take(EntriesAtOnce)), new HashSet<Key>());
            fill.Scope.Deadline.SetRemaining(s_timeout);
            var (version, failure) = await SortedRuns.PutAsync(core, fill.Scope, puts, rules, PlantedBug.Is(BugIgnoresKept) ? null : kept);
            if (failure is not null || fill.MustStop())
            {
                return null;
            }

            var doubtful = puts.Where(put => put.Kind == WriteKind.Insert && kept.Contains(put.Key)).Concat(repeated);
            next = await InPartsAsync(
                next with { At = HlcTimestamp.Later(next.At, version) }, doubtful, (job, some) => ExamineAsync(fill, job, some));
        }

        return next;
    }

    // Only the entries were kept, so this reads their rows again.
    private async Task<IndexJobState?> ExamineAsync(Filling fill, IndexJobState job, KeyWrite[] entries)
    {
        Key[] keys = [.. entries.Select(entry => fill.Index.RowOf(entry.Key, entry.Value.Span)).Order()];
        fill.Scope.Deadline.SetRemaining(s_timeout);
        var (rows, at, _) = await reads.ReadAsync(fill.Scope, keys, HlcTimestamp.Later(core.Host.Clock, job.At), false);
        if (rows is null)
        {
            return null;
        }

        return await WriteEntriesAsync(fill, job, keys.Select(key => rows[key]).Where(static row => row.Value is not null), at);
    }

    private Task<IndexJobState?> WriteEntriesAsync(Filling fill, IndexJobState job, IEnumerable<FoundValue> rows, HlcTimestamp readAt) =>
        _transactions.WriteAsync(fill.Scope, fill.Table, fill.Index, job, [.. rows], readAt);

    // Other requests wait for a closed table, so its work takes no pause.
    private Task RestAsync(JobThrottle throttle) => pending is null ? throttle.RestAsync() : Task.CompletedTask;

    private sealed record Filling(RequestState Scope, TableDescriptor Table, RowIndex Index, Func<bool> MustStop);
}
