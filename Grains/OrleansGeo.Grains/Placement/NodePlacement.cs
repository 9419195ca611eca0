using Orleans.GrainDirectory;
using Orleans.Placement;
using Orleans.Runtime;
using Orleans.Runtime.Placement;
using OrleansGeo.GrainInterfaces;

namespace OrleansGeo.Grains;

/// <summary>Places a grain on the silo that its key names, without a grain directory.</summary>
[Serializable]
internal sealed class NodePlacement : PlacementStrategy
{
    public override bool IsUsingGrainDirectory => false;
}

/// <summary>Selects <see cref="NodePlacement"/> for a grain class.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class OnNodeAttribute() : PlacementAttribute(new NodePlacement());

/// <summary>Finds the silo that a key names. If that silo is not available, the placement fails; another silo is never used.</summary>
internal sealed class NodeDirector(SiloDirectory silos) : IPlacementDirector
{
    public Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context)
    {
        var node = RangeGrainKey.NodeOf(target.GrainIdentity.Key.ToString() ?? "");
        return node is not null && silos.Find(node) is { } silo
            ? Task.FromResult(silo)
            : Task.FromException<SiloAddress>(new SiloUnavailableException($"no silo with the name {node} is available"));
    }
}

/// <summary>
/// An empty grain directory. Without it, Orleans would look up keys that are in no silo's cache in the default directory, and might call a
/// silo that has failed.
/// </summary>
internal sealed class NoDirectory : IGrainDirectory
{
    /// <summary>The name of the directory.</summary>
    public const string Name = "geo-none";

    public Task<GrainAddress?> Register(GrainAddress address) => Task.FromResult<GrainAddress?>(address);

    public Task Unregister(GrainAddress address) => Task.CompletedTask;

    public Task<GrainAddress?> Lookup(GrainId grainId) => Task.FromResult<GrainAddress?>(null);

    public Task UnregisterSilos(List<SiloAddress> siloAddresses) => Task.CompletedTask;
}
