using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Primitives;
using OrleansGeo.Requests;
using OrleansGeo.Rights;
using OrleansGeo.Wire;

namespace OrleansGeo.Api.Resources;

/// <summary>
/// The endpoint for the .NET client, which implements <see cref="IGeoStore"/> over HTTP. Requests and answers are the bytes of
/// <see cref="StoreWire"/>. If an operation fails, the status is 200 too, and the answer contains the error. Any other status below 500
/// means that the node did not execute the request.
/// </summary>
internal static class StoreEndpoints
{
    /// <summary>
    /// The largest body: the bytes that a transaction may write, and 1 MiB for everything else in it. So the store itself refuses larger
    /// transactions.
    /// </summary>
    public const int BodyBytesMax = GeoLimits.TransactionBytesMax + (1024 * 1024);

    /// <summary>The path before the area of the store.</summary>
    public static readonly PathString Path = new("/" + StoreWire.HttpPath.TrimEnd('/'));

    /// <summary>Maps the endpoint.</summary>
    public static void Map(IEndpointRouteBuilder routes) =>
        routes.MapPost(Path + "/{area}", Answer).WithTags("Clients").WithName("callStore")
            .WithSummary(
                "Internal to the .NET client: executes an operation. The body and the response have an encoding of their own, which begins "
                + "with its version. A node also supports clients of the previous minor version")
            .Needs(EndpointRight.AnyKey)
            .Accepts<Stream>(StoreWire.MediaType).Produces<Stream>(StatusCodes.Status200OK, StoreWire.MediaType);

    private static async Task<IResult> Answer(string area, HttpContext http, IGeoStore store)
    {
        if (StoreWire.AreaOf(area) is not { } part)
        {
            return GeoProblem.OfStatus(StatusCodes.Status404NotFound, $"There is nothing at {http.Request.Path}.");
        }

        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
        {
            limit.MaxRequestBodySize = BodyBytesMax;
        }

        if (await JsonBody.ReadBytesAsync(http, BodyBytesMax) is not { } body)
        {
            return new GeoProblem(Refusal.BodyTooLarge(BodyBytesMax));
        }

        var allowed = new AllowedStore(store, http);
        Task<byte[]> answer;
        try
        {
            answer = StoreWire.AnswerAsync(allowed, part, body, http.RequestAborted);
        }
        catch (CodecException why)
        {
            return new GeoProblem(
                Refusal.Malformed("body", "unknown-request", $"The body is not a request that this node knows: {why.Message}."));
        }

        var bytes = await answer;
        return allowed.Refusal ?? (IResult)new StoreAnswer(bytes);
    }

    /// <summary>Executes only requests for which the caller's API key has the right.</summary>
    private sealed class AllowedStore(IGeoStore store, HttpContext http) : GuardedStore(store)
    {
        /// <summary>The problem if a request was refused.</summary>
        public GeoProblem? Refusal { get; private set; }

        protected override RequestSource? Source => GeoRequest.SourceOf(http);

        protected override IRequestLog? Log => http.RequestServices.GetService<IRequestLog>();

        protected override bool Has(StoreRight needed) => RefusalOf(needed) is null;

        protected override string Refuse(StoreRight needed)
        {
            Refusal = RefusalOf(needed);
            return "The API key does not have the right.";
        }

        protected override TransactionBegin WithCaller(TransactionBegin begin) => OpenTransactionEndpoints.WithCaller(begin, http);

        private GeoProblem? RefusalOf(StoreRight needed) => ApiKeyAuthentication.Refusal(http, EndpointRight.Of(needed), needed.Database);
    }

    private sealed class StoreAnswer(byte[] bytes) : IResult
    {
        public Task ExecuteAsync(HttpContext httpContext)
        {
            var response = httpContext.Response;
            response.ContentType = StoreWire.MediaType;
            response.ContentLength = bytes.Length;
            response.Headers.CacheControl = "no-store";
            response.Headers[HeaderNames.XContentTypeOptions] = "nosniff";
            return response.Body.WriteAsync(bytes, httpContext.RequestAborted).AsTask();
        }
    }
}
