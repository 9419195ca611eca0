using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Expiry;

/// <summary>
/// Removes expired rows. Every node scans the ranges that it leads, so rows are read from its own disk and never leave their home. It reads
/// at a resolved timestamp, which delays no write. No result of a request depends on when this runs, so it keeps no state on disk.
/// </summary>
internal sealed class ExpiredRowCleanup(GatewayServices core, RowRemoval removal) : IPeriodicTask
{
    private const int ScanRows = 1_000;
    private const int ScanBytes = 1024 * 1024;

    // The next pass over a table waits this many times as long as the reading took, so that reading takes at most 2% of the time.
    private const int RestFactor = 50;
    private static readonly TimeSpan s_restMin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_stepTimeout = TimeSpan.FromSeconds(10);

    // The tables whose rows expire, by id, each with the time of its next pass.
    private SortedDictionary<long, TimeSpan> _due = [];
    private object? _knownTables;

    public bool RunsOnEveryNode => true;

    private TimeSpan Now => core.Host.Time.GetElapsedTime(0);

    /// <summary>Starts the passes that are due.</summary>
    public Task StartStep()
    {
        if (!ReferenceEquals(_knownTables, core.View.Tables))
        {
            _knownTables = core.View.Tables;
            _due = new(core.View.Tables.Values.Where(static table => IsCleaned(table.Info.Spec)).ToDictionary(
                static table => table.Info.Id, table => _due.TryGetValue(table.Info.Id, out var due) ? due : Now + s_restMin));
        }

        return _due.Count == 0
            ? Task.CompletedTask
            : RunAsync([.. _due.Where(table => table.Value <= Now).Select(static table => table.Key)]);
    }

    // The index entries of a table that is being restored are written later, from rows that must stay. A dropped table does not change.
    private static bool IsCleaned(TableSpec table) =>
        table.Expiry is not null && !UnfinishedTables.IsName(table.Name) && !DroppedTables.IsKeptName(table.Name);

    private async Task RunAsync(long[] tables)
    {
        foreach (var id in tables)
        {
            var reading = TimeSpan.Zero;
            foreach (var (range, span) in LedSpans(id))
            {
                reading += await CleanAsync(id, range, span);
            }

            _due[id] = Now + (reading * RestFactor > s_restMin ? reading * RestFactor : s_restMin);
        }
    }

    private List<(RangeId Range, KeySpan Span)> LedSpans(long table)
    {
        var led = new List<(RangeId, KeySpan)>();
        foreach (var span in core.View.TableOf(table) is { } record ? IndexSpans.Rows(record.Info, null) : [])
        {
            core.Router.TryCover(core.View, span, out var ranges);
            led.AddRange(ranges.Where(range => core.Host.LeaderHint(range.Id) == core.Host.Self.Id)
                .Select(range => (range.Id, range.Span.Intersect(span))));
        }

        return led;
    }

    // Returns how long the reading took. After a failure, the rest of the span is left to the next pass.
    private async Task<TimeSpan> CleanAsync(long id, RangeId range, KeySpan span)
    {
        var (reading, throttle, expired) = (TimeSpan.Zero, new JobThrottle(core), new List<Key>());
        (KeySpan? rest, var bytes) = (span, 0);
        while (rest is { IsEmpty: false } todo && core.View.TableOf(id)?.Info is { Spec.Expiry: not null } table
            && !core.View.Dropped.ContainsKey(id) && core.Host.LocalReplica(range) is { HasLease: true } replica)
        {
            var began = Now;
            var at = replica.Resolved > HlcTimestamp.Zero ? replica.Resolved : default(HlcTimestamp?);
            var end = await core.AskAsync(NewScope(), todo.Start, new RangeOperation.Scan(todo, at, false, ScanRows, ScanBytes));
            if (end.Outcome is not RangeOutcome.Scanned scanned)
            {
                break;
            }

            var expiry = RowLayout.Of(table).Expiry!;
            var found = scanned.Rows.RemoveAll(row => !expiry.IsExpired(row, scanned.ReadAt));
            expired.AddRange(found.Select(static row => row.Key));
            bytes += found.Sum(static row => row.Value!.Length);
            (reading, rest) = (reading + (Now - began), scanned.Resume);
            if (rest is null || expired.Count >= ScanRows || bytes >= ScanBytes)
            {
                if (!await RemoveAsync(table, expired))
                {
                    break;
                }

                (expired, bytes) = ([], 0);
            }

            await throttle.RestAsync();
        }

        return reading;
    }

    // The batches run in parallel, because each may wait for a quorum in other regions.
    private async Task<bool> RemoveAsync(TableDescriptor table, List<Key> rows)
    {
        var ends = await Task.WhenAll(rows.Chunk(RowRemoval.BatchRows).Select(some => removal.RemoveExpiredAsync(NewScope(), table, some)));
        return Array.TrueForAll(ends, static end => end.Error is null);
    }

    private RequestState NewScope() => core.Host.NewRequest(s_stepTimeout);
}
