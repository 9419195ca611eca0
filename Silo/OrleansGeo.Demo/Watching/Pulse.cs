using OrleansGeo.WebConsole;

namespace OrleansGeo.Demo.Watching;

/// <summary>
/// A small load that shows what users notice. From each region it writes and reads one row at home in every region, three times a second.
/// It runs only while a viewer has the console open.
/// </summary>
internal sealed class Pulse(DemoCluster cluster) : IDisposable
{
    private static readonly TimeSpan s_runsOnFor = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_keptFor = TimeSpan.FromSeconds(62);

    private readonly Lock _lock = new();
    private readonly Queue<PulseRequest> _requests = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly DateTimeOffset _startedAt = DateTimeOffset.UtcNow;
    private ImmutableArray<PulseStream> _streams = [];
    private PulseRows? _rows;
    private DateTimeOffset _readAt;
    private DateTimeOffset _measuredSince = DateTimeOffset.MaxValue;
    private DateTimeOffset? _fault;
    private Task _running = Task.CompletedTask;

    /// <summary>Returns what was measured, and starts the load if it does not run.</summary>
    public PulseState Read()
    {
        var now = DateTimeOffset.UtcNow;
        lock (_lock)
        {
            _readAt = now;
            if (_running.IsCompleted && !_stop.IsCancellationRequested)
            {
                _running = RunAsync();
            }

            if (cluster.Faults.Current.Since is { } fault && fault != _fault && fault > _measuredSince)
            {
                _fault = fault;
                foreach (var stream in _streams)
                {
                    stream.Meter.Watch(SinceStart(fault));
                }
            }

            while (_requests.TryPeek(out var oldest) && now - oldest.Begun > s_keptFor)
            {
                _requests.Dequeue();
            }

            return new(
                now, [.. _requests], _fault is null ? [] : [.. _streams.Select(stream => stream.Outage(SinceStart(now)))],
                _rows?.Acknowledged ?? 0, _rows?.Missing ?? 0);
        }
    }

    /// <inheritdoc />
    public void Dispose() => _stop.Cancel();

    private TimeSpan SinceStart(DateTimeOffset moment) => moment - _startedAt;

    private async Task RunAsync()
    {
        _rows = await PulseRows.CreateAsync(cluster, _stop.Token);
        lock (_lock)
        {
            // The time without load is no outage.
            _requests.Clear();
            (_measuredSince, _fault) = (DateTimeOffset.UtcNow, null);
            _streams =
            [
                .. from caller in cluster.Regions
                   from home in cluster.Regions
                   from kind in Enum.GetValues<PulseKind>()
                   select new PulseStream(kind, caller, home),
            ];
        }

        await Task.WhenAll(_streams.Select(stream => Task.Run(() => RepeatAsync(stream, _rows))));
    }

    private async Task RepeatAsync(PulseStream stream, PulseRows rows)
    {
        var pause = TimeSpan.FromMilliseconds(333);
        var retryPause = TimeSpan.FromMilliseconds(50);
        while (!_stop.IsCancellationRequested && DateTimeOffset.UtcNow - _readAt < s_runsOnFor)
        {
            var begun = DateTimeOffset.UtcNow;
            var (isOk, path) = (false, ImmutableArray<string>.Empty);
            try
            {
                (isOk, path) = await rows.SendAsync(stream, _stop.Token);
            }
            catch (Exception) when (!_stop.IsCancellationRequested)
            {
                // Such as a row that a user has changed. It counts as a failed request.
            }

            var ended = DateTimeOffset.UtcNow;
            lock (_lock)
            {
                _requests.Enqueue(new(stream.Kind, stream.Caller, stream.Home, begun, (ended - begun).TotalMilliseconds, isOk, path));
                if (rows.StoreIn(stream.Caller) is null)
                {
                    // Without a node, the users of the region have to call another one. Measure again when it is back.
                    stream.Meter = new();
                }
                else if (isOk)
                {
                    stream.Meter.Acknowledged(SinceStart(ended));
                }
            }

            await Task.Delay(isOk ? pause : retryPause, CancellationToken.None);
        }
    }
}

/// <summary>The requests of one kind from one region to the row of one region.</summary>
public sealed record PulseStream(PulseKind Kind, string Caller, string Home)
{
    /// <summary>Measures the outages.</summary>
    public OutageMeter Meter { get; set; } = new();

    /// <summary>The key of a write whose outcome is unknown. It is repeated under this key.</summary>
    public string? Repeats { get; set; }

    /// <summary>Returns the longest outage since the last fault.</summary>
    public PulseOutage Outage(TimeSpan now)
    {
        var (longest, isOpen) = Meter.Read(now);
        return new(Kind, Caller, Home, longest, isOpen);
    }
}
