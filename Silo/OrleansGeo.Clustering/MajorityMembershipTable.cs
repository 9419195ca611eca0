using System.Globalization;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Configuration;
using Orleans.Runtime;
using OrleansGeo.GrainInterfaces;
using OrleansGeo.Membership;

namespace OrleansGeo.Clustering;

/// <summary>
/// Orleans' membership table on a majority of databases. The version of the table is also its tag. A call that reaches no majority throws,
/// and Orleans retries it. Meanwhile running silos continue, but no silo can join or be evicted.
/// </summary>
public sealed class MajorityMembershipTable(MembershipRegister register, IOptions<ClusterOptions> cluster) : IMembershipTable
{
    private readonly OutdatedVotes _votes = new(register.Time, static failure => failure is MembershipUnavailableException);

    /// <summary>
    /// Checks that the table can be reached. Only an operator creates it, and only once: a database that lost the table must not be treated
    /// as a new one.
    /// </summary>
    public Task InitializeMembershipTable(bool tryInitTableVersion) => ReadAsync();

    /// <summary>Removes all silos of this cluster. Changes that are based on earlier reads then fail.</summary>
    public Task DeleteMembershipTableEntries(string clusterId)
    {
        if (clusterId != cluster.Value.ClusterId)
        {
            throw new ArgumentException(
                $"this is the membership of cluster {cluster.Value.ClusterId}, not of {clusterId}", nameof(clusterId));
        }

        return ChangeAsync(static table => table.Cleared());
    }

    /// <summary>Removes silos that are dead and have shown no sign of life since a date.</summary>
    public Task CleanupDefunctSiloEntries(DateTimeOffset beforeDate) =>
        ChangeAsync(table => table.ForgetDefunct(beforeDate.UtcTicks));

    /// <summary>Returns a silo, with the version of the table at that time.</summary>
    public async Task<MembershipTableData> ReadRow(SiloAddress key)
    {
        var table = await ReadAsync();
        return table.Rows.TryGetValue(key.ToParsableString(), out var row)
            ? new(MembershipRows.EntryOf(row), VersionOf(table))
            : new(VersionOf(table));
    }

    /// <summary>Returns the whole table.</summary>
    public async Task<MembershipTableData> ReadAll()
    {
        var table = await ReadAsync();
        return new([.. table.Rows.Values.Select(MembershipRows.EntryOf)], VersionOf(table));
    }

    /// <summary>
    /// Adds a silo if the table still has the given version. Returns false if the silo exists or the version has changed.
    /// </summary>
    public async Task<bool> InsertRow(MembershipEntry entry, TableVersion tableVersion)
    {
        var row = MembershipRows.RowOf(entry);
        return TryTag(tableVersion.VersionEtag, out var version) && await ChangeAsync(table => table.Insert(row, version));
    }

    /// <summary>
    /// Updates a silo if its row and the table still have the given tags. Returns false if a tag has changed, and for an outdated vote.
    /// </summary>
    public async Task<bool> UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion)
    {
        var row = MembershipRows.RowOf(entry);
        return TryTag(tableVersion.VersionEtag, out var version) && TryTag(etag, out var tag)
            && !await _votes.IsAddedAsync((await ReadRow(entry.SiloAddress)).TryGet(entry.SiloAddress)?.Item1, entry)
            && await ChangeAsync(table => table.Update(row, tag, version));
    }

    /// <summary>Records a sign of life. Tags and version do not change, and a silo that is not in the table is not added.</summary>
    public Task UpdateIAmAlive(MembershipEntry entry)
    {
        var (silo, at) = (entry.SiloAddress.ToParsableString(), MembershipRows.TicksOf(entry.IAmAliveTime));
        return ChangeAsync(table => table.Alive(silo, at));
    }

    private Task<MembershipTable> ReadAsync() => _votes.NoteAsync(register.ReadAsync());

    private Task<bool> ChangeAsync(Func<MembershipTable, MembershipTable?> change) => _votes.NoteAsync(register.ChangeAsync(change));

    private static TableVersion VersionOf(MembershipTable table) => new(table.Version, MembershipRows.TagOf(table.Version));

    private static bool TryTag(string? text, out int tag) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out tag);
}
