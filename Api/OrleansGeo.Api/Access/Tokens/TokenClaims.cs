using System.Collections.Frozen;
using System.Security.Claims;
using System.Text.Json;

namespace OrleansGeo.Api.Access.Tokens;

/// <summary>Reads the caller and its grants from the claims of a verified token.</summary>
/// <param name="scheme">The authentication scheme that verifies tokens.</param>
/// <param name="options">Options for which <see cref="Wrong"/> returns nothing.</param>
internal sealed class TokenClaims(string scheme, GeoTokenOptions options)
{
    // The limit of OpenID Connect.
    private const int SubjectCharsMax = 255;

    // The ValueType of a claim that is an object. That of an array within an array begins with it.
    private const string JsonType = "JSON";

    private readonly FrozenDictionary<string, Grant[]> _roles = options.Roles.ToFrozenDictionary(
        static role => role.Key, static role => Array.ConvertAll(Split(role.Value), static text => Parse(text)!.Value),
        StringComparer.Ordinal);

    /// <summary>The authentication scheme that verifies tokens.</summary>
    public string Scheme => scheme;

    /// <summary>Returns one message for each error in the options.</summary>
    public static IEnumerable<string> Wrong(GeoTokenOptions options)
    {
        if (options.GrantsClaim is null && options.Roles.Count == 0)
        {
            yield return "No token would have a grant: name the claim of grants, or give grants to a role.";
        }

        foreach (var (role, grants) in options.Roles)
        {
            if (Split(grants).DefaultIfEmpty("").FirstOrDefault(static text => Parse(text) is null) is { } invalid)
            {
                yield return $"The role {role} has the invalid grant '{invalid}'; a grant is {Grant.Forms}.";
            }
        }
    }

    /// <summary>Returns the token with these claims. Returns null and the reason if they name no caller.</summary>
    public Token? Read(ClaimsPrincipal claims, DateTimeOffset? expires, out string? wrong)
    {
        if (Values(claims, options.SubjectClaim).ToArray() is not [{ Length: > 0 and <= SubjectCharsMax } subject])
        {
            wrong = $"it needs one claim {options.SubjectClaim} of 1 to {SubjectCharsMax} characters, which names the caller";
            return null;
        }

        // A claim such as 'scope' also has values for other programs, so these do not make the token invalid.
        string[] listed = options.GrantsClaim is { } claim ? [.. Values(claims, claim).SelectMany(Split)] : [];
        var ofRoles = Values(claims, options.RolesClaim).SelectMany(role => _roles.GetValueOrDefault(role, []));
        wrong = null;
        return new(
            subject, [.. listed.Select(Parse).OfType<Grant>().Concat(ofRoles).Distinct()],
            Array.FindAll(listed, static text => Parse(text) is null), expires);
    }

    private static string[] Split(string grants) => grants.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries);

    private static Grant? Parse(string text) => Grant.TryParse(text, out var grant) ? grant : null;

    // The name of a claim can be an address, which has dots too. So a name is a path only if no claim has it.
    private static IEnumerable<string> Values(ClaimsPrincipal claims, string name)
    {
        if (Named(claims, name).Any() || name.Split('.') is not [var first, _, ..] path)
        {
            return Named(claims, name).Where(static claim => !claim.ValueType.StartsWith(JsonType, StringComparison.Ordinal))
                .Select(static claim => claim.Value);
        }

        return Named(claims, first).Where(static claim => claim.ValueType == JsonType)
            .SelectMany(claim => Texts(path.Skip(1).Aggregate(JsonElement.Parse(claim.Value), Member)));
    }

    // ClaimsPrincipal.FindAll ignores case, but the names of claims do not.
    private static IEnumerable<Claim> Named(ClaimsPrincipal claims, string name) => claims.Claims.Where(claim => claim.Type == name);

    private static JsonElement Member(JsonElement value, string name) =>
        value.ValueKind == JsonValueKind.Object && value.TryGetProperty(name, out var member) ? member : default;

    private static IEnumerable<string> Texts(JsonElement value)
    {
        JsonElement[] items = value.ValueKind == JsonValueKind.Array ? [.. value.EnumerateArray()] : [value];
        return items.Where(static item => item.ValueKind == JsonValueKind.String).Select(static item => item.GetString()!);
    }
}
