using System.Net;
using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Hosting;
using OrleansGeo.GrainInterfaces.Streams;
using OrleansGeo.Grains;
using OrleansGeo.Requests;
using OrleansGeo.Sdk;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Deployment.Certificates;
using OrleansGeo.Tests.Engine;
using OrleansGeo.Tests.Orleans.Sdk;
using OrleansGeo.Wire;
using static OrleansGeo.Tests.Orleans.GeoTestCluster;

namespace OrleansGeo.Tests.Orleans.Streams;

/// <summary>Orleans clients that send their requests over streams.</summary>
public sealed class ClientStreamTests : IDisposable
{
    private readonly TestAuthority _authority = new();

    public void Dispose() => _authority.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Client_learns_the_leaseholder_and_calls_its_node(bool isEncrypted)
    {
        var files = _authority.Issue("silo");
        await using var cluster = await TcpCluster.StartAsync(
            silo => _ = isEncrypted ? silo.UseGeoTls(files) : silo, "us-east1-a", "us-east1-b", "us-east1-c");
        using var host = Client(client =>
        {
            cluster.Connect(client);
            if (isEncrypted)
            {
                client.UseGeoTls(_authority.Issue("app", OrleansGeo.Security.CertificateUses.Client));
            }
        });
        await host.StartAsync(Cancellation);
        var store = host.Services.GetRequiredService<GeoClient>().Store;
        await CreateCityAsync(store);

        // Only responses over streams have a route, and only if the called node had to pass on the request.
        await Eventually.HoldsAsync("the client uses a stream", async () => (await PutAsync(store, "a", 1)).Meta.Route is not null);
        var direct = 0;
        for (var i = 0; direct < 20; i++)
        {
            var put = await PutAsync(store, "a", i);
            Assert.Equal(i, Ok(await GetAsync(store, "a")).Row["pop"].AsInt64());
            direct = put.Meta.Route is null ? direct + 1 : 0;
        }

        await host.StopAsync(Cancellation);
    }

    [Fact]
    public async Task No_request_fails_while_a_node_drains()
    {
        await using var cluster = await TcpCluster.StartAsync("us-east1-a", "us-east1-b", "us-east1-c");
        using var host = Client(cluster.Connect);
        await host.StartAsync(Cancellation);
        var store = host.Services.GetRequiredService<GeoClient>().Store;
        await CreateCityAsync(store);
        await Eventually.HoldsAsync("the client uses a stream", async () => (await PutAsync(store, "a", 1)).Meta.Route is not null);

        using var ending = new CancellationTokenSource();
        var clients = Enumerable.Range(0, 8).Select(async client =>
        {
            var puts = 0;
            for (; !ending.IsCancellationRequested; puts++)
            {
                Ok(await PutAsync(store, $"{client}", puts));
                Assert.Equal(puts, Ok(await GetAsync(store, $"{client}")).Row["pop"].AsInt64());
            }

            return puts;
        }).ToList();

        // One of these leads the table. The first silo keeps the membership.
        foreach (var name in new[] { "us-east1-c", "us-east1-b" })
        {
            await cluster.StopAsync(name);
            await cluster.StartAsync(name);
            foreach (var node in cluster.Services.Select(static silo => silo.GetRequiredService<IGeoStore>()))
            {
                await node.UntilReadyAsync();
            }
        }

        await ending.CancelAsync();
        Assert.All(await Task.WhenAll(clients), static puts => Assert.True(puts > 0));
        await host.StopAsync(Cancellation);
    }

    [Fact]
    public async Task Draining_node_executes_requests_until_its_clients_have_left()
    {
        await using var cluster = await TcpCluster.StartAsync("us-east1-a", "us-east1-b", "us-east1-c");
        using var services = new ServiceCollection().BuildServiceProvider();
        using var lifetime = new CancellationTokenSource();
        var client = new SlowClient();
        var dialer = new StreamDialer(services, static _ => { }, lifetime.Token);
        var greeting = new StreamGreeting(cluster.Id, "", StreamGreeting.StoreChannel);
        var (stream, silo) = await dialer.OpenAsync(cluster.Gateways[2], greeting, client, Cancellation);
        Assert.Equal("us-east1-c", silo);

        // The node stops as soon as its last client has left, perhaps before it has refused a request.
        var (lastClient, _) = await dialer.OpenAsync(cluster.Gateways[2], greeting, new SlowClient(), Cancellation);
        var stop = cluster.StopAsync(silo);
        Assert.Equal(FrameKind.Leaving, (await client.NextAsync()).Kind);
        Assert.Equal((FrameKind.Response, 1), await AskAsync(1));
        stream.Write(FrameKind.Left, 0, []);
        Assert.Equal((FrameKind.Refused, 2), await AskAsync(2));
        lastClient.Write(FrameKind.Left, 0, []);
        lastClient.Flush();
        await stop;
        await lifetime.CancelAsync();

        Task<(FrameKind, long)> AskAsync(long id)
        {
            stream.Write(FrameKind.Request, id, StoreWire.EncodeRequest(new ListNodes(), Options));
            stream.Flush();
            return client.NextAsync();
        }
    }

    [Fact]
    public async Task Large_request_is_refused_when_the_node_has_no_memory()
    {
        await using var cluster = await TcpCluster.StartAsync("us-east1-a");
        using var services = new ServiceCollection().BuildServiceProvider();
        using var lifetime = new CancellationTokenSource();
        var (client, memory) = (new SlowClient(), cluster.Services.Single().GetRequiredService<NodeMemory>());
        var dialer = new StreamDialer(services, static _ => { }, lifetime.Token);
        var greeting = new StreamGreeting(cluster.Id, "", StreamGreeting.StoreChannel);
        var (stream, _) = await dialer.OpenAsync(cluster.Gateways[0], greeting, client, Cancellation);
        using (var others = memory.OpenBrief("others"))
        {
            others.Record(memory.BytesMax);
            Assert.Equal((FrameKind.Busy, 1), await AskAsync(1, keyChars: 100_000));
            Assert.Equal((FrameKind.Response, 2), await AskAsync(2, keyChars: 10));
        }

        Assert.Equal((FrameKind.Response, 3), await AskAsync(3, keyChars: 100_000));
        Assert.Equal(0, memory.UsedBytes);
        await lifetime.CancelAsync();

        Task<(FrameKind, long)> AskAsync(long id, int keyChars)
        {
            var read = new ReadRow(City, [Datum.FromString(new string('x', keyChars))], ReadBound.Strong);
            stream.Write(FrameKind.Request, id, StoreWire.EncodeRequest(read, Options));
            stream.Flush();
            return client.NextAsync();
        }
    }

    [Fact]
    public async Task Ports_accept_only_their_own_streams_of_the_same_cluster()
    {
        await using var cluster = await TcpCluster.StartAsync("us-east1-a", "us-east1-b");
        using var services = new ServiceCollection().BuildServiceProvider();
        using var lifetime = new CancellationTokenSource();
        var dialer = new StreamDialer(services, static _ => { }, lifetime.Token);
        var (gateway, silo) = (cluster.Gateways[1], cluster.Silos[1]);
        Assert.True(await IsAcceptedAsync(gateway, new(cluster.Id, "", StreamGreeting.StoreChannel)));
        Assert.True(await IsAcceptedAsync(silo, new(cluster.Id, "us-east1-b", (byte)StreamChannel.Normal)));

        // A client must not send messages of nodes.
        Assert.False(await IsAcceptedAsync(gateway, new(cluster.Id, "us-east1-b", (byte)StreamChannel.Normal)));
        Assert.False(await IsAcceptedAsync(silo, new(cluster.Id, "us-east1-b", StreamGreeting.StoreChannel)));
        Assert.False(await IsAcceptedAsync(silo, new(cluster.Id, "us-east1-a", (byte)StreamChannel.Normal)));
        Assert.False(await IsAcceptedAsync(silo, new("other", "us-east1-b", (byte)StreamChannel.Normal)));
        Assert.False(await IsAcceptedAsync(gateway, new("other", "", StreamGreeting.StoreChannel)));
        await lifetime.CancelAsync();

        async Task<bool> IsAcceptedAsync(IPEndPoint port, StreamGreeting greeting)
        {
            try
            {
                await dialer.OpenAsync(port, greeting, new SlowClient(), Cancellation);
                return true;
            }
            catch (IOException)
            {
                return false;
            }
        }
    }

    private sealed class SlowClient : IFrameReceiver
    {
        private readonly Channel<(FrameKind, long)> _frames = Channel.CreateUnbounded<(FrameKind, long)>();

        public async Task<(FrameKind Kind, long Id)> NextAsync() => await _frames.Reader.ReadAsync(Cancellation);

        public void Receive(FrameKind kind, long id, ReadOnlySpan<byte> payload)
        {
            if (kind != FrameKind.Receiving)
            {
                _frames.Writer.TryWrite((kind, id));
            }
        }

        public void Ended() => _frames.Writer.Complete();
    }

    private static IHost Client(Action<IClientBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(client =>
        {
            configure(client);
            client.AddOrleansGeo();
        });
        return builder.Build();
    }
}
