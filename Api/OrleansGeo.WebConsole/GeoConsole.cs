using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Access.Tokens;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Resources;
using OrleansGeo.Api.Watching;
using OrleansGeo.WebConsole.Backups;
using OrleansGeo.WebConsole.Objects;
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

    // Pages load nothing from elsewhere, and no other page may frame them. Drawings have style attributes.
    private const string Policy =
        "default-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; base-uri 'none'; frame-ancestors 'none'";

    private static readonly PageRoute[] s_pages =
    [
        new("map", typeof(MapPage), LiveMs, EndpointRight.Observe),
        new("survival", typeof(SurvivalPage), LiveMs, EndpointRight.Observe),
        new("operations", typeof(OperationsPage), LiveMs, EndpointRight.Observe),
        new("ranges", typeof(RangesPage), LiveMs, EndpointRight.Observe),
        new("metrics", typeof(MetricsPage), LiveMs, EndpointRight.Observe),
        new("nodes", typeof(NodesPage), ReportsMs, EndpointRight.Observe),
        new("sessions", typeof(SessionsPage), ReportsMs, EndpointRight.AnyKey),
        new("backups", typeof(BackupsPage), SlowMs, EndpointRight.ReadAll),
        new("backups/{location}", typeof(BackupsPage), ReportsMs, EndpointRight.ReadAll) { VersionOf = BackupOperations.VersionOf },
        new("patterns", typeof(PatternsPage), 0, EndpointRight.AnyKey),
        new("statements", typeof(StatementsPage), SlowMs, EndpointRight.AnyKey),
        new("tables", typeof(TablesPage), SlowMs, EndpointRight.AnyKey),
        new("tables/{db}/{table?}", typeof(TablesPage), SlowMs, EndpointRight.Read),

        // These pages do not refresh themselves, because their viewer may be typing.
        new("sql", typeof(SqlPage), 0, EndpointRight.AnyKey),
        new("tables/{db}/{table}/{tab}", typeof(TablesPage), 0, EndpointRight.Read),

        // It reads all rows of the tenant, and lists backups.
        new("tenant/{db}/{table}", typeof(TenantPage), 0, EndpointRight.ReadAll) { Section = "tables" },

        // Its query counts among the statements of the database.
        new("objects/{db}", typeof(ObjectsPage), 0, EndpointRight.Read) { Section = "tables" },
    ];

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
        var isDemo = endpoints.ServiceProvider.GetRequiredService<IServiceProviderIsService>().IsService(typeof(IDemo));
        foreach (var route in s_pages.Where(route => isDemo || route.Content != typeof(PatternsPage)))
        {
            group.MapGet($"/console/{route.Pattern}", (HttpContext http, ClusterWatch watch) => RenderAsync(route, http, watch))
                .Needs(route.Right);
        }

        group.MapGet("/console/operations/{id}", StartedOperations.RenderAsync).Needs(EndpointRight.AnyKey);
        group.MapGet("/console/places/tables", Places.ListTablesAsync).Needs(EndpointRight.AnyKey);
        group.MapGet("/console/places/objects", Places.ListObjectsAsync).Needs(EndpointRight.AnyKey);
        return group;
    }

    private static async Task<IResult> ShellAsync(HttpContext http)
    {
        var services = http.RequestServices;
        ConsoleSignIn? signIn = null;
        if (services.GetService<IConsoleSignIn>() is { } provider)
        {
            signIn = await provider.FindAsync(http.RequestAborted);
        }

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
        return Results.Text("<!doctype html>" + await Rendering.HtmlAsync<Shell>(http, parameters), Rendering.Html);
    }

    private static async Task<IResult> RenderAsync(PageRoute route, HttpContext http, ClusterWatch watch)
    {
        var (state, error) = await watch.GetAsync(http.RequestAborted);
        if (state is null)
        {
            return new GeoProblem(error!);
        }

        var version = error is null ? route.VersionOf?.Invoke(state) : null;
        if (version is not null && http.Request.Headers.IfNoneMatch == version)
        {
            return Results.StatusCode(StatusCodes.Status304NotModified);
        }

        var page = new PageContext(
            state with { Operations = [.. state.Operations.Select(operation => OperationEndpoints.Visible(http, operation))] },
            watch.Events,
            http.RequestServices.GetRequiredService<ClusterSource>(),
            http.RequestServices.GetService<IDemo>(),
            PathOf(route, http.Request.RouteValues),
            http.Request.Query.ToDictionary(static pair => pair.Key, static pair => pair.Value.ToString(), StringComparer.Ordinal),
            http.RequestAborted)
        {
            CalledStore = http.RequestServices.GetRequiredService<IGeoStore>(),
            MayRead = database => ApiKeyAuthentication.Refusal(http, EndpointRight.Read, database) is null,
            MayAdministrate = ApiKeyAuthentication.Refusal(http, EndpointRight.AdminAll, null) is null,
        };
        return await Rendering.AnswerAsync<Frame>(http, new()
        {
            [nameof(Frame.Page)] = page,
            [nameof(Frame.Content)] = route.Content,
            [nameof(Frame.Section)] = route.Section,
            [nameof(Frame.Version)] = version,
            [nameof(Frame.Error)] = error,
            [nameof(Frame.RefreshMs)] = route.RefreshMs,
            [nameof(Frame.Parameters)] = ParametersOf(http.Request.RouteValues),
        });
    }

    // The path of the request is partly decoded.
    private static string PathOf(PageRoute route, RouteValueDictionary values) => string.Join(
        '/',
        route.Pattern.Split('/').Select(segment => segment is ['{', .. var name, '}'] ? values[name.TrimEnd('?')] as string : segment)
            .OfType<string>().Select(Uri.EscapeDataString));

    // Components match the names of their parameters in any case. The check of rights needs the name db.
    private static Dictionary<string, object?> ParametersOf(RouteValueDictionary values) =>
        values.ToDictionary(static pair => pair.Key == "db" ? "Database" : pair.Key, static pair => pair.Value);
}
