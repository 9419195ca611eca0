namespace OrleansGeo.Simulation.Scenarios;

/// <summary>The requests of an <see cref="OutageClient"/>.</summary>
public enum OutageRequest
{
    /// <summary>Writes.</summary>
    Write,

    /// <summary>Strong reads.</summary>
    StrongRead,

    /// <summary>Reads with a staleness of at most ten seconds, only from the region of the called node.</summary>
    StaleRead,
}

/// <summary>
/// Measures an outage: the longest time without an acknowledgement for a closed-loop client that retries every 20 ms. A gap that has not
/// ended counts too.
/// </summary>
internal sealed class OutageClient(ScenarioHost host, NodeId node, TableRef table, OutageRequest request, TimeSpan timeout)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(20);
    private long _lastMicros;
    private long _worstMicros;
    private int _requests;
    private bool _stopped;

    /// <summary>The node that is called.</summary>
    public NodeId Node => node;

    /// <summary>The table.</summary>
    public TableRef Table => table;

    /// <summary>The kind of request.</summary>
    public OutageRequest Request => request;

    /// <summary>The number of successful requests.</summary>
    public int Acknowledged { get; private set; }

    /// <summary>The longest time between two acknowledgements, or since the last, in milliseconds.</summary>
    public double WorstMs => Math.Max(_worstMicros, host.World.NowMicros - _lastMicros) / 1000.0;

    /// <summary>The number of errors by error code.</summary>
    public SortedDictionary<string, int> Refusals { get; } = new(StringComparer.Ordinal);

    /// <summary>Sends requests until it is stopped or its node dies.</summary>
    public async Task RunAsync()
    {
        _lastMicros = host.World.NowMicros;
        while (!_stopped && host.StoreOf(node) is { } store)
        {
            var error = await AskAsync(store);
            if (error is null or { Code: "row-not-found" })
            {
                var now = host.World.NowMicros;
                _worstMicros = Math.Max(_worstMicros, now - _lastMicros);
                _lastMicros = now;
                Acknowledged++;
            }
            else
            {
                Refusals[error.Code] = Refusals.GetValueOrDefault(error.Code) + 1;
            }

            await Task.Delay(s_pause, host.Time);
        }
    }

    /// <summary>Resets the measurement: only outages from now on count.</summary>
    public void Mark() => (_worstMicros, Acknowledged) = (0, 0);

    /// <summary>Stops the client after its current request.</summary>
    public void Stop() => _stopped = true;

    private async Task<GeoError?> AskAsync(IGeoStore store)
    {
        var options = new RequestOptions(timeout);
        if (request == OutageRequest.Write)
        {
            var write = ScenarioHost.Put($"k{node}", $"{_requests++}");
            return (await store.WriteRowAsync(table, write, options, CancellationToken.None)).Error;
        }

        ReadBound bound = request == OutageRequest.StrongRead ? ReadBound.Strong : new ReadBound.Bounded(10_000, LocalOnly: true);
        return (await store.ReadRowAsync(table, ScenarioHost.Key($"k{node}"), bound, options, CancellationToken.None)).Error;
    }
}
