using OrleansGeo.Sql;

namespace OrleansGeo.Requests;

/// <summary>
/// Decides which errors a caller of the store repeats, how long it pauses, and when it gives up. The SDK, <c>geo</c>, imports, exports and
/// the demo all use it.
/// <para>
/// <b>Exactly once.</b> All attempts of a write must have the same idempotency key. The ranges store it for 24 hours with its outcome. If
/// the outcome of one attempt is unknown, a later response <i>about the row</i> settles it: success, or a condition that is false. It is
/// the outcome of the first attempt that was executed, and later attempts change nothing. All other errors concern only their own attempt.
/// They do not settle an earlier unknown outcome, and then the call ends with an unknown outcome.
/// </para>
/// </summary>
/// <param name="Limit">The time for all attempts and pauses of a call. No attempt begins after it.</param>
/// <param name="Time">The clock for the limit and the pauses.</param>
internal sealed record RetryPolicy(TimeSpan Limit, TimeProvider Time)
{
    public static readonly TimeSpan DefaultPauseMin = TimeSpan.FromMilliseconds(20);
    public static readonly TimeSpan DefaultPauseMax = TimeSpan.FromSeconds(1);

    /// <summary>The pause after the first failed attempt. It doubles after each further one.</summary>
    public TimeSpan PauseMin { get; init; } = DefaultPauseMin;

    /// <summary>The longest pause, unless the cluster asks for a longer one.</summary>
    public TimeSpan PauseMax { get; init; } = DefaultPauseMax;

    public Random Chance { get; init; } = Random.Shared;

    /// <summary>Returns whether a later attempt is likely to succeed without help from the caller or an operator.</summary>
    public static bool IsRepeated(GeoError error) => !error.EndsTransaction && (IsUnknown(error) || error.Kind is
        GeoErrorKind.Overloaded or GeoErrorKind.Conflict or GeoErrorKind.QuorumUnavailable or GeoErrorKind.RegionUnavailable or
        GeoErrorKind.DeadlineExceeded);

    /// <summary>Returns whether the write may take effect. A running request with its key is an earlier attempt, or another call.</summary>
    public static bool IsUnknown(GeoError? error) => error?.Kind is GeoErrorKind.OutcomeUnknown or GeoErrorKind.IdempotencyInFlight;

    /// <summary>Returns whether a response is the outcome of all attempts, and not only of its own. Null stands for success.</summary>
    public static bool Settles(GeoError? error) => error is null
        or { Kind: GeoErrorKind.PreconditionFailed or GeoErrorKind.AlreadyExists or GeoErrorKind.IdempotencyMismatch }
        or { Kind: GeoErrorKind.NotFound, Code: "row-not-found" } or { Kind: GeoErrorKind.Unprocessable, Code: "out-of-range" }
        or { Code: "transaction-conflict" }
        || IsViolationInStoredRow(error) || error.Facts?.ContainsKey(SqlFacts.Recorded) == true;

    /// <summary>Returns the error for which a batch is repeated, given the errors of its writes; null if there is none.</summary>
    public static GeoError? ErrorOfBatch(IEnumerable<GeoError?> errors) =>
        errors.OfType<GeoError>().Where(IsRepeated).OrderByDescending(IsUnknown).FirstOrDefault();

    /// <summary>Makes attempts until one settles the call, an error is not worth repeating, or the time is up.</summary>
    /// <param name="attempt">Makes one attempt. It receives the time that is left.</param>
    /// <param name="errorOf">Returns the error of an attempt; null if it succeeded.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>The attempt that settled the call; otherwise the last one with an unknown outcome; otherwise the last one.</returns>
    public async Task<T> RunAsync<T>(Func<TimeSpan, Task<T>> attempt, Func<T, GeoError?> errorOf, CancellationToken cancellation)
        where T : class
    {
        var (began, left) = (Time.GetTimestamp(), Limit);
        T? unknown = null;
        for (var attempts = 1; ; attempts++)
        {
            var result = await attempt(left);
            var error = errorOf(result);
            if (error is null || Settles(error))
            {
                return result;
            }

            cancellation.ThrowIfCancellationRequested();
            unknown = IsUnknown(error) ? result : unknown;
            var pause = Pause(attempts, error);
            left = Limit - Time.GetElapsedTime(began) - pause;
            if (!IsRepeated(error) || left <= TimeSpan.Zero)
            {
                return unknown ?? result;
            }

            await Task.Delay(pause, Time, cancellation);
        }
    }

    /// <summary>Waits as after a failed attempt. For callers that poll, or that repeat a whole transaction.</summary>
    public Task PauseAsync(int attempts, CancellationToken cancellation) => Task.Delay(Pause(attempts, null), Time, cancellation);

    // A violation that the request alone shows is found before a range is asked. It is not recorded, and names no version.
    private static bool IsViolationInStoredRow(GeoError error) =>
        error.Code is "check-violation" or "value-does-not-fit" && error.Facts?.ContainsKey("version") == true;

    // Half of the time is random, so that callers that failed together do not retry together.
    private TimeSpan Pause(int attempts, GeoError? error)
    {
        var most = PauseMin * Math.Pow(2, Math.Min(attempts - 1, 20));
        var pause = (most < PauseMax ? most : PauseMax) * (0.5 + (Chance.NextDouble() / 2));
        var asked = TimeSpan.FromMilliseconds(error?.RetryAfterMs ?? 0);
        return pause > asked ? pause : asked;
    }
}
