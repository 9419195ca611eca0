using System.Security.Claims;
using Microsoft.AspNetCore.Http.Features.Authentication;
using OrleansGeo.Sql;

namespace OrleansGeo.Api.Access;

/// <summary>An API key or a token that the host has verified.</summary>
internal abstract class Credential(ImmutableArray<Grant> grants, KeyLimits limits, DateTimeOffset? expires)
{
    /// <summary>The name in logs.</summary>
    public abstract string Name { get; }

    /// <summary>The caller in messages, such as <c>the key orders</c>.</summary>
    public abstract string Description { get; }

    /// <summary>The rights.</summary>
    public ImmutableArray<Grant> Grants => grants;

    /// <summary>The limits on each node.</summary>
    public KeyLimits Limits => limits;

    /// <summary>The time from which it is refused; null for never.</summary>
    public DateTimeOffset? Expires => expires;

    /// <summary>Returns the credential of a request; null if it has none.</summary>
    public static Credential? Of(HttpContext http) =>

        // The property http.User would create a user for each request without a credential.
        (http.Features.Get<IHttpAuthenticationFeature>()?.User?.Identity as CallerIdentity)?.Credential;

    /// <summary>Returns whether a grant allows the use of an endpoint.</summary>
    public bool Allows(EndpointRight endpoint, string? database)
    {
        foreach (var grant in Grants)
        {
            if (grant.Allows(endpoint, database))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the rights for statements of SQL in a database.</summary>
    public SqlRights SqlRightsIn(string database) =>
        SqlRights.All.LimitedTo(database, needed => Allows(EndpointRight.Of(needed), needed.Database));

    /// <summary>Lists the grants for a caller that lacks a right.</summary>
    public virtual string DescribeGrants() => string.Join(", ", Grants);

    /// <summary>Returns the refusal if the credential has expired, or null.</summary>
    public CredentialRefusedException? Expiry(TimeProvider time) => Expires is { } end && time.GetUtcNow() >= end ? ExpiredAt(end) : null;

    /// <summary>Returns the refusal after the expiry.</summary>
    protected abstract CredentialRefusedException ExpiredAt(DateTimeOffset end);
}

/// <summary>A caller with an API key or a token.</summary>
internal sealed class CallerIdentity(Credential credential) : ClaimsIdentity(ApiKeyAuthentication.SchemeName)
{
    /// <summary>The key or token.</summary>
    public Credential Credential { get; } = credential;
}
