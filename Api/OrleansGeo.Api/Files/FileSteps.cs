using OrleansGeo.Api.Requests;
using OrleansGeo.Requests;

namespace OrleansGeo.Api.Files;

/// <summary>
/// Runs the steps of an import or export with <see cref="RetryPolicy"/>. <c>Geo-Timeout-Ms</c> is the time for each step, not for the whole
/// file.
/// </summary>
internal static class FileSteps
{
    private static readonly TimeSpan s_attemptMax = TimeSpan.FromSeconds(30);

    /// <summary>Returns the time for a step.</summary>
    public static TimeSpan LimitOf(HttpContext http) => http.PatientOptions().Timeout;

    /// <summary>Runs a step. A write must have an idempotency key, and a batch gives the errors of its writes.</summary>
    public static Task<GeoResult<T>> RunAsync<T>(
        HttpContext http, Func<RequestOptions, CancellationToken, Task<GeoResult<T>>> step, Func<T, IEnumerable<GeoError?>>? errors = null)
        where T : class
    {
        var (given, limit) = (GeoRequest.Of(http).Options, LimitOf(http));
        var (options, cancellation) = (given with { Timeout = limit < s_attemptMax ? limit : s_attemptMax }, http.RequestAborted);
        return new RetryPolicy(limit, http.RequestServices.GetRequiredService<TimeProvider>()).RunAsync(
            _ => step(options, cancellation),
            result => result.IsOk ? RetryPolicy.ErrorOfBatch(errors?.Invoke(result.Value) ?? []) : result.Error,
            cancellation);
    }
}
