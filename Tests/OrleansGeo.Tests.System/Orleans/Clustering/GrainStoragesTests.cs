using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Hosting;
using Orleans.Runtime;
using Orleans.Storage;
using OrleansGeo.Silo;
using OrleansGeo.Tests.Membership.Postgres;
using OrleansGeo.Tests.Orleans.Sdk;

namespace OrleansGeo.Tests.Orleans.Clustering;

/// <summary>The grain storage of Orleans in a real PostgreSQL, with our statements.</summary>
[Collection(PostgresServers.Name)]
public sealed class GrainStoragesTests(PostgresFixture fixture) : GrainStorageConformance, IAsyncLifetime
{
    private IHost? _silo;

    private string Named => $"geo={fixture.Servers[0].ConnectionString}";

    protected override IGrainStorage Storage => _silo!.Services.GetRequiredKeyedService<IGrainStorage>("geo");

    public async ValueTask InitializeAsync()
    {
        // A repeated preparation changes nothing.
        await GrainStorages.PrepareAsync([Named]);
        await GrainStorages.PrepareAsync([Named]);
        await GrainStorages.CheckAsync([Named]);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo =>
        {
            silo.UseLocalhostClustering(FreePorts.Next(), FreePorts.Next());
            GrainStorages.Add(silo, [Named]);
        });
        _silo = builder.Build();
        await _silo.StartAsync(TestContext.Current.CancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        if (_silo is not null)
        {
            await _silo.StopAsync(CancellationToken.None);
            _silo.Dispose();
        }
    }

    /// <summary>The Orleans provider reads the ETag itself if it gets none.</summary>
    [Fact]
    public override async Task A_clear_with_an_older_etag_is_refused_and_changes_nothing()
    {
        var first = await WrittenAsync("ann");
        var second = new GrainState<Cart>(new() { Owner = "bob" }, first.ETag);
        await WriteAsync(second);
        await Assert.ThrowsAnyAsync<InconsistentStateException>(() => Storage.ClearStateAsync("state", Grain, first));
        await AssertOwnerAsync("bob");
    }

    /// <summary>The Orleans provider stores numeric keys differently and rewrites names that look like generic classes.</summary>
    [Fact]
    public override async Task States_differ_by_grain_type_key_and_name()
    {
        await base.States_differ_by_grain_type_key_and_name();
        await DifferAsync(
            ("a", GrainId.Create("cart", "7")), ("a", GrainId.Create("list", "7")), ("a", GrainId.Create("cart", "7+x")),
            ("a`1[[b]]", Grain), ("a`1[[c]]", Grain), ("a", GrainId.Create("pair`2[[int],[T]]", "7")),
            ("a", GrainId.Create("pair`2[[int],[U]]", "7")));
    }

    [Fact]
    public async Task Grain_uses_a_storage_by_its_name()
    {
        var grain = _silo!.Services.GetRequiredService<IGrainFactory>().GetGrain<ICounterGrain>(Guid.NewGuid().ToString("N"));
        Assert.Equal(3, await grain.AddAsync(3));
        await grain.ForgetAsync();
        await Eventually.GetAsync("the grain has its state again", grain.GetAsync, static state => state == (3, true));
        await grain.ClearAsync();
        Assert.Equal((0, false), await grain.GetAsync());
    }

    [Fact]
    public async Task Unprepared_or_unreachable_storage_gives_one_line_of_error()
    {
        var refused = await Assert.ThrowsAsync<SiloRefusedException>(
            () => GrainStorages.CheckAsync([$"carts={fixture.Servers[1].ConnectionString}"]));
        Assert.StartsWith("The grain storage carts has no tables", refused.Message, StringComparison.Ordinal);
        refused = await Assert.ThrowsAsync<SiloRefusedException>(
            () => GrainStorages.CheckAsync([$"carts=Host=127.0.0.1;Port={FreePorts.Next()};Username=geo"]));
        Assert.StartsWith("The grain storage carts cannot be used: ", refused.Message, StringComparison.Ordinal);
        Assert.Contains("127.0.0.1:", refused.Message, StringComparison.Ordinal);
    }
}
