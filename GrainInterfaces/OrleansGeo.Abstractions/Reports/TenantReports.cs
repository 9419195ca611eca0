using OrleansGeo.Primitives;

namespace OrleansGeo.Reports;

/// <summary>The sizes of the tables of a tenant, and the nodes and backups that store its rows.</summary>
/// <param name="Cluster">The id of the cluster.</param>
/// <param name="Database">The database.</param>
/// <param name="Table">The table of the tenants.</param>
/// <param name="Key">The values of its primary key, as text.</param>
/// <param name="Region">The region of its row; null if only followers or old versions are left.</param>
/// <param name="Version">The version as of which the rows were counted.</param>
/// <param name="Time">The time of that version, in RFC 3339.</param>
/// <param name="Tables">Its table and all that follow it.</param>
/// <param name="Nodes">The nodes with replicas that can have its rows, index entries, old versions or log entries.</param>
/// <param name="Backups">The backups of the database. Each has the tenant if that existed at its moment.</param>
/// <param name="Unchecked">The regions, nodes and locations that did not answer, so that the lists may be incomplete.</param>
[Encoded]
internal sealed record TenantReport(
    string Cluster, string Database, string Table, ImmutableArray<string> Key, string? Region, string Version, string Time,
    ImmutableArray<TenantTable> Tables, ImmutableArray<TenantNode> Nodes, ImmutableArray<KeptBackup> Backups,
    ImmutableArray<string> Unchecked);

/// <summary>The rows of a tenant in one table, and the bytes of their keys and values, without indexes and old versions.</summary>
[Encoded]
internal sealed record TenantTable(string Table, long Rows, long Bytes);

/// <summary>A node, and what it has of a tenant: <c>rows</c>, only <c>old-versions</c>, or as a witness only the <c>log</c>.</summary>
[Encoded]
internal sealed record TenantNode(string Node, string Region, string Zone, string Has);

/// <summary>A backup in a location.</summary>
/// <param name="Location">The location of its manifest.</param>
/// <param name="Name">Its name.</param>
/// <param name="Time">Its moment, in RFC 3339.</param>
/// <param name="OtherLocations">The locations with the rows of single regions.</param>
[Encoded]
internal sealed record KeptBackup(string Location, string Name, string Time, ImmutableArray<string> OtherLocations);

/// <summary>The backups and other places that may still have values after an erasure.</summary>
/// <param name="Backups">The backups that may still have the rows. A restore erases them again.</param>
/// <param name="Remains">Other places that may have some of their values, each with its reason. Usually there is none.</param>
[Encoded]
internal sealed record ErasureReport(ImmutableArray<KeptBackup> Backups, ImmutableArray<string> Remains);

/// <summary>The result of restoring a tenant: the commit, and the rows that it has changed.</summary>
[Encoded]
internal sealed record RestoredTenant(string Version, long Inserted, long Updated, long Deleted);

/// <summary>Some rows of a tenant, all of one table.</summary>
/// <param name="At">The timestamp of all pages.</param>
/// <param name="Table">The table.</param>
/// <param name="Rows">The rows; possibly none.</param>
/// <param name="Pending">The work that is left; empty on the last page.</param>
[Encoded]
internal sealed record TenantPage(HlcTimestamp At, string Table, ImmutableArray<VersionedRow> Rows, ImmutableArray<FollowerScan> Pending);

/// <summary>A search for the followers of some rows.</summary>
/// <param name="Partition">The partition of the following table.</param>
/// <param name="Parents">The primary keys of the rows.</param>
/// <param name="From">The stored key at which it continues; null at its beginning.</param>
[Encoded]
internal sealed record FollowerScan(long Partition, ImmutableArray<ImmutableArray<Datum>> Parents, Key? From);
