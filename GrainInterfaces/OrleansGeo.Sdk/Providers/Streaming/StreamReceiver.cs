using Microsoft.Extensions.Logging;
using Orleans.Streams;

namespace OrleansGeo.Sdk.Providers;

/// <summary>
/// A receiver that opens its table at the first read. One agent calls it, one call at a time. A batch that has failed counts as done when
/// the table of failed events has it. Work on that table runs beside the reads, and changes no state of the receiver before it has ended.
/// </summary>
/// <param name="failed">The failed events of the provider.</param>
/// <param name="log">The log.</param>
internal abstract partial class StreamReceiver(FailedEvents failed, ILogger log) : IQueueAdapterReceiver
{
    private const int StoredAtOnce = 200;
    private const int StoredBytesMax = 4 << 20;

    private static readonly TimeSpan s_resendPeriod = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_countPeriod = TimeSpan.FromSeconds(30);

    private readonly Queue<(FailedEvent Event, Action Done)> _unstored = [];
    private Task<int> _storing = Task.FromResult(0);
    private Task _upkeep = Task.CompletedTask;
    private long? _countedAt;
    private volatile bool _isShutDown;

    /// <summary>True for the one receiver of a provider that counts its failed events and sends them again.</summary>
    public bool IsFirst { get; init; }

    protected FailedEvents Failed => failed;

    protected ILogger Log => log;

    public Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount, CancellationToken cancellationToken)
    {
        StoreFailed();
        _upkeep = IsFirst && _upkeep.IsCompleted ? KeepUpAsync() : _upkeep;
        return ReadAsync(maxCount, cancellationToken);
    }

    public Task MessagesDeliveredAsync(IList<IBatchContainer> messages, CancellationToken cancellationToken)
    {
        foreach (var message in messages)
        {
            if (message is FailedBatch(var batch, var failure))
            {
                Fail(Describe(batch, failure), () => NoteDone(batch));
            }
            else
            {
                NoteDone(message);
            }
        }

        return SaveProgressAsync(cancellationToken);
    }

    public Task Initialize(TimeSpan timeout) => Task.CompletedTask;

    public Task Shutdown(TimeSpan timeout)
    {
        _isShutDown = true;
        ProviderMetrics.Remove(failed);
        return Task.CompletedTask;
    }

    Task<IList<IBatchContainer>> IQueueAdapterReceiver.GetQueueMessagesAsync(int maxCount) => GetQueueMessagesAsync(maxCount, default);

    Task IQueueAdapterReceiver.MessagesDeliveredAsync(IList<IBatchContainer> messages) => MessagesDeliveredAsync(messages, default);

    protected abstract Task<IList<IBatchContainer>> ReadAsync(int maxCount, CancellationToken cancellation);

    /// <summary>Notes that a batch is no longer needed. It may be called again for the same batch.</summary>
    protected abstract void NoteDone(IBatchContainer batch);

    /// <summary>Stores which batches are done. If it fails, the next call stores them.</summary>
    protected abstract Task SaveProgressAsync(CancellationToken cancellation);

    protected abstract FailedEvent Describe(IBatchContainer batch, DeliveryFailure failure);

    /// <summary>Sends failed batches again, beside the reads. Returns true if they have left their table.</summary>
    protected abstract Task<bool> ResendAsync(List<ResentEvent> events);

    /// <summary>Moves a batch to the failed events, and then calls an action.</summary>
    protected void Fail(FailedEvent one, Action done) => _unstored.Enqueue((one, done));

    [LoggerMessage(Level = LogLevel.Error, Message = "{Count} batches of events went to {Table}. The first is of {Stream}: {Reason}")]
    private static partial void LogStored(ILogger log, int count, string table, StreamId stream, string reason);

    private void StoreFailed()
    {
        if (!_storing.IsCompleted)
        {
            return;
        }

        for (var stored = _storing.GetAwaiter().GetResult(); stored > 0; stored--)
        {
            _unstored.Dequeue().Done();
        }

        var bytes = 0L;
        _storing = StoreAsync([.. _unstored.Select(static one => one.Event).Take(StoredAtOnce).TakeWhile(Fits)]);

        bool Fits(FailedEvent one, int i) => (bytes += one.Data.Length) <= StoredBytesMax || i == 0;
    }

    // Returns how many were stored.
    private async Task<int> StoreAsync(List<FailedEvent> events)
    {
        try
        {
            if (events is [var first, ..])
            {
                await failed.AddAsync(events);
                LogStored(log, events.Count, failed.Table, first.Stream, first.Failure.Reason);
            }

            return events.Count;
        }
        catch (Exception failure)
        {
            failed.Report(failure);
            await Task.Delay(s_resendPeriod, failed.Time);
            return 0;
        }
    }

    private async Task KeepUpAsync()
    {
        try
        {
            while (!_isShutDown && await failed.FindResentAsync() is [_, ..] events && await ResendAsync(events))
            {
                _countedAt = null;
            }

            if (_countedAt is not { } at || failed.Time.GetElapsedTime(at) >= s_countPeriod)
            {
                ProviderMetrics.SetFailed(failed, await failed.CountAsync());
                _countedAt = failed.Time.GetTimestamp();
            }
        }
        catch (Exception failure)
        {
            failed.Report(failure);
        }

        if (_isShutDown)
        {
            ProviderMetrics.Remove(failed);
        }

        await Task.Delay(s_resendPeriod, failed.Time);
    }
}
