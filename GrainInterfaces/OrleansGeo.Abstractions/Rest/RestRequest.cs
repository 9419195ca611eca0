using System.Text;
using OrleansGeo.Requests;

namespace OrleansGeo.Rest;

/// <summary>A request to the REST interface.</summary>
/// <param name="Method">The HTTP method.</param>
/// <param name="Path">The path and query, percent-encoded.</param>
/// <param name="Json">The body, or null.</param>
internal sealed record RestRequest(HttpMethod Method, string Path, string? Json = null)
{
    public const string JsonType = "application/json";

    public ImmutableArray<(string Name, string Value)> Headers { get; init; } = [];

    /// <summary>True if the request has the same effect when a second node receives it too.</summary>
    public bool CanRepeat => Method == HttpMethod.Get || IsReadOnly || Headers.Any(static header => header.Name == "Idempotency-Key");

    /// <summary>True if the request changes nothing, although it is not a GET.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>How long to wait for the response. The cluster has 5 s, unless <c>Geo-Timeout-Ms</c> is sent.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>True if a successful response is returned while its body still arrives.</summary>
    public bool IsForStream { get; init; }

    /// <summary>True if each write of the request has an outcome of its own.</summary>
    public bool IsBatch { get; init; }

    /// <summary>A body that is not JSON, or null.</summary>
    public (string MediaType, byte[] Bytes)? Binary { get; init; }

    /// <summary>The body as it is sent.</summary>
    public (string? MediaType, byte[] Bytes) Content =>
        Json is not null ? (JsonType, Encoding.UTF8.GetBytes(Json)) : (Binary?.MediaType, Binary?.Bytes ?? []);

    public static RestRequest Get(string path) => new(HttpMethod.Get, path);

    public static RestRequest Post(string path, string? json = null) => new(HttpMethod.Post, path, json);

    public static RestRequest Put(string path, string? json = null) => new(HttpMethod.Put, path, json);

    public static RestRequest Patch(string path, string json) => new(HttpMethod.Patch, path, json);

    public static RestRequest Delete(string path) => new(HttpMethod.Delete, path);

    /// <summary>Returns the request with a header, or unchanged if the value is null.</summary>
    public RestRequest With(string name, string? value) => value is null ? this : this with { Headers = Headers.Add((name, value)) };

    /// <summary>Returns the request with more time for the cluster to execute it.</summary>
    public RestRequest Within(TimeSpan time) =>
        With("Geo-Timeout-Ms", $"{time.TotalMilliseconds:F0}") with { Timeout = time + TimeSpan.FromSeconds(10) };

    /// <summary>Gives a write an idempotency key if it has none, so that it takes effect once.</summary>
    public RestRequest Repeatable() => CanRepeat ? this : With("Idempotency-Key", Guid.NewGuid().ToString("N"));

    /// <summary>Makes the request <see cref="Repeatable"/>, and repeats it as the policy says.</summary>
    public Task<RestReply> RepeatAsync(
        RetryPolicy policy, Func<RestRequest, Task<RestReply>> send, Func<RestReply, GeoError?> errorOf, CancellationToken cancellation)
    {
        var request = Repeatable();
        return policy.RunAsync(_ => send(request), errorOf, cancellation);
    }

    /// <summary>Returns the address at a node. The key ".." is not resolved, because the path would then name the table.</summary>
    public Uri UriAt(Uri node) => new(
        node.AbsoluteUri.TrimEnd('/') + Path,
        new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = Path.Contains("%2E", StringComparison.Ordinal) });
}
