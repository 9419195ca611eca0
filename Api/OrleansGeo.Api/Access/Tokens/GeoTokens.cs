namespace OrleansGeo.Api.Access.Tokens;

/// <summary>The claims of a token that name its caller and give it grants.</summary>
public sealed class GeoTokenOptions
{
    /// <summary>The claim that names the caller in logs and limits.</summary>
    public string SubjectClaim { get; set; } = "sub";

    /// <summary>The claim that lists grants, such as <c>write:shop</c>; null if only <see cref="Roles"/> give grants.</summary>
    public string? GrantsClaim { get; set; }

    /// <summary>The claim that lists roles or groups. As in the other names of claims, a dot selects a member of an object.</summary>
    public string RolesClaim { get; set; } = "roles";

    /// <summary>The grants of each role or group, separated by commas. Other roles give no grants.</summary>
    public IDictionary<string, string> Roles { get; } = new Dictionary<string, string>(StringComparer.Ordinal);
}

/// <summary>Adds the tokens of an identity provider to the REST interface of a host.</summary>
public static class GeoTokens
{
    /// <summary>
    /// Requires a bearer token for each request, as <see cref="ApiKeys.AddGeoApiKeys"/> requires a key. A host that calls both accepts
    /// both. The host verifies the tokens, so this package needs no library for them.
    /// </summary>
    /// <param name="services">The services of the host.</param>
    /// <param name="scheme">The authentication scheme that verifies tokens, such as that of <c>AddJwtBearer</c>.</param>
    /// <param name="configure">Says which claims give grants.</param>
    /// <exception cref="ArgumentException">The options are invalid.</exception>
    public static IServiceCollection AddGeoTokens(this IServiceCollection services, string scheme, Action<GeoTokenOptions> configure)
    {
        var options = new GeoTokenOptions();
        configure(options);
        if (TokenClaims.Wrong(options).FirstOrDefault() is { } wrong)
        {
            throw new ArgumentException(wrong, nameof(configure));
        }

        return Credentials.Require(services.AddSingleton(new TokenClaims(scheme, options)));
    }
}
