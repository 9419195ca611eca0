namespace OrleansGeo.Tests.Orleans.Nine;

/// <summary>The tests with faults in a cluster of nine silos.</summary>
[CollectionDefinition(Name)]
public sealed class NineSiloCluster : ICollectionFixture<NineSilosFixture>
{
    public const string Name = "Nine silos";
}

/// <summary>A shared cluster, because the start of nine processes takes longer than a test.</summary>
public sealed class NineSilosFixture : IAsyncDisposable
{
    private NineSilos? _silos;

    public async ValueTask DisposeAsync()
    {
        if (_silos is { } silos)
        {
            _silos = null;
            await silos.DisposeAsync();
        }
    }

    /// <summary>Runs a test when all nine silos are ready. After a failed test, the next one gets new silos.</summary>
    internal async Task RunAsync(Func<NineSilos, Task> play)
    {
        Assert.SkipWhen(PostgresServer.Missing is not null, PostgresServer.Missing ?? "");
        try
        {
            _silos ??= await NineSilos.StartAsync();
            await _silos.ReadyAsync();
            _silos.Forget();
            await play(_silos);
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }
}
