using OrleansGeo.Api.Problems;

namespace OrleansGeo.Api.Access;

/// <summary>The reason why a request is not authenticated. ASP.NET Core carries such a reason as an exception.</summary>
internal sealed class CredentialRefusedException(string code, string detail) : Exception(detail)
{
    private const string IssuerUnavailableCode = "issuer-unavailable";
    private const string UnknownKeyCode = "key-unknown";
    private const int RetryAfterMs = 5_000;

    /// <summary>True if the credential may be valid, but cannot be verified now.</summary>
    public bool IsTemporary => code == IssuerUnavailableCode;

    /// <summary>True if the credential is no key of the key file.</summary>
    public bool IsUnknownKey => code == UnknownKeyCode;

    /// <summary>The response.</summary>
    public GeoProblem Problem => IsTemporary
        ? new(
            new ProblemKind(StatusCodes.Status503ServiceUnavailable, code, "The token cannot be verified now", true),
            new(GeoErrorKind.RegionUnavailable, code, Message, RetryAfterMs: RetryAfterMs))
        : new(ProblemKinds.OfStatus(StatusCodes.Status401Unauthorized), new(GeoErrorKind.Invalid, code, Message, "Authorization"));

    /// <summary>Refuses a key that the key file does not have.</summary>
    public static CredentialRefusedException UnknownKey() =>
        new(UnknownKeyCode, "The API key is unknown. Send a valid key as Authorization: Bearer KEY.");

    /// <summary>Refuses a token. The reason continues "The token is refused:".</summary>
    public static CredentialRefusedException InvalidToken(string reason) => new("token-invalid", $"The token is refused: {reason}.");

    /// <summary>Refuses a token that has expired.</summary>
    public static CredentialRefusedException ExpiredToken(DateTimeOffset end) =>
        new("token-expired", $"The token expired at {KeyExpiry.Text(end)}. Get a new one from the identity provider.");

    /// <summary>Refuses a token whose signing key is not known while its issuer cannot be asked.</summary>
    public static CredentialRefusedException IssuerUnavailable() => new(
        IssuerUnavailableCode, "This node cannot get the signing keys of the identity provider; its log has the reason. Try again later.");
}
