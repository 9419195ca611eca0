using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.Runtime;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;
using Orleans.Storage;
using OrleansGeo.Sdk;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>The calls of the grain storage, with each fault. <see cref="LargeStateTests"/> has the moves of a home.</summary>
public sealed class StateFaultTests
{
    // A state that begins with the mark of parts is stored as a large one.
    private const string Large = "\0OrleansGeo: a state in parts\0";

    private static readonly GrainId s_grain = GrainId.Create("cart", "ann");

    private static readonly IActivatorProvider s_activators =
        new ServiceCollection().AddSerializer().BuildServiceProvider().GetRequiredService<IActivatorProvider>();

    public static TheoryData<string, StoreFault> Writes =>
        FaultyCalls.Cases("create", "write", "write large", "clear", "clear large", "write often");

    public static TheoryData<string, StoreFault> Reads => FaultyCalls.Cases("read", "read large");

    [Theory]
    [MemberData(nameof(Writes))]
    public void Grain_replaces_its_own_write_but_never_that_of_another(string call, StoreFault fault) =>
        FaultyCalls.Run(fault, async calls =>
        {
            var (storage, prefix) = (StorageOf(calls.Client), call.EndsWith("large", StringComparison.Ordinal) ? Large : "");
            var (isClear, before) = (call.StartsWith("clear", StringComparison.Ordinal), call == "create" ? "" : prefix + "before");

            // Each state has another sequel.
            foreach (var name in new[] { "at once", "later", "cleared", "other" })
            {
                var state = await ReadAsync(storage, name);
                await (before == "" ? Task.CompletedTask : WriteAsync(storage, name, state, before));
                for (var i = call == "write often" && fault != StoreFault.Late ? 6 : 1; i > 0; i--)
                {
                    await calls.WriteAsync(
                        () => isClear ? storage.ClearStateAsync(name, s_grain, state) : WriteAsync(storage, name, state, prefix + "new"));
                }

                Assert.Equal(!calls.IsExecuted ? before : isClear ? "" : prefix + "new", $"{(await ReadAsync(storage, name)).State}");
                await (name == "at once" ? Task.CompletedTask : calls.SettleAsync());
                await ContinueAsync(storage, name, state);
                await calls.SettleAsync();
                Assert.Equal(name == "cleared" ? "" : name, $"{(await ReadAsync(storage, name)).State}");
            }
        });

    [Theory]
    [MemberData(nameof(Reads))]
    public void Failed_read_changes_neither_state_nor_tag(string call, StoreFault fault) => FaultyCalls.Run(fault, async calls =>
    {
        var (storage, text) = (StorageOf(calls.Client), call == "read" ? "small" : Large);
        var state = await ReadAsync(storage, "state");
        await WriteAsync(storage, "state", state, text);
        var tag = state.ETag;
        await calls.ReadAsync(() => storage.ReadStateAsync("state", s_grain, state));
        Assert.Equal((text, tag), ($"{state.State}", state.ETag));
    });

    [Theory]
    [InlineData(StoreFault.Slow)]
    [InlineData(StoreFault.Refused)]
    [InlineData(StoreFault.Unanswered)]
    public void First_activations_share_one_read_of_the_catalog(StoreFault fault) => FaultyCalls.Run(fault, async calls =>
    {
        var storage = StorageOf(calls.Client);
        await ReadAsync(storage, "state");
        var before = calls.Store.Requests;
        await calls.ReadAsync(FindAsync);
        before = fault == StoreFault.Slow ? before : calls.Store.Requests;
        await FindAsync();
        await FindAsync();
        Assert.Equal(2, calls.Store.Requests - before);

        Task FindAsync() => Task.WhenAll(Enumerable.Range(0, 10).Select(_ => storage.Homes.FindAsync(s_grain)));
    });

    private static async Task ContinueAsync(GeoGrainStorage storage, string name, GrainState<StringBuilder> state)
    {
        if (name == "other")
        {
            await WriteAsync(storage, name, await ReadAsync(storage, name), name);
            await Assert.ThrowsAsync<InconsistentStateException>(() => WriteAsync(storage, name, state, "outdated"));
        }
        else
        {
            await (name == "cleared" ? storage.ClearStateAsync(name, s_grain, state) : WriteAsync(storage, name, state, name));
        }
    }

    private static GeoGrainStorage StorageOf(GeoClient client) =>
        new(client, new() { Database = "geo", CreateTable = true, GrainStorageSerializer = new Texts() }, "service", s_activators);

    private static async Task<GrainState<StringBuilder>> ReadAsync(GeoGrainStorage storage, string name)
    {
        var state = new GrainState<StringBuilder>(new());
        await storage.ReadStateAsync(name, s_grain, state);
        return state;
    }

    private static Task WriteAsync(GeoGrainStorage storage, string name, GrainState<StringBuilder> state, string text)
    {
        state.State = new(text);
        return storage.WriteStateAsync(name, s_grain, state);
    }

    private sealed class Texts : IGrainStorageSerializer
    {
        public BinaryData Serialize<T>(T? input) => new($"{input}");

        public T Deserialize<T>(BinaryData input) => (T)(object)new StringBuilder(input.ToString());
    }
}
