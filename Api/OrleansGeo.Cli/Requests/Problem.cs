using System.Text.Json;
using OrleansGeo.Cli.Printing;

namespace OrleansGeo.Cli.Requests;

/// <summary>An error that a node answered, for the whole request or for one write of a batch.</summary>
/// <param name="Code">The stable code.</param>
/// <param name="Detail">The description for people.</param>
/// <param name="Field">The part of the request that is wrong, or null.</param>
/// <param name="IsRetryable">True if the same request may succeed later.</param>
/// <param name="Path">The path of the request.</param>
internal sealed record Problem(string Code, string Detail, string? Field, bool IsRetryable, string Path)
{
    /// <summary>Reads the problem that a response contains.</summary>
    public static Problem Of(HttpResponseMessage response, byte[] body, RestRequest request)
    {
        if (response.Content.Headers.ContentType?.MediaType == "application/problem+json")
        {
            return Of(JsonElement.Parse(body), request);
        }

        var address = response.RequestMessage?.RequestUri?.GetLeftPart(UriPartial.Authority);
        var detail = $"{address} does not seem to be a node of OrleansGeo: it answered {(int)response.StatusCode}";
        return new("", detail, null, false, request.Path);
    }

    /// <summary>Reads a problem from JSON.</summary>
    public static Problem Of(JsonElement problem, RestRequest request) => new(
        problem.Text("code"), problem.Text("detail"), problem.Has("field") ? problem.Text("field") : null,
        problem.IsTrue("retryable"), request.Path);

    public CommandFailedException ToException() => new(ExitCodes.Failed, PrintableText.Of(Detail), Next())
    {
        Field = Field,
        IsTemporary = IsRetryable,
        IsOutcomeUnknown = Code is "outcome-unknown" or "commit-outcome-unknown",
    };

    /// <summary>Returns the command that helps next, or null.</summary>
    private string? Next()
    {
        var (database, table) = Names();
        return Code switch
        {
            "database-not-found" => "geo db list",
            "table-not-found" when database is null => "geo db list",
            "table-not-found" or "database-not-empty" => $"geo table list {database}",
            "row-not-found" => $"geo scan {database}.{table}",
            "unknown-column" or "missing-column" or "wrong-type" or "wrong-key-length" or "unknown-index" or "index-not-found"
                when table is not null => $"geo table show {database}.{table}",
            "index-not-ready" or "too-many-operations" or "operation-not-found" => "geo ops list",
            "unknown-region" or "node-not-found" or "region-unavailable" or "quorum-unavailable" => "geo nodes",
            "node-needed" or "goal-cannot-be-met" => "geo survival",
            "key-missing" or "key-unknown" => "set GEO_KEY, or give --key KEY",
            _ => null,
        };
    }

    // The path has the form /v1/databases/DATABASE/tables/TABLE/…
    private (string? Database, string? Table) Names()
    {
        var segments = Path.Split('/', '?');
        return segments is not [_, _, "databases", var database, .. var below] ? (null, null)
            : (database, below is ["tables", var table, ..] ? table : null);
    }
}
