using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;

namespace OrleansGeo.Security;

/// <summary>
/// The extension that limits the rights of a client's certificate: a UTF8String of grants, separated by commas. It is critical, so a silo
/// that does not know it refuses the certificate instead of giving it all rights (RFC 5280 §4.2).
/// </summary>
public static class CertificateGrants
{
    /// <summary>The identifier of the extension. It is derived from a UUID, and needs no registration.</summary>
    public const string Oid = "2.25.303506199576550257719959305213937471193";

    // Key usage, alternative names, basic constraints and extended key usage, which the platform understands.
    private static readonly string?[] s_understood = [Oid, "2.5.29.15", "2.5.29.17", "2.5.29.19", "2.5.29.37"];

    /// <summary>Creates the extension.</summary>
    public static X509Extension CreateExtension(string grants)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        writer.WriteCharacterString(UniversalTagNumber.UTF8String, grants);
        return new(Oid, writer.Encode(), critical: true);
    }

    /// <summary>Returns the grants of a certificate; null if it has all rights. An unreadable extension grants nothing.</summary>
    public static string? Of(X509Certificate2 certificate)
    {
        if (certificate.Extensions.FirstOrDefault(static extension => extension.Oid?.Value == Oid) is not { } grants)
        {
            return null;
        }

        try
        {
            return AsnDecoder.ReadCharacterString(grants.RawData, AsnEncodingRules.DER, UniversalTagNumber.UTF8String, out _);
        }
        catch (AsnContentException)
        {
            return "";
        }
    }

    /// <summary>Returns whether the only error of a chain is that the platform does not know the grants of its first certificate.</summary>
    public static bool AreOnlyErrorOf(X509Chain? chain)
    {
        // Windows reports both flags.
        const X509ChainStatusFlags Unknown = X509ChainStatusFlags.HasNotSupportedCriticalExtension;
        const X509ChainStatusFlags Expected = Unknown | X509ChainStatusFlags.InvalidExtension;
        if (chain?.ChainElements is not [{ Certificate: var first }, _, ..] elements)
        {
            return false;
        }

        var errors = chain.ChainStatus.Aggregate(X509ChainStatusFlags.NoError, static (all, one) => all | one.Status);
        return (errors == Unknown || (errors == Expected && OperatingSystem.IsWindows()))
            && elements.Skip(1).All(static issuer => issuer.ChainElementStatus.Length == 0)
            && Of(first) is not null
            && first.Extensions.All(static extension => !extension.Critical || s_understood.Contains(extension.Oid?.Value));
    }
}
