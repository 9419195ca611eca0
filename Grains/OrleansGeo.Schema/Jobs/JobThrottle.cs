namespace OrleansGeo.Schema.Jobs;

/// <summary>Limits a long job on a table to about half of the time, so that requests get through however slow the ranges are.</summary>
internal sealed class JobThrottle(GatewayServices core)
{
    // A new leader of the system range repeats at most this much work.
    private static readonly TimeSpan s_stepTime = TimeSpan.FromSeconds(1);
    private readonly long _began = core.Host.Time.GetTimestamp();
    private long _last = core.Host.Time.GetTimestamp();

    /// <summary>Whether it is time to record the progress of the job.</summary>
    public bool IsOver => core.Host.Time.GetElapsedTime(_began) > s_stepTime;

    /// <summary>Waits for as long as the last piece of work took.</summary>
    public async Task RestAsync()
    {
        var took = core.Host.Time.GetElapsedTime(_last);
        await Task.Delay(TimeSpan.FromMilliseconds(Math.Ceiling(took.TotalMilliseconds)), core.Host.Time);
        _last = core.Host.Time.GetTimestamp();
    }
}
