using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Metadata;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Resources;

namespace OrleansGeo.Api.Requests;

/// <summary>
/// Parses the headers and the query of a request, so that endpoints receive only valid requests. It also refuses a body that the endpoint
/// would ignore: the sender would believe that the writes, conditions or options in it have taken effect.
/// </summary>
internal sealed class GeoRequestFilter : IEndpointFilter
{
    public ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        var http = context.HttpContext;
        var problem = RowEndpoints.RefuseWithoutKey(http);
        if (problem is not null || !GeoRequest.TryRead(http, out var request, out problem))
        {
            return ValueTask.FromResult<object?>(problem);
        }

        http.Features.Set(request);
        return MayHaveBody(http) && http.GetEndpoint()?.Metadata.GetMetadata<IAcceptsMetadata>() is null
            ? InvokeWithoutBodyAsync(context, next)
            : next(context);
    }

    private static bool MayHaveBody(HttpContext http) =>
        http.Request.ContentLength is { } length ? length > 0 : http.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody == true;

    private static async ValueTask<object?> InvokeWithoutBodyAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        if (!await JsonBody.HasContentAsync(context.HttpContext))
        {
            return await next(context);
        }

        var query = context.HttpContext.GetEndpoint()?.Metadata.GetMetadata<RequestShape>()?.Query ?? [];
        var advice = query.IsEmpty ? "Send it without one" : $"Its options are query parameters: {string.Join(", ", query)}";
        return new GeoProblem(Refusal.Malformed("body", "unexpected-body", $"This request takes no body, and was not executed. {advice}."));
    }
}
