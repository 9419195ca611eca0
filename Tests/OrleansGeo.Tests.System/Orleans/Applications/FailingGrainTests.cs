using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Configuration;
using Orleans.Runtime;
using Orleans.Streams;
using Orleans.Streams.Core;
using OrleansGeo.Rights;
using OrleansGeo.Sdk;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tables;
using static OrleansGeo.Tests.Orleans.Applications.TestApplication;

namespace OrleansGeo.Tests.Orleans.Applications;

[Alias("geo.test.IFragile")]
public interface IFragile : IGrainWithStringKey
{
    [Alias("Remind")]
    Task RemindAsync();
}

/// <summary>Records the events of the fragile grains of a silo, and controls whether the grain "broken" can start.</summary>
public sealed class FragileGrains
{
    public ConcurrentQueue<string> Received { get; } = [];

    public bool IsMended { get; set; }
}

/// <summary>Throws during each tick of its reminder, and is then deactivated.</summary>
[ImplicitStreamSubscription("fragile")]
public sealed class Fragile(FragileGrains grains) : Grain, IFragile, IRemindable
{
    public override Task OnActivateAsync(CancellationToken cancellationToken) => this.GetPrimaryKeyString() == "broken" && !grains.IsMended
        ? throw new InvalidOperationException("as planned")
        : this.GetStreamProvider("events").GetStream<string>("fragile", this.GetPrimaryKeyString()).SubscribeAsync(HearAsync);

    public Task RemindAsync() => this.RegisterOrUpdateReminder("daily", TimeSpan.Zero, TimeSpan.FromDays(1));

    public Task ReceiveReminder(string reminderName, TickStatus status)
    {
        grains.Received.Enqueue("tick");
        DeactivateOnIdle();
        throw new InvalidOperationException("as planned");
    }

    private Task HearAsync(string text, StreamSequenceToken? token)
    {
        grains.Received.Enqueue(text);
        return Task.CompletedTask;
    }
}

/// <summary>Grains and clients that fail, with Orleans' own agents and reminder service.</summary>
public sealed class FailingGrainTests
{
    private readonly FragileGrains _grains = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Grain_that_cannot_start_holds_up_no_other_stream()
    {
        await using var app = Application(Timeout.InfiniteTimeSpan);
        var silo = await app.StartSiloAsync(East);
        await StreamTests.StreamOf(silo, "fragile", "broken").OnNextAsync("first");
        foreach (var text in new[] { "a", "b" })
        {
            await StreamTests.StreamOf(silo, "fragile", "healthy").OnNextAsync(text);
            await UntilReceivedAsync(text);
        }

        _grains.IsMended = true;
        await UntilReceivedAsync("first");
    }

    [Fact]
    public async Task Events_that_fail_for_too_long_go_to_a_table_and_are_sent_again()
    {
        await using var app = Application(TimeSpan.FromSeconds(1));
        var silo = await app.StartSiloAsync(East);
        await StreamTests.StreamOf(silo, "fragile", "broken").OnNextAsync("1");
        await StreamTests.StreamOf(silo, "fragile", "broken").OnNextAsync("2");
        await StreamTests.UntilEmptyAsync(app.Database);
        var failed = await app.Database.Table<FailedEventRow>("orleans_failed_events").Scan().ToListAsync(Cancellation);
        Assert.Equal(["fragile/broken", "fragile/broken"], failed.Select(static row => row.Stream));
        Assert.All(failed, static row => Assert.Contains("as planned", row.Reason, StringComparison.Ordinal));

        _grains.IsMended = true;
        await app.Database.ExecuteAsync($"UPDATE orleans_failed_events SET resend = true WHERE part = 0", cancellation: Cancellation);
        await UntilReceivedAsync("2");
        Assert.Equal(["1", "2"], _grains.Received);
    }

    [Fact]
    public async Task Tick_whose_grain_throws_is_not_repeated()
    {
        await using var app = Application(Timeout.InfiniteTimeSpan);
        var silo = await app.StartSiloAsync(East);
        await silo.Grain<IFragile>("a").RemindAsync();

        await Eventually.GetAsync(
            "the tick counts as delivered",
            async () => await app.Database.Table<IndexedReminderRow>("orleans_reminders").Scan().SingleAsync(Cancellation),
            static row => row is { LastTick: 0, Claim: null });
        Assert.Equal(["tick"], _grains.Received);
    }

    [Fact]
    public async Task Client_whose_subscription_was_removed_gets_an_error_after_it_reconnects()
    {
        await using var app = Application(Timeout.InfiniteTimeSpan);
        var silo = await app.StartSiloAsync(East);
        var client = await StartClientAsync(app);
        var (stream, errors) = (StreamTests.StreamOf(client, "explicit", "a"), new ConcurrentQueue<Exception>());
        var lost = await SubscribeAsync();
        await SubscribeAsync();
        await silo.Services.GetRequiredService<IStreamSubscriptionManagerAdmin>()
            .GetStreamSubscriptionManager(StreamSubscriptionManagerType.ExplicitSubscribeOnly)
            .RemoveSubscription("events", stream.StreamId, lost.HandleId);

        client.Services.GetRequiredService<ClientSubscriptions>().NotifyClusterConnectionLost();

        await Eventually.HoldsAsync("the observer gets an error", () => !errors.IsEmpty);
        Assert.IsType<FaultedSubscriptionException>(Assert.Single(errors));

        Task<StreamSubscriptionHandle<string>> SubscribeAsync() =>
            stream.SubscribeAsync(static (_, _) => Task.CompletedTask, error => Task.Run(() => errors.Enqueue(error)));
    }

    [Fact]
    [Long]
    public async Task Client_misses_no_event_when_its_only_gateway_is_killed()
    {
        await using var app = Application(Timeout.InfiniteTimeSpan);
        var first = await app.StartSiloAsync(East);
        var client = await StartClientAsync(app);
        await StreamTests.StreamOf(client, "explicit", "a").SubscribeAsync((text, _) => Task.Run(() => _grains.Received.Enqueue(text)));
        var second = await app.StartSiloAsync(East);

        await app.KillAsync(first);
        await StreamTests.StreamOf(second, "explicit", "a").OnNextAsync("after");

        await UntilReceivedAsync("after");
    }

    private static Task<IHost> StartClientAsync(TestApplication app) =>
        app.StartClientAsync(East, RightLevel.Admin, static client => client.AddGeoStreams("events"));

    private TestApplication Application(TimeSpan patience) => new(configure: silo =>
        silo.AddGeoStreams("events", static streams => streams.Queues = 1).Services.AddSingleton(_grains)
            .Configure<StreamPullingAgentOptions>("events", agents => agents.MaxEventDeliveryTime = patience));

    private Task UntilReceivedAsync(string text) => Eventually.HoldsAsync($"{text} is received", () => _grains.Received.Contains(text));
}
