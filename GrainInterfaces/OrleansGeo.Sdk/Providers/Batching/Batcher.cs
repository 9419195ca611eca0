using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>A call that waits for its batch.</summary>
internal sealed class BatchedCall<TRequest, TResult>(TRequest request, long addedAt)
    : TaskCompletionSource<TResult>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public TRequest Request => request;

    public long AddedAt => addedAt;

    public bool IsOpen => !Task.IsCompleted;
}

/// <summary>
/// Joins concurrent calls into a bounded number of requests. A call is sent at once while few requests are running. Otherwise it waits a
/// moment for others. A call that cannot be sent within the timeout of the client fails, so the queue is bounded too.
/// </summary>
/// <param name="client">The client.</param>
/// <param name="callsMax">The most calls of one batch.</param>
/// <param name="run">Executes a batch, and gives each open call its result.</param>
internal sealed class Batcher<TRequest, TResult>(GeoClient client, int callsMax, Func<List<BatchedCall<TRequest, TResult>>, Task> run)
{
    private const int EagerBatches = 2;
    private const int RunningCallsMax = 1_600;

    private static readonly TimeSpan s_linger = TimeSpan.FromMilliseconds(5);

    private static readonly GeoError s_overloaded =
        new(GeoErrorKind.Overloaded, "client-overloaded", "the request was not sent in time, because earlier ones were still running");

    private readonly Lock _lock = new();
    private readonly Queue<BatchedCall<TRequest, TResult>> _waiting = [];
    private int _running;
    private bool _isLingering;

    private TimeProvider Time => client.Options.Time;

    public async Task<TResult> CallAsync(TRequest request, CancellationToken cancellation)
    {
        var call = new BatchedCall<TRequest, TResult>(request, Time.GetTimestamp());
        using var registration = cancellation.UnsafeRegister(
            static (call, token) => ((BatchedCall<TRequest, TResult>)call!).TrySetCanceled(token), call);
        lock (_lock)
        {
            _waiting.Enqueue(call);
            StartBatches(hasLingered: false);
        }

        return await call.Task;
    }

    // The caller holds the lock.
    private void StartBatches(bool hasLingered)
    {
        while (_waiting.Count > 0 && _running < RunningCallsMax / callsMax
            && (_running < EagerBatches || hasLingered || _waiting.Count >= callsMax))
        {
            var calls = new List<BatchedCall<TRequest, TResult>>(Math.Min(_waiting.Count, callsMax));
            while (calls.Count < callsMax && _waiting.TryDequeue(out var call))
            {
                calls.Add(call);
            }

            _running++;
            _ = client.RunDetached(() => RunAsync(calls));
        }

        if (_waiting.Count > 0 && _running < RunningCallsMax / callsMax && !_isLingering)
        {
            _isLingering = true;
            _ = client.RunDetached(LingerAsync);
        }
    }

    private async Task LingerAsync()
    {
        await Task.Delay(s_linger, Time);
        lock (_lock)
        {
            _isLingering = false;
            StartBatches(hasLingered: true);
        }
    }

    private async Task RunAsync(List<BatchedCall<TRequest, TResult>> calls)
    {
        foreach (var late in calls.Where(call => Time.GetElapsedTime(call.AddedAt) > client.Options.Timeout))
        {
            late.TrySetException(GeoException.Of(s_overloaded, ResponseMeta.Local(), null));
        }

        await RunOrHalveAsync(calls);
        lock (_lock)
        {
            _running--;
            StartBatches(hasLingered: false);
        }
    }

    // One invalid call must not fail the others.
    private async Task RunOrHalveAsync(List<BatchedCall<TRequest, TResult>> all)
    {
        var calls = all.FindAll(static call => call.IsOpen);
        try
        {
            if (calls.Count > 0)
            {
                await run(calls);
            }
        }
        catch (Exception failure) when (calls.Count == 1 || GeoException.IsTransient(failure))
        {
            calls.ForEach(call => call.TrySetException(failure));
        }
        catch (Exception)
        {
            await RunOrHalveAsync(calls[..(calls.Count / 2)]);
            await RunOrHalveAsync(calls[(calls.Count / 2)..]);
        }
    }
}
