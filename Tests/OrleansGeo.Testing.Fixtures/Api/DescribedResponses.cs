using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using OrleansGeo.Api.OpenApi;

namespace OrleansGeo.Tests.Api;

/// <summary>Compares responses with the OpenAPI description.</summary>
public static class DescribedResponses
{
    private static readonly Lazy<Task<JsonElement>> s_document = new(static async () => JsonElement.Parse(await GeoOpenApi.RenderAsync()));

    private static readonly Lazy<Task<Dictionary<string, HashSet<string>>>> s_statuses = new(static async () =>
        (await DocumentAsync()).GetProperty("paths").EnumerateObject().SelectMany(static path => path.Value.EnumerateObject())
            .ToDictionary(
                static operation => operation.Value.GetProperty("operationId").GetString()!,
                static operation => operation.Value.GetProperty("responses").EnumerateObject().Select(static one => one.Name).ToHashSet()));

    /// <summary>Returns the description.</summary>
    public static Task<JsonElement> DocumentAsync() => s_document.Value;

    /// <summary>Fails the test if the description of the called operation does not have the status of the response.</summary>
    public static async Task CheckAsync(HttpContext http)
    {
        // Paths that do not take the method are not described.
        if (http.Response.StatusCode == StatusCodes.Status405MethodNotAllowed)
        {
            return;
        }

        var operation = http.GetEndpoint()?.Metadata.GetMetadata<IEndpointNameMetadata>()?.EndpointName;
        if (operation is not null && (await s_statuses.Value).TryGetValue(operation, out var statuses))
        {
            Assert.True(
                statuses.Contains($"{http.Response.StatusCode}"),
                $"{GeoOpenApi.DocumentPath} does not have the status {http.Response.StatusCode} of {operation}");
        }
    }
}
