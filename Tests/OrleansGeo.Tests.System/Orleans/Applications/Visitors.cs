using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Runtime;
using OrleansGeo.Sdk;
using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Orleans.Applications;

[Alias("geo.test.IVisitor")]
public interface IVisitor : IGrainWithStringKey
{
    /// <summary>Adds to the stored count, and returns it with the region of the activation. With 0 it only reads its memory.</summary>
    [Alias("Add")]
    Task<(int Count, string? Region)> AddAsync(int count);

    [Alias("Deactivate")]
    Task DeactivateAsync();
}

[Alias("geo.test.IPlainVisitor")]
public interface IPlainVisitor : IVisitor;

[Alias("geo.test.IHomeVisitor")]
public interface IHomeVisitor : IVisitor;

[Alias("geo.test.ITravellingVisitor")]
public interface ITravellingVisitor : IVisitor;

[Alias("geo.test.IKeyedVisitor")]
public interface IKeyedVisitor : IVisitor;

public abstract class Visitor(IPersistentState<int> visits, IOptions<GeoClientOptions> geo) : Grain
{
    public async Task<(int Count, string? Region)> AddAsync(int count)
    {
        visits.State += count;
        await (count > 0 ? visits.WriteStateAsync() : Task.CompletedTask);
        return (visits.State, geo.Value.Region);
    }

    public Task DeactivateAsync()
    {
        DeactivateOnIdle();
        return Task.CompletedTask;
    }
}

public sealed class PlainVisitor([PersistentState("visits")] IPersistentState<int> visits, IOptions<GeoClientOptions> geo)
    : Visitor(visits, geo), IPlainVisitor;

[HomeRegion]
public sealed class HomeVisitor([PersistentState("visits")] IPersistentState<int> visits, IOptions<GeoClientOptions> geo)
    : Visitor(visits, geo), IHomeVisitor;

[HomeRegion(FollowAfter = 5)]
public sealed class TravellingVisitor([PersistentState("visits")] IPersistentState<int> visits, IOptions<GeoClientOptions> geo)
    : Visitor(visits, geo), ITravellingVisitor;

[HomeRegion(InKey = true)]
public sealed class KeyedVisitor([PersistentState("visits")] IPersistentState<int> visits, IOptions<GeoClientOptions> geo)
    : Visitor(visits, geo), IKeyedVisitor;
