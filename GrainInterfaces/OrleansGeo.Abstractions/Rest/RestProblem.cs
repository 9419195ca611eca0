using System.Text.Json;

namespace OrleansGeo.Rest;

/// <summary>The members of a problem document (RFC 9457) that a client needs. It is about a request, or one write of a batch.</summary>
/// <param name="Code">The stable code.</param>
/// <param name="Detail">The description for people.</param>
/// <param name="Field">The part of the request that is wrong, or null.</param>
/// <param name="IsRetryable">True if the same request may succeed later.</param>
/// <param name="RetryAfterMs">After how many milliseconds a retry makes sense, or null.</param>
internal sealed record RestProblem(string? Code, string? Detail, string? Field, bool IsRetryable, long? RetryAfterMs)
{
    /// <summary>The facts of the error, such as that it is the outcome of all attempts; null if it has none.</summary>
    public ImmutableSortedDictionary<string, string>? Facts { get; init; }

    /// <summary>Reads a problem from a JSON object. A member of another type counts as missing.</summary>
    public static RestProblem Of(JsonElement problem)
    {
        return new(
            Member("code", JsonValueKind.String)?.GetString(), Member("detail", JsonValueKind.String)?.GetString(),
            Member("field", JsonValueKind.String)?.GetString(), Member("retryable", JsonValueKind.True) is not null,
            Member("retryAfterMs", JsonValueKind.Number) is { } wait && wait.TryGetInt32(out var ms) ? ms : null)
        {
            Facts = Member("facts", JsonValueKind.Object)?.EnumerateObject()
                .Where(static fact => fact.Value.ValueKind == JsonValueKind.String)
                .DistinctBy(static fact => fact.Name, StringComparer.Ordinal)
                .ToImmutableSortedDictionary(static fact => fact.Name, static fact => fact.Value.GetString()!, StringComparer.Ordinal),
        };

        JsonElement? Member(string name, JsonValueKind kind) =>
            problem.TryGetProperty(name, out var value) && value.ValueKind == kind ? value : null;
    }

    /// <summary>Reads a problem from a body; null if it contains none.</summary>
    public static RestProblem? Parse(byte[] body)
    {
        try
        {
            return JsonElement.Parse(body) is { ValueKind: JsonValueKind.Object } problem ? Of(problem) : null;
        }
        catch (Exception failed) when (failed is JsonException or InvalidOperationException) // The second is a text that is not Unicode.
        {
            return null;
        }
    }

    /// <summary>Returns the error for a status and its problem, if it has one. The kind is as exact as retries need it.</summary>
    public static GeoError ErrorOf(int status, RestProblem? problem) => new(
        (status, problem) switch
        {
            (404, { Code: "row-not-found" }) => GeoErrorKind.NotFound,
            (408, _) => GeoErrorKind.DeadlineExceeded,
            (409, { Code: "idempotency-in-flight" }) => GeoErrorKind.IdempotencyInFlight,
            (409, { IsRetryable: true }) => GeoErrorKind.Conflict,
            (409, not null) => GeoErrorKind.AlreadyExists,
            (412, not null) => GeoErrorKind.PreconditionFailed,
            (413, _) => GeoErrorKind.TooLarge,
            (422, { Code: "idempotency-mismatch" }) => GeoErrorKind.IdempotencyMismatch,
            (422, not null) => GeoErrorKind.Unprocessable,
            (429, _) => GeoErrorKind.Overloaded,
            (503, { Code: "too-fresh" }) => GeoErrorKind.TooFresh,
            (503, not null) => GeoErrorKind.RegionUnavailable,
            (507, not null) => GeoErrorKind.StorageFull,

            // Neither a bug nor a proxy says whether the request was executed.
            ( >= 500, _) => GeoErrorKind.OutcomeUnknown,
            _ => GeoErrorKind.Invalid,
        },
        problem?.Code ?? "unexpected-answer",
        problem?.Detail ?? $"the answer has status {status} and is not from OrleansGeo",
        problem?.Field,
        problem?.RetryAfterMs,
        problem?.Facts);
}
