using System.Security.Claims;
using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;
using OrleansGeo.Api.Access.Tokens;
using OrleansGeo.Api.Problems;

namespace OrleansGeo.Api.Access;

/// <summary>Authenticates callers by the API key or the token in <c>Authorization: Bearer</c> (RFC 6750).</summary>
internal sealed class ApiKeyAuthentication(
    IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory logs, UrlEncoder encoder, Credentials accepted)
    : AuthenticationHandler<AuthenticationSchemeOptions>(options, logs, encoder)
{
    /// <summary>
    /// The name of the authentication scheme. It is not "Bearer", because hosts usually call the scheme for their own tokens so.
    /// </summary>
    public const string SchemeName = "OrleansGeo";

    private const string HttpScheme = "Bearer";

    protected override Task<AuthenticateResult> HandleAuthenticateAsync()
    {
        if (StringValues.IsNullOrEmpty(Request.Headers.Authorization))
        {
            return Task.FromResult(AuthenticateResult.NoResult());
        }

        var text = BearerOf(Context);
        if (accepted.Tokens is { } tokens && text?.StartsWith(ApiKey.Prefix, StringComparison.Ordinal) == false)
        {
            return AuthenticateTokenAsync(tokens);
        }

        return Task.FromResult(text is not null && accepted.Keys?.Find(text) is { } key
            ? Accept(key)
            : AuthenticateResult.Fail(CredentialRefusedException.UnknownKey()));
    }

    protected override async Task HandleChallengeAsync(AuthenticationProperties properties)
    {
        var given = (await HandleAuthenticateOnceAsync()).Failure as CredentialRefusedException;
        if (given is not { IsTemporary: true })
        {
            Response.Headers.WWWAuthenticate = $"{HttpScheme} realm=\"OrleansGeo\"{(given is null ? "" : ", error=\"invalid_token\"")}";
        }

        var missing = accepted.Tokens is null
            ? "An API key is required: send Authorization: Bearer KEY."
            : $"A token{(accepted.Keys is null ? "" : " or an API key")} is required: send Authorization: Bearer TOKEN.";
        await (given ?? new("key-missing", missing)).Problem.ExecuteAsync(Context);
    }

    protected override Task HandleForbiddenAsync(AuthenticationProperties properties)
    {
        var needed = Context.GetEndpoint()?.Metadata.GetMetadata<EndpointRight>();
        RefusedChanges.Log(Context, needed);
        return Forbidden(needed, DatabaseOf(Context), Credential.Of(Context)).ExecuteAsync(Context);
    }

    /// <summary>
    /// Returns the error for a request that needs a further right than its endpoint does. Returns null if the caller has the right, or if
    /// the host requires no credentials.
    /// </summary>
    public static GeoProblem? Refusal(HttpContext http, EndpointRight needed) => Refusal(http, needed, DatabaseOf(http));

    /// <summary>Returns the same for a request whose path does not name the database.</summary>
    public static GeoProblem? Refusal(HttpContext http, EndpointRight needed, string? database) =>
        Credential.Of(http) is { } caller && !caller.Allows(needed, database) ? Forbidden(needed, database, caller) : null;

    /// <summary>Returns false if the key of a request that is still running was removed since, or has lost the endpoint's right.</summary>
    public static bool IsStillAllowed(HttpContext http) => Credential.Of(http) is not ApiKey
        || (CurrentKey(http) is { } key
            && http.GetEndpoint()?.Metadata.GetMetadata<EndpointRight>() is { } needed && key.Allows(needed, DatabaseOf(http)));

    /// <summary>Returns the error that ends a response without an end of its own, once its key or token has expired; or null.</summary>
    public static GeoProblem? Expiry(HttpContext http)
    {
        var caller = Credential.Of(http);
        return (caller is ApiKey ? CurrentKey(http) : caller)?.Expiry(http.RequestServices.GetRequiredService<TimeProvider>())?.Problem;
    }

    /// <summary>Returns the key or token that a request has sent, or null.</summary>
    public static string? BearerOf(HttpContext http)
    {
        const string Before = HttpScheme + " ";
        return http.Request.Headers.Authorization is [{ } text] && text.StartsWith(Before, StringComparison.OrdinalIgnoreCase)
            ? text[Before.Length..].Trim()
            : null;
    }

    private static ApiKey? CurrentKey(HttpContext http) =>
        BearerOf(http) is { } text ? http.RequestServices.GetRequiredService<Credentials>().Keys?.Find(text) : null;

    private static string? DatabaseOf(HttpContext http) => http.Request.RouteValues["db"] as string;

    private static GeoProblem Forbidden(EndpointRight? needed, string? database, Credential? caller)
    {
        var right = needed?.Describe($"the database {database}") ?? "a right that no key has";
        var detail = $"This request needs {right}; {caller?.Description} has {caller?.DescribeGrants()}.";
        return new(
            ProblemKinds.OfStatus(StatusCodes.Status403Forbidden), new(GeoErrorKind.Invalid, RefusedChanges.Code, detail, "Authorization"));
    }

    private async Task<AuthenticateResult> AuthenticateTokenAsync(TokenClaims tokens)
    {
        var verified = await Context.AuthenticateAsync(tokens.Scheme);
        if (!verified.Succeeded)
        {
            // The messages of other exceptions can describe the host's settings, which are not for callers.
            return AuthenticateResult.Fail(
                verified.Failure as CredentialRefusedException ?? CredentialRefusedException.InvalidToken("the host cannot verify it"));
        }

        return tokens.Read(verified.Principal, verified.Properties.ExpiresUtc, out var wrong) is { } token
            ? Accept(token)
            : AuthenticateResult.Fail(CredentialRefusedException.InvalidToken(wrong!));
    }

    private AuthenticateResult Accept(Credential caller) => caller.Expiry(TimeProvider) is { } expired
        ? AuthenticateResult.Fail(expired)
        : AuthenticateResult.Success(new(new ClaimsPrincipal(new CallerIdentity(caller)), SchemeName));
}

/// <summary>Checks whether the caller has the right that the endpoint needs.</summary>
internal sealed class EndpointRightHandler : AuthorizationHandler<EndpointRight>
{
    /// <summary>Returns true for a request that routing rejects by itself. A guarded endpoint has a policy of its own.</summary>
    public static bool HasNoRoute(AuthorizationHandlerContext context) =>
        context.Resource is HttpContext http && http.GetEndpoint() is not RouteEndpoint;

    protected override Task HandleRequirementAsync(AuthorizationHandlerContext context, EndpointRight requirement)
    {
        if (context.User.Identity is CallerIdentity { Credential: var caller } && context.Resource is HttpContext http
            && caller.Allows(requirement, http.Request.RouteValues["db"] as string))
        {
            context.Succeed(requirement);
        }

        return Task.CompletedTask;
    }
}
