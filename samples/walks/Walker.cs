using Microsoft.Extensions.Options;
using OrleansGeo.Sdk;
using OrleansGeo.Tables;

namespace OrleansGeo.Samples.Walks;

internal interface IWalker : IGrainWithStringKey
{
    Task<WalkerView> WalkAsync(int steps);

    Task<WalkerView> GetAsync();
}

[GenerateSerializer]
internal sealed record WalkerView(long Steps, long[] Days, string? RunsIn);

// The serializer lets Orleans take the state along when the grain goes home.
[GenerateSerializer]
internal sealed class WalkerState
{
    [Id(0)]
    public long Steps { get; set; }

    // The numbers of the last days on which the reminder has ticked.
    [Id(1)]
    public long[] Days { get; set; } = [];
}

// The grain and its state live in the region that first called it, and follow a walker who travels.
[HomeRegion(FollowAfter = 20)]
internal sealed class Walker([PersistentState("walker")] IPersistentState<WalkerState> walker, IOptions<GeoClientOptions> geo)
    : Grain, IWalker, IRemindable
{
    // Days are short here, so that you can watch them pass.
    public static readonly TimeSpan Day = TimeSpan.FromSeconds(10);

    public async Task<WalkerView> WalkAsync(int steps)
    {
        if (!walker.RecordExists)
        {
            await this.RegisterOrUpdateReminder("day", Day, Day);
        }

        walker.State.Steps += steps;
        await SaveAsync();
        await this.GetStreamProvider("walks").GetStream<Walk>(StreamId.Create("walks", Board.World))
            .OnNextAsync(new(this.GetPrimaryKeyString(), walker.State.Steps));
        return await GetAsync();
    }

    public Task<WalkerView> GetAsync() => Task.FromResult(new WalkerView(walker.State.Steps, walker.State.Days, geo.Value.Region));

    public Task ReceiveReminder(string reminderName, TickStatus status)
    {
        walker.State.Days = [.. walker.State.Days.TakeLast(9), 1 + (long)((status.CurrentTickTime - status.FirstTickTime) / Day)];
        return SaveAsync();
    }

    private async Task SaveAsync()
    {
        try
        {
            await walker.WriteStateAsync();
        }
        catch
        {
            DeactivateOnIdle(); // The next activation reads what is stored.
            throw;
        }
    }
}
