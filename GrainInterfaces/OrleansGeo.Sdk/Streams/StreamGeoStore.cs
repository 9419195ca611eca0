using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.GrainInterfaces;
using OrleansGeo.GrainInterfaces.Streams;
using OrleansGeo.Primitives;
using OrleansGeo.Requests;
using OrleansGeo.Wire;

namespace OrleansGeo.Sdk.Streams;

/// <summary>
/// The store for Orleans clients. It sends requests over streams, each to the leaseholder of its row if that is known and among the
/// client's gateways. While no stream is open, it uses the fallback, which calls the grains if the client may do so.
/// </summary>
internal sealed class StreamGeoStore(GatewayStreams gateways, IGeoStore fallback) : IForwardingStore, IDisposable
{
    private static readonly GeoError s_busy = new(
        GeoErrorKind.Overloaded, "overloaded", "the node executes too many requests of this client; nothing was done", RetryAfterMs: 100);

    private readonly LeaseholderHints _leaseholders = new();

    /// <summary>Creates the store of an Orleans client.</summary>
    public static IGeoStore Of(IServiceProvider client)
    {
        var grains = new GrainGeoStore(client.GetRequiredService<IGrainFactory>());
        if (GatewayStreams.Of(client) is not { } streams)
        {
            return grains;
        }

        streams.Start(isOnlyWay: false);
        return new StreamGeoStore(streams, grains);
    }

    public async Task<GeoResult<T>> AskAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
        where T : class
    {
        var key = RowOf(request);
        byte[]? bytes = null;
        while (((key.IsDefault ? null : _leaseholders.Find(request.Subject, key.AsSpan(), gateways.To)) ?? gateways.ToAny()) is { } stream)
        {
            bytes ??= StoreWire.EncodeRequest(request, options with
            {
                WantsRoute = !key.IsDefault,
                Trace = Activity.Current is { Recorded: true } span ? span.Context : null,
            });
            if (bytes.Length > StoreWire.BytesMax)
            {
                return new(null, StoreWire.TooLarge("request", bytes.Length), ResponseMeta.Local());
            }

            try
            {
                return await AskAsync(stream, request, bytes, key, cancellation).ConfigureAwait(false);
            }
            catch (RequestRefusedException) when (stream.IsLeaving)
            {
                // Another gateway executes it.
            }
            catch (RequestRefusedException refused) when (refused.IsBusy)
            {
                return new(null, s_busy, ResponseMeta.Local());
            }
            catch (RequestRefusedException)
            {
                break;
            }
            catch (Exception failure)
            {
                return request.Unanswered(failure);
            }
        }

        return await request.CallAsync(fallback, options, cancellation).ConfigureAwait(false);
    }

    /// <summary>Closes the streams.</summary>
    public void Dispose() => gateways.Dispose();

    private async Task<GeoResult<T>> AskAsync<T>(
        OutgoingStream stream, StoreRequest<T> request, byte[] bytes, ImmutableArray<Datum> key, CancellationToken cancellation)
        where T : class
    {
        var response = stream.AskAsync(bytes, cancellation);
        stream.FlushShared();
        var result = StoreWire.ReadAnswer(await response.ConfigureAwait(false), request.Operation.ReadResult);
        if (result.Meta.Route is { } route)
        {
            _leaseholders.Learn(request.Subject, key.AsSpan(), route);
        }

        return result;
    }

    // Returns the key of the only row that a request needs from its leaseholder. Stale reads are served by the nearest node.
    private static ImmutableArray<Datum> RowOf<T>(StoreRequest<T> request)
        where T : class => request switch
        {
            ReadRow { Bound: ReadBound.StrongRead } read => read.Key,
            WriteRow write when !write.Write.Key.Any(static value => value.IsNull) => write.Write.Key, // The node generates missing values.
            _ => default,
        };
}

/// <summary>Middleware that this library adds to the connections of a client, and therefore also to its streams.</summary>
internal sealed record StreamMiddleware(Action<Microsoft.AspNetCore.Connections.IConnectionBuilder> Configure)
{
    /// <summary>Creates the dialer of a client. Its streams end with the lifetime.</summary>
    public static StreamDialer DialerOf(IServiceProvider client, CancellationToken lifetime) => new(
        client, connection => client.GetServices<StreamMiddleware>().ToList().ForEach(one => one.Configure(connection)), lifetime);
}
