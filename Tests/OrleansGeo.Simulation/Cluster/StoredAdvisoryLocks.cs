using OrleansGeo.Protocol;

namespace OrleansGeo.Simulation.Cluster;

/// <summary>Looks at the records of advisory locks on the disks.</summary>
internal static class StoredAdvisoryLocks
{
    /// <summary>Counts the records of locks, or of leases, at the leaseholder of a database's table. Null if it has none.</summary>
    public static int? Count(SimCluster cluster, string database, bool ofLeases = false)
    {
        if (cluster.View.FindTable(new(database, AdvisoryTable.Name))?.Info.Id is not { } table)
        {
            return 0;
        }

        var span = ofLeases ? AdvisoryKeys.Leases(table) : AdvisoryKeys.Locks(table);
        int? count = 0;
        foreach (var range in cluster.View.RangesByStart.Values.Where(range => range.Span.Overlaps(span)))
        {
            var holder = cluster.Cluster.Nodes.Values.Select(static node => node.Node)
                .FirstOrDefault(node => node?.LocalReplica(range.Id) is { HasLease: true });
            count += holder?.Rows.Mvcc.ReadAll(holder.Storage, span, HlcTimestamp.Max).Count(row => range.Span.Contains(row.Key));
        }

        return count;
    }
}
