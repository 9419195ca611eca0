using System.Net;
using OrleansGeo.Tests.Api;

namespace OrleansGeo.Tests.Engine;

/// <summary>
/// The way in which tests repeat a request to nodes that run in real time. On a busy machine, nodes can miss heartbeats for a moment. They
/// then refuse a request and guarantee that it had no effect. Only such a request is repeated; every other answer goes to the test.
/// </summary>
public static class Retry
{
    // A table cannot be placed while its nodes seem to be down.
    private const string GoalCode = "goal-cannot-be-met";

    /// <summary>Repeats a request to a store while the cluster is unavailable.</summary>
    public static Task<GeoResult<T>> WhileUnavailableAsync<T>(Func<Task<GeoResult<T>>> request)
        where T : class => Eventually.GetAsync(
            "the cluster is available",
            request,
            static result => result.Error?.Kind is not (GeoErrorKind.QuorumUnavailable or GeoErrorKind.RegionUnavailable),
            static result => $"{result.Error}");

    /// <summary>Repeats a REST request while the cluster is unavailable.</summary>
    public static async Task<HttpResponseMessage> WhileUnavailableAsync(Func<Task<HttpResponseMessage>> request) =>
        (await Eventually.GetAsync(
            "the cluster is available",
            async () =>
            {
                var response = await request();
                return (Response: response, Body: await response.Content.ReadAsStringAsync());
            },
            static reply => !IsUnavailable(reply.Response.StatusCode, reply.Body),
            static reply => $"{reply.Response.RequestMessage?.RequestUri}: {reply.Response.StatusCode} {reply.Body}")).Response;

    /// <summary>Repeats a REST request with an idempotency key while the cluster is unavailable or the outcome is unknown.</summary>
    public static Task<Reply> WhileUnansweredAsync(Func<Task<Reply>> request) => Eventually.GetAsync(
        "the cluster answers",
        request,
        static reply => reply.Status != (int)HttpStatusCode.GatewayTimeout && !IsUnavailable((HttpStatusCode)reply.Status, reply.Text),
        static reply => reply.Text);

    /// <summary>True if a REST response says that the cluster is unavailable.</summary>
    public static bool IsUnavailable(HttpStatusCode status, string body) =>
        status == HttpStatusCode.ServiceUnavailable
        || (status == HttpStatusCode.UnprocessableEntity && body.Contains($"\"code\":\"{GoalCode}\"", StringComparison.Ordinal));
}
