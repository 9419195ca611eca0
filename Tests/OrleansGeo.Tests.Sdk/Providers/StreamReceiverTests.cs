using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Runtime;
using Orleans.Serialization;
using Orleans.Streams;
using OrleansGeo.Sdk;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>The receivers of events and of changes, called as Orleans' agents call them.</summary>
public sealed class StreamReceiverTests(EmbeddedFixture cluster) : IClassFixture<EmbeddedFixture>, IDisposable
{
    private static readonly StreamId s_stream = StreamId.Create("n", "a");

    private readonly ServiceProvider _services =
        new ServiceCollection().AddSerializer(static types => types.AddAssembly(typeof(GeoStreamToken).Assembly)).BuildServiceProvider();

    private readonly string _service = TestContext.Current.TestMethod!.MethodName;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private Serializer Serializer => _services.GetRequiredService<Serializer>();

    private ProviderTable<QueueRow> Rows =>
        new(cluster.Client(cluster.HomeStore), new GeoStreamOptions { Database = "geo", Table = "queues" });

    public void Dispose() => _services.Dispose();

    [Fact]
    public async Task Backlog_arrives_in_the_order_of_its_writes_whatever_the_clocks_say()
    {
        var table = await Rows.OpenAsync(Cancellation);
        for (var i = 0; i < 7; i++)
        {
            var (data, id) =
                (Queues(1).Encode(new(s_stream, [i], null)), Guid.CreateVersion7(DateTimeOffset.MaxValue.AddDays(-i)));
            await table.InsertAsync(new(_service, "p", 0, id, data.Length, data), cancellation: Cancellation);
        }

        var receiver = new EventReceiver(Queues(1), (0, 1), Failed(), Timeout.InfiniteTimeSpan, NullLogger.Instance) { DueMax = 3 };
        Assert.Equal([0, 1, 2, 3, 4, 5, 6], EventsOf<int>(await ReadAllAsync(receiver)));
    }

    [Fact]
    public async Task Next_agent_repeats_only_undelivered_events_with_the_same_tokens()
    {
        await PublishAsync(Adapter(1), [1, 2], [3], [4]);
        var (first, second) = (Receiver(Adapter(1)), Receiver(Adapter(1)));
        var read = await ReadAllAsync(first);
        await first.MessagesDeliveredAsync([read[0]], Cancellation);
        var again = await ReadAllAsync(second);
        Assert.Equal(read.Skip(1).Select(static batch => batch.SequenceToken), again.Select(static batch => batch.SequenceToken));
        var tokens = read.SelectMany(static batch => batch.GetEvents<int>()).Select(static one => one.Item2).ToList();
        Assert.All(tokens.Zip(tokens.Skip(1)), static pair => Assert.True(pair.Second.Newer(pair.First)));

        await first.MessagesDeliveredAsync([read[1]], Cancellation);
        await second.MessagesDeliveredAsync(again, Cancellation);
        Assert.Equal(0, await (await Rows.OpenAsync(Cancellation)).CountAsync(new() { Prefix = _service }, cancellation: Cancellation));
    }

    [Fact]
    public async Task Fewer_queues_lose_no_event()
    {
        foreach (var i in Enumerable.Range(0, 8))
        {
            await Adapter(16).QueueMessageBatchAsync(StreamId.Create("n", i), [i], null, null);
        }

        Assert.Equal(Enumerable.Range(0, 8), EventsOf<int>(await ReadAllAsync(Receiver(Adapter(1)))));
    }

    [Fact]
    public async Task Providers_that_share_a_table_read_only_their_own_events()
    {
        await PublishAsync(Adapter(1, "other"), [1]);
        Assert.Empty(await ReadAllAsync(Receiver(Adapter(1))));
    }

    [Fact]
    public async Task Changes_continue_after_the_last_delivered_one()
    {
        var cities = await cluster.Database(cluster.HomeStore).EnsureTableAsync<City>("changed", cancellation: Cancellation);
        await cities.PutAsync(new("Oslo", 1), cancellation: Cancellation);
        var first = Changes("changed", cluster.Options.Time);
        var read = await ReadAsync(first, 1);
        await cities.PutAsync(new("Oslo", 2), cancellation: Cancellation);
        await cities.DeleteAsync("Oslo", cancellation: Cancellation);
        read.AddRange(await ReadAsync(first, 2));
        Assert.All(read, static batch => Assert.Equal(StreamId.Create("changed", "Oslo"), batch.StreamId));
        Assert.Equal([(ChangeKind.Initial, 1), (ChangeKind.Update, 2), (ChangeKind.Delete, null)], read.Select(Describe));

        await first.MessagesDeliveredAsync(read[..2], Cancellation);
        Assert.Equal([(ChangeKind.Delete, null)], (await ReadAsync(Changes("changed", cluster.Options.Time), 1)).Select(Describe));

        static (ChangeKind, long?) Describe(IBatchContainer batch) =>
            EventsOf<RowChange<City>>([batch]).Select(static change => (change.Kind, (long?)change.Value?.Population)).Single();
    }

    [Fact]
    public async Task Checkpoint_of_a_quiet_table_advances_but_not_past_an_undelivered_change()
    {
        var database = cluster.Database(cluster.HomeStore);
        var cities = await database.EnsureTableAsync<City>("quiet", cancellation: Cancellation);
        var checkpoints = await database.EnsureTableAsync<CheckpointRow>("checkpoints", cancellation: Cancellation);
        await cities.PutAsync(new("Oslo", 1), cancellation: Cancellation);
        await checkpoints.GetAsync(RowKey.Of("any", "any"), cancellation: Cancellation);
        var time = new ManualTime();
        var receiver = Changes("quiet", time);
        var held = await ReadAsync(receiver, 1);
        Assert.False(await AdvancesAsync());
        await receiver.MessagesDeliveredAsync(held, Cancellation);
        Assert.True(await AdvancesAsync());

        async Task<bool> AdvancesAsync()
        {
            var before = await checkpoints.GetAsync(RowKey.Of(_service, "p"), cancellation: Cancellation);
            await cluster.PauseAsync(TimeSpan.FromSeconds(2));
            await receiver.GetQueueMessagesAsync(1, Cancellation);
            time.Advance(TimeSpan.FromHours(1));
            await receiver.GetQueueMessagesAsync(1, Cancellation);
            return (await checkpoints.GetAsync(RowKey.Of(_service, "p"), cancellation: Cancellation)).Value != before.Value;
        }
    }

    private static IEnumerable<T> EventsOf<T>(IEnumerable<IBatchContainer> batches) =>
        batches.SelectMany(static batch => batch.GetEvents<T>()).Select(static one => one.Item1);

    private static IQueueAdapterReceiver Receiver(EventAdapter adapter) => adapter.CreateReceiver(QueueId.GetQueueId("p", 0, 0));

    private static async Task PublishAsync(EventAdapter adapter, params int[][] batches)
    {
        foreach (var batch in batches)
        {
            await adapter.QueueMessageBatchAsync(s_stream, batch, null, null);
        }
    }

    private static async Task<List<IBatchContainer>> ReadAllAsync(IQueueAdapterReceiver receiver)
    {
        var all = new List<IBatchContainer>();
        while (await receiver.GetQueueMessagesAsync(2, Cancellation) is [_, ..] some)
        {
            all.AddRange(some);
        }

        return all;
    }

    private async Task<List<IBatchContainer>> ReadAsync(ChangeReceiver receiver, int count)
    {
        var all = new List<IBatchContainer>();
        await cluster.UntilAsync($"{count} changes arrive", async () =>
        {
            all.AddRange(await receiver.GetQueueMessagesAsync(1, Cancellation));
            return all.Count == count;
        });
        return all;
    }

    private EventQueues Queues(int count, string provider = "p") => new(Rows, _service, provider, count, Serializer);

    private FailedEvents Failed() =>
        new(cluster.Client(cluster.HomeStore), new() { Database = "geo", Table = "failed" }, _service, "p", NullLogger.Instance);

    private EventAdapter Adapter(int queues, string provider = "p") => new(
        Queues(queues, provider),
        numbers => new(Queues(queues, provider), numbers, Failed(), Timeout.InfiniteTimeSpan, NullLogger.Instance));

    private ChangeReceiver Changes(string table, TimeProvider time) => new(
        new(cluster.HomeStore, cluster.Options with { Time = time }), new() { Database = "geo", Table = "checkpoints" }, table,
        _service, Failed(), NullLogger.Instance);
}
