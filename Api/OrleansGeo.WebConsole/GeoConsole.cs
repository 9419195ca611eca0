using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Web;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Access.Tokens;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Resources;
using OrleansGeo.Api.Watching;
using OrleansGeo.WebConsole.Pages;

namespace OrleansGeo.WebConsole;

/// <summary>
/// The console of a node, for browsers, at <c>/</c>. Each request renders a page with Razor components, and a script puts it into the
/// window. The server keeps nothing about viewers, so the console works through any load balancer and survives the loss of the node that
/// served it. Buttons and forms send requests to the REST interface, which checks them and the rights of the API key.
/// </summary>
public static class GeoConsole
{
    private const int LiveMs = 700;
    private const int ReportsMs = 2_500;
    private const int SlowMs = 5_000;
    private const string Html = "text/html; charset=utf-8";

    // Pages load nothing from elsewhere, and no other page may frame them. Drawings have style attributes.
    private const string Policy =
        "default-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; base-uri 'none'; frame-ancestors 'none'";

    /// <summary>Registers the services of the console. The host must also call <c>AddGeoApi</c>.</summary>
    public static IServiceCollection AddGeoConsole(this IServiceCollection services)
    {
        services.AddLogging();
        return services;
    }

    /// <summary>
    /// Maps the console to <c>/</c> and <c>/console</c>, and the description of the REST interface to <c>/api</c>.
    /// </summary>
    public static IEndpointConventionBuilder MapGeoConsole(this IEndpointRouteBuilder endpoints)
    {
        var group = endpoints.MapGroup("").ExcludeFromDescription();
        group.MapGet("/", (Delegate)ShellAsync).Needs(EndpointRight.Open);
        foreach (var (name, type) in ConsoleAssets.Served)
        {
            var bytes = ConsoleAssets.Read(name);
            group.MapGet($"/console/{name}", (HttpContext http) =>
            {
                http.Response.Headers.CacheControl = "public, max-age=86400";
                return Results.Bytes(bytes, type);
            }).Needs(EndpointRight.Open);
        }

        ApiReference.Map(group);
        MapPage<MapPage>(group, "map", LiveMs, EndpointRight.Observe);
        MapPage<SurvivalPage>(group, "survival", LiveMs, EndpointRight.Observe);
        MapPage<OperationsPage>(group, "operations", LiveMs, EndpointRight.Observe);
        MapPage<RangesPage>(group, "ranges", LiveMs, EndpointRight.Observe);
        MapPage<MetricsPage>(group, "metrics", LiveMs, EndpointRight.Observe);
        MapPage<NodesPage>(group, "nodes", ReportsMs, EndpointRight.Observe);
        MapPage<SessionsPage>(group, "sessions", ReportsMs, EndpointRight.AnyKey);
        MapPage<BackupsPage>(group, "backups", SlowMs, EndpointRight.ReadAll);

        // Listing a location reads a file of each backup, so it is not repeated.
        MapPage<BackupsPage>(group, "backups/{location}", 0, EndpointRight.ReadAll);
        if (endpoints.ServiceProvider.GetRequiredService<IServiceProviderIsService>().IsService(typeof(IDemo)))
        {
            MapPage<PatternsPage>(group, "patterns", 0, EndpointRight.AnyKey);
        }

        MapPage<StatementsPage>(group, "statements", SlowMs, EndpointRight.AnyKey);
        MapPage<TablesPage>(group, "tables", SlowMs, EndpointRight.AnyKey);
        MapPage<TablesPage>(group, "tables/{db}/{table?}", SlowMs, EndpointRight.Read);

        // These pages do not refresh themselves, because their viewer may be typing.
        MapPage<SqlPage>(group, "sql", 0, EndpointRight.AnyKey);
        MapPage<TablesPage>(group, "tables/{db}/{table}/{tab}", 0, EndpointRight.Read);
        return group;
    }

    private static void MapPage<T>(RouteGroupBuilder group, string path, int refreshMs, EndpointRight right)
        where T : IComponent =>
        group.MapGet($"/console/{path}", (HttpContext http, ClusterWatch watch) => RenderAsync<T>(http, watch, refreshMs)).Needs(right);

    private static async Task<IResult> ShellAsync(HttpContext http)
    {
        var services = http.RequestServices;
        var signIn = services.GetService<IConsoleSignIn>() is { } provider ? await provider.FindAsync(http.RequestAborted) : null;
        http.Response.Headers.ContentSecurityPolicy =
            signIn is null ? Policy : $"{Policy}; connect-src 'self' {signIn.Token.GetLeftPart(UriPartial.Authority)}";
        http.Response.Headers.CacheControl = "no-cache";
        var parameters = new Dictionary<string, object?>
        {
            [nameof(Shell.IsDemo)] = services.GetService<IDemo>() is not null,
            [nameof(Shell.TakesTokens)] = services.GetService<TokenClaims>() is not null,
            [nameof(Shell.SignIn)] = signIn is null ? null : new Dictionary<string, object>(StringComparer.Ordinal)
            {
                ["data-authorization"] = signIn.Authorization.AbsoluteUri,
                ["data-token"] = signIn.Token.AbsoluteUri,
                ["data-client"] = signIn.Client,
                ["data-scope"] = signIn.Scope,
            },
        };
        return Results.Text("<!doctype html>" + await HtmlAsync<Shell>(http, parameters), Html);
    }

    private static async Task<IResult> RenderAsync<T>(HttpContext http, ClusterWatch watch, int refreshMs)
        where T : IComponent
    {
        var (state, error) = await watch.GetAsync(http.RequestAborted);
        if (state is null)
        {
            return new GeoProblem(error!);
        }

        var page = new PageContext(
            state with { Operations = [.. state.Operations.Select(operation => OperationEndpoints.Visible(http, operation))] },
            watch.Events,
            http.RequestServices.GetRequiredService<ClusterSource>(),
            http.RequestServices.GetService<IDemo>(),
            PathOf(http),
            http.Request.Query.ToDictionary(static pair => pair.Key, static pair => pair.Value.ToString(), StringComparer.Ordinal),
            http.RequestAborted)
        {
            MayRead = database => ApiKeyAuthentication.Refusal(http, EndpointRight.Read, database) is null,
        };
        var parameters = new Dictionary<string, object?>
        {
            [nameof(Frame.Page)] = page,
            [nameof(Frame.Content)] = typeof(T),
            [nameof(Frame.Error)] = error,
            [nameof(Frame.RefreshMs)] = refreshMs,
            [nameof(Frame.Parameters)] = ParametersOf(http.Request.RouteValues),
        };
        http.Response.Headers.CacheControl = "no-store";
        return Results.Text(await HtmlAsync<Frame>(http, parameters), Html);
    }

    // The path of the request is partly decoded.
    private static string PathOf(HttpContext http) => http.Request.RouteValues is var values && values.ContainsKey("db")
        ? string.Join('/', new[] { "tables", values["db"], values["table"], values["tab"] }.OfType<string>().Select(Uri.EscapeDataString))
        : http.Request.Path.Value!["/console/".Length..];

    // Only the routes of tables have values that their page takes as parameters.
    private static Dictionary<string, object?> ParametersOf(RouteValueDictionary values) => !values.ContainsKey("db") ? [] : new()
    {
        [nameof(TablesPage.Database)] = values["db"],
        [nameof(TablesPage.Table)] = values["table"],
        [nameof(TablesPage.Tab)] = values["tab"],
    };

    private static async Task<string> HtmlAsync<T>(HttpContext http, Dictionary<string, object?> parameters)
        where T : IComponent
    {
        var services = http.RequestServices;
        await using var renderer = new HtmlRenderer(services, services.GetRequiredService<ILoggerFactory>());
        return await renderer.Dispatcher.InvokeAsync(async () =>
            (await renderer.RenderComponentAsync<T>(ParameterView.FromDictionary(parameters))).ToHtmlString());
    }
}
