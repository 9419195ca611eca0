using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Access.Callers;

namespace OrleansGeo.Tests.Api.Access;

/// <summary>The rights that all endpoints require.</summary>
public sealed class EndpointRightTests : IDisposable
{
    private static readonly string[] s_rightsAscending = ["observe", "read:*", "write:*", "admin:*"];

    private readonly KeyFile _keys = new();

    public void Dispose() => _keys.Dispose();

    [Fact]
    public async Task Every_endpoint_declares_the_right_it_needs()
    {
        await using var api = await ApiFixture.StartAsync();
        var endpoints = EndpointsOf(api);
        Assert.True(endpoints.Count >= 25, $"only {endpoints.Count} endpoints");
        Assert.Empty(Undeclared(endpoints));
    }

    [Fact]
    public async Task Endpoint_without_a_declared_right_is_reported_and_rejects_every_caller()
    {
        var admin = _keys.Add("admin", "admin:*");
        await using var api = await ApiFixture.StartAsync(
            _keys.Path, admin, static app => app.MapGet("/v1/forgotten", static () => "here"));
        Assert.Equal(["/v1/forgotten"], Undeclared(EndpointsOf(api)));
        (await api.SendAsync("GET", "/v1/forgotten")).IsProblem(403, "not-allowed", "Authorization");
        (await api.SendAsync("GET", "/v1/forgotten", null as string, ("Authorization", "Bearer x")))
            .IsProblem(401, "key-unknown", "Authorization");
    }

    [Fact]
    public async Task Right_that_is_only_metadata_does_not_open_an_endpoint()
    {
        await using var api = await ApiFixture.StartAsync(
            _keys.Path, _keys.Add("reader", "read:*"),
            static app => app.MapGet("/v1/unguarded", static () => "here").WithMetadata(EndpointRight.AdminAll));
        (await api.SendAsync("GET", "/v1/unguarded")).IsProblem(403, "not-allowed", "Authorization");
    }

    [Fact]
    public async Task Only_probes_and_the_OpenAPI_description_need_no_key()
    {
        await using var api = await ApiFixture.StartAsync();
        Assert.Equal(
            ["/livez", "/openapi/v1.json", "/readyz"],
            EndpointsOf(api).Where(static endpoint => RightOf(endpoint)!.Right is null).Select(PathOf).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Each_export_is_charged_to_the_memory_of_its_caller()
    {
        await using var api = await ApiFixture.StartAsync();
        var exports = EndpointsOf(api).Where(static endpoint => PathOf(endpoint).EndsWith("export", StringComparison.Ordinal)).ToList();
        Assert.InRange(exports.Count, 2, int.MaxValue);
        Assert.All(exports, static endpoint => Assert.NotNull(endpoint.Metadata.GetMetadata<FileTransfer>()));
    }

    /// <summary>
    /// The rules, independent of the declarations of the endpoints. GET and explain need the right to read. Writes of rows need the right
    /// to write. For a transaction the right to read can be enough. All other requests need the right to administrate. The right must cover
    /// the database in the path, except for creating, dropping, bringing back or purging a database. <see cref="StoreRightTests"/> covers
    /// the endpoint that checks the content.
    /// </summary>
    [Fact]
    public async Task Methods_and_paths_match_the_declared_rights()
    {
        await using var api = await ApiFixture.StartAsync();
        foreach (var endpoint in EndpointsOf(api).Where(static endpoint => RightOf(endpoint) is { Right: not null, IsAnyKey: false }))
        {
            var (path, right) = (PathOf(endpoint), RightOf(endpoint)!);
            var method = Assert.Single(endpoint.Metadata.GetRequiredMetadata<HttpMethodMetadata>().HttpMethods);

            // Deleting by filter and erasing begin an operation, which only administrators may do.
            var isRows = path.Contains("/rows", StringComparison.Ordinal) && !path.EndsWith("/rows:delete", StringComparison.Ordinal)
                && !path.EndsWith("/rows:erase", StringComparison.Ordinal);
            var isTransaction = path.Contains("/transactions", StringComparison.Ordinal);
            var isRegionUpdate = path.EndsWith("/tenant/move", StringComparison.Ordinal);
            var isWrite = isRows || isRegionUpdate || path.EndsWith("/sequence:advance", StringComparison.Ordinal)
                || (isTransaction && path.EndsWith("/write", StringComparison.Ordinal));
            var isQuery = path is "/v1/explain" or "/v1/databases/{db}/sql";
            var least = method == "GET" ? Right.Observe : isWrite ? Right.Write : isTransaction || isQuery ? Right.Read : Right.Admin;
            var most = method == "GET" ? Right.Read : least;
            Assert.True(right.Right >= least && right.Right <= most, $"{method} {path} needs {right.Right}");
            var isDropOrUndo = (method, path) is ("DELETE", "/v1/databases/{db}")
                or (_, "/v1/databases/{db}/undrop" or "/v1/databases/{db}/purge");
            var listsBackups = path.EndsWith("/tenant", StringComparison.Ordinal);
            var isOfDatabase = path.StartsWith("/v1/databases/{db}", StringComparison.Ordinal) && !isDropOrUndo && !listsBackups;
            Assert.True(right.IsOfDatabase == isOfDatabase, $"{method} {path} is of one database: {right.IsOfDatabase}");
        }
    }

    [Fact]
    public async Task Each_endpoint_accepts_only_callers_with_its_right()
    {
        var texts = s_rightsAscending.ToDictionary(
            static grant => grant, grant => _keys.Add("k-" + grant.Split(':')[0], grant), StringComparer.Ordinal);
        var databaseAdmin = _keys.Add("mine", "admin:geo");
        var other = _keys.Add("other", "admin:elsewhere");
        await using var api = await ApiFixture.StartAsync(_keys.Path, texts["admin:*"]);
        foreach (var endpoint in EndpointsOf(api))
        {
            var right = RightOf(endpoint)!;
            Assert.Equal(right.Right is null, await PassesAsync(api, endpoint, null));
            foreach (var (grant, text) in texts)
            {
                var isAllowed = right.Right is null || Array.IndexOf(s_rightsAscending, grant) >= (int)right.Right - 1;
                Assert.True(isAllowed == await PassesAsync(api, endpoint, text), $"{grant} at {endpoint.DisplayName}");
            }

            Assert.Equal(right.Right is null || right.IsAnyKey || right.IsOfDatabase, await PassesAsync(api, endpoint, databaseAdmin));
            Assert.Equal(right.Right is null || right.IsAnyKey, await PassesAsync(api, endpoint, other));
        }
    }

    private static async Task<bool> PassesAsync(ApiFixture api, RouteEndpoint endpoint, string? key)
    {
        var method = endpoint.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods[0] ?? "GET";
        var path = PathOf(endpoint).Replace("{db}", "geo").Replace("{table}", "none").Replace("{**key}", "k").Replace("{id}", "999")
            .Replace("{documentName}", "v1");
        var reply = await api.SendAsync(method, path, null as string, ("Authorization", key is null ? "" : $"Bearer {key}"));
        return reply.Status is not (401 or 403);
    }

    private static List<RouteEndpoint> EndpointsOf(ApiFixture api) =>
        [.. api.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()];

    private static IEnumerable<string> Undeclared(IEnumerable<RouteEndpoint> endpoints) =>
        endpoints.Where(static endpoint => RightOf(endpoint) is null).Select(PathOf);

    private static EndpointRight? RightOf(RouteEndpoint endpoint) => endpoint.Metadata.GetMetadata<EndpointRight>();

    private static string PathOf(RouteEndpoint endpoint) => "/" + endpoint.RoutePattern.RawText!.Trim('/');
}
