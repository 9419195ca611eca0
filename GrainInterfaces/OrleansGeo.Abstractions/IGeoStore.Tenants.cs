using OrleansGeo.Primitives;
using OrleansGeo.Reports;
using OrleansGeo.Requests;

namespace OrleansGeo;

// A tenant is a row with all rows that follow it. These requests name it by its table and its primary key.
public partial interface IGeoStore
{
    /// <summary>Counts the rows of a tenant, and lists the nodes and backups that have them.</summary>
    internal sealed Task<GeoResult<TenantReport>> DescribeTenantAsync(
        TableRef table, ImmutableArray<Datum> key, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new DescribeTenant(table, key), options, cancellation);

    /// <summary>
    /// Returns a page of the rows of a tenant, now or at a timestamp. For the next page, pass the timestamp and the pending work of the
    /// previous one. A row comes before its followers.
    /// </summary>
    internal sealed Task<GeoResult<TenantPage>> ReadTenantAsync(
        TableRef table, ImmutableArray<Datum> key, HlcTimestamp? at, ImmutableArray<FollowerScan> pending, RequestOptions options,
        CancellationToken cancellation) => AskAsync(new ReadTenant(table, key, at, pending), options, cancellation);

    /// <summary>Returns the next page of the change feed of a tenant. Its changes have the rows as they were before.</summary>
    internal sealed Task<GeoResult<ChangePage>> ReadTenantChangesAsync(
        TableRef table, ImmutableArray<Datum> key, ChangeStart start, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ReadTenantChanges(table, key, start), options, cancellation);

    /// <summary>Gives a tenant the rows that it had at a timestamp, in one transaction.</summary>
    internal sealed Task<GeoResult<RestoredTenant>> RestoreTenantAsync(
        TableRef table, ImmutableArray<Datum> key, HlcTimestamp at, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new RestoreTenant(table, key, at), options, cancellation);

    /// <summary>Begins an operation that removes rows and their followers from all disks, with their old versions.</summary>
    internal sealed Task<GeoResult<OperationInfo>> EraseRowsAsync(
        TableRef table, ImmutableArray<ImmutableArray<Datum>> keys, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new EraseRows(table, keys), options, cancellation);
}
