using OrleansGeo.Requests;

namespace OrleansGeo.Tests.Engine;

/// <summary>The fault that the store injects into a request.</summary>
public enum StoreFault
{
    /// <summary>It is executed and answered.</summary>
    None,

    /// <summary>It is executed after a second, and answered.</summary>
    Slow,

    /// <summary>It is not sent.</summary>
    Refused,

    /// <summary>It is executed, and its answer is lost.</summary>
    Unanswered,

    /// <summary>It is executed after its caller has given up.</summary>
    Late,
}

/// <summary>A connection to a store that delays, refuses and loses requests. Use it on the thread of a simulation.</summary>
public sealed class UnreliableStore(IGeoStore store, TimeProvider time, Random random) : IForwardingStore
{
    private int _running;

    /// <summary>The fault of all requests, as during an outage.</summary>
    public StoreFault Fault { get; set; }

    /// <summary>The share of the other requests that get a random fault.</summary>
    public double FaultRate { get; set; }

    /// <summary>True if only requests that change something get faults.</summary>
    public bool SparesReads { get; set; }

    public int Requests { get; private set; }

    public int RunningMax { get; private set; }

    public int ScannedRows { get; private set; }

    /// <summary>Has random faults, and outages that are longer than the timeout of a client, for some seconds.</summary>
    public async Task MisbehaveAsync(double seconds)
    {
        FaultRate = 0.1;
        for (var began = time.GetTimestamp(); time.GetElapsedTime(began).TotalSeconds < seconds;)
        {
            await Task.Delay(TimeSpan.FromSeconds(random.Next(2, 10)), time);
            Fault = RandomFault();
            await Task.Delay(TimeSpan.FromSeconds(random.Next(1, 16)), time);
            Fault = StoreFault.None;
        }

        FaultRate = 0;
    }

    async Task<GeoResult<T>> IForwardingStore.AskAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
    {
        (Requests, RunningMax) = (Requests + 1, Math.Max(RunningMax, ++_running));
        try
        {
            var fault = Fault == StoreFault.None && random.NextDouble() < FaultRate ? RandomFault() : Fault;
            fault = SparesReads && !request.Changes ? StoreFault.None : fault;
            if (fault == StoreFault.Refused)
            {
                return request.Unanswered("refused by the test", isSent: false);
            }

            var answer = ExecuteAsync(request, options, fault switch
            {
                StoreFault.Slow => TimeSpan.FromSeconds(1),
                StoreFault.Late => options.Timeout * (1 + random.NextDouble()),
                _ => TimeSpan.Zero,
            });
            if (fault is StoreFault.None or StoreFault.Slow)
            {
                return await answer;
            }

            await Task.Delay(options.Timeout, time, CancellationToken.None);
            return request.Unanswered("lost by the test");
        }
        finally
        {
            _running--;
        }
    }

    private StoreFault RandomFault() => (StoreFault)random.Next((int)StoreFault.Slow, (int)StoreFault.Late + 1);

    private async Task<GeoResult<T>> ExecuteAsync<T>(StoreRequest<T> request, RequestOptions options, TimeSpan delay)
        where T : class
    {
        await Task.Delay(delay, time);
        var result = await request.CallAsync(store, options, CancellationToken.None);
        ScannedRows += (result.Value as ScanPage)?.Rows.Length ?? 0;
        return result;
    }
}
