using System.Text.Json;
using System.Text.Json.Nodes;
using OrleansGeo.Requests;
using OrleansGeo.Rest;

namespace OrleansGeo.Demo;

/// <summary>The requests of the demo's loads and scripts.</summary>
public sealed class DemoClient : IDisposable
{
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_attemptTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_createTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_grace = TimeSpan.FromMilliseconds(500);
    private static readonly RetryPolicy s_policy = new(TimeSpan.FromMinutes(2), TimeProvider.System);

    private readonly HttpClient _http;
    private readonly RestClient _client;

    public DemoClient()
    {
        var handler = RestClient.CreateHandler(s_connectTimeout, usesProxy: false);
        handler.ActivityHeadersPropagator = null;
        _http = new(handler) { Timeout = Timeout.InfiniteTimeSpan };
        _client = new(() => _http, s_connectTimeout, null);
    }

    public void Dispose() => _http.Dispose();

    /// <summary>Sends a request once.</summary>
    internal Task<RestReply> SendAsync(
        HttpMethod method, Uri node, string path, string? json, TimeSpan timeout, CancellationToken stop,
        params (string Name, string Value)[] headers) => _client.SendAsync(node, RequestOf(method, path, json, timeout, headers), stop);

    /// <summary>Repeats a request until it is executed.</summary>
    /// <exception cref="DemoFailedException">The request was rejected permanently, or not executed in time.</exception>
    internal Task<RestReply> RepeatAsync(
        HttpMethod method, Uri node, string path, string? json, CancellationToken stop, params (string Name, string Value)[] headers) =>
        RepeatAsync(node, RequestOf(method, path, json, s_attemptTimeout, headers), static _ => false, stop);

    /// <summary>Prints a request as a curl command, and repeats it until it is executed.</summary>
    internal Task<RestReply> ShowAsync(
        DemoOutput output, HttpMethod method, Uri node, string path, string? json, CancellationToken stop,
        params (string Name, string Value)[] headers)
    {
        var options = string.Concat(headers.Select(header => $" -H '{header.Name}: {header.Value}'"));
        output.Line("  " + Curl.Line(method, node, path, json, options));
        return RepeatAsync(method, node, path, json, stop, headers);
    }

    /// <summary>Writes rows as a batch.</summary>
    /// <exception cref="DemoFailedException">A write was rejected permanently, or not executed in time.</exception>
    internal Task WriteRowsAsync(Uri node, string table, IEnumerable<DemoRow> rows, CancellationToken stop)
    {
        var writes = rows.Select(static row => new { op = "put", key = row.Key, row = row.Columns });
        var request = RequestOf(HttpMethod.Post, $"{table}/rows:batch", JsonSerializer.Serialize(new { writes }), s_attemptTimeout, []);
        return RepeatAsync(node, request with { IsBatch = true }, static _ => false, stop);
    }

    /// <summary>Reads a row; null if it does not exist.</summary>
    /// <exception cref="DemoFailedException">The request is invalid, or no attempt succeeded.</exception>
    internal async Task<RestReply?> FindAsync(Uri node, string row, CancellationToken stop)
    {
        var request = RequestOf(HttpMethod.Get, row, null, s_attemptTimeout, []);
        var found = await RepeatAsync(node, request, static reply => reply.Status == 404, stop);
        return found.Status == 404 ? null : found;
    }

    /// <summary>Creates an object unless it exists.</summary>
    /// <exception cref="DemoFailedException">The object cannot be created, or no attempt succeeded.</exception>
    internal Task CreateAsync(Uri node, string path, string json, CancellationToken stop) => RepeatAsync(
        node, RequestOf(HttpMethod.Post, path, json, s_createTimeout, []),
        static reply => reply.Error?.Kind == GeoErrorKind.AlreadyExists, stop);

    /// <summary>Creates a database unless it exists. Its first region is the primary one.</summary>
    internal Task CreateDatabaseAsync(Uri node, string name, IReadOnlyList<string> regions, string survive, CancellationToken stop) =>
        CreateAsync(node, "/v1/databases", JsonSerializer.Serialize(new { name, primaryRegion = regions[0], regions, survive }), stop);

    private async Task<RestReply> RepeatAsync(Uri node, RestRequest request, Func<RestReply, bool> isExpected, CancellationToken stop)
    {
        var last = await request.RepeatAsync(s_policy, one => _client.SendAsync(node, one, stop), ErrorOf, stop);
        if (!isExpected(last) && (last.Error is not null || last.FailedWrites.Any()))
        {
            throw new DemoFailedException($"{last}");
        }

        return last;

        // The scripts name only objects that exist. A node that does not know one yet will know it soon.
        GeoError? ErrorOf(RestReply reply) => isExpected(reply) ? null
            : reply.Status == 404 ? reply.Error! with { Kind = GeoErrorKind.Conflict } : reply.RetryError;
    }

    // The client waits a little longer than the node, so that the node's own reply comes first.
    private static RestRequest RequestOf(HttpMethod method, string path, string? json, TimeSpan timeout, (string, string)[] headers) =>
        new RestRequest(method, path, json) { Headers = [.. headers] }.Within(timeout) with { Timeout = timeout + s_grace };
}

/// <summary>A row to write: its key, and an object that is serialized as its columns.</summary>
internal sealed record DemoRow(JsonArray Key, object Columns);

/// <summary>A load or script cannot continue. The message is for the user.</summary>
public sealed class DemoFailedException(string message) : Exception(message);
