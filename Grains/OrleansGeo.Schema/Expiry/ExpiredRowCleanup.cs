namespace OrleansGeo.Schema;

/// <summary>
/// Removes expired rows. Every node scans the ranges that it leads, so rows are read from its own disk and never leave their home. It reads
/// at a resolved timestamp, which delays no write. No result of a request depends on when this runs, so it keeps no state on disk.
/// </summary>
internal sealed class ExpiredRowCleanup(GatewayServices core, RowRemoval removal)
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
    private bool _isBusy;

    private TimeSpan Now => core.Host.Time.GetElapsedTime(0);

    /// <summary>Starts the passes that are due. Called regularly by the node.</summary>
    public void Run()
    {
        if (_isBusy)
        {
            return;
        }

        if (!ReferenceEquals(_knownTables, core.View.Tables))
        {
            _knownTables = core.View.Tables;
            _due = new(core.View.Tables.Values.Where(static table => table.Info.Spec.Expiry is not null).ToDictionary(
                static table => table.Info.Id, table => _due.TryGetValue(table.Info.Id, out var due) ? due : Now + s_restMin));
        }

        if (_due.Count > 0)
        {
            _isBusy = true;
            _ = RunAsync([.. _due.Where(table => table.Value <= Now).Select(static table => table.Key)]);
        }
    }

    private async Task RunAsync(long[] tables)
    {
        try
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
        finally
        {
            _isBusy = false;
        }
    }

    private List<(RangeId Range, KeySpan Span)> LedSpans(long table)
    {
        var (led, ranges) = (new List<(RangeId, KeySpan)>(), new List<RangeDescriptor>());
        foreach (var span in core.View.TableOf(table) is { } record ? IndexSpans.Rows(record.Info, null) : [])
        {
            core.Router.TryCover(core.View, span, ranges);
            led.AddRange(ranges.Where(range => core.Host.LeaderHint(range.Id) == core.Host.Self.Id)
                .Select(range => (range.Id, range.Span.Intersect(span))));
        }

        return led;
    }

    // Returns how long the reading took. After a failure, the rest of the span is left to the next pass.
    private async Task<TimeSpan> CleanAsync(long id, RangeId range, KeySpan span)
    {
        var (reading, throttle) = (TimeSpan.Zero, new IndexJobThrottle(core));
        KeySpan? rest = span;
        while (rest is { IsEmpty: false } todo && core.View.TableOf(id)?.Info is { Spec.Expiry: not null } table
            && !core.View.Dropped.ContainsKey(id) && core.Host.LocalReplica(range) is { HasLease: true } replica)
        {
            var (scope, began) = (new RequestState(core.Host, new(s_stepTimeout), HlcTimestamp.Zero, CancellationToken.None), Now);
            var at = replica.Resolved > HlcTimestamp.Zero ? replica.Resolved : default(HlcTimestamp?);
            var end = await core.AskAsync(scope, todo.Start, new RangeOperation.Scan(todo, at, false, ScanRows, ScanBytes));
            if (end.Outcome is not RangeOutcome.Scanned scanned)
            {
                break;
            }

            var expiry = RowLayout.Of(table).Expiry!;
            Key[] expired = [.. scanned.Rows.Where(row => expiry.IsExpired(row, scanned.ReadAt)).Select(static row => row.Key)];
            reading += Now - began;
            if ((await removal.RemoveExpiredAsync(scope, table, expired)).Error is not null)
            {
                break;
            }

            rest = scanned.Resume;
            await throttle.RestAsync();
        }

        return reading;
    }
}
