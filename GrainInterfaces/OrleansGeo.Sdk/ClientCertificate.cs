using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Security;

namespace OrleansGeo.Sdk;

/// <summary>
/// Tells whether a client started with a limited certificate. Gateways close the Orleans connections of such a client, so the validation
/// stops Orleans' own client with the reason before it tries for minutes.
/// </summary>
internal sealed class ClientCertificate(CertificateFiles files, Reloaded<CertificateSet> certificate) : IConfigurationValidator
{
    private readonly string? _grants = CertificateGrants.Of(certificate.Current.Own);

    /// <summary>Returns whether the client with these services has limited rights.</summary>
    public static bool IsLimited(IServiceProvider client) => client.GetService<ClientCertificate>()?._grants is not null;

    public void ValidateConfiguration()
    {
        if (_grants is not null)
        {
            throw new OrleansConfigurationException(
                $"The certificate {files.Certificate} has limited rights ({_grants}), so it cannot call grains. Connect with "
                + $"{nameof(GeoRemoteExtensions.AddRemoteOrleansGeo)} instead of UseOrleansClient.");
        }
    }
}
