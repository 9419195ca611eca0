using OrleansGeo.Hosting;
using OrleansGeo.Simulation;

namespace OrleansGeo.Tests.Engine;

/// <summary>
/// One node in the simulator, for client code with timers of its own. Unlike with <see cref="VirtualCluster"/>, that code runs on the
/// thread of the simulator, so a seed decides all that happens.
/// </summary>
public sealed class SimulatedNode
{
    private static readonly TimeSpan s_limit = TimeSpan.FromHours(1);

    private readonly SimCluster _cluster;

    public SimulatedNode(ulong seed)
    {
        var world = new SimWorld(seed);
        _cluster = new(world, new([new WanNode(new(1), "us-east1", "us-east1-a")], []));
        Time = new SimTimeProvider(world, new(world, 0), _cluster.Driver);
        _cluster.Start();
    }

    public TimeProvider Time { get; }

    public IGeoStore Store => _cluster.Cluster.Nodes[new(1)].Store!;

    /// <summary>Runs the world until some work has ended.</summary>
    public void Run(Func<Task> work) => _cluster.World.RunTask(
        _cluster.Driver,
        async () =>
        {
            await work();
            return true;
        },
        (long)s_limit.TotalMicroseconds);
}
