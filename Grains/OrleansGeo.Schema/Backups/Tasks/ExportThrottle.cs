namespace OrleansGeo.Schema;

/// <summary>
/// Slows backups down while their node applies writes, because both need its thread and its disk. On a quiet node they run at full speed.
/// </summary>
internal sealed class ExportThrottle(IGatewayHost host)
{
    // The operation itself writes its progress a few times a second.
    private const int BusyEntriesPerSecond = 50;

    // A page has at most 256 KiB, so a part is then read at 6 MB a second or less.
    private static readonly TimeSpan s_rest = TimeSpan.FromMilliseconds(40);
    private static readonly TimeSpan s_sampleTime = TimeSpan.FromMilliseconds(250);
    private (long At, long Entries) _sample = (host.Time.GetTimestamp(), 0);
    private bool _isBusy;

    /// <summary>Waits before the next page if the node is busy.</summary>
    public Task RestAsync()
    {
        if (host.Time.GetElapsedTime(_sample.At) is var elapsed && elapsed >= s_sampleTime)
        {
            // After a pause between tasks, the rate is not known. The node then counts as busy until the next sample.
            _isBusy = elapsed > 4 * s_sampleTime || host.AppliedEntries - _sample.Entries > BusyEntriesPerSecond * elapsed.TotalSeconds;
            _sample = (host.Time.GetTimestamp(), host.AppliedEntries);
        }

        return _isBusy ? Task.Delay(s_rest, host.Time) : Task.CompletedTask;
    }
}
