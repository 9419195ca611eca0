using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;

namespace OrleansGeo.Api.Files;

/// <summary>
/// Repeats a step of an import or export while the cluster cannot execute it, such as during a change of leader. <c>Geo-Timeout-Ms</c> is
/// the time for each step, not for the whole file.
/// </summary>
internal sealed class Retries(HttpContext http)
{
    private static readonly TimeSpan s_attemptMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    private readonly TimeProvider _time = http.RequestServices.GetRequiredService<TimeProvider>();
    private readonly RequestOptions _options = GeoRequest.Of(http).Options;
    private readonly CancellationToken _cancellation = http.RequestAborted;
    private readonly TimeSpan _limit = http.Request.Headers.ContainsKey("Geo-Timeout-Ms")
        ? GeoRequest.Of(http).Options.Timeout
        : TimeSpan.FromMilliseconds(GeoRequest.TimeoutMsMax);

    /// <summary>Returns whether the same request may succeed later.</summary>
    public static bool IsTemporary(GeoError? error) => error is not null && ProblemKinds.Of(error.Kind).Retryable;

    /// <summary>Returns the first result that is final, or the last one when the time is up.</summary>
    public async Task<GeoResult<T>> RunAsync<T>(
        Func<RequestOptions, CancellationToken, Task<GeoResult<T>>> step, Func<T, bool>? isOpen = null)
        where T : class
    {
        var began = _time.GetTimestamp();
        var options = _options with { Timeout = _limit < s_attemptMax ? _limit : s_attemptMax };
        while (true)
        {
            var result = await step(options, _cancellation);
            if (!(result.IsOk ? isOpen?.Invoke(result.Value) == true : IsTemporary(result.Error)) || _time.GetElapsedTime(began) >= _limit)
            {
                return result;
            }

            await Task.Delay(s_pause, _time, _cancellation);
        }
    }
}
