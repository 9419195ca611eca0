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
/// expire, because an activation does not renew its row.
/// </summary>
internal sealed class GeoGrainDirectory(HomeTables<ActivationRow> tables, string clusterId, DeadSiloCleanup cleanup) : IGrainDirectory
{
    private const int DeletesAtOnce = 16;

    public async Task<GrainAddress?> Register(GrainAddress address, GrainAddress? previousAddress, CancellationToken cancellationToken)
    {
        var (table, grain) = (await OpenAsync(address.GrainId, cancellationToken), address.GrainId);
        var row = new ActivationRow(
            clusterId, grain.Type.ToString()!, GrainKeyText.Of(grain.Key), address.SiloAddress!.ToParsableString(),
            address.ActivationId.ToParsableString(), address.MembershipVersion.Value);

        // Most grains have no row, so a first registration does not read.
        for (var reads = previousAddress is not null; ; reads = true)
        {
            var condition = Precondition.Absent;
            if (reads && await table.GetAsync(KeyOf(grain), ReadBound.Strong, cancellationToken) is { Found: true } read)
            {
                if (AddressOf(grain, read.Value) is var winner && !winner.Matches(previousAddress))
                {
                    return winner;
                }

                condition = Precondition.VersionIs(read.Version);
            }

            try
            {
                await table.PutAsync(row, condition, cancellationToken);
                return address;
            }
            catch (GeoConditionException)
            {
                // Another activation was registered or removed meanwhile.
            }
        }
    }

    public async Task<GrainAddress?> Lookup(GrainId grainId, CancellationToken cancellationToken)
    {
        var table = await OpenAsync(grainId, cancellationToken);
        var read = await table.GetAsync(KeyOf(grainId), ReadBound.Strong, cancellationToken);
        return read.Found ? AddressOf(grainId, read.Value) : null;
    }

    public async Task Unregister(GrainAddress address, CancellationToken cancellationToken)
    {
        var activations = await tables.FindAsync(address.GrainId, cancellationToken);
        var (table, key) = (await activations.OpenAsync(cancellationToken), KeyOf(address.GrainId));
        await activations.TryTransactAsync(
            steps => steps
                .Require(table, key, static row => row.Activation, ScanOperator.Equal, address.ActivationId.ToParsableString())
                .Require(table, key, static row => row.Silo, ScanOperator.Equal, address.SiloAddress!.ToParsableString())
                .Delete(table, key),
            cancellationToken);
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
            await foreach (var reads in table.Scan(query).WithVersions(cancellation).Chunk(DeletesAtOnce))
            {
                await Task.WhenAll(reads.Select(read => activations.TryDeleteAsync(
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

    private async Task<GeoTable<ActivationRow>> OpenAsync(GrainId grain, CancellationToken cancellation) =>
        await (await tables.FindAsync(grain, cancellation)).OpenAsync(cancellation);
}
