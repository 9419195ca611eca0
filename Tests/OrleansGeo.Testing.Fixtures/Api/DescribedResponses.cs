using System.Text.Json;
using System.Text.Json.Nodes;
using Json.Schema;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using OrleansGeo.Api.OpenApi;

namespace OrleansGeo.Tests.Api;

/// <summary>Compares responses with the OpenAPI description.</summary>
public static class DescribedResponses
{
    // Longer bodies repeat the items of shorter ones.
    private const int BodyBytesMax = 16 * 1024;
    private const string SchemasId = "https://schemas.invalid/all";

    private static readonly Lazy<Task<JsonElement>> s_document = new(static async () => JsonElement.Parse(await GeoOpenApi.RenderAsync()));
    private static readonly Lazy<Task<Description>> s_description = new(static async () => new(await DocumentAsync()));

    /// <summary>Returns the description.</summary>
    public static Task<JsonElement> DocumentAsync() => s_document.Value;

    /// <summary>Fails the test if the description lacks the status or a header of the response, or if its JSON does not fit.</summary>
    public static async Task CheckAsync(HttpContext http, byte[] body)
    {
        // Paths that do not take the method are not described.
        var (description, status) = (await s_description.Value, http.Response.StatusCode);
        var operation = http.GetEndpoint()?.Metadata.GetMetadata<IEndpointNameMetadata>()?.EndpointName;
        if (status == StatusCodes.Status405MethodNotAllowed || operation is null || !description.Has(operation))
        {
            return;
        }

        // Routing takes the row whose key is the empty string for the list.
        operation = operation == "listRows" && http.Request.Path.Value!.EndsWith('/') ? "getRow" : operation;
        var what = $"the status {status} of {operation} in {GeoOpenApi.DocumentPath}";
        var response = description.Find(operation, status);
        Assert.True(response is not null, $"{what} is missing");
        foreach (var header in new[] { "ETag", "Location" }.Where(http.Response.Headers.ContainsKey))
        {
            Assert.True(response["headers"]?[header] is not null, $"{what} lacks the header {header}");
        }

        var type = http.Response.ContentType?.Split(';')[0];
        if (body.Length is > 0 and <= BodyBytesMax && type is "application/json" or "application/problem+json"
            && response["content"]?[type]?["schema"] is { } schema && description.Validate(schema, body) is { } errors)
        {
            Assert.Fail($"the body does not fit {what}: {errors}");
        }
    }

    private sealed class Description
    {
        private readonly Lock _gate = new();
        private readonly JsonNode _root;
        private readonly Dictionary<string, JsonNode> _operations;
        private readonly Dictionary<JsonNode, JsonSchema> _schemas = [];
        private readonly BuildOptions _options = new() { Dialect = Dialect.Draft202012, SchemaRegistry = new() };

        public Description(JsonElement document)
        {
            _root = JsonNode.Parse(
                document.GetRawText().Replace("#/components/schemas/", $"{SchemasId}#/$defs/", StringComparison.Ordinal))!;
            _operations = _root["paths"]!.AsObject().SelectMany(static path => path.Value!.AsObject())
                .ToDictionary(static one => (string)one.Value!["operationId"]!, static one => one.Value!["responses"]!);
            var all = new JsonObject { ["$id"] = SchemasId, ["$defs"] = _root["components"]!["schemas"]!.DeepClone() };
            _options.SchemaRegistry.Register(JsonSchema.FromText(all.ToJsonString(), _options));
        }

        public bool Has(string operation) => _operations.ContainsKey(operation);

        public JsonNode? Find(string operation, int status) => _operations[operation][$"{status}"] is var response
            && (string?)response?["$ref"] is { } reference ? _root["components"]!["responses"]![reference.Split('/')[^1]] : response;

        // Returns null if the body is valid.
        public string? Validate(JsonNode described, byte[] body)
        {
            var instance = JsonElement.Parse(body, new() { MaxDepth = 256 });
            lock (_gate)
            {
                var schema = _schemas.GetValueOrDefault(described) ?? JsonSchema.FromText(described.ToJsonString(), _options);
                _schemas[described] = schema;
                if (schema.Evaluate(instance).IsValid)
                {
                    return null;
                }

                var details = schema.Evaluate(instance, new() { OutputFormat = OutputFormat.List }).Details ?? [];
                return string.Join("; ", details.Where(static one => one.Errors is { Count: > 0 })
                    .Select(static one => $"{one.InstanceLocation}: {string.Join(", ", one.Errors!.Values)}"));
            }
        }
    }
}
