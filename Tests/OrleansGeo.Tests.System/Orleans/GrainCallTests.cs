using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Concurrency;
using Orleans.Hosting;
using OrleansGeo.GrainInterfaces;
using OrleansGeo.Grains;
using OrleansGeo.Protocol;
using OrleansGeo.Tests.Orleans.Sdk;
using static OrleansGeo.Tests.Orleans.GeoTestCluster;

namespace OrleansGeo.Tests.Orleans;

/// <summary>The calls that a filter of Orleans sees in a cluster whose streams are open.</summary>
public sealed class GrainCallTests
{
    private static readonly string[] s_home = ["us-east1-a", "us-east1-b", "us-east1-c"];
    private readonly ConcurrentDictionary<string, bool> _calls = new(StringComparer.Ordinal);

    [Fact]
    public async Task Changes_enter_a_range_through_its_grain_and_forwarded_requests_through_a_locality_grain()
    {
        await using var cluster = await TcpCluster.StartAsync(RecordCalls, [.. s_home, "us-west1-a"]);
        var far = cluster.Services.Last().GetRequiredService<IGeoStore>();
        await CreateCityAsync(far);
        await Eventually.HoldsAsync("reads use a stream", async () => (await PutAsync(far, "a", 1)).IsOk && (await GetAsync(far, "a")).IsOk
            && cluster.Services.Last().GetRequiredService<PeerStreams>().IsOpen(StreamChannel.Requests));

        await SeesAsync<IRangeGrain>(nameof(IRangeGrain.WriteAsync), () => PutAsync(far, "z", 2));
        await SeesAsync<IRangeGrain>(nameof(IRangeGrain.SplitAsync), async () =>
            await far.SplitRangeAsync((await FirstRangeAsync(far)).Id, [Datum.FromString("m")], Options, Cancellation));
        await SeesAsync<IRangeGrain>(nameof(IRangeGrain.TransferLeaseAsync), async () =>
        {
            var range = await FirstRangeAsync(far);
            await far.TransferLeaderAsync(range.Id, s_home.First(node => node != range.Leaseholder), Options, Cancellation);
        });

        TransactionRequest blind = new(TransactionIsolation.Serializable, [], [], [Put("a"), Put("z")]);
        await SeesAsync<IRangeGrain>(nameof(IRangeGrain.TransactAsync), () => far.TransactAsync("geo", blind, Options, Cancellation));
        var reading = blind with { Reads = [new(City.Table, [Datum.FromString("a")])] };
        await SeesAsync<IHomeLocalityGrain>(
            nameof(IHomeLocalityGrain.ExecuteAsync), () => far.TransactAsync("geo", reading, Options, Cancellation));
        await SeesAsync<IRangeGrain>(
            nameof(IRangeGrain.ChangeSchemaAsync),
            () => far.ChangeTableAsync(City, new([new("area", DatumType.Int64)]), Options, Cancellation));
    }

    [Fact]
    public async Task A_node_calls_its_own_grain_for_writes_and_for_what_an_operator_does()
    {
        await using var cluster = await TcpCluster.StartAsync(RecordCalls, s_home);
        var stores = cluster.Services.Select(static silo => silo.GetRequiredService<IGeoStore>()).ToList();
        await CreateCityAsync(stores[0]);
        await SeesOwnAsync(nameof(IRangeGrain.WriteAsync), (store, _) => PutAsync(store, "a", 1));
        await SeesOwnAsync(nameof(IRangeGrain.TransferLeaseAsync), (store, range) =>
            store.TransferLeaderAsync(range.Id, s_home.First(node => node != range.Leaseholder), Options, Cancellation));

        Task SeesOwnAsync(string method, Func<IGeoStore, RangeInfo, Task> request) => Eventually.HoldsAsync(
            $"the leaseholder calls its own {method}",
            async () =>
            {
                var range = await FirstRangeAsync(stores[0]);
                await request(stores[Math.Max(0, Array.IndexOf(s_home, range.Leaseholder))], range);
                return _calls.ContainsKey($"own {method} of {range.Id}");
            });
    }

    [Fact]
    public async Task A_node_without_streams_works_beside_nodes_with_them()
    {
        await using var cluster = await TcpCluster.StartAsync(RecordCalls, s_home, withoutStreams: s_home[1..]);
        var stores = cluster.Services.Select(static silo => silo.GetRequiredService<IGeoStore>()).ToList();
        await CreateCityAsync(stores[0]);
        for (var i = 0; i < stores.Count; i++)
        {
            await Eventually.HoldsAsync("the row is written", async () => (await PutAsync(stores[i], "a", i)).IsOk);
            Assert.Equal(i, Ok(await GetAsync(stores[(i + 1) % stores.Count], "a")).Row["pop"].AsInt64());
        }

        Assert.All(cluster.Services, static silo => Assert.DoesNotContain(
            Enum.GetValues<StreamChannel>(), silo.GetRequiredService<PeerStreams>().IsOpen));
        Assert.Contains($"{nameof(IRangeGrain)}.{nameof(IRangeGrain.AskAsync)}", _calls.Keys);
    }

    private static TransactionWrite Put(string name) =>
        new(City.Table, new(WriteKind.Put, [Datum.FromString(name)], [], Precondition.None));

    private static async Task<RangeInfo> FirstRangeAsync(IGeoStore store) =>
        Ok(await store.ListRangesAsync(City, Options, Cancellation)).Items[0];

    // The request is repeated, because it may find no leaseholder for a moment after a change.
    private Task SeesAsync<TGrain>(string method, Func<Task> request)
    {
        _calls.Clear();
        return Eventually.HoldsAsync($"{method} is called", async () =>
        {
            await request();
            return _calls.ContainsKey($"{typeof(TGrain).Name}.{method}");
        });
    }

    private void RecordCalls(ISiloBuilder silo) => silo.AddIncomingGrainCallFilter(async call =>
    {
        await call.Invoke();
        _calls[$"{call.InterfaceMethod.DeclaringType!.Name}.{call.MethodName}"] = true;
        if (call.Request.GetArgumentCount() > 0 && call.Request.GetArgument(0) is Immutable<byte[]> bytes && call.Grain is RangeGrain
            && EnvelopeCodec.Standard.Read(bytes.Value) is { Messages: [RangeRequest first, ..] } envelope && envelope.From == envelope.To)
        {
            _calls[$"own {call.MethodName} of {first.Range.Value}"] = true;
        }
    });
}
