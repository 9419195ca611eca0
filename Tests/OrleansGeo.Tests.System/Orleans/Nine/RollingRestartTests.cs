namespace OrleansGeo.Tests.Orleans.Nine;

/// <summary>Restarts all silos one after the other while clients work. No request may fail.</summary>
[Collection(NineSiloCluster.Name)]
[Long]
public sealed class RollingRestartTests(NineSilosFixture fixture)
{
    [Fact]
    public Task No_request_fails_during_a_rolling_restart() => fixture.RunAsync(static async silos =>
    {
        await using var load = await SteadyLoad.StartAsync(silos, "rolling");
        foreach (var slot in silos.Silos)
        {
            await load.RestartAsync(slot);
        }

        await load.EndAsync();
    });
}
