using System.Globalization;
using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;

namespace OrleansGeo.Silo.Hooks;

/// <summary>The place of a node in a StatefulSet.</summary>
/// <param name="Set">The name of the StatefulSet.</param>
/// <param name="Ordinal">The number of the pod in it.</param>
/// <param name="Uid">The id of the pod; null while there is no pod, or while it is being deleted.</param>
/// <param name="IsOutdated">Whether the pod has an earlier specification than the StatefulSet.</param>
/// <param name="Address">The REST interface of the pod; null unless the pod is ready.</param>
internal sealed record NodePod(string Set, int Ordinal, string? Uid, bool IsOutdated, Uri? Address)
{
    /// <summary>The name of the pod.</summary>
    public string Name => $"{Set}-{Ordinal}";

    /// <summary>Whether the pod takes requests.</summary>
    public bool IsReady => Address is not null;
}

/// <summary>The namespace of a region in its Kubernetes cluster.</summary>
/// <param name="http">A client with the address of the API server.</param>
/// <param name="name">The name of the namespace.</param>
/// <param name="token">Returns the token of the service account, which Kubernetes replaces from time to time.</param>
internal sealed class KubernetesNamespace(HttpClient http, string name, Func<string> token)
{
    private const string Nodes = "?labelSelector=app.kubernetes.io/name%3Dorleansgeo";

    /// <summary>Returns the pods that the StatefulSets should have, and then those whose StatefulSet was deleted.</summary>
    /// <exception cref="HttpRequestException">The call failed, or it is too early to know which pods are outdated.</exception>
    public async Task<IReadOnlyList<NodePod>> PodsAsync()
    {
        var sets = await ListAsync($"/apis/apps/v1/namespaces/{name}/statefulsets{Nodes}");
        var pods = await ListAsync($"/api/v1/namespaces/{name}/pods{Nodes}");
        var all = new List<NodePod>();
        foreach (var (setName, set) in sets.OrderBy(static set => set.Key, StringComparer.Ordinal))
        {
            if ((long?)set["status"]?["observedGeneration"] != (long?)set["metadata"]!["generation"])
            {
                throw new HttpRequestException($"Kubernetes has not processed the change of {setName} yet");
            }

            for (var ordinal = 0; ordinal < (int)set["spec"]!["replicas"]!; ordinal++)
            {
                var pod = pods.GetValueOrDefault($"{setName}-{ordinal}");
                all.Add(pod?["metadata"] is { } metadata && metadata["deletionTimestamp"] is null
                    ? new(
                        setName, ordinal, (string?)metadata["uid"],
                        (string?)metadata["labels"]!["controller-revision-hash"] != (string?)set["status"]!["updateRevision"],
                        AddressOf(pod))
                    : new(setName, ordinal, null, false, null));
            }
        }

        foreach (var (podName, pod) in pods.Where(static pod => pod.Value["metadata"]!["deletionTimestamp"] is null))
        {
            var dash = podName.LastIndexOf('-');
            if (dash > 0 && !sets.ContainsKey(podName[..dash])
                && int.TryParse(podName.AsSpan(dash + 1), CultureInfo.InvariantCulture, out var ordinal))
            {
                all.Add(new(podName[..dash], ordinal, (string?)pod["metadata"]!["uid"], false, AddressOf(pod)));
            }
        }

        return all;
    }

    /// <summary>Deletes a pod, but not its successor of the same name. Returns false if it is gone already.</summary>
    public Task<bool> DeletePodAsync(NodePod pod) =>
        DeleteAsync($"pods/{pod.Name}", new() { ["preconditions"] = new JsonObject { ["uid"] = pod.Uid } });

    /// <summary>Deletes the claim of a pod. Kubernetes keeps it until the pod has ended. Returns false if it is gone already.</summary>
    public Task<bool> DeleteDiskAsync(NodePod pod) => DeleteAsync($"persistentvolumeclaims/data-{pod.Name}", []);

    private static Uri? AddressOf(JsonNode pod)
    {
        var conditions = pod["status"]?["conditions"]?.AsArray() ?? [];
        if (!conditions.Any(static one => (string?)one!["type"] == "Ready" && (string?)one["status"] == "True"))
        {
            return null;
        }

        var port = pod["spec"]!["containers"]!.AsArray().Single(static one => (string?)one!["name"] == "geo-silo")!["ports"]!.AsArray()
            .Single(static one => (string?)one!["name"] == "https")!["containerPort"]!;
        return new UriBuilder("https", (string)pod["status"]!["podIP"]!, (int)port).Uri;
    }

    private async Task<Dictionary<string, JsonNode>> ListAsync(string path)
    {
        using var answer = await SendAsync(HttpMethod.Get, path, null);
        var items = (await ReadAsync(answer))["items"]!.AsArray();
        return items.ToDictionary(static item => (string)item!["metadata"]!["name"]!, static item => item!, StringComparer.Ordinal);
    }

    private async Task<bool> DeleteAsync(string path, JsonObject options)
    {
        using var answer = await SendAsync(HttpMethod.Delete, $"/api/v1/namespaces/{name}/{path}", options);
        if (answer.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Conflict)
        {
            return false;
        }

        await ReadAsync(answer);
        return true;
    }

    private async Task<HttpResponseMessage> SendAsync(HttpMethod method, string path, JsonObject? body)
    {
        using var request = new HttpRequestMessage(method, path) { Content = body is null ? null : JsonContent.Create(body) };
        request.Headers.Authorization = new("Bearer", token());
        return await http.SendAsync(request);
    }

    private static async Task<JsonNode> ReadAsync(HttpResponseMessage answer)
    {
        var text = await answer.Content.ReadAsStringAsync();
        if (!answer.IsSuccessStatusCode)
        {
            throw new HttpRequestException($"Kubernetes answered {(int)answer.StatusCode}: {text.Trim()}");
        }

        return JsonNode.Parse(text)!;
    }
}
