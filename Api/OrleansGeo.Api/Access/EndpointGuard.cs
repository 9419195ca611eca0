using System.Diagnostics.CodeAnalysis;
using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http.Features;
using OrleansGeo.Api.Access.Callers;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;

namespace OrleansGeo.Api.Access;

/// <summary>
/// Protects the endpoints that declare an <see cref="EndpointRight"/>, and no other endpoints of the host. It rejects callers without the
/// right, web pages of other origins, and callers above their limits, before the body is read. The guard is part of the endpoint, so it
/// does not depend on the path or on other middleware.
/// </summary>
internal sealed class EndpointGuard(CallerUsage usage, NodeMemory memory, HostNames names, IServiceProviderIsService services)
{
    private readonly bool _hasKeys = HasKeys(services);

    /// <summary>Returns whether the host requires API keys or tokens.</summary>
    public static bool HasKeys(IServiceProviderIsService services) => services.IsService(typeof(Credentials));

    /// <summary>
    /// Adds the guard to an endpoint unless it has it. API keys authenticate the endpoint's callers, whatever scheme is the host's default.
    /// </summary>
    public static void Protect(EndpointBuilder endpoint)
    {
        if (endpoint.Metadata.OfType<Guarded>().Any())
        {
            return;
        }

        var next = endpoint.RequestDelegate ?? throw new InvalidOperationException($"{endpoint.DisplayName} has no handler to guard");
        var needed = endpoint.Metadata.OfType<EndpointRight>().LastOrDefault() is { Right: not null } right
            && HasKeys(endpoint.ApplicationServices.GetRequiredService<IServiceProviderIsService>()) ? right : null;
        if (needed is not null)
        {
            var rights = endpoint.Metadata.OfType<EndpointRight>().ToArray();
            endpoint.Metadata.Add(new AuthorizationPolicy(rights, [ApiKeyAuthentication.SchemeName]));
        }

        // As in the framework, a host that allows anonymous callers for the endpoint opens it to everyone.
        var enforced = endpoint.Metadata.OfType<IAllowAnonymous>().Any() ? null : needed;
        endpoint.RequestDelegate = http => http.RequestServices.GetRequiredService<EndpointGuard>().InvokeAsync(http, enforced, next);
        endpoint.Metadata.Add(new Guarded());
    }

    private async Task InvokeAsync(HttpContext http, EndpointRight? needed, RequestDelegate next)
    {
        ClaimsPrincipal? caller = null;
        if (_hasKeys)
        {
            // The framework authenticates a request once and keeps the result, so the key is not hashed again.
            caller = (await http.AuthenticateAsync(ApiKeyAuthentication.SchemeName)).Principal;
        }

        var key = (caller?.Identity as CallerIdentity)?.Credential;
        if (needed is not null && !await IsAllowedAsync(http, needed, caller, key))
        {
            return;
        }

        if (!_hasKeys && ForeignPages.Refusal(http, names) is { } foreign)
        {
            await foreign.ExecuteAsync(http);
            return;
        }

        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } body
            && body.MaxRequestBodySize is null or > JsonBody.RowBytesMax)
        {
            body.MaxRequestBodySize = JsonBody.RowBytesMax;
        }

        if (IsProbe(http))
        {
            await next(http);
        }
        else if (TryCount(http, key, out var counted, out var limitError))
        {
            using (counted)
            {
                await next(http);
            }
        }
        else
        {
            await new GeoProblem(limitError).ExecuteAsync(http);
        }
    }

    // Probes are not limited. They may come from an address that clients share, and a rejected probe would take the node out of service for
    // all clients.
    private static bool IsProbe(HttpContext http) => http.Request.Path.Value is "/livez" or "/readyz";

    private bool TryCount(
        HttpContext http, Credential? key, [NotNullWhen(true)] out CountedRequest? counted, [NotNullWhen(false)] out GeoError? error)
    {
        counted = null;
        error = http.Features.Get<CountedConnections.OneTooMany>()?.Error;
        if (error is not null)
        {
            // HTTP/2 has no such header. There the time limit closes the connection.
            http.Response.Headers.Connection = HttpProtocol.IsHttp2(http.Request.Protocol) ? default : "close";
            return false;
        }

        counted = CountedRequest.Begin(usage, memory, key, http, out error);
        return counted is not null;
    }

    // The framework's authorization passes every request if it runs before routing, as in a program that calls UseRouting but not
    // UseAuthorization.
    private static async ValueTask<bool> IsAllowedAsync(HttpContext http, EndpointRight needed, ClaimsPrincipal? caller, Credential? key)
    {
        if (key is null)
        {
            await http.ChallengeAsync(ApiKeyAuthentication.SchemeName);
            return false;
        }

        // The endpoint itself may check further rights of http.User.
        if (http.User.Identity is not CallerIdentity)
        {
            http.User = caller!;
        }

        if (key.Allows(needed, http.Request.RouteValues["db"] as string))
        {
            return true;
        }

        await http.ForbidAsync(ApiKeyAuthentication.SchemeName);
        return false;
    }

    private sealed class Guarded;
}
