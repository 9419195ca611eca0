using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;
using Orleans.Storage;
using OrleansGeo.Sdk;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>Activations of one journaled grain, whose events are texts and whose view is their list.</summary>
public sealed class EventLogTests(EmbeddedFixture cluster) : IClassFixture<EmbeddedFixture>, IDisposable
{
    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);

    private readonly ServiceProvider _services = new ServiceCollection().AddSerializer().BuildServiceProvider();
    private readonly GrainId _grain = GrainId.Create("journal", TestContext.Current.TestMethod!.MethodName);

    // Like a grain, an adaptor must run one piece of work at a time.
    private readonly TaskFactory _turns = new(new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);

    public void Dispose() => _services.Dispose();

    [Fact]
    public Task Two_writers_lose_no_event_and_an_outdated_condition_fails() => RunAsync(async () =>
    {
        var (one, other) = (await ActivateAsync(), await ActivateAsync());
        await RaiseAsync(one, "a");
        await RaiseAsync(other, "b", "c");
        Assert.False(await one.Log.TryAppend("outdated"));
        Assert.True(await one.Log.TryAppendRange(["d", "e"]));
        Assert.Equal(["a", "b", "c", "d", "e"], (await ActivateAsync()).Log.ConfirmedView);
        Assert.Equal(["b", "c"], await one.Log.RetrieveLogSegment(1, 3));
    });

    [Fact]
    public Task Append_whose_outcome_stays_unknown_happens_once() => RunAsync(async () =>
    {
        await RaiseAsync(await ActivateAsync(), "a");
        var store = ScriptedStore.Over(cluster.HomeStore);

        // The pause is longer than a call may take, so the client makes only one attempt.
        var grain = await ActivateAsync(new(store.Store, cluster.Options with { PauseMin = s_hour, PauseMax = s_hour }));
        store.LosesEveryOtherWrite = true;
        Assert.True(await grain.Log.TryAppend("b"));
        Assert.Equal((1, 1), (grain.Issues, store.Writes.Count));
        Assert.Equal(["a", "b"], grain.Log.TentativeView);
        Assert.Equal(["a", "b"], (await ActivateAsync()).Log.ConfirmedView);
    });

    [Fact]
    public Task Refused_append_is_never_confirmed_or_stored_later() => RunAsync(async () =>
    {
        var store = ScriptedStore.Over(cluster.HomeStore);
        var grain = await ActivateAsync(cluster.Client(store.Store));
        store.Refuse(GeoErrorKind.Invalid, "not-allowed");
        await Assert.ThrowsAsync<GeoRequestException>(() => grain.Log.TryAppend("a"));
        await Assert.ThrowsAsync<GeoRequestException>(grain.Log.ConfirmSubmittedEntries);
        await Assert.ThrowsAsync<GeoRequestException>(() => grain.Log.TryAppend("b"));
        Assert.Empty((await ActivateAsync()).Log.ConfirmedView);
    });

    [Fact]
    public Task Log_exceeds_a_transaction_and_a_row_and_is_cleared() => RunAsync(async () =>
    {
        var (grain, events) = (await ActivateAsync(), Enumerable.Range(0, 1_100).Select(static i => $"{i}".PadRight(1_000)).ToList());
        events.ForEach(grain.Log.Submit);
        await grain.Log.ConfirmSubmittedEntries();
        var outdated = await ActivateAsync();
        Assert.Equal(events, outdated.Log.ConfirmedView);

        await grain.Log.ClearLogAsync(TestContext.Current.CancellationToken);
        await RaiseAsync(grain, "new");
        await RaiseAsync(outdated, "late");
        Assert.Equal(["new", "late"], outdated.Log.ConfirmedView);
    });

    [Fact]
    public Task Events_that_cannot_be_stored_are_refused_as_a_whole() => RunAsync(async () =>
    {
        var grain = await ActivateAsync();
        Assert.Throws<ArgumentException>(() => grain.Log.SubmitRange(["small", new string('x', 1 << 20)]));
        Assert.Throws<ArgumentException>(() => grain.Log.SubmitRange(Enumerable.Repeat("x", 1_001)));
        await RaiseAsync(grain, "a");
        Assert.Equal(["a"], grain.Log.ConfirmedView);
    });

    [Fact]
    public Task Snapshot_replaces_earlier_events_unless_the_log_was_cleared() => RunAsync(async () =>
    {
        var first = await ActivateAsync(snapshotEvery: 2);
        await RaiseAsync(first, "a", "b");
        await RaiseAsync(first, "c");
        var next = await Eventually.GetAsync("the snapshot is used", () => ActivateAsync(snapshotEvery: 2), static one => one.Applied <= 1);
        Assert.Equal(["a", "b", "c"], next.Log.ConfirmedView);

        var without = await ActivateAsync();
        await without.Log.ClearLogAsync(TestContext.Current.CancellationToken);
        await RaiseAsync(without, "x", "y", "z");
        Assert.Equal(["x", "y", "z"], (await ActivateAsync(snapshotEvery: 100)).Log.ConfirmedView);
    });

    private static Task RaiseAsync(JournalActivation grain, params string[] events)
    {
        grain.Log.SubmitRange(events);
        return grain.Log.ConfirmSubmittedEntries();
    }

    private Task RunAsync(Func<Task> test) => _turns.StartNew(test, TestContext.Current.CancellationToken).Unwrap();

    private async Task<JournalActivation> ActivateAsync(GeoClient? client = null, int snapshotEvery = 0)
    {
        var serializer = new OrleansGrainStorageSerializer(_services.GetRequiredService<Serializer>());
        var options = new GeoEventStorageOptions { Database = "geo", Table = "events", GrainStorageSerializer = serializer };
        options.SnapshotEvery = snapshotEvery;
        var (grain, plain) = (new JournalActivation(_grain), cluster.Client(cluster.HomeStore));
        var states = new GeoGrainStorage(
            plain, new() { Database = "geo", CreateTable = true, GrainStorageSerializer = serializer }, "service",
            _services.GetRequiredService<IActivatorProvider>());
        grain.Log = new GeoEventStorage(new(client ?? plain, options, null), options, "service")
            .MakeLogViewAdaptor(grain, [], "", states, grain);
        await grain.Log.PreOnActivate();
        await grain.Log.Synchronize();
        return grain;
    }
}
