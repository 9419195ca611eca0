using OrleansGeo.Reports;
using OrleansGeo.Requests;

namespace OrleansGeo.Schema.Cluster;

/// <summary>The latest slow requests of a gateway, in memory.</summary>
internal sealed class RecentSlowRequests(IGatewayHost host)
{
    private const int RequestsMax = 32;

    private readonly Queue<SlowRequestRecord> _latest = [];

    /// <summary>The duration in milliseconds from which a request is slow; null if none is recorded.</summary>
    public double? SlowMs { get; set; }

    public void Add(SlowRequest request)
    {
        if (_latest.Count == RequestsMax)
        {
            _latest.Dequeue();
        }

        _latest.Enqueue(new(
            HlcTimestamp.FromMillis(host.Time.GetUtcNow().ToUnixTimeMilliseconds()), request.Operation, request.Table, request.Outcome,
            request.Meta.ElapsedMs, request.Meta.RoundTrips, request.Calls, request.SlowestCall, request.SlowestCallMs, request.PausesMs,
            request.Source?.Id)
        {
            Statement = request.Statement,
        });
    }

    /// <summary>Returns the requests, oldest first.</summary>
    public ImmutableArray<SlowRequestRecord> Latest() => [.. _latest];
}
