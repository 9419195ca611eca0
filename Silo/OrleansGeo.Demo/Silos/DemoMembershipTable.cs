using OrleansGeo.Clustering;

namespace OrleansGeo.Demo.Silos;

/// <summary>
/// The membership table of a silo. Once the silo has ended, its updates succeed without being written. Nine silos that stop together would
/// otherwise wait for each other: each update changes the version of the table, and Orleans waits up to seconds before it tries again.
/// </summary>
/// <param name="table">The table that all silos share.</param>
/// <param name="ended">Cancelled when the silo has ended.</param>
internal sealed class DemoMembershipTable(MajorityMembershipTable table, CancellationToken ended) : IMembershipTable
{
    public Task InitializeMembershipTable(bool tryInitTableVersion) => table.InitializeMembershipTable(tryInitTableVersion);

    public Task DeleteMembershipTableEntries(string clusterId) => table.DeleteMembershipTableEntries(clusterId);

    public Task CleanupDefunctSiloEntries(DateTimeOffset beforeDate) => table.CleanupDefunctSiloEntries(beforeDate);

    public Task<MembershipTableData> ReadRow(SiloAddress key) => table.ReadRow(key);

    public Task<MembershipTableData> ReadAll() => table.ReadAll();

    public Task<bool> InsertRow(MembershipEntry entry, TableVersion tableVersion) => table.InsertRow(entry, tableVersion);

    public Task<bool> UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) =>
        ended.IsCancellationRequested ? Task.FromResult(true) : table.UpdateRow(entry, etag, tableVersion);

    public Task UpdateIAmAlive(MembershipEntry entry) => table.UpdateIAmAlive(entry);
}
