using OrleansGeo.WebConsole;

namespace OrleansGeo.Demo.Watching;

/// <summary>
/// A small load that shows what users notice. From each region it writes and reads one row at home in every region, three times a second.
/// A viewer of the console starts it. It ends when nobody has looked for a while, but never during a fault, which it must measure in full.
/// </summary>
internal sealed class Pulse : IDisposable
{
    private static readonly TimeSpan s_runsOnFor = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(333);
    private static readonly TimeSpan s_retryPause = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly DemoCluster _cluster;
    private readonly ImmutableArray<PulseStream> _streams;
    private readonly PulseRows _rows;
    private readonly PulseRecord _record;
    private DateTimeOffset _wantedAt;
    private Task _running = Task.CompletedTask;

    public Pulse(DemoCluster cluster)
    {
        _streams =
        [
            .. from caller in cluster.Regions
               from home in cluster.Regions
               from kind in Enum.GetValues<PulseKind>()
               select new PulseStream(kind, caller, home),
        ];
        (_cluster, _rows, _record) = (cluster, new(cluster), new(_streams));
    }

    /// <summary>Returns what was measured, and starts the load if it does not run.</summary>
    public PulseState Read()
    {
        lock (_lock)
        {
            var now = _wantedAt = DateTimeOffset.UtcNow;
            if (_running.IsCompleted && !_stop.IsCancellationRequested)
            {
                _running = Task.Run(RunAsync);
            }

            var (requests, outages) = _record.Read(now);
            return new(now, requests, outages, _rows.Acknowledged, _rows.Missing);
        }
    }

    /// <summary>Measures the outages anew. Call it before the fault takes effect.</summary>
    public void BeginFault()
    {
        lock (_lock)
        {
            _wantedAt = DateTimeOffset.UtcNow;
            _record.BeginFault(_wantedAt);
        }
    }

    public void Dispose() => _stop.Cancel();

    private async Task RunAsync()
    {
        await _rows.CreateAsync(_stop.Token);
        lock (_lock)
        {
            _record.Start();
        }

        await Task.WhenAll(_streams.Select(stream => Task.Run(() => RepeatAsync(stream))));
    }

    private async Task RepeatAsync(PulseStream stream)
    {
        while (Continues())
        {
            var begun = DateTimeOffset.UtcNow;
            var (isOk, path) = (false, ImmutableArray<string>.Empty);
            try
            {
                (isOk, path) = await _rows.SendAsync(stream, _stop.Token);
            }
            catch (Exception) when (!_stop.IsCancellationRequested)
            {
                // Such as a row that a user has changed. It counts as a failed request.
            }

            var ms = (DateTimeOffset.UtcNow - begun).TotalMilliseconds;
            lock (_lock)
            {
                _record.Add(new(stream.Kind, stream.Caller, stream.Home, begun, ms, isOk, path), _rows.StoreIn(stream.Caller) is not null);
            }

            await Task.Delay(isOk ? s_pause : s_retryPause, CancellationToken.None);
        }
    }

    // The first stream that finds the load unwanted ends it for all. A stream that ended alone would look like an outage.
    private bool Continues()
    {
        var hasFaults = _cluster.Faults.Current.Any;
        lock (_lock)
        {
            var now = DateTimeOffset.UtcNow;
            _wantedAt = hasFaults ? now : _wantedAt;
            if (_record.IsRunning && (_stop.IsCancellationRequested || now - _wantedAt > s_runsOnFor))
            {
                _record.Stop(now);
            }

            return _record.IsRunning;
        }
    }
}
