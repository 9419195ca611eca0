using System.Globalization;
using OrleansGeo.GrainInterfaces;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>
/// The membership of an Orleans cluster in a table. A read shows one moment. A change is one transaction that requires and advances the
/// version, so one that arrives late cannot undo another. Tags are versions of the membership, not of rows, so a heartbeat invalidates
/// none. A cluster without a row for its version has version 0.
/// </summary>
internal sealed class GeoMembershipTable(GeoClient client, GeoProviderOptions options, string clusterId) : IMembershipTable
{
    private static readonly TimeSpan s_startTimeout = TimeSpan.FromMinutes(1);

    private readonly ProviderTable<SiloRow> _table = new(client.For(UrgentWork.Membership), options);
    private readonly OutdatedVotes _votes = new(client.Options.Time, GeoException.IsTransient);

    // Orleans does not repeat this call: its failure ends the silo.
    public async Task InitializeMembershipTableAsync(bool tryInitTableVersion, CancellationToken cancellationToken = default)
    {
        var time = client.Options.Time;
        var began = time.GetTimestamp();
        while (true)
        {
            try
            {
                await _table.OpenAsync(cancellationToken);
                return;
            }
            catch (GeoException failure) when (GeoException.IsTransient(failure) && time.GetElapsedTime(began) < s_startTimeout)
            {
                await Task.Delay(client.Options.PauseMax, time, cancellationToken);
            }
        }
    }

    public async Task<MembershipTableData> ReadAllAsync(CancellationToken cancellationToken = default)
    {
        var (version, silos) = await ReadAsync(clusterId, cancellationToken);
        return new([.. silos.Select(static row => row.ToEntry())], new(version, SiloRow.TagOf(version)));
    }

    public async Task<MembershipTableData> ReadRowAsync(SiloAddress key, CancellationToken cancellationToken = default)
    {
        var table = await _table.OpenAsync(cancellationToken);
        RowKey[] keys = [RowKey.Of(clusterId, SiloRow.VersionKey), RowKey.Of(clusterId, key.ToParsableString())];
        var rows = await _votes.NoteAsync(table.GetManyAsync(keys, ReadBound.Strong, cancellationToken));
        var number = rows[0].Value?.Version ?? 0;
        var version = new TableVersion(number, SiloRow.TagOf(number));
        return rows[1].Value is { } row ? new(row.ToEntry(), version) : new(version);
    }

    public async Task<bool> InsertRowAsync(
        MembershipEntry entry, TableVersion tableVersion, CancellationToken cancellationToken = default) =>
        VersionOf(tableVersion.VersionEtag) is { } version
        && await ChangeAsync(
            clusterId, version, (steps, table) => steps.Insert(table, SiloRow.Of(clusterId, entry, version + 1)), cancellationToken);

    public async Task<bool> UpdateRowAsync(
        MembershipEntry entry, string etag, TableVersion tableVersion, CancellationToken cancellationToken = default)
    {
        var now = await ReadRowAsync(entry.SiloAddress, cancellationToken);
        if (now.Members is not [var (stored, tag)] || tag != etag || now.Version.VersionEtag != tableVersion.VersionEtag
            || await _votes.IsAddedAsync(stored, entry))
        {
            return false;
        }

        // The cleanup removes rows without a new version.
        var row = SiloRow.Of(clusterId, entry, now.Version.Version + 1);
        return await ChangeAsync(
            clusterId, now.Version.Version, (steps, table) => steps.RequireExists(table, KeyOf(row)).Put(table, row), cancellationToken);
    }

    public async Task UpdateIAmAliveAsync(MembershipEntry entry, CancellationToken cancellationToken = default)
    {
        var table = await _table.OpenAsync(cancellationToken);
        var key = RowKey.Of(clusterId, entry.SiloAddress.ToParsableString());
        var patch = new Patch<SiloRow>().Set(static row => row.AliveTicks, UtcTicks.Of(entry.IAmAliveTime));
        await _votes.NoteAsync(_table.TryTransactAsync(steps => steps.Patch(table, key, patch), cancellationToken));
    }

    public async Task CleanupDefunctSiloEntriesAsync(DateTimeOffset beforeDate, CancellationToken cancellationToken = default)
    {
        var table = await _table.OpenAsync(cancellationToken);
        foreach (var read in await table.Scan(new() { Prefix = clusterId }).WithVersions(cancellationToken).ToListAsync(cancellationToken))
        {
            if (read.Value is { Status: SiloStatus.Dead } row && row.LastEventTicks() < beforeDate.UtcTicks)
            {
                await _table.Writes.TryDeleteAsync(KeyOf(row), read.Version, cancellationToken);
            }
        }
    }

    // The version advances, so that changes based on earlier reads fail.
    public async Task DeleteMembershipTableEntriesAsync(string clusterId, CancellationToken cancellationToken = default)
    {
        while (await ReadAsync(clusterId, cancellationToken) is (var version, [var row, ..]))
        {
            await ChangeAsync(clusterId, version, (steps, table) => steps.Delete(table, KeyOf(row)), cancellationToken);
        }
    }

    public Task InitializeMembershipTable(bool tryInitTableVersion) => InitializeMembershipTableAsync(tryInitTableVersion);

    public Task<MembershipTableData> ReadAll() => ReadAllAsync();

    public Task<MembershipTableData> ReadRow(SiloAddress key) => ReadRowAsync(key);

    public Task<bool> InsertRow(MembershipEntry entry, TableVersion tableVersion) => InsertRowAsync(entry, tableVersion);

    public Task<bool> UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) =>
        UpdateRowAsync(entry, etag, tableVersion);

    public Task UpdateIAmAlive(MembershipEntry entry) => UpdateIAmAliveAsync(entry);

    public Task CleanupDefunctSiloEntries(DateTimeOffset beforeDate) => CleanupDefunctSiloEntriesAsync(beforeDate);

    public Task DeleteMembershipTableEntries(string clusterId) => DeleteMembershipTableEntriesAsync(clusterId);

    private static RowKey KeyOf(SiloRow row) => RowKey.Of(row.Cluster, row.Silo);

    private static int? VersionOf(string? tag) =>
        int.TryParse(tag, NumberStyles.None, CultureInfo.InvariantCulture, out var version) ? version : null;

    private async Task<(int Version, List<SiloRow> Silos)> ReadAsync(string cluster, CancellationToken cancellation)
    {
        var table = await _table.OpenAsync(cancellation);
        var rows = await _votes.NoteAsync(table.Scan(new() { Prefix = cluster }).ToListAsync(cancellation).AsTask());
        var version = rows.Find(static row => row.Silo == SiloRow.VersionKey)?.Version ?? 0;
        return (version, rows.FindAll(static row => row.Silo != SiloRow.VersionKey));
    }

    private async Task<bool> ChangeAsync(
        string cluster, int version, Action<TransactionSteps, GeoTable<SiloRow>> change, CancellationToken cancellation)
    {
        var (table, next) = (await _table.OpenAsync(cancellation), new SiloRow(cluster, SiloRow.VersionKey, version + 1));
        return await _votes.NoteAsync(_table.TryTransactAsync(
            steps => change(
                version == 0
                    ? steps.Insert(table, next)
                    : steps.Require(table, KeyOf(next), static row => row.Version, ScanOperator.Equal, version).Put(table, next),
                table),
            cancellation));
    }
}
