using System.Net;
using System.Text.Json.Nodes;

namespace OrleansGeo.Silo.Hooks;

/// <summary>The answer of a node.</summary>
internal sealed record NodeAnswer(HttpStatusCode Status, JsonNode? Body)
{
    /// <summary>The reason of a refusal; null if the request succeeded.</summary>
    public string? Refusal => Status == HttpStatusCode.OK ? null : (string?)Body?["detail"] ?? $"a node answered {(int)Status}";
}

/// <summary>Calls the REST interface at the addresses of pods, so that it needs neither a Service nor DNS.</summary>
/// <param name="http">A client with the API key, and with the host name that the certificate of the nodes has.</param>
internal sealed class RegionNodes(HttpClient http)
{
    /// <summary>Sends a request that can be repeated to the first ready pod that answers.</summary>
    /// <exception cref="HttpRequestException">No pod answered.</exception>
    public async Task<NodeAnswer> CallAsync(IEnumerable<NodePod> pods, HttpMethod method, string path)
    {
        var reason = "no pod of this region is ready";
        foreach (var pod in pods.Where(static pod => pod.IsReady))
        {
            try
            {
                using var request = new HttpRequestMessage(method, new Uri(pod.Address!, path));
                using var answer = await http.SendAsync(request);
                if (answer.Content.Headers.ContentType?.MediaType?.EndsWith("json", StringComparison.Ordinal) != true)
                {
                    return new(answer.StatusCode, null);
                }

                return new(answer.StatusCode, JsonNode.Parse(await answer.Content.ReadAsStringAsync()));
            }
            catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
            {
                reason = $"{pod.Name} does not answer: {failure.GetBaseException().Message}";
            }
        }

        throw new HttpRequestException(reason);
    }
}
