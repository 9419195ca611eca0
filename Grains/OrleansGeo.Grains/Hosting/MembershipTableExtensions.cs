using Orleans.Runtime;

namespace OrleansGeo.Grains;

/// <summary>Changes of the membership that Orleans does not offer.</summary>
internal static class MembershipTableExtensions
{
    /// <summary>Declares a silo dead. Returns false if the table has changed since it was read.</summary>
    public static Task<bool> DeclareDeadAsync(
        this IMembershipTable table, MembershipEntry entry, string tag, TableVersion read, CancellationToken cancellation)
    {
        // A copy, because the table of a primary silo returns its own objects.
        var dead = new MembershipEntry
        {
            SiloAddress = entry.SiloAddress,
            Status = SiloStatus.Dead,
            SuspectTimes = entry.SuspectTimes,
            ProxyPort = entry.ProxyPort,
            HostName = entry.HostName,
            SiloName = entry.SiloName,
            RoleName = entry.RoleName,
            StartTime = entry.StartTime,
            IAmAliveTime = entry.IAmAliveTime,
        };
        return table.UpdateRowAsync(dead, tag, read.Next(), cancellation);
    }
}
