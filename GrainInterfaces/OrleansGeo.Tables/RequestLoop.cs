using OrleansGeo.Requests;

namespace OrleansGeo.Tables;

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

    /// <summary>Returns an id for a write of rows.</summary>
    public string NewRequestId() => RequestIds.NewWithRegion(options.Region ?? options.NodeRegion);

    /// <summary>Reads something that needs no session, and throws if that fails.</summary>
    public async Task<TResult> ReadAsync<TResult>(RequestAttempt<TResult> attempt, CancellationToken cancellation)
        where TResult : class => ValueOf(await RunAsync(attempt, null, null, cancellation), null);

    /// <summary>Makes a change with a new request id, and throws if that fails.</summary>
    public async Task<TResult> ChangeAsync<TResult>(RequestAttempt<TResult> attempt, CancellationToken cancellation)
        where TResult : class
    {
        var requestId = RequestIds.New();
        return ValueOf(await RunAsync(attempt, requestId, null, cancellation), requestId);
    }

    /// <summary>Creates something with a new request id, and throws if that fails. Returns false if it exists already.</summary>
    public async Task<bool> TryCreateAsync<TResult>(RequestAttempt<TResult> attempt, CancellationToken cancellation)
        where TResult : class
    {
        var requestId = RequestIds.New();
        var result = await RunAsync(attempt, requestId, null, cancellation);
        if (result.Error is { Kind: not GeoErrorKind.AlreadyExists } error)
        {
            throw GeoException.Of(error, result.Meta, requestId);
        }

        return result.IsOk;
    }

    public async Task<GeoResult<TResult>> RunAsync<TResult>(
        RequestAttempt<TResult> attempt, string? requestId, string? session, CancellationToken cancellation)
        where TResult : class
    {
        var started = options.Time.GetTimestamp();
        var region = RequestIds.RegionOf(requestId, options.Region);
        ResponseMeta? total = null;
        var result = await Policy.RunAsync(AttemptAsync, static result => result.Error, cancellation);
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
            var last = await attempt(store, new(timeout, requestId, session) { Region = region }, either.Token);
            total = last.Meta with
            {
                RoundTrips = (total?.RoundTrips ?? 0) + last.Meta.RoundTrips,
                ElapsedMs = options.Time.GetElapsedTime(started).TotalMilliseconds,
            };
            return last;
        }
    }

    /// <summary>Returns the value of a result, or throws its error.</summary>
    public static TResult ValueOf<TResult>(GeoResult<TResult> result, string? requestId)
        where TResult : class
    {
        if (!result.IsOk)
        {
            throw GeoException.Of(result.Error, result.Meta, requestId);
        }

        return result.Value;
    }
}
