using OrleansGeo.Tables;
using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>One node, and providers that use it, on the one thread and in the virtual time of the simulator.</summary>
internal sealed class ProviderWorld(ulong seed)
{
    private readonly SimulatedNode _node = new(seed);

    public TimeProvider Time => _node.Time;

    public Random Random { get; } = new((int)seed);

    public DateTime Now => Time.GetUtcNow().UtcDateTime;

    /// <summary>The database, through a store without faults.</summary>
    public GeoDatabase Database => Client(Store()).Database("geo");

    /// <summary>Runs a test, with a planted bug or none.</summary>
    public static void Run(ulong seed, Func<ProviderWorld, Task> test, string? bug = null)
    {
        var world = new ProviderWorld(seed);
        try
        {
            PlantedBug.Active = bug;
            world._node.Run(RunAsync);
        }
        finally
        {
            PlantedBug.Active = null;
        }

        async Task RunAsync()
        {
            await world.PauseAsync(3);
            await world.Client(world.Store()).EnsureDatabaseAsync(new("geo", "us-east1", ["us-east1"]));
            await test(world);
        }
    }

    /// <summary>Returns a connection of its own to the node.</summary>
    public UnreliableStore Store() => new(_node.Store, Time, new(Random.Next()));

    /// <summary>Returns a client with the default timeouts.</summary>
    public GeoClient Client(IGeoStore store, TimeProvider? time = null) => new(
        store, new() { Time = time ?? Time, Chance = new(Random.Next()), Scheduler = TaskScheduler.FromCurrentSynchronizationContext() });

    public Task PauseAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), Time);

    /// <summary>Waits until a condition holds, and fails if it does not within some seconds.</summary>
    public async Task UntilAsync(string what, double seconds, Func<bool> holds)
    {
        for (var end = Now.AddSeconds(seconds); !holds(); await PauseAsync(0.1))
        {
            Assert.True(Now < end, $"not within {seconds} s: {what}");
        }
    }
}
