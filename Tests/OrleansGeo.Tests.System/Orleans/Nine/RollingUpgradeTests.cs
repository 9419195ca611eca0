namespace OrleansGeo.Tests.Orleans.Nine;

/// <summary>
/// Upgrades silos of the first version one after the other while clients work, one of them twice. No request may fail.
/// </summary>
[Collection(NineSiloCluster.Name)]
[Long]
public sealed class RollingUpgradeTests(NineSilosFixture shared)
{
    [Fact]
    public Task No_request_fails_during_an_upgrade_and_a_downgrade() => UpgradeAsync(regions: 1);

    [Fact]
    public Task No_request_fails_during_an_upgrade_of_three_regions() => UpgradeAsync(regions: 3);

    private async Task UpgradeAsync(int regions)
    {
        Assert.SkipWhen(PostgresServer.Missing is not null, PostgresServer.Missing ?? "");
        Assert.SkipWhen(SiloVersion.FirstMissing is not null, SiloVersion.FirstMissing ?? "");

        // Two cores are too few for two clusters. The next test that needs the shared cluster starts it again.
        await shared.DisposeAsync();
        var first = SiloVersion.First();
        await using var silos = await NineSilos.StartAsync(first, regions);
        await using var load = await SteadyLoad.StartAsync(silos, "upgrade");

        // A silo can go back as long as another still runs the first version.
        await ReplaceAsync(silos.Silos[..^1], SiloVersion.Current);
        await ReplaceAsync([silos.Silos[0]], first);
        await ReplaceAsync([silos.Silos[0], silos.Silos[^1]], SiloVersion.Current);
        await load.EndAsync();

        async Task ReplaceAsync(IEnumerable<NineSilos.Slot> slots, SiloVersion version)
        {
            foreach (var slot in slots)
            {
                slot.Version = version;
                await load.RestartAsync(slot);
            }
        }
    }
}
