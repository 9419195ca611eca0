namespace OrleansGeo.Tests.Deployment.Lab;

/// <summary>Waits for the twenty processes of the laboratory. They check once a second, and have three times the usual limit.</summary>
internal sealed class LabWait(LabLog log) : IWaitClock
{
    private const int Slowness = 3;

    TimeSpan IWaitClock.Now => TimeSpan.FromMilliseconds(Environment.TickCount64 / Slowness);

    Task IWaitClock.PauseAsync(TimeSpan time) => Task.Delay(TimeSpan.FromSeconds(1));

    /// <summary>Reads a state until it is as expected, and returns it.</summary>
    public async Task<T> UntilAsync<T>(string what, Func<Task<T>> read, Func<T, bool> isExpected)
    {
        log.Note($"waiting until {what}");
        return await Eventually.GetAsync($"{what} (times {Slowness})", read, isExpected, state => $"{state}\n{log.Recent}", this);
    }
}
