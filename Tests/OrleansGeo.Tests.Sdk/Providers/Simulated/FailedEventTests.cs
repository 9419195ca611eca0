using System.Runtime.CompilerServices;
using System.Text;
using Orleans.Runtime;
using OrleansGeo.Sdk.Providers;
using static OrleansGeo.Tests.Sdk.Providers.StreamApplication;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>A stream that fails waits alone, and its events go to a table, from which they can be sent again.</summary>
public sealed class FailedEventTests
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData(10)]
    [InlineData(60)]
    public void Subscriber_that_throws_stops_only_its_stream_and_keeps_its_order(int mendedAfter) => ProviderWorld.Run(1, async world =>
    {
        var (app, store) = (new StreamApplication(world, s_patience) { OnDelivery = ThrowForBad }, world.Store());
        using var agent = app.StartAgent(store);
        var producer = app.Producer(store);

        // Together they exceed what a stream may have in memory, and each is larger than a row of the failed events.
        foreach (var i in Enumerable.Range(0, 10))
        {
            await producer.QueueMessageBatchAsync<object>(StreamOf("bad"), [i, new byte[600_000]], null, null);
        }

        await producer.QueueMessageBatchAsync(StreamOf("good"), [7], null, null);
        await world.UntilAsync("the other stream gets its event", 1, () => app.Received is [("good", 7)]);
        await world.PauseAsync(mendedAfter);
        var failed = await app.ListFailedAsync();
        Assert.Equal(mendedAfter > 30 ? (10, 0) : (0, 10), (failed.Count, await app.CountQueuedAsync()));
        Assert.All(failed, static row => Assert.Equal(("n/bad", "sink/a"), (row.Stream, row.Subscriber)));
        Assert.All(failed, static row => Assert.Equal("InvalidOperationException: as planned", row.Reason));

        app.OnDelivery = static _ => Task.CompletedTask;
        await (failed.Count > 0 ? app.ResendAsync() : Task.CompletedTask);
        await world.PauseAsync(10);
        Assert.Equal(Enumerable.Range(0, 10), app.EventsOf("bad"));
        Assert.Equal((0, 0), ((await app.ListFailedAsync()).Count, await app.CountQueuedAsync()));
    });

    [Fact]
    public void Event_of_an_unknown_type_stops_only_its_stream_until_it_is_moved() => ProviderWorld.Run(1, async world =>
    {
        var (app, store) = (new StreamApplication(world, s_patience), world.Store());
        var (queues, producer) = (app.Queues(store), app.Producer(store));
        var data = queues.Encode(new(StreamOf("bad"), [new LogPosition(1, Guid.Empty)], null));
        Encoding.UTF8.GetBytes("geo.NewPosition").CopyTo(data, data.AsSpan().IndexOf("geo.LogPosition"u8));
        var table = await queues.Rows.OpenAsync(default);
        await table.InsertAsync(queues.RowOf(StreamOf("bad"), data, world.Time.GetUtcNow()));
        await table.InsertAsync(queues.RowOf(StreamOf("any"), "nonsense"u8.ToArray(), world.Time.GetUtcNow()));
        await producer.QueueMessageBatchAsync(StreamOf("bad"), [1], null, null);
        await producer.QueueMessageBatchAsync(StreamOf("good"), [2], null, null);
        using var agent = app.StartAgent(store);

        await world.PauseAsync(25);
        Assert.Equal([("good", 2)], app.Received);
        await world.PauseAsync(15);
        Assert.Equal([1], app.EventsOf("bad"));
        var failed = await app.ListFailedAsync();
        Assert.Equal(["n/bad", "orleansgeo/unknown"], failed.Select(static row => row.Stream));
        Assert.Equal(data, failed[0].Data);
    });

    [Fact]
    public void Change_that_fails_holds_the_checkpoint_and_can_be_sent_again() => ProviderWorld.Run(1, async world =>
    {
        var (app, store) = (new StreamApplication(world, s_patience) { OnDelivery = ThrowForBad }, world.Store());
        var cities = await world.Database.EnsureTableAsync<City>("cities");
        using (app.StartChanges(store))
        {
            await world.PauseAsync(5);
            await cities.PutAsync(new("bad", 1));
            await cities.PutAsync(new("good", 2));
            await world.UntilAsync("the other row's change arrives", 5, () => app.Received is [("good", 2)]);
            await world.PauseAsync(1);
        }

        using var next = app.StartChanges(store);
        await world.PauseAsync(40);
        Assert.Equal("cities/bad", Assert.Single(await app.ListFailedAsync()).Stream);

        app.OnDelivery = static _ => Task.CompletedTask;
        await app.ResendAsync();
        await world.PauseAsync(10);
        Assert.Equal([1], app.EventsOf("bad"));
        Assert.Empty(await app.ListFailedAsync());
    });

    [Fact]
    public void Stream_keeps_its_order_while_there_is_no_table_for_failed_events() => ProviderWorld.Run(1, async world =>
    {
        var (app, store) = (new StreamApplication(world, s_patience) { OnDelivery = ThrowForBad, CreatesTable = false }, world.Store());
        using var agent = app.StartAgent(store);
        await app.Producer(store).QueueMessageBatchAsync(StreamOf("bad"), [1], null, null);
        await world.PauseAsync(60);
        app.OnDelivery = static _ => Task.CompletedTask;
        await app.Producer(store).QueueMessageBatchAsync(StreamOf("bad"), [2], null, null);
        await world.PauseAsync(5);

        Assert.Equal([1, 2], app.EventsOf("bad"));
    });

    [Theory]
    [InlineData("sys.client", true)]
    [InlineData("chat", false)]
    public void Only_a_client_loses_its_subscription_after_two_minutes_without_a_connection(string type, bool isRemoved)
    {
        var (time, id, batch) = (new ManualTime(), Guid.NewGuid(), new ChangeBatch(StreamOf("a"), 0, []));
        var (watch, answers) = (new DeliveryWatch(time, TimeSpan.FromHours(1), static () => true), new List<AfterFailure>());
        var gone = (Exception)RuntimeHelpers.GetUninitializedObject(typeof(ClientNotAvailableException));
        for (var i = 0; i < 3; i++, time.Advance(TimeSpan.FromMinutes(1)))
        {
            answers.Add(watch.NoteFailure(id, GrainId.Create(type, "a"), batch, gone));
        }

        Assert.Equal([AfterFailure.Repeat, AfterFailure.Repeat, isRemoved ? AfterFailure.Unsubscribe : AfterFailure.Repeat], answers);
        watch.GiveUp(batch);
        Assert.Equal(isRemoved, watch.TakeFailure(batch) is null);
    }

    private static Task ThrowForBad(string stream) =>
        stream == "bad" ? throw new InvalidOperationException("as planned") : Task.CompletedTask;
}
