using System.Runtime.InteropServices;

namespace OrleansGeo.Silo;

/// <summary>
/// Stops the host at a signal, like the default lifetime. But after SIGTERM the node continues to serve until it has the restart permit
/// of the cluster, or its time is over. The host does not know of the signal until then, so nothing winds down early.
/// </summary>
internal sealed partial class RestartWait(
    SiloSettings settings, IServiceProvider services, IHostApplicationLifetime host, ILogger<RestartWait> log) : IHostLifetime, IDisposable
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(2);
    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(5));

    private PosixSignalRegistration[] _signals = [];
    private int _signalled;

    public Task WaitForStartAsync(CancellationToken cancellationToken)
    {
        PosixSignal[] signals = [PosixSignal.SIGTERM, PosixSignal.SIGINT, PosixSignal.SIGQUIT];
        _signals = Array.ConvertAll(signals, signal => PosixSignalRegistration.Create(signal, OnSignal));
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => Array.ForEach(_signals, static signal => signal.Dispose());

    private void OnSignal(PosixSignalContext context)
    {
        context.Cancel = true;
        var isFirst = Interlocked.Exchange(ref _signalled, 1) == 0;
        if (isFirst && context.Signal == PosixSignal.SIGTERM && host.ApplicationStarted.IsCancellationRequested)
        {
            _ = StopWithPermitAsync();
        }
        else
        {
            host.StopApplication();
        }
    }

    private async Task StopWithPermitAsync()
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(host.ApplicationStopping);
        patience.CancelAfter(TimeSpan.FromSeconds(settings.RestartWaitSeconds));
        try
        {
            await AwaitPermitAsync(services.GetRequiredService<IGeoStore>(), patience.Token);
        }
        catch (OperationCanceledException)
        {
            LogNoPermit();
        }
        finally
        {
            host.StopApplication();
        }
    }

    private async Task AwaitPermitAsync(IGeoStore store, CancellationToken patience)
    {
        string? logged = null;
        while ((await store.ChangeRestartPermitAsync(settings.Name!, true, s_options, patience)).Error is { } refusal)
        {
            // A node that is not a member serves nothing.
            if (refusal.Kind == GeoErrorKind.NotFound)
            {
                return;
            }

            if (refusal.Detail != logged)
            {
                LogWaits(logged = refusal.Detail);
            }

            await Task.Delay(s_pause, patience);
        }
    }

    [LoggerMessage(1, LogLevel.Information, "The node was told to stop, and serves until it has the restart permit: {Reason}.")]
    private partial void LogWaits(string reason);

    [LoggerMessage(2, LogLevel.Warning, "The node stops without the restart permit. Some ranges may be unavailable until it returns.")]
    private partial void LogNoPermit();
}
