using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Runtime;

namespace OrleansGeo.Grains;

/// <summary>Finds a member of the cluster for a node that wants to join. This can be any silo with a running node.</summary>
internal sealed partial class ClusterJoinClient(SiloDirectory silos, PeerServiceClient peers, ILogger<ClusterJoinClient> log)
{
    private string? _lastReason;

    /// <summary>Calls one silo after another until one answers. Returns null if none does.</summary>
    public async Task<byte[]?> AskAsync(string self, byte[] request, CancellationToken cancellation)
    {
        foreach (var silo in silos.Others(self))
        {
            try
            {
                return (await peers.At(silo).JoinAsync(new Immutable<byte[]>(request), cancellation)).Value;
            }
            catch (Exception failure) when (failure is not OperationCanceledException || !cancellation.IsCancellationRequested)
            {
                // The next silo may answer. Repeated requests with the same bytes get the same response.
                LogNoAnswer(failure.Message, silo);
            }
        }

        return null;
    }

    /// <summary>
    /// Asks all other silos for the cluster of their node. Returns as soon as one of them belongs to the caller's own
    /// cluster. Otherwise it waits for all answers.
    /// </summary>
    public async Task<FoundClusters> FindClustersAsync(SiloAddress self, string own, CancellationToken cancellation)
    {
        var found = default(FoundClusters);
        await foreach (var asked in Task.WhenEach(silos.Besides(self).Select(silo => ClusterIdAsync(silo, cancellation))))
        {
            var (silo, clusterId, isSilent) = await asked;
            if (clusterId == own)
            {
                return new(null, null, silo);
            }

            found = clusterId is not null ? found with { Other = (silo, clusterId) }
                : isSilent && silos.WasActive(silo) ? found with { Silent = silo }
                : found;
        }

        cancellation.ThrowIfCancellationRequested();
        return found;
    }

    private async Task<(SiloAddress Silo, string? ClusterId, bool IsSilent)> ClusterIdAsync(
        SiloAddress silo, CancellationToken cancellation)
    {
        try
        {
            return (silo, await peers.At(silo).ClusterIdAsync(cancellation), false);
        }
        catch (Exception failure)
        {
            // The silo has no node, runs an older version, or has failed.
            LogNoCluster(failure.Message, silo);
            return (silo, null, !IsWithoutNode(failure));
        }
    }

    // Orleans has no specific exception type for a silo without the service.
    private static bool IsWithoutNode(Exception failure) =>
        failure is OrleansMessageRejectionException && failure.Message.Contains("not active on this silo", StringComparison.Ordinal);

    /// <summary>Logs why the node is not yet a member. Logs a reason again only after another one.</summary>
    public void OnWait(string reason)
    {
        if (_lastReason != reason)
        {
            _lastReason = reason;
            LogWaits(reason);
        }
    }

    [LoggerMessage(1, LogLevel.Information, "This node is not yet a member of the cluster and tries again: {Reason}. If it should have "
        + "data, check its data directory. A seed of a cluster that has never run needs the option for the first start.")]
    private partial void LogWaits(string reason);

    [LoggerMessage(3, LogLevel.Debug, "Silo {Silo} did not return the id of its cluster: {Failure}")]
    private partial void LogNoCluster(string failure, SiloAddress silo);

    [LoggerMessage(2, LogLevel.Debug, "Silo {Silo} did not answer the request to join: {Failure}")]
    private partial void LogNoAnswer(string failure, SiloAddress silo);
}

/// <summary>The clusters of the other silos of an Orleans cluster.</summary>
/// <param name="Other">A silo whose node belongs to another cluster, and the id of that cluster; null if there is none.</param>
/// <param name="Silent">A silo that was active but does not answer; null if there is none.</param>
/// <param name="Own">A silo whose node belongs to the caller's cluster. If there is one, the other fields are null.</param>
internal readonly record struct FoundClusters((SiloAddress Silo, string ClusterId)? Other, SiloAddress? Silent, SiloAddress? Own);
