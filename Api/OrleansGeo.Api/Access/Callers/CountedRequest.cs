using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Resources;

namespace OrleansGeo.Api.Access.Callers;

/// <summary>
/// A request that counts towards its caller's limits until it is disposed. Its size is that of the response and of the body. The body's
/// size is the declared one, or is counted while the body is read.
/// </summary>
internal sealed class CountedRequest : IDisposable, IRequestBodyPipeFeature
{
    // The bytes of a body, its parsed JSON, and its strings with two bytes for each character.
    private const int BodyCopies = 4;

    // The bytes of a response, and the rows from which they were written.
    private const int ResponseCopies = 3;

    private readonly CallerUsage _usage;
    private readonly CallerId _caller;
    private readonly KeyRates? _rates;
    private readonly HttpContext _http;
    private readonly IRequestBodyPipeFeature? _body;
    private PipeReader? _reader;
    private MemoryShare? _share;
    private long _bytes;
    private long _memoryBytes;
    private bool _hasEnded;

    private CountedRequest(CallerUsage usage, CallerId caller, KeyRates? rates, HttpContext http, long bytes, bool isCountedAsRead)
    {
        (_usage, _caller, _rates, _http, _bytes) = (usage, caller, rates, http, bytes);
        if (isCountedAsRead)
        {
            _body = http.Features.Get<IRequestBodyPipeFeature>() ?? new RequestBodyPipeFeature(http);
            http.Features.Set<IRequestBodyPipeFeature>(this);
        }

        http.Response.OnStarting(
            static state =>
            {
                // The request has been executed, so its response is never rejected; the caller's next request is. A response without a body
                // starts after the request has ended, and uses no memory.
                var request = (CountedRequest)state;
                if (!request._hasEnded)
                {
                    request.CountResponse(request._http.Response.ContentLength ?? 0);
                }

                return Task.CompletedTask;
            },
            this);
    }

    public PipeReader Reader => _reader ??= new CountingReader(_body!.Reader, this);

    private NodeMemory Memory { get; init; } = null!;

    /// <summary>Starts counting a request. Returns null and an error if it is rejected.</summary>
    public static CountedRequest? Begin(CallerUsage usage, NodeMemory memory, Credential? key, HttpContext http, out GeoError? error)
    {
        // A compressed body uses more memory than its declared length, and a body may have no declared length.
        var declared = http.Request.ContentLength;
        var isCountedAsRead = http.Request.Headers.ContentEncoding.Count > 0
            || (declared is null && http.Features.Get<IHttpRequestBodyDetectionFeature>() is not { CanHaveBody: false });
        // The endpoint rejects a longer body and gives the reason.
        var bytes = isCountedAsRead ? 0 : Math.Min(declared ?? 0, StoreEndpoints.BodyBytesMax);
        var isFile = http.GetEndpoint()?.Metadata.GetMetadata<FileTransfer>() is not null;
        bytes = isFile ? FileTransfer.MemoryBytes : bytes;
        var caller = key is null ? CallerId.At(http.Connection.RemoteIpAddress) : new(key.Description, null);
        error = usage.Begin(caller, bytes);
        if (error is not null)
        {
            return null;
        }

        var rates = usage.RatesOf(key);
        error = rates?.Begin(isFile ? 0 : bytes);
        if (error is not null)
        {
            usage.End(caller, bytes);
            return null;
        }

        var request = new CountedRequest(usage, caller, rates, http, bytes, isCountedAsRead && !isFile) { Memory = memory };
        error = request.Charge(isFile ? bytes : BodyCopies * bytes, isLasting: isFile);
        if (error is null)
        {
            return request;
        }

        request.Dispose();
        return null;
    }

    /// <summary>Refuses a large response to a GET, which has changed nothing, if the node has no memory for it.</summary>
    /// <exception cref="CallerLimitException">It does not fit.</exception>
    public static void CheckResponse(HttpContext http, long bytes)
    {
        if (bytes < MemoryShare.UnitBytes || !HttpMethods.IsGet(http.Request.Method))
        {
            return;
        }

        using var share = http.RequestServices.GetRequiredService<NodeMemory>().OpenBrief(GeoRequest.SourceOf(http).Caller);
        if (share.Set(ResponseCopies * bytes) is { } refusal)
        {
            throw new CallerLimitException(refusal);
        }
    }

    public void Dispose()
    {
        _hasEnded = true;
        _usage.End(_caller, _bytes);
        _share?.Dispose();
    }

    // A small request opens no share.
    private MemoryShare? ShareAfter(long bytes) => (_memoryBytes += bytes) < MemoryShare.UnitBytes
        ? null
        : _share ??= Memory.OpenBrief(GeoRequest.SourceOf(_http).Caller);

    private GeoError? Charge(long bytes, bool isLasting = false) => ShareAfter(bytes)?.Set(_memoryBytes, isLasting);

    private void CountResponse(long bytes)
    {
        Grow(bytes);
        ShareAfter(ResponseCopies * bytes)?.Record(_memoryBytes);
    }

    private GeoError? Grow(long bytes)
    {
        _bytes += bytes;
        _rates?.Grow(bytes);
        return bytes == 0 ? null : _usage.Grow(_caller, bytes);
    }

    // A body is buffered completely before the request is executed, so the buffered bytes are those that the request uses.
    private sealed class CountingReader(PipeReader body, CountedRequest request) : PipeReader
    {
        private long _counted;

        public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
            Count(await body.ReadAsync(cancellationToken));

        public override bool TryRead(out ReadResult result)
        {
            if (!body.TryRead(out result))
            {
                return false;
            }

            Count(result);
            return true;
        }

        public override void AdvanceTo(SequencePosition consumed) => body.AdvanceTo(consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => body.AdvanceTo(consumed, examined);

        public override void CancelPendingRead() => body.CancelPendingRead();

        public override void Complete(Exception? exception = null) => body.Complete(exception);

        private ReadResult Count(ReadResult read)
        {
            var more = read.Buffer.Length - _counted;
            if (more > 0)
            {
                _counted += more;
                if ((request.Grow(more) ?? request.Charge(BodyCopies * more)) is { } error)
                {
                    throw new CallerLimitException(error);
                }
            }

            return read;
        }
    }
}

/// <summary>A body or a response exceeds a limit of memory. The request has changed nothing.</summary>
internal sealed class CallerLimitException(GeoError error) : Exception(error.Detail)
{
    /// <summary>The error to return.</summary>
    public GeoError Error { get; } = error;
}
