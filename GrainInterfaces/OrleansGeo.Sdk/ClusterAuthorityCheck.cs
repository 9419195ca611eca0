using System.Net.Security;
using System.Net.Sockets;
using OrleansGeo.Security;

namespace OrleansGeo.Sdk;

/// <summary>
/// Ends the start of a silo whose authority did not sign the certificates of the other silos. Without this check, Orleans tries to reach
/// them for five minutes and then reports only that they do not answer.
/// <para>
/// It connects to a few silos that the membership lists as active. One trusted certificate is enough to start, and silos that do not answer
/// do not matter.
/// </para>
/// </summary>
internal sealed class ClusterAuthorityCheck(IMembershipTable membership, Reloaded<CertificateSet> certificate, CertificateFiles files)
    : ILifecycleParticipant<ISiloLifecycle>
{
    private const int SilosMax = 5;

    // The address of a silo that died long ago may belong to another cluster now.
    private static readonly TimeSpan s_aliveWithin = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(
        nameof(ClusterAuthorityCheck), ServiceLifecycleStage.RuntimeGrainServices + 1, CheckAsync);

    private async Task CheckAsync(CancellationToken cancellation)
    {
        var since = DateTime.UtcNow - s_aliveWithin;
        var silos = (await membership.ReadAllAsync(cancellation)).Members
            .Select(static member => member.Item1)
            .Where(silo => silo.Status == SiloStatus.Active && silo.IAmAliveTime > since)
            .OrderByDescending(static silo => silo.IAmAliveTime)
            .Take(SilosMax)
            .Select(static silo => silo.SiloAddress);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        ending.CancelAfter(s_timeout);
        SiloAddress? untrusted = null;
        await foreach (var asked in Task.WhenEach(silos.Select(async silo => (silo, await IsTrustedAsync(silo, ending.Token)))))
        {
            switch (await asked)
            {
                case (_, true):
                    // A restart must not wait for silos of a lost region.
                    await ending.CancelAsync();
                    return;
                case (var silo, false):
                    untrusted = silo;
                    break;
            }
        }

        cancellation.ThrowIfCancellationRequested();
        if (untrusted is not null)
        {
            throw new UnusableFileException(
                $"The certificate of the silo at {untrusted.Endpoint} is not signed by the authority in {files.Authority}: "
                + "give all silos of a cluster certificates of the same authority.");
        }
    }

    // Null if the silo does not present a certificate.
    private async Task<bool?> IsTrustedAsync(SiloAddress silo, CancellationToken cancellation)
    {
        bool? isTrusted = null;
        try
        {
            using var client = new TcpClient(silo.Endpoint.AddressFamily);
            await client.ConnectAsync(silo.Endpoint, cancellation);
            var options = new SslClientAuthenticationOptions
            {
                TargetHost = GeoTlsExtensions.AnyName,
                RemoteCertificateValidationCallback = (_, _, _, errors) => (isTrusted = CertificateSet.IsTrusted(errors)).Value,
            };
            certificate.Current.Open(options);
            await using var stream = new SslStream(client.GetStream());
            await stream.AuthenticateAsClientAsync(options, cancellation);
        }
        catch (Exception failure) when (failure is SocketException or IOException or OperationCanceledException
            or System.Security.Authentication.AuthenticationException)
        {
            // The certificate counts if the silo presented it before the connection failed.
        }

        return isTrusted;
    }
}
