namespace OrleansGeo.Schema.Backups;

/// <summary>
/// Slows backups down while their node applies writes, because both need its processor and its disk. A write waits for the page that is
/// being read, so the pages are small then. On a quiet node, backups run at full speed.
/// </summary>
internal sealed class ExportThrottle(IGatewayHost host)
{
    // The operation itself writes its progress a few times a second.
    private const int BusyEntriesPerSecond = 50;

    // A busy node reads its own storage for a tenth of the time. Checksums and writes take about as long again.
    private const int RestFactor = 9;

    // With small pages, a part is then read at about 6 MB a second or less.
    private static readonly TimeSpan s_rest = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan s_restAfterFullPage = s_rest * PageSize.Full.Bytes / PageSize.Small.Bytes;
    private static readonly TimeSpan s_turnRestMax = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_sampleTime = TimeSpan.FromMilliseconds(100);

    // A node stays busy for this long, so that a backup does not speed up just when writes stall.
    private static readonly TimeSpan s_busyTime = TimeSpan.FromSeconds(1);
    private (long At, long Entries) _sample = (host.Time.GetTimestamp(), 0);
    private Task _lastTurn = Task.CompletedTask;
    private long? _busyAt;
    private bool _isBusy;

    /// <summary>True if the node applies writes, or did so a moment ago.</summary>
    public bool IsBusy()
    {
        if (host.Time.GetElapsedTime(_sample.At) is var elapsed && elapsed >= s_sampleTime)
        {
            // After a pause between tasks, the rate is not known. The node then counts as busy until the next sample.
            var (now, isKnown) = (host.Time.GetTimestamp(), elapsed <= s_busyTime);
            _busyAt = isKnown && host.AppliedEntries - _sample.Entries > BusyEntriesPerSecond * elapsed.TotalSeconds ? now : _busyAt;
            _isBusy = !isKnown || (_busyAt is { } at && host.Time.GetElapsedTime(at) < s_busyTime);
            _sample = (now, host.AppliedEntries);
        }

        return _isBusy;
    }

    /// <summary>Waits if the node is busy, and returns the size of the next page.</summary>
    /// <param name="isIncremental">
    /// True if the page has only changed rows. Each such page begins with a search that takes as long for few rows as for many, so its size
    /// stays full, and the rest is longer.
    /// </param>
    public async ValueTask<PageSize> NextPageAsync(bool isIncremental)
    {
        if (!IsBusy())
        {
            return PageSize.Full;
        }

        await Task.Delay(isIncremental ? s_restAfterFullPage : s_rest, host.Time);
        return isIncremental ? PageSize.Full : PageSize.Small;
    }

    /// <summary>Runs a read of the node's own storage. On a busy node, such reads run one at a time, with a rest after each.</summary>
    public async Task<T> TakeTurnAsync<T>(Func<Task<T>> read)
    {
        if (!IsBusy())
        {
            return await read();
        }

        var (previous, ended) = (_lastTurn, new TaskCompletionSource());
        _lastTurn = ended.Task;
        await previous;
        var began = host.Time.GetTimestamp();
        try
        {
            return await read();
        }
        finally
        {
            _ = EndAfterAsync(ended, host.Time.GetElapsedTime(began) * RestFactor);
        }
    }

    private async Task EndAfterAsync(TaskCompletionSource turn, TimeSpan rest)
    {
        await Task.Delay(rest < s_turnRestMax ? rest : s_turnRestMax, host.Time);
        turn.SetResult();
    }
}
