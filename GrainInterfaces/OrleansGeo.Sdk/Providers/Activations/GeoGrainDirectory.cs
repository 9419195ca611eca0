using System.ComponentModel.DataAnnotations;
using System.ComponentModel.DataAnnotations.Schema;
using Orleans.GrainDirectory;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The row of an activation. Orleans needs the version of the membership to tell a dead silo from a new one.</summary>
internal sealed record ActivationRow(
    [property: Key, Column("cluster", Order = 1)] string Cluster,
    [property: Key, Column("grainType", Order = 2)] string GrainType,
    [property: Key, Column("grainKey", Order = 3)] string GrainKey,
    string Silo,
    string Activation,
    long MembershipVersion);

/// <summary>
/// The grain directory of an Orleans cluster in a table. Unlike Orleans' own directory, no part of it is lost with a silo. Rows never
/// expire, because an activation does not renew its row. A write with an unknown outcome can leave a row without an activation. That row
/// leads the next call to its silo, where Orleans replaces it.
/// </summary>
internal sealed class GeoGrainDirectory(HomeTables<ActivationRow> tables, string clusterId, DeadSiloCleanup cleanup) : IGrainDirectory
{
    // Live grains use the same requests.
    private const int CleanedAtOnce = 400;

    public async Task<GrainAddress?> Register(GrainAddress address, GrainAddress? previousAddress, CancellationToken cancellationToken)
    {
        var (activations, grain) = (await tables.FindAsync(address.GrainId, cancellationToken), address.GrainId);
        var row = new ActivationRow(
            clusterId, grain.Type.ToString()!, GrainKeyText.Of(grain.Key), address.SiloAddress!.ToParsableString(),
            address.ActivationId.ToParsableString(), address.MembershipVersion.Value);
        var key = RowKey.Of(clusterId, row.GrainType, row.GrainKey);

        // Most grains have no row, so a first registration does not read. It fails if another activation was registered or removed since.
        for (var reads = previousAddress is not null; ; reads = true)
        {
            var write = new ConditionalWrite<ActivationRow>(key, (steps, table) => steps.Insert(table, row), static now => !now.Found);
            if (reads && await activations.Reads.ReadAsync(key, cancellationToken) is { Found: true } read)
            {
                if (AddressOf(grain, read.Value) is var winner && !winner.Matches(previousAddress))
                {
                    return winner;
                }

                write = new(
                    key, (steps, table) => steps.RequireVersion(table, key, read.Version).Put(table, row),
                    now => now.Version == read.Version);
            }

            if (await activations.Writes.TryWriteAsync(write, cancellationToken) is not null)
            {
                return address;
            }
        }
    }

    public async Task<GrainAddress?> Lookup(GrainId grainId, CancellationToken cancellationToken)
    {
        var read = await (await tables.FindAsync(grainId, cancellationToken)).Reads.ReadAsync(KeyOf(grainId), cancellationToken);
        return read.Found ? AddressOf(grainId, read.Value) : null;
    }

    public async Task Unregister(GrainAddress address, CancellationToken cancellationToken)
    {
        var (key, activation) = (KeyOf(address.GrainId), address.ActivationId.ToParsableString());
        var silo = address.SiloAddress!.ToParsableString();
        var removal = new ConditionalWrite<ActivationRow>(
            key,
            (steps, table) => steps.Require(table, key, static row => row.Activation, ScanOperator.Equal, activation)
                .Require(table, key, static row => row.Silo, ScanOperator.Equal, silo).Delete(table, key),
            read => read.Found && read.Value.Activation == activation && read.Value.Silo == silo);
        await (await tables.FindAsync(address.GrainId, cancellationToken)).Writes.TryWriteAsync(removal, cancellationToken);
    }

    public Task UnregisterSilos(List<SiloAddress> siloAddresses)
    {
        _ = cleanup.Start(siloAddresses, RemoveRowsAsync);
        return Task.CompletedTask;
    }

    /// <summary>Removes the rows of a silo. A row that another silo has taken since the scan stays.</summary>
    public async Task RemoveRowsAsync(SiloAddress silo, CancellationToken cancellation)
    {
        var query = new ScanQuery<ActivationRow> { Prefix = clusterId }.Where(row => row.Silo == silo.ToParsableString());
        foreach (var activations in tables.InUse)
        {
            var table = await activations.OpenAsync(cancellation);
            await foreach (var reads in table.Scan(query).WithVersions(cancellation).Chunk(CleanedAtOnce))
            {
                await Task.WhenAll(reads.Select(read => activations.Writes.TryDeleteAsync(
                    RowKey.Of(clusterId, read.Value!.GrainType, read.Value.GrainKey), read.Version, cancellation)));
            }
        }
    }

    public Task<GrainAddress?> Register(GrainAddress address) => Register(address, null, default);

    public Task<GrainAddress?> Register(GrainAddress address, GrainAddress? previousAddress) => Register(address, previousAddress, default);

    public Task<GrainAddress?> Lookup(GrainId grainId) => Lookup(grainId, default);

    public Task Unregister(GrainAddress address) => Unregister(address, default);

    private static GrainAddress AddressOf(GrainId grain, ActivationRow row) => new()
    {
        GrainId = grain,
        SiloAddress = SiloAddress.FromParsableString(row.Silo),
        ActivationId = ActivationId.FromParsableString(row.Activation),
        MembershipVersion = new(row.MembershipVersion),
    };

    private RowKey KeyOf(GrainId grain) => GrainKeyText.RowKeyOf(clusterId, grain);
}
