using Microsoft.Extensions.Logging;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>
/// Removes the rows of dead silos in the background. Every silo learns of a death, and the first active one does the work. A row that
/// stays does no harm: Orleans replaces it at the next call of its grain.
/// </summary>
/// <param name="self">The address of this silo.</param>
/// <param name="membership">Returns the current membership.</param>
/// <param name="log">The log.</param>
/// <param name="stopping">Cancelled when this silo stops.</param>
internal sealed partial class DeadSiloCleanup(
    SiloAddress self, Func<ClusterMembershipSnapshot> membership, ILogger log, CancellationToken stopping)
{
    /// <summary>Starts the work, and returns its end. Orleans also names silos that are still shutting down; their rows stay.</summary>
    public Task Start(IEnumerable<SiloAddress> silos, Func<SiloAddress, CancellationToken, Task> remove)
    {
        var now = membership();
        var first = now.Members.Values.Where(static silo => silo.Status == SiloStatus.Active).Min(static silo => silo.SiloAddress);
        List<SiloAddress> dead = self.Equals(first) ? [.. silos.Where(silo => now.GetSiloStatus(silo) == SiloStatus.Dead)] : [];
        return Task.Run(() => Task.WhenAll(dead.Select(RemoveAsync)), stopping);

        async Task RemoveAsync(SiloAddress silo)
        {
            try
            {
                await remove(silo, stopping);
            }
            catch (GeoException failure)
            {
                LogFailure(log, silo, failure);
            }
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Some rows of the dead silo {Silo} stay in the grain directory.")]
    private static partial void LogFailure(ILogger log, SiloAddress silo, Exception failure);
}
