using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Api.Limits;

/// <summary>The REST API with the real engine in virtual time: three nodes in three zones of one region.</summary>
public sealed class EngineApi : IAsyncLifetime
{
    private VirtualCluster _cluster = null!;

    public ApiFixture Api { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await VirtualCluster.StartAsync(VirtualCluster.OneRegion);
        Api = await ApiFixture.StartAsync(services: services => services.AddSingleton(_cluster.StoreOf(2)));
        (await Api.SendAsync("POST", "/v1/databases", """{"name":"d","primaryRegion":"us-east1","regions":["us-east1"]}""")).Is(201);
        (await Api.SendAsync("POST", "/v1/databases/d/tables", """
            {"name":"t","primaryKey":["k"],"columns":[{"name":"k","type":"string"},{"name":"s","type":"string"},{"name":"j","type":"json"}]}
            """)).Is(201);
    }

    /// <summary>Waits until the operation of a response has ended, and returns its last state.</summary>
    public Task<Reply> EndAsync(Reply operation) => Eventually.GetAsync(
        "the operation has ended",
        async () => (await Api.SendAsync("GET", $"/v1/operations/{operation.Json.GetProperty("id").GetString()}")).Is(200),
        static reply => reply.Json.GetProperty("state").GetString() != "running",
        static reply => reply.Text,
        _cluster);

    public async ValueTask DisposeAsync()
    {
        await Api.DisposeAsync();
        _cluster.Dispose();
    }
}

/// <summary>Tests that measure the allocations of the whole process and therefore run alone.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class CountedTests
{
    public const string Name = "counted";
}
