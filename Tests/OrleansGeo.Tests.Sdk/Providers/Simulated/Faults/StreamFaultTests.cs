using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>Publishing to a stream, and the checkpoint of changes, with each fault.</summary>
public sealed class StreamFaultTests
{
    public static TheoryData<string, StoreFault> Publications => FaultyCalls.Cases("first", "later");

    public static TheoryData<string, StoreFault> Checkpoints => FaultyCalls.Cases("read", "create", "save");

    [Theory]
    [MemberData(nameof(Publications))]
    public void Published_event_arrives_once_unless_it_was_refused(string call, StoreFault fault) => FaultyCalls.Run(fault, async calls =>
    {
        var application = new StreamApplication(calls.World, TimeSpan.FromMinutes(1));
        using var agent = application.StartAgent(calls.World.Store());
        var producer = application.Producer(calls.Store);
        await calls.World.PauseAsync(1);
        await (call == "first" ? Task.CompletedTask : PublishAsync(0));
        await calls.WriteAsync(() => PublishAsync(1));
        await PublishAsync(2);
        await calls.SettleAsync();
        await calls.World.PauseAsync(2);
        Assert.Equal(fault == StoreFault.Refused ? [2] : [1, 2], application.EventsOf("a").Where(static one => one > 0).Order());

        Task PublishAsync(int number) => producer.QueueMessageBatchAsync(StreamApplication.StreamOf("a"), [number], null, null);
    });

    [Theory]
    [MemberData(nameof(Checkpoints))]
    public void No_change_is_lost_whichever_checkpoint_is_stored(string call, StoreFault fault) => FaultyCalls.Run(fault, async calls =>
    {
        var (world, application) = (calls.World, new StreamApplication(calls.World, TimeSpan.FromMinutes(1)));
        var cities = await world.Database.EnsureTableAsync<City>("cities");
        await world.Database.EnsureTableAsync<OrleansGeo.Sdk.Providers.CheckpointRow>("checkpoints");
        await cities.PutAsync(new("a", 1));
        var outage = call == "save" ? null : calls.OutageAsync(11, sparesReads: call == "create");
        using (application.StartChanges(calls.Store))
        {
            await UntilAsync(1);
            outage ??= calls.OutageAsync(11);
            await cities.PutAsync(new("a", 2));
            await outage;
            await UntilAsync(2);
        }

        await cities.PutAsync(new("a", 3));
        await calls.SettleAsync();
        await cities.PutAsync(new("a", 4));
        using var next = application.StartChanges(world.Store());
        await UntilAsync(4);
        Assert.Equal([1, 2, 3, 4], application.EventsOf("a").Distinct());

        Task UntilAsync(int change) => world.UntilAsync($"change {change} arrives", 30, () => application.EventsOf("a").Contains(change));
    });
}
