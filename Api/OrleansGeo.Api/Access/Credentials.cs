using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.DependencyInjection.Extensions;
using OrleansGeo.Api.Access.Tokens;
using OrleansGeo.Security;

namespace OrleansGeo.Api.Access;

/// <summary>The credentials that a host accepts: API keys, tokens, or both. A host without this service requires none.</summary>
internal sealed class Credentials(Reloaded<ApiKeyRing>? keys = null, TokenClaims? tokens = null)
{
    /// <summary>The API keys; null if the host has none.</summary>
    public ApiKeyRing? Keys => keys?.Current;

    /// <summary>The meaning of the claims of tokens; null if the host accepts no tokens.</summary>
    public TokenClaims? Tokens => tokens;

    /// <summary>Makes a host require a credential for each request, unless it does already.</summary>
    public static IServiceCollection Require(IServiceCollection services)
    {
        if (services.Any(static service => service.ServiceType == typeof(Credentials)))
        {
            return services;
        }

        services.TryAddSingleton(TimeProvider.System);
        services.AddSingleton<Credentials>();
        services.AddAuthentication()
            .AddScheme<AuthenticationSchemeOptions, ApiKeyAuthentication>(ApiKeyAuthentication.SchemeName, static _ => { });
        services.AddAuthorization(static options =>
            options.FallbackPolicy = new AuthorizationPolicyBuilder().RequireAssertion(EndpointRightHandler.HasNoRoute).Build());
        services.AddSingleton<IAuthorizationHandler, EndpointRightHandler>();

        // By default the framework logs each rejected request, so an unauthorized caller could fill the logs. Metrics count these requests
        // by status.
        return services.AddLogging(static logs => logs
            .AddFilter("Microsoft.AspNetCore.Authorization", LogLevel.Warning)
            .AddFilter(typeof(ApiKeyAuthentication).FullName, LogLevel.Warning));
    }
}
