using Orleans;
using Orleans.Runtime;

namespace OrleansGeo.Clustering;

/// <summary>
/// Lets a client retry its start if it reaches no majority of the databases, under the same conditions as Orleans' own filter for
/// unreachable silos. Orleans' filter knows only Orleans' exceptions, and ends the client after any other.
/// </summary>
internal sealed class MajorityRetryFilter(IClientConnectionRetryFilter orleans) : IClientConnectionRetryFilter
{
    public Task<bool> ShouldRetryConnectionAttempt(Exception exception, CancellationToken cancellationToken) =>
        orleans.ShouldRetryConnectionAttempt(
            exception is MembershipUnavailableException ? new SiloUnavailableException(exception.Message, exception) : exception,
            cancellationToken);
}
