using System.Text.Json;
using Microsoft.AspNetCore.Authentication.JwtBearer;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Access.Tokens;

namespace OrleansGeo.Silo.Tokens;

/// <summary>Configures JwtBearer for the issuer of the settings, and gives the reasons for which it refuses tokens.</summary>
internal sealed class TokenVerification(TokenSettings settings, IdentityProvider provider, TimeProvider time)
{
    // The clock of the issuer may be ahead of this one.
    private static readonly TimeSpan s_earlyMax = TimeSpan.FromMinutes(1);

    // The keys of the issuer are public, so they must never serve as the secret of HMAC.
    private static readonly string[] s_algorithms = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"];

    /// <summary>Makes the web server accept tokens. The settings must have been checked, and have an issuer.</summary>
    public static void AddTo(IServiceCollection services, TokenSettings settings)
    {
        const string Scheme = JwtBearerDefaults.AuthenticationScheme;
        services.AddGeoTokens(Scheme, settings.CopyTo);
        services.AddSingleton(settings).AddSingleton<IdentityProvider>().AddSingleton<TokenVerification>();
        services.AddHostedService(static host => host.GetRequiredService<IdentityProvider>());
        if (settings.ConsoleClient is not null)
        {
            services.AddSingleton<IConsoleSignIn>(static host => host.GetRequiredService<IdentityProvider>());
        }

        services.AddAuthentication(ApiKeyAuthentication.SchemeName).AddJwtBearer(Scheme);
        services.AddOptions<JwtBearerOptions>(Scheme).Configure<TokenVerification>(static (options, checks) => checks.Configure(options));
    }

    private void Configure(JwtBearerOptions options)
    {
        (options.MapInboundClaims, options.SaveToken) = (false, false);
        options.TokenValidationParameters = new()
        {
            ValidIssuer = settings.Issuer,
            ValidAudience = settings.Audience,
            ValidAlgorithms = s_algorithms,
            IssuerSigningKeyResolver = (_, _, id, _) => provider.KeysOf(id),
            LifetimeValidator = (from, until, _, _) => WrongLifetime(from, until) switch
            {
                null => true,
                var refusal => throw refusal,
            },
        };
        options.Events = new() { OnMessageReceived = FindKeyAsync, OnAuthenticationFailed = Explain };
    }

    // The library asks for keys synchronously, so a key that is new must be read before.
    private async Task FindKeyAsync(MessageReceivedContext context)
    {
        context.Token = ApiKeyAuthentication.BearerOf(context.HttpContext);
        if (Peek(context.Token) is not var (issuer, keyId, type))
        {
            context.Fail(CredentialRefusedException.InvalidToken("it is neither a JWT nor an API key"));
        }
        else if (issuer != settings.Issuer)
        {
            context.Fail(CredentialRefusedException.InvalidToken($"its issuer is not {settings.Issuer}"));
        }
        else if (WrongType(type) is { } reason)
        {
            context.Fail(CredentialRefusedException.InvalidToken(reason));
        }
        else if (!provider.KeysOf(keyId).Any() && !await provider.RefreshAsync())
        {
            context.Fail(CredentialRefusedException.IssuerUnavailable());
        }
    }

    // Verifies nothing.
    private static (string Issuer, string KeyId, string Type)? Peek(string? text)
    {
        try
        {
            var token = new JsonWebToken(text);
            return (token.Issuer, token.Kid, token.Typ);
        }
        catch (Exception malformed) when (malformed is ArgumentException or JsonException or FormatException or InvalidOperationException)
        {
            return null;
        }
    }

    // A type is a media type, whose case means nothing and whose prefix is optional (RFC 7515, 4.1.9).
    private static string MediaType(string type) => (type.Contains('/') ? type : $"application/{type}").ToLowerInvariant();

    // RFC 9068 requires at+jwt. Many providers give their access tokens the type JWT or none, so only a setting can require it.
    private string? WrongType(string type)
    {
        var given = MediaType(type);
        if (settings.Type is { } required)
        {
            return given == MediaType(required) ? null : $"its header typ is not {required}; send an access token, not an ID token";
        }

        return given.EndsWith("+jwt", StringComparison.Ordinal) && !given.EndsWith("at+jwt", StringComparison.Ordinal)
            ? "its header typ says that it is not an access token"
            : null;
    }

    private CredentialRefusedException? WrongLifetime(DateTime? from, DateTime? until)
    {
        var now = time.GetUtcNow().UtcDateTime;
        return until is not { } end ? CredentialRefusedException.InvalidToken("it has no claim exp, and would be valid for ever")
            : end <= now ? CredentialRefusedException.ExpiredToken(new(end.Ticks, TimeSpan.Zero))
            : from > now + s_earlyMax ? CredentialRefusedException.InvalidToken("it is not valid yet; check the clocks of issuer and node")
            : null;
    }

    private Task Explain(AuthenticationFailedContext context)
    {
        context.Fail(context.Exception as CredentialRefusedException ?? CredentialRefusedException.InvalidToken(context.Exception switch
        {
            SecurityTokenInvalidAudienceException => $"its audience is not {settings.Audience}",
            SecurityTokenInvalidSignatureException or SecurityTokenInvalidAlgorithmException =>
                $"it has no valid signature with a current key of {settings.Issuer}",
            _ => "it is not a valid signed JWT",
        }));
        return Task.CompletedTask;
    }
}
