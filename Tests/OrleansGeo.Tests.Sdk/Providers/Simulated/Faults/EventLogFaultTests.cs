using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;
using Orleans.Storage;
using OrleansGeo.Sdk;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>The calls of the event log and its snapshots, with each fault.</summary>
public sealed class EventLogFaultTests
{
    private static readonly ServiceProvider s_services = new ServiceCollection().AddSerializer().BuildServiceProvider();

    public static TheoryData<string, StoreFault> Calls =>
        FaultyCalls.Cases("activate", "read", "append", "append and clear", "clear", "save snapshot", "load snapshot");

    [Theory]
    [MemberData(nameof(Calls))]
    public void Log_has_each_confirmed_event_once(string call, StoreFault fault) => FaultyCalls.Run(fault, calls =>
    {
        var healthy = calls.World.Client(calls.World.Store());
        return Task.Factory.StartNew(
            () => CheckAsync(calls, call, healthy), CancellationToken.None, TaskCreationOptions.None, new GrainScheduler()).Unwrap();
    });

    private static async Task CheckAsync(FaultyCalls calls, string call, GeoClient healthy)
    {
        var snapshots = call.EndsWith("snapshot", StringComparison.Ordinal) ? calls.Client : null;
        var events = snapshots is null ? calls.Client : healthy;
        var (grain, isEmpty) = (await ActivateAsync(events, snapshots), call == "append and clear");
        await (isEmpty ? Task.CompletedTask : RaiseAsync(grain, "a"));
        await calls.World.PauseAsync(0.5);
        switch (call)
        {
            case "activate" or "load snapshot":
                var outage = calls.OutageAsync(6, sparesReads: false);
                grain = await ActivateAsync(events, snapshots);
                await outage;
                await RaiseAsync(grain, "b");
                break;
            case "read":
                await calls.ReadAsync(() => grain.Log.RetrieveLogSegment(0, 1));
                await RaiseAsync(grain, "b");
                break;
            case "clear":
                await calls.WriteAsync(() => grain.Log.ClearLogAsync(CancellationToken.None));
                await grain.Log.ClearLogAsync(CancellationToken.None);
                await RaiseAsync(grain, "b");
                break;
            default:
                await Task.WhenAll(calls.OutageAsync(4.9), RaiseAsync(grain, "b"));
                await (isEmpty ? grain.Log.ClearLogAsync(CancellationToken.None) : Task.CompletedTask);
                break;
        }

        await calls.SettleAsync();
        string[] expected = isEmpty ? [] : call == "clear" ? ["b"] : ["a", "b"];
        Assert.Equal(expected, grain.Log.ConfirmedView);
        Assert.Equal(expected, (await ActivateAsync(events, snapshots)).Log.ConfirmedView);
    }

    private static Task RaiseAsync(JournalActivation grain, string text)
    {
        grain.Log.Submit(text);
        return grain.Log.ConfirmSubmittedEntries();
    }

    private static async Task<JournalActivation> ActivateAsync(GeoClient events, GeoClient? snapshots)
    {
        var serializer = new OrleansGrainStorageSerializer(s_services.GetRequiredService<Serializer>());
        var options = new GeoEventStorageOptions { Database = "geo", Table = "events", GrainStorageSerializer = serializer };
        options.SnapshotEvery = snapshots is null ? 0 : 1;
        var states = new GeoGrainStorage(
            snapshots ?? events, new() { Database = "geo", CreateTable = true, GrainStorageSerializer = serializer }, "service",
            s_services.GetRequiredService<IActivatorProvider>());
        var grain = new JournalActivation(GrainId.Create("journal", "a"));
        grain.Log = new GeoEventStorage(new(events, options, null), options, "service").MakeLogViewAdaptor(grain, [], "", states, grain);
        await grain.Log.PreOnActivate();
        await grain.Log.Synchronize();
        return grain;
    }

    /// <summary>Runs tasks on the thread of the simulator. Orleans' adaptors need the current scheduler, as in a grain.</summary>
    private sealed class GrainScheduler : TaskScheduler
    {
        private readonly SynchronizationContext _simulator = SynchronizationContext.Current!;

        protected override IEnumerable<Task> GetScheduledTasks() => [];

        protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

        protected override void QueueTask(Task task) => _simulator.Post(
            _ =>
            {
                SynchronizationContext.SetSynchronizationContext(null);
                TryExecuteTask(task);
                SynchronizationContext.SetSynchronizationContext(_simulator);
            },
            null);
    }
}
