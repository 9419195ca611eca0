using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace OrleansGeo.Api.Access;

/// <summary>
/// An API key as the host stores it: its name, the hash of its text, its grants, its limits and its expiry. The text is
/// <c>geo.NAME.SECRET</c> with 256 random bits. So one round of SHA-256 is enough: a slow hash, as used for passwords, only helps against
/// secrets that can be guessed.
/// </summary>
internal sealed class ApiKey(string name, byte[] hash, ImmutableArray<Grant> grants, KeyLimits limits, DateTimeOffset? expires)
    : Credential(grants, limits, expires)
{
    /// <summary>The beginning of the text of every key.</summary>
    public const string Prefix = "geo.";

    private const string ExpiresField = "expires=";
    private const string HashKind = "sha256:";
    private const int SecretBytes = 32;
    private const int NameCharsMax = 63;

    /// <summary>The name of the key. It appears in error messages and is not secret.</summary>
    public override string Name { get; } = name;

    public override string Description { get; } = $"the key {name}";

    /// <summary>Creates a key. Returns it with its text, which is stored nowhere.</summary>
    public static (ApiKey Key, string Text) New(
        string name, IEnumerable<Grant> grants, KeyLimits? limits = null, DateTimeOffset? expires = null)
    {
        var text = $"{Prefix}{name}.{Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(SecretBytes))}";
        return (new(name, HashOf(text), [.. grants], limits ?? KeyLimits.None, expires), text);
    }

    /// <summary>Returns whether a text is a valid name of a key.</summary>
    public static bool IsName(string name) =>
        name.Length is > 0 and <= NameCharsMax && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');

    /// <summary>Parses a line of the key file. Returns null and the reason if the line is invalid.</summary>
    public static ApiKey? Parse(string line, out string? wrong)
    {
        var parts = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        var hash = new byte[SecretBytes];
        if (parts.Length < 3 || !IsName(parts[0]))
        {
            wrong = "the line does not have the form NAME HASH GRANT,… LIMIT …";
            return null;
        }

        if (!parts[1].StartsWith(HashKind, StringComparison.Ordinal)
            || !Convert.TryFromBase64String(parts[1][HashKind.Length..], hash, out var length) || length != hash.Length)
        {
            wrong = $"the hash of {parts[0]} must be {HashKind} followed by {hash.Length} bytes in base64";
            return null;
        }

        var grants = ImmutableArray.CreateBuilder<Grant>();
        foreach (var text in parts[2].Split(','))
        {
            if (!Grant.TryParse(text, out var grant))
            {
                wrong = $"{parts[0]} has the invalid grant '{text}'; a grant is {Grant.Forms}";
                return null;
            }

            grants.Add(grant);
        }

        var limits = KeyLimits.None;
        DateTimeOffset? expires = null;
        foreach (var text in parts.AsSpan(3))
        {
            if (text.StartsWith(ExpiresField, StringComparison.Ordinal))
            {
                if (expires is not null || (expires = KeyExpiry.ParseTime(text[ExpiresField.Length..])) is null)
                {
                    wrong = $"{parts[0]} has the invalid or repeated expiry '{text}'; an expiry is {KeyExpiry.TimeForms}";
                    return null;
                }
            }
            else if (limits.With(text) is { } more)
            {
                limits = more;
            }
            else
            {
                wrong = $"{parts[0]} has the invalid or repeated limit '{text}'; a limit is {KeyLimits.Forms}";
                return null;
            }
        }

        wrong = null;
        return new(parts[0], hash, grants.ToImmutable(), limits, expires);
    }

    /// <summary>Returns the name in the text of a key; null if the text does not have the form of a key.</summary>
    public static string? NameIn(string text)
    {
        var dot = text.LastIndexOf('.');
        return dot > Prefix.Length && text.StartsWith(Prefix, StringComparison.Ordinal) ? text[Prefix.Length..dot] : null;
    }

    /// <summary>Returns whether this is the text of the key. The duration does not depend on where the texts differ.</summary>
    public bool Matches(string text) => CryptographicOperations.FixedTimeEquals(HashOf(text), hash);

    /// <summary>Returns the line for the key file. It contains no secret.</summary>
    public override string ToString() => $"{Name} {HashKind}{Convert.ToBase64String(hash)} {string.Join(',', Grants)}{Limits}"
        + (Expires is { } end ? $" {ExpiresField}{KeyExpiry.Text(end)}" : "");

    protected override CredentialRefusedException ExpiredAt(DateTimeOffset end) =>
        new("key-expired", $"The API key {Name} expired at {KeyExpiry.Text(end)}. Ask an operator of the cluster for a new key.");

    private static byte[] HashOf(string text) => SHA256.HashData(Encoding.UTF8.GetBytes(text));
}
