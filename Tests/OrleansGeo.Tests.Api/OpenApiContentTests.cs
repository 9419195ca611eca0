using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Api.OpenApi;

namespace OrleansGeo.Tests.Api;

/// <summary>
/// The OpenAPI description has every route, with its parameters, bodies and responses. In all other tests,
/// <see cref="ApiFixture"/> looks up the status code of each response in the description.
/// </summary>
public sealed partial class OpenApiContentTests
{
    private static readonly string[] s_leftOut = [GeoOpenApi.DocumentPath];

    // Operations that change something and read no body. All others with these methods must describe a body.
    private static readonly string[] s_withoutBody =
    [
        "cancelSession", "terminateSession", "cancelDatabaseSession", "terminateDatabaseSession",
        "addRegion", "cancelOperation", "commitTransaction", "decommissionNode", "drainNode", "pauseOperation", "resumeOperation",
        "deleteRows", "purgeDatabase", "purgeTable", "recoverRanges", "takeRestartPermit", "validateForeignKey",
        "verifyBackup", "verifyIndex", "verifyReplicas",
    ];

    [Fact]
    public async Task Every_route_is_described_except_the_description_itself()
    {
        await using var api = await ApiFixture.StartAsync();
        var routes = api.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
            .ToLookup(static route => route.Metadata.GetMetadata<IExcludeFromDescriptionMetadata>()?.ExcludeFromDescription == true);
        Assert.Equal(s_leftOut, routes[true].Select(PathOf));
        Assert.Equal(
            routes[false].Select(static route => $"{MethodOf(route)} {PathOf(route)}").Order(StringComparer.Ordinal),
            (await OperationsAsync()).Select(static one => $"{one.Method} {one.Path}").Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Every_operation_describes_its_parameters_and_bodies()
    {
        foreach (var (method, path, operation) in await OperationsAsync())
        {
            var id = operation.GetProperty("operationId").GetString()!;
            Assert.NotEmpty(operation.GetProperty("summary").GetString()!);
            var inPath = Items(operation, "parameters").Where(static one => one.GetProperty("in").GetString() == "path")
                .Select(static one => one.GetProperty("name").GetString());
            Assert.Equal(PathParameter().Matches(path).Select(static match => match.Groups[1].Value), inPath);
            Assert.All(Items(operation, "parameters"), parameter => HasType(id, parameter));
            var hasBody = operation.TryGetProperty("requestBody", out var body);
            Assert.True(hasBody == (method is "POST" or "PUT" or "PATCH" && !s_withoutBody.Contains(id)), $"{id} has a body: {hasBody}");
            if (hasBody)
            {
                HasContent(id, body);
            }
        }
    }

    [Fact]
    public async Task Every_operation_describes_its_successes_and_problems()
    {
        var document = await DescribedResponses.DocumentAsync();
        foreach (var (_, _, operation) in await OperationsAsync())
        {
            var id = operation.GetProperty("operationId").GetString()!;
            var responses = operation.GetProperty("responses").EnumerateObject().ToList();
            var successes = responses.Where(static one => one.Name[0] == '2').ToList();
            Assert.True(successes.Count > 0, $"{id} has no success response");
            Assert.All(successes.Where(static one => one.Name != "204"), one => HasContent($"{id} {one.Name}", one.Value));
            Assert.Contains(responses, static one => one.Name == "default");
            Assert.Contains(responses, static one => one.Name == "500");
            foreach (var problem in responses.Where(static one => one.Name is ['4', ..] or "500" or "default"))
            {
                var content = Resolve(document, problem.Value).GetProperty("content");
                Assert.True(content.TryGetProperty("application/problem+json", out _), $"{id} {problem.Name} has no problem");
            }
        }
    }

    [Theory]
    [InlineData("TableBody", "primaryKey", "maxItems", GeoLimits.KeyColumnsMax)]
    [InlineData("ColumnBody", "name", "maxLength", GeoLimits.NameCharsMax)]
    [InlineData("TableBody", "name", "maxLength", 257)]
    [InlineData("BatchBody", "writes", "maxItems", GeoLimits.BatchWritesMax)]
    [InlineData("TransactionBody", "reads", "maxItems", GeoLimits.TransactionStepsMax)]
    [InlineData("TransactionBeginBody", "idleTimeoutMs", "maximum", 600_000)]
    public async Task Limits_are_in_the_schemas(string body, string member, string word, int limit)
    {
        var schemas = (await DescribedResponses.DocumentAsync()).GetProperty("components").GetProperty("schemas");
        Assert.Equal(limit, schemas.GetProperty(body).GetProperty("properties").GetProperty(member).GetProperty(word).GetInt32());
    }

    private static async Task<List<(string Method, string Path, JsonElement Operation)>> OperationsAsync() =>
    [
        .. (await DescribedResponses.DocumentAsync()).GetProperty("paths").EnumerateObject().SelectMany(static path =>
            path.Value.EnumerateObject().Select(one => (one.Name.ToUpperInvariant(), path.Name, one.Value))),
    ];

    private static void HasContent(string what, JsonElement described)
    {
        Assert.True(described.TryGetProperty("content", out var content), $"{what} has no content");
        Assert.All(content.EnumerateObject(), type => HasType($"{what} {type.Name}", type.Value));
    }

    private static void HasType(string what, JsonElement described) =>
        Assert.True(
            described.TryGetProperty("schema", out var schema)
            && (schema.TryGetProperty("type", out _) || schema.TryGetProperty("$ref", out _)),
            $"{what} has no type: {described}");

    private static JsonElement Resolve(JsonElement document, JsonElement response) =>
        response.TryGetProperty("$ref", out var reference)
            ? reference.GetString()!.Split('/').Skip(1).Aggregate(document, static (at, name) => at.GetProperty(name))
            : response;

    private static JsonElement.ArrayEnumerator Items(JsonElement element, string name) =>
        element.TryGetProperty(name, out var items) ? items.EnumerateArray() : default;

    private static string MethodOf(RouteEndpoint route) =>
        Assert.Single(route.Metadata.GetRequiredMetadata<HttpMethodMetadata>().HttpMethods);

    private static string PathOf(RouteEndpoint route) => "/" + route.RoutePattern.RawText!.Trim('/').Replace("{**", "{");

    [GeneratedRegex(@"\{(\w+)\}")]
    private static partial Regex PathParameter();
}
