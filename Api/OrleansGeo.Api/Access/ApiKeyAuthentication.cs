using System.Security.Claims;
using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;
using OrleansGeo.Api.Problems;
using OrleansGeo.Security;

namespace OrleansGeo.Api.Access;

/// <summary>Authenticates callers by the API key in <c>Authorization: Bearer</c> (RFC 6750).</summary>
internal sealed class ApiKeyAuthentication(
    IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory logs, UrlEncoder encoder, Reloaded<ApiKeyRing> keys)
    : AuthenticationHandler<AuthenticationSchemeOptions>(options, logs, encoder)
{
    /// <summary>
    /// The name of the authentication scheme. It is not "Bearer", because hosts usually call the scheme for their own tokens so.
    /// </summary>
    public const string SchemeName = "OrleansGeo";

    private const string HttpScheme = "Bearer";

    protected override Task<AuthenticateResult> HandleAuthenticateAsync() => Task.FromResult(Authenticate());

    protected override Task HandleChallengeAsync(AuthenticationProperties properties)
    {
        var (challenge, code, detail) = StringValues.IsNullOrEmpty(Request.Headers.Authorization)
            ? ("", "key-missing", "An API key is required: send Authorization: Bearer KEY.")
            : (", error=\"invalid_token\"", "key-unknown", "The API key is unknown. Send a valid key as Authorization: Bearer KEY.");
        Response.Headers.WWWAuthenticate = $"{HttpScheme} realm=\"OrleansGeo\"{challenge}";
        return Problem(StatusCodes.Status401Unauthorized, code, detail).ExecuteAsync(Context);
    }

    protected override Task HandleForbiddenAsync(AuthenticationProperties properties)
    {
        var needed = Context.GetEndpoint()?.Metadata.GetMetadata<EndpointRight>();
        RefusedChanges.Log(Context, needed);
        return Forbidden(needed, DatabaseOf(Context), (Context.User.Identity as ApiKeyIdentity)?.Key).ExecuteAsync(Context);
    }

    /// <summary>
    /// Returns the error for a request that needs a further right than its endpoint does. Returns null if the caller's key has the right,
    /// or if no keys are required.
    /// </summary>
    public static GeoProblem? Refusal(HttpContext http, EndpointRight needed) => Refusal(http, needed, DatabaseOf(http));

    /// <summary>Returns the same for a request whose path does not name the database.</summary>
    public static GeoProblem? Refusal(HttpContext http, EndpointRight needed, string? database) =>
        http.User.Identity is ApiKeyIdentity { Key: var key } && !key.Allows(needed, database)
            ? Forbidden(needed, database, key)
            : null;

    /// <summary>Returns false if the key of a request that is still running was removed since, or has lost the endpoint's right.</summary>
    public static bool IsStillAllowed(HttpContext http) => http.User.Identity is not ApiKeyIdentity
        || (Find(http.RequestServices.GetRequiredService<Reloaded<ApiKeyRing>>(), http.Request.Headers.Authorization) is { } key
            && http.GetEndpoint()?.Metadata.GetMetadata<EndpointRight>() is { } needed && key.Allows(needed, DatabaseOf(http)));

    private static ApiKey? Find(Reloaded<ApiKeyRing> keys, StringValues header)
    {
        const string Before = HttpScheme + " ";
        return header.Count == 1 && header[0] is { } text && text.StartsWith(Before, StringComparison.OrdinalIgnoreCase)
            ? keys.Current.Find(text[Before.Length..].Trim())
            : null;
    }

    private static string? DatabaseOf(HttpContext http) => http.Request.RouteValues["db"] as string;

    private static GeoProblem Forbidden(EndpointRight? needed, string? database, ApiKey? key)
    {
        var right = needed?.Describe($"the database {database}") ?? "a right that no key has";
        return Problem(
            StatusCodes.Status403Forbidden, RefusedChanges.Code,
            $"This request needs {right}; the key {key?.Name} has {string.Join(", ", key?.Grants ?? [])}.");
    }

    private AuthenticateResult Authenticate()
    {
        var header = Request.Headers.Authorization;
        if (StringValues.IsNullOrEmpty(header))
        {
            return AuthenticateResult.NoResult();
        }

        var key = Find(keys, header);
        return key is null
            ? AuthenticateResult.Fail("unknown key")
            : AuthenticateResult.Success(new(new ClaimsPrincipal(new ApiKeyIdentity(key)), SchemeName));
    }

    private static GeoProblem Problem(int status, string code, string detail) =>
        new(ProblemKinds.OfStatus(status), new(GeoErrorKind.Invalid, code, detail, "Authorization"));
}

/// <summary>A caller with an API key.</summary>
internal sealed class ApiKeyIdentity(ApiKey key) : ClaimsIdentity(ApiKeyAuthentication.SchemeName)
{
    /// <summary>The key.</summary>
    public ApiKey Key { get; } = key;
}

/// <summary>Checks whether the caller's key has the right that the endpoint needs.</summary>
internal sealed class EndpointRightHandler : AuthorizationHandler<EndpointRight>
{
    /// <summary>Returns whether the endpoint declares the right that it needs.</summary>
    public static bool IsDeclared(AuthorizationHandlerContext context) =>
        context.Resource is HttpContext http && EndpointRights.IsDeclared(http);

    protected override Task HandleRequirementAsync(AuthorizationHandlerContext context, EndpointRight requirement)
    {
        if (context.User.Identity is ApiKeyIdentity { Key: var key } && context.Resource is HttpContext http
            && key.Allows(requirement, http.Request.RouteValues["db"] as string))
        {
            context.Succeed(requirement);
        }

        return Task.CompletedTask;
    }
}
