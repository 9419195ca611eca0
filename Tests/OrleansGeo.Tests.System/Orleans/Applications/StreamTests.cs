using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Runtime;
using Orleans.Streams;
using OrleansGeo.Rights;
using OrleansGeo.Sdk;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tables;
using static OrleansGeo.Tests.Orleans.Applications.TestApplication;

namespace OrleansGeo.Tests.Orleans.Applications;

[Alias("geo.test.IListener")]
public interface IListener : IGrainWithStringKey
{
    [Alias("Get")]
    Task<List<string>> GetAsync();

    /// <summary>Subscribes to a stream and publishes to it, so that the grain is busy when its first event is due.</summary>
    [Alias("SubscribeAndPublish")]
    Task SubscribeAndPublishAsync();
}

public sealed class Heard
{
    public List<string> Events { get; } = [];

    public GeoStreamToken? Last { get; set; }
}

/// <summary>Stores each event once, with the sender in its context. Its first attempt at the event "fail" throws.</summary>
[ImplicitStreamSubscription("heard")]
public sealed class Listener([PersistentState("heard")] IPersistentState<Heard> heard) : Grain, IListener
{
    private bool _hasFailed;

    public override Task OnActivateAsync(CancellationToken cancellationToken) =>
        this.GetStreamProvider("events").GetStream<string>("heard", this.GetPrimaryKeyString()).SubscribeAsync(HearAsync);

    public Task<List<string>> GetAsync() => Task.FromResult(heard.State.Events);

    public async Task SubscribeAndPublishAsync()
    {
        var stream = this.GetStreamProvider("events").GetStream<string>("explicit", "a");
        await stream.SubscribeAsync(HearAsync);
        await stream.OnNextAsync("own");
    }

    private async Task HearAsync(string text, StreamSequenceToken? token)
    {
        if (text == "fail" && !_hasFailed)
        {
            _hasFailed = true;
            throw new InvalidOperationException("as planned");
        }

        if (token!.CompareTo(heard.State.Last) > 0)
        {
            heard.State.Events.Add($"{text}{RequestContext.Get("sender")}");
            heard.State.Last = (GeoStreamToken)token;
            await heard.WriteStateAsync();
        }
    }
}

[Long]
public sealed class StreamTests : IAsyncDisposable
{
    private readonly TestApplication _app = new(configure: static silo => silo.AddGeoStreams("events"));

    public static IAsyncStream<string> StreamOf(IHost host, string space, string key) =>
        host.Services.GetRequiredKeyedService<IStreamProvider>("events").GetStream<string>(space, key);

    internal static Task UntilEmptyAsync(GeoDatabase database) => Eventually.GetAsync(
        "the delivered events are deleted", () => database.Table<QueueRow>("orleans_stream_events").CountAsync(), static rows => rows == 0);

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    [Fact]
    public async Task Client_publishes_and_subscribes_and_a_failed_delivery_is_repeated()
    {
        var silo = await _app.StartSiloAsync(East);
        var client = await _app.StartClientAsync(Europe, RightLevel.Admin, static client => client.AddGeoStreams("events"));
        var received = new ConcurrentQueue<string>();
        await StreamOf(client, "explicit", "a").SubscribeAsync((text, _) => Task.Run(() => received.Enqueue(text)));
        await StreamOf(silo, "explicit", "a").OnNextBatchAsync(["1", "2"]);
        RequestContext.Set("sender", " from ann");
        await StreamOf(client, "heard", "a").OnNextAsync("fail");
        RequestContext.Clear();
        await StreamOf(client, "heard", "a").OnNextAsync("next");

        await Eventually.HoldsAsync("the client has the events", () => received.SequenceEqual(["1", "2"]));
        await UntilHeardAsync(silo, "a", ["fail from ann", "next"]);
        await silo.Grain<IListener>("late").SubscribeAndPublishAsync();
        await UntilHeardAsync(silo, "late", ["own"]);
        await UntilEmptyAsync(_app.Database);
    }

    [Fact]
    public async Task Events_keep_their_order_and_none_is_lost_with_a_silo()
    {
        var (east, europe) = (await _app.StartSiloAsync(East), await _app.StartSiloAsync(Europe));
        var keys = Enumerable.Range(0, 12).Select(static key => $"{key}").ToList();
        var events = Enumerable.Range(0, 30).Select(static number => $"{number}").ToArray();
        var killing = Task.CompletedTask;
        foreach (var text in events)
        {
            await Task.WhenAll(keys.Select(key => StreamOf(east, "heard", key).OnNextAsync(text)));
            if (text == "10")
            {
                await Task.WhenAll(keys.Select(key => UntilHeardAsync(east, key, events[..11])));
            }

            killing = text == "20" ? _app.KillAsync(europe) : killing;
        }

        await killing;
        await UntilEmptyAsync(_app.Database);
        await Task.WhenAll(keys.Select(key => UntilHeardAsync(east, key, events)));
    }

    private static Task<List<string>> UntilHeardAsync(IHost silo, string key, string[] events) => Eventually.GetAsync(
        $"the grain {key} has {events.Length} events", silo.Grain<IListener>(key).GetAsync, events.SequenceEqual,
        static heard => string.Join(' ', heard));
}
