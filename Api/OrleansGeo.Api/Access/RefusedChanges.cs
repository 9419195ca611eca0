using OrleansGeo.Api.Requests;
using OrleansGeo.Requests;
using OrleansGeo.Rights;

namespace OrleansGeo.Api.Access;

/// <summary>Adds changes to the audit log that an API key may not make.</summary>
internal static class RefusedChanges
{
    /// <summary>The code of the error.</summary>
    public const string Code = StoreRight.RefusalCode;

    /// <summary>Logs a request to an endpoint, unless the endpoint only reads or writes rows.</summary>
    public static void Log(HttpContext http, EndpointRight? needed)
    {
        if (needed?.Right == Right.Admin)
        {
            Log(
                http, http.GetEndpoint()?.Metadata.GetMetadata<IEndpointNameMetadata>()?.EndpointName ?? http.Request.Method,
                string.Join('/', http.Request.RouteValues.Values));
        }
    }

    /// <summary>Logs a change that an endpoint makes only on request.</summary>
    public static void Log(HttpContext http, string operation, string target) =>
        http.RequestServices.GetService<IRequestLog>()?.Changed(new(operation, target, Code, GeoRequest.SourceOf(http)));
}
