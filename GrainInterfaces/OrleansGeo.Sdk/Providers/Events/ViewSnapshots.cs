using Microsoft.Extensions.Logging;
using Orleans.EventSourcing;
using Orleans.Storage;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The state of a grain after an event.</summary>
[GenerateSerializer]
[Alias("geo.ViewSnapshot`1")]
internal sealed class ViewSnapshot<TView>
    where TView : class
{
    [Id(0)]
    public LogPosition Position { get; set; }

    [Id(1)]
    public TView? View { get; set; }
}

/// <summary>Keeps a snapshot of one grain in a grain storage. The events are the truth, so a failure here costs only time.</summary>
internal sealed class ViewSnapshots<TView>(IGrainStorage storage, int every, ILogConsistencyProtocolServices grain)
    where TView : class
{
    private const string StateName = "snapshot";

    private Task _saving = Task.CompletedTask;
    private int _savedAt;

    /// <summary>Returns the snapshot; null if there is none, or it cannot be read.</summary>
    public async Task<ViewSnapshot<TView>?> LoadAsync()
    {
        try
        {
            var stored = await ReadAsync();
            _savedAt = stored.State?.Position.Sequence ?? 0;
            return stored.State is { View: not null } snapshot ? snapshot : null;
        }
        catch (Exception failure)
        {
            grain.Log(LogLevel.Warning, "The snapshot cannot be read, so all events are: {0}", failure.Message);
            return null;
        }
    }

    /// <summary>Saves a copy of the view in the background, if it is far enough from the last snapshot.</summary>
    public void Offer(LogPosition position, TView view)
    {
        if (Math.Abs(position.Sequence - _savedAt) >= every && _saving.IsCompleted)
        {
            _savedAt = position.Sequence;
            _saving = SaveAsync(new() { Position = position, View = grain.DeepCopy(view) });
        }
    }

    public async Task ClearAsync()
    {
        await _saving;
        await storage.ClearStateAsync(StateName, grain.GrainId, await ReadAsync());
        _savedAt = 0;
    }

    private async Task<GrainState<ViewSnapshot<TView>>> ReadAsync()
    {
        var stored = new GrainState<ViewSnapshot<TView>>(new());
        await storage.ReadStateAsync(StateName, grain.GrainId, stored);
        return stored;
    }

    private async Task SaveAsync(ViewSnapshot<TView> snapshot)
    {
        try
        {
            var stored = await ReadAsync();
            stored.State = snapshot;
            await storage.WriteStateAsync(StateName, grain.GrainId, stored);
        }
        catch (Exception failure)
        {
            grain.Log(LogLevel.Warning, "The snapshot was not saved: {0}", failure.Message);
        }
    }
}
