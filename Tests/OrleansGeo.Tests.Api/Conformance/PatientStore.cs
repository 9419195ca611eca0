using OrleansGeo.Localities;
using OrleansGeo.Requests;

namespace OrleansGeo.Tests.Api.Conformance;

/// <summary>
/// A store that retries, because its nodes share a busy machine and may miss heartbeats for a moment. The caller then gets an error that
/// guarantees that the request had no effect. This store repeats such requests, as any client would.
/// </summary>
/// <param name="store">The store of a node.</param>
/// <param name="tokenSecret">The secret of its cluster.</param>
internal sealed class PatientStore(IGeoStore store, ReadOnlyMemory<byte> tokenSecret) : IForwardingStore
{
    private const int AttemptsMax = 100;
    private static readonly TimeSpan s_again = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();

    /// <summary>The highest timestamp in any answer.</summary>
    public HlcTimestamp Seen { get; private set; }

    public async Task<GeoResult<T>> AskAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
        where T : class
    {
        for (var attempt = 1; ; attempt++)
        {
            var result = await request.CallAsync(store, options, cancellation);
            See(result.Meta.Session);
            if (result.Error is not { Kind: GeoErrorKind.QuorumUnavailable or GeoErrorKind.RegionUnavailable } || attempt == AttemptsMax)
            {
                return result;
            }

            await Task.Delay(s_again, CancellationToken.None);
        }
    }

    private void See(string? session)
    {
        if (session is not null && SessionToken.TryOpen(tokenSecret.Span, session, out var seen))
        {
            lock (_lock)
            {
                Seen = HlcTimestamp.Later(Seen, seen);
            }
        }
    }
}
