namespace OrleansGeo.Demo.Silos;

/// <summary>Starts silos in a process that continues when a start fails.</summary>
public static class SiloStart
{
    private static readonly TimeSpan s_stop = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Starts a host with a silo. When the start fails, all parts of the silo that had started are stopped, because Orleans does not do it.
    /// The host must not be disposed then: the grain directory of Orleans would occupy a processor until the process ends.
    /// </summary>
    public static async Task RunAsync(IHost host, CancellationToken cancellation)
    {
        try
        {
            await host.StartAsync(cancellation);
        }
        catch
        {
            var stopping = host.Services.GetRequiredService<ISiloLifecycleSubject>().OnStop(new CancellationToken(canceled: true));
            await Task.WhenAny(stopping, Task.Delay(s_stop, CancellationToken.None));
            throw;
        }
    }
}
