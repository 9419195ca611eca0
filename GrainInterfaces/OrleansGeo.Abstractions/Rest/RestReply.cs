using System.Globalization;
using System.Text;
using System.Text.Json;
using OrleansGeo.Requests;

namespace OrleansGeo.Rest;

/// <summary>The outcome of a request, as far as its client knows it.</summary>
internal enum ReplyKind
{
    /// <summary>The request was executed.</summary>
    Acknowledged,

    /// <summary>The request was certainly not executed.</summary>
    Failed,

    /// <summary>The request may have been executed.</summary>
    Unknown,
}

/// <summary>The response to a request, or the reason why none came.</summary>
internal sealed class RestReply
{
    private readonly HttpResponseMessage? _response;
    private JsonElement? _json;

    /// <summary>Creates the reply for a response and its body.</summary>
    public RestReply(Uri node, RestRequest request, HttpResponseMessage response, byte[] content)
    {
        (Node, Request, _response, Content, IsSent) = (node, request, response, content, true);
        Problem = MediaType == "application/problem+json" ? RestProblem.Parse(content) : null;
    }

    /// <summary>Creates the reply for a request without a response.</summary>
    public RestReply(Uri node, RestRequest request, string reason, bool isSent) =>
        (Node, Request, Content, IsSent) = (node, request, Encoding.UTF8.GetBytes(reason), isSent);

    public Uri Node { get; }

    public RestRequest Request { get; }

    /// <summary>False if the node has certainly not received the request.</summary>
    public bool IsSent { get; }

    /// <summary>The status; 0 if no response came.</summary>
    public int Status => (int?)_response?.StatusCode ?? 0;

    public string? MediaType => _response?.Content.Headers.ContentType?.MediaType;

    /// <summary>The body, or the reason why no response came.</summary>
    public byte[] Content { get; }

    /// <summary>The same as text.</summary>
    public string Body => Encoding.UTF8.GetString(Content);

    /// <summary>The body as JSON; undefined if there is none.</summary>
    public JsonElement Json => _json ??= Content.Length == 0 ? default : JsonElement.Parse(Content);

    /// <summary>The body that still arrives, after a request for a stream has succeeded. The caller disposes of it.</summary>
    public Stream? Stream { get; init; }

    public RestProblem? Problem { get; }

    /// <summary>The error; null after success. A read changes nothing, so its outcome is never unknown.</summary>
    public GeoError? Error => Kind switch
    {
        ReplyKind.Acknowledged => null,
        ReplyKind.Unknown when Request.Method == HttpMethod.Get || Request.IsReadOnly =>
            Failure with { Kind = GeoErrorKind.RegionUnavailable },
        _ => Failure,
    };

    public ReplyKind Kind => Status is (>= 200 and < 300) or 304 ? ReplyKind.Acknowledged
        : Failure.Kind == GeoErrorKind.OutcomeUnknown ? ReplyKind.Unknown : ReplyKind.Failed;

    /// <summary>The error of the request, or else that for which a batch must be repeated; null if there is none.</summary>
    public GeoError? RetryError => Error ?? RetryPolicy.ErrorOfBatch(FailedWrites.Select(static write => write.Error));

    /// <summary>The writes of an acknowledged batch that have a problem.</summary>
    public IEnumerable<(RestProblem Problem, GeoError Error)> FailedWrites =>
        !Request.IsBatch || Error is not null || MediaType != RestRequest.JsonType ? []
        : from result in Json.GetProperty("results").EnumerateArray()
          where result.TryGetProperty("problem", out var member) && member.ValueKind == JsonValueKind.Object
          let problem = RestProblem.Of(result.GetProperty("problem"))
          select (problem, RestProblem.ErrorOf(result.GetProperty("status").GetInt32(), problem));

    /// <summary>The node that executed the request, as <c>n1;region=us-east1</c>; null if the reply names none.</summary>
    public string? ServedBy => Header("Geo-Served-By");

    /// <summary>The session token after the request; null if the reply has none.</summary>
    public string? Session => Header("Geo-Session");

    /// <summary>The number of round trips between regions; null if the reply reports none.</summary>
    public int? RoundTrips => int.TryParse(Header("Geo-Rtt")?.Split(';')[0], CultureInfo.InvariantCulture, out var trips) ? trips : null;

    /// <summary>The maximum age of the data that was read, in milliseconds; null if the reply reports none.</summary>
    public double? StalenessMs => double.TryParse(Header("Geo-Staleness-Ms"), CultureInfo.InvariantCulture, out var ms) ? ms : null;

    private GeoError Failure => Status != 0 ? RestProblem.ErrorOf(Status, Problem)
        : IsSent ? new(GeoErrorKind.OutcomeUnknown, "commit-outcome-unknown", Body)
        : new(GeoErrorKind.RegionUnavailable, "region-unavailable", Body);

    /// <summary>Returns a header, or null.</summary>
    public string? Header(string name) => _response?.Headers.TryGetValues(name, out var values) == true ? string.Join(", ", values) : null;

    public override string ToString() => $"{Request.Method} {Request.UriAt(Node)} answered {Status}: {Body}";
}
