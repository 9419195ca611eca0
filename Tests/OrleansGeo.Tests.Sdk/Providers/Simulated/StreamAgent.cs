using Orleans.Runtime;
using Orleans.Streams;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>A model of Orleans' pulling agent with <see cref="DeliveryFilter"/>. Each stream has one subscriber.</summary>
internal sealed class StreamAgent : IDisposable
{
    private readonly ProviderWorld _world;
    private readonly IQueueAdapterReceiver _receiver;
    private readonly Func<IBatchContainer, Task> _deliver;
    private readonly DeliveryWatch _watch;
    private readonly IQueueCache _cache;
    private readonly Dictionary<StreamId, (IQueueCacheCursor Cursor, Guid Id, Task Running)> _consumers = [];
    private bool _isStopped;

    /// <summary>Starts the agent. A delivery fails if it throws.</summary>
    public StreamAgent(ProviderWorld world, IQueueAdapterReceiver receiver, DeliveryWatch watch, Func<IBatchContainer, Task> deliver)
    {
        (_world, _receiver, _deliver, _watch) = (world, receiver, deliver, watch);
        _cache = new BatchCache(_watch);
        Running = RunAsync();
    }

    /// <summary>Fails if the receiver throws anything but an error of the store.</summary>
    public Task Running { get; }

    /// <summary>Stops as a crash does.</summary>
    public void Dispose()
    {
        _isStopped = true;
        _ = _receiver.Shutdown(TimeSpan.Zero, CancellationToken.None);
    }

    private async Task RunAsync()
    {
        while (!_isStopped)
        {
            try
            {
                await (await TryReadAsync() ? Task.CompletedTask : _world.PauseAsync(0.2));
            }
            catch (GeoException)
            {
                await _world.PauseAsync(1);
            }
        }
    }

    private async Task<bool> TryReadAsync()
    {
        if (_cache.TryPurgeFromCache(out var purged))
        {
            await _receiver.MessagesDeliveredAsync(purged, CancellationToken.None);
        }

        var batches = await _receiver.GetQueueMessagesAsync(_cache.GetMaxAddCount(), CancellationToken.None);
        _cache.AddToCache(batches);
        foreach (var first in batches.DistinctBy(static batch => batch.StreamId))
        {
            var (cursor, id, running) = _consumers.TryGetValue(first.StreamId, out var known) ? known
                : (_cache.TryGetCacheCursor(first.StreamId, first.SequenceToken).Cursor!, Guid.NewGuid(), Task.CompletedTask);
            cursor.Refresh(first.SequenceToken);
            _consumers[first.StreamId] = (cursor, id, running.IsCompleted ? ConsumeAsync(cursor, id) : running);
        }

        return batches.Count > 0;
    }

    private async Task ConsumeAsync(IQueueCacheCursor cursor, Guid subscription)
    {
        while (!_isStopped && cursor.MoveNextWithResult().Kind == QueueCacheCursorMoveResultKind.Success)
        {
            while (!_isStopped && !await IsSettledAsync(cursor.GetCurrent(out _)!, subscription))
            {
                await _world.PauseAsync(1);
            }
        }
    }

    private async Task<bool> IsSettledAsync(IBatchContainer batch, Guid subscription)
    {
        try
        {
            await _deliver(batch);
            _watch.NoteDelivered(subscription);
            return true;
        }
        catch (InvalidOperationException failure)
        {
            return _watch.NoteFailure(subscription, GrainId.Create("sink", "a"), batch, failure) != AfterFailure.Repeat;
        }
    }
}
