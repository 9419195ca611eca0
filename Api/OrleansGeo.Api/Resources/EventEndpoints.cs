using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http.HttpResults;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;
using OrleansGeo.Api.Watching;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoints that show what happens: changes of the cluster, and requests.</summary>
internal static class EventEndpoints
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_aliveInterval = TimeSpan.FromSeconds(15);

    /// <summary>Maps the endpoints.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/v1/traffic", static (TrafficMeter meter) => TypedResults.Json(meter.Read(), GeoJsonContext.Default.Traffic))
            .WithTags("Cluster")
            .Describe(
                "getTraffic", "Returns how many requests the called node answered in the last minute, and how long they took",
                RequestShape.Plain)
            .Needs(EndpointRight.Observe).Produces<Traffic>();
        routes.MapGet("/v1/events", Stream).WithTags("Cluster")
            .Describe(
                "streamEvents",
                "Streams changes of the cluster as server-sent events, as the called node sees them: nodes that stop answering or return, "
                + "new leaders, what can be lost, and operations",
                RequestShape.Plain with { MediaTypes = ["text/event-stream"] })
            .Needs(EndpointRight.Observe).Produces<ClusterEvent>(contentType: "text/event-stream");
    }

    // A stream must not delay the end of the process, or outlast the key or token of its caller.
    private static ServerSentEventsResult<ClusterEvent> Stream(
        HttpContext http, ClusterWatch watch, TimeProvider time, IHostApplicationLifetime lifetime) =>
        TypedResults.ServerSentEvents(ReadAsync(
            watch, time,
            () => lifetime.ApplicationStopping.IsCancellationRequested
                || !ApiKeyAuthentication.IsStillAllowed(http) || ApiKeyAuthentication.Expiry(http) is not null,
            http.RequestAborted));

    private static async IAsyncEnumerable<SseItem<ClusterEvent>> ReadAsync(
        ClusterWatch watch, TimeProvider time, Func<bool> mustEnd, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await watch.GetAsync(cancellation);
        var (seen, sentAt) = (watch.EventCount, (long?)null);
        while (!mustEnd())
        {
            var (state, _) = await watch.GetAsync(cancellation);
            var (events, count) = watch.EventsSince(seen);
            seen = count;
            foreach (var change in events)
            {
                sentAt = time.GetTimestamp();
                yield return new(change, change.Kind);
            }

            // Opens the stream, and later tells both sides that the other one is still there.
            if (state is not null && (sentAt is not { } last || time.GetElapsedTime(last) > s_aliveInterval))
            {
                sentAt = time.GetTimestamp();
                var text = $"{state.Cluster.Node} reaches {state.Cluster.LiveNodes} of {state.Cluster.Nodes} nodes";
                yield return new(new(time.GetUtcNow(), "alive", text, state.Cluster.Region), "alive");
            }

            await Task.Delay(s_interval, time, cancellation);
        }
    }
}
