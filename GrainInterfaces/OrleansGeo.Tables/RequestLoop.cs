using OrleansGeo.Requests;

namespace OrleansGeo.Tables;

/// <summary>The parameters that all attempts of a call share.</summary>
internal readonly record struct RequestTerms(TimeSpan Timeout, string? RequestId, string? Session);

/// <summary>Sends one request to the store.</summary>
internal delegate Task<GeoResult<TResult>> RequestAttempt<TResult>(
    IGeoStore store, RequestOptions options, CancellationToken cancellation)
    where TResult : class;

/// <summary>Executes the calls of a client with <see cref="RetryPolicy"/>, and adds up the cost of their attempts.</summary>
internal sealed class RequestLoop(IGeoStore store, GeoClientOptions options)
{
    // At the deadline of an attempt, the store itself returns a response, which is more precise. This is the extra time to wait for it.
    private static readonly TimeSpan s_grace = TimeSpan.FromMilliseconds(500);

    public IGeoStore Store => store;

    public RetryPolicy Policy { get; } =
        new(options.Timeout, options.Time) { PauseMin = options.PauseMin, PauseMax = options.PauseMax, Chance = options.Chance };

    public async Task<GeoResult<TResult>> RunAsync<TResult>(
        RequestAttempt<TResult> attempt, RequestTerms terms, CancellationToken cancellation)
        where TResult : class
    {
        var started = options.Time.GetTimestamp();
        ResponseMeta? total = null;
        var result = await (Policy with { Limit = terms.Timeout }).RunAsync(AttemptAsync, static result => result.Error, cancellation);
        var error = result.Error is { Kind: GeoErrorKind.IdempotencyInFlight } running
            ? running with { Kind = GeoErrorKind.OutcomeUnknown, Code = "commit-outcome-unknown" }
            : result.Error;
        return new(result.Value, error, total!);

        async Task<GeoResult<TResult>> AttemptAsync(TimeSpan left)
        {
            cancellation.ThrowIfCancellationRequested();
            var timeout = left < options.AttemptTimeout ? left : options.AttemptTimeout;
            using var deadline = new CancellationTokenSource(timeout + s_grace, options.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, deadline.Token);
            var last = await attempt(store, new(timeout, terms.RequestId, terms.Session) { Region = options.Region }, either.Token);
            total = last.Meta with
            {
                RoundTrips = (total?.RoundTrips ?? 0) + last.Meta.RoundTrips,
                ElapsedMs = options.Time.GetElapsedTime(started).TotalMilliseconds,
            };
            return last;
        }
    }
}
