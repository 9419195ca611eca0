using Microsoft.Extensions.Logging;
using Orleans.Streams;
using OrleansGeo.Primitives;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>
/// Reads one queue, and deletes its rows when they are done. A strong scan finds every row up to its timestamp, and later rows get higher
/// versions. So the order of versions is that of each producer, and no row is passed over. The table is the only state: a second agent of
/// the queue only repeats deliveries.
/// </summary>
/// <param name="queues">The table.</param>
/// <param name="numbers">The queues whose rows it reads.</param>
/// <param name="failed">The failed events of the provider.</param>
/// <param name="patience">How old a row that cannot be decoded must be to count as failed; negative for never.</param>
/// <param name="log">The log.</param>
internal sealed partial class EventReceiver(
    EventQueues queues, (long From, long To) numbers, FailedEvents failed, TimeSpan patience, ILogger log) : StreamReceiver(failed, log)
{
    /// <summary>Test builds only: a row is deleted when it is read.</summary>
    public const string BugDeletesEarly = "streams.deletes-before-delivery";

    private const int ReadBytesMax = 4 << 20;
    private const int WaitingMax = 250_000;

    // Each scan passes the rows that are not done. So it is repeated less often when they are many or large.
    private const int ScannedBytesPerMillisecond = 64 << 10;

    private static readonly TimeSpan s_decodePeriod = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_decodePauseMin = TimeSpan.FromSeconds(5);

    private readonly StreamBacklog _backlog = new(queues.Rows.Client.Options.Time);

    // All rows that were read and are not deleted yet, and those of them that the agent has.
    private readonly HashSet<Guid> _known = [];
    private readonly Dictionary<Guid, QueueEntry> _held = [];
    private readonly List<QueueEntry> _done = [];
    private Queue<QueueEntry> _due = [];
    private long _scannedAt;

    /// <summary>The most rows that one scan selects. A larger backlog is scanned again when they are read.</summary>
    public int DueMax { get; init; } = 100_000;

    private TimeProvider Time => queues.Rows.Client.Options.Time;

    protected override async Task<IList<IBatchContainer>> ReadAsync(int maxCount, CancellationToken cancellation)
    {
        var (table, batches) = (await queues.Rows.OpenAsync(cancellation), new List<IBatchContainer>());
        await SaveProgressAsync(cancellation);
        if (_due.Count == 0 && Time.GetElapsedTime(_scannedAt).TotalMilliseconds >= _backlog.Bytes / ScannedBytesPerMillisecond)
        {
            _due = await FindDueAsync(table, cancellation);
            _scannedAt = Time.GetTimestamp();
        }

        // The state changes only after a read, and no read follows the first batch. So a failure loses none.
        while (batches.Count == 0 && !_backlog.IsFull && Choose(maxCount) is [_, ..] next)
        {
            var reads = await table.GetManyAsync(next.Select(one => KeyOf(one.Entry)), ReadBound.Strong, cancellation);
            foreach (var ((entry, waitingIn), read) in next.Zip(reads))
            {
                if ((waitingIn is { } stream ? Take(stream, entry, read, null) : TakeNew(_due.Dequeue(), read)) is { } batch)
                {
                    batches.Add(batch);
                }
            }
        }

        return batches;
    }

    protected override void NoteDone(IBatchContainer batch)
    {
        if (_held.Remove(((EventBatch)batch).Token!.Batch, out var entry))
        {
            Release(batch.StreamId, entry);
        }
    }

    // A row is missing if another agent has deleted it.
    protected override async Task SaveProgressAsync(CancellationToken cancellation)
    {
        await Task.WhenAll(_done.Select(entry => queues.Rows.Writes.TryDeleteAsync(KeyOf(entry), cancellation)));
        _known.ExceptWith(_done.Select(static entry => entry.Id));
        _done.Clear();
    }

    protected override FailedEvent Describe(IBatchContainer batch, DeliveryFailure failure)
    {
        var events = (EventBatch)batch;
        return new(events.Token!.SequenceNumber, events.Token.Batch, events.StreamId, events.Data, failure);
    }

    // The rows get one version, so their ids must keep their order.
    protected override async Task<bool> ResendAsync(List<ResentEvent> events)
    {
        var (table, now) = (await queues.Rows.OpenAsync(CancellationToken.None), Time.GetUtcNow());
        var rows = events.Select((one, i) => queues.RowOf(queues.StreamOf(one.Data), one.Data, now.AddMilliseconds(i))).ToList();
        return await Failed.TryRemoveAsync(events, steps => rows.ForEach(row => steps.Insert(table, row)));
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The events in the row {Key} cannot be decoded, so the stream {Stream} waits.")]
    private static partial void LogUndecodable(ILogger log, RowKey key, StreamId stream, Exception failure);

    // Returns the rows to read, each with its stream if it has waited. These get at most half, so that new rows get their turn.
    private List<(QueueEntry Entry, StreamId? WaitingIn)> Choose(int maxCount)
    {
        var (count, bytes) = (Math.Clamp(maxCount, 1, GeoLimits.TransactionStepsMax), 0L);
        var ready = _backlog.FindReady().Take((count + 1) / 2).TakeWhile((one, i) => Fits(one.Entry, i, ReadBytesMax / 2))
            .Select(static one => (one.Entry, (StreamId?)one.Stream)).ToList();
        var due = _due.Take(_backlog.Waiting < WaitingMax ? count - ready.Count : 0).TakeWhile((one, i) => Fits(one, i, ReadBytesMax));
        return [.. ready, .. due.Select(static entry => (entry, (StreamId?)null))];

        bool Fits(QueueEntry entry, int position, int bytesMax) => (bytes += entry.Size) <= bytesMax || position == 0;
    }

    private EventBatch? TakeNew(QueueEntry entry, RowRead<QueueRow> read)
    {
        if (!read.Found)
        {
            return null;
        }

        var (batch, _) = Decode(entry, read.Value);
        var stream = batch?.StreamId ?? queues.StreamOf(read.Value.Data ?? []);
        _known.Add(entry.Id);
        _backlog.Add(stream, entry);
        return Take(stream, entry, read, batch);
    }

    // Returns the batch of a row that waits, if it is its turn.
    private EventBatch? Take(StreamId stream, QueueEntry entry, RowRead<QueueRow> read, EventBatch? decoded)
    {
        if (!_backlog.IsNext(stream, entry))
        {
            return null;
        }

        var (batch, failure) = decoded is null && read.Found ? Decode(entry, read.Value) : (decoded, null);
        var left = patience - TimeSpan.FromMilliseconds((read.ReadTimestamp ?? entry.Version).WallMillis - entry.Version.WallMillis);
        if (failure is not null && (patience <= TimeSpan.Zero || left > TimeSpan.Zero || !Failed.TryOpen()))
        {
            LogUndecodable(Log, KeyOf(entry), stream, failure);
            var pause = patience > TimeSpan.Zero && left < s_decodePeriod ? left : s_decodePeriod;
            _backlog.Pause(stream, pause > s_decodePauseMin ? pause : s_decodePauseMin);
            return null;
        }

        _backlog.Hold(stream);
        if (failure is not null)
        {
            var why = DeliveryFailure.Of(null, failure);
            Fail(new((long)entry.Version.Value, entry.Id, stream, read.Value!.Data ?? [], why), () => Release(stream, entry));
        }
        else if (batch is null || PlantedBug.Is(BugDeletesEarly))
        {
            Release(stream, entry);
        }
        else
        {
            _held.Add(entry.Id, entry);
        }

        return batch;
    }

    private void Release(StreamId stream, QueueEntry entry)
    {
        _backlog.Release(stream, entry);
        _done.Add(entry);
    }

    private (EventBatch? Batch, Exception? Failure) Decode(QueueEntry entry, QueueRow row)
    {
        try
        {
            return (queues.Decode(row.Data!) with { Token = new((long)entry.Version.Value, entry.Id, 0), Data = row.Data! }, null);
        }
        catch (Exception failure)
        {
            return (null, failure);
        }
    }

    private RowKey KeyOf(QueueEntry entry) => RowKey.Of(queues.KeyOf(entry.Queue), entry.Id);

    // Returns the oldest rows that were not read yet, oldest first.
    private async Task<Queue<QueueEntry>> FindDueAsync(GeoTable<QueueRow> table, CancellationToken cancellation)
    {
        var query = new ScanQuery<QueueRow>
        {
            From = queues.KeyOf(numbers.From),
            To = queues.KeyOf(numbers.To),
            Columns = ["service", "provider", "queue", "id", "size"],
            PageRows = GeoLimits.PageRowsMax,
        };

        // The queue gives up its newest entry first.
        var oldest = new PriorityQueue<QueueEntry, (HlcTimestamp, Guid)>(
            Comparer<(HlcTimestamp, Guid)>.Create(static (a, b) => b.CompareTo(a)));
        await foreach (var (row, version, _) in table.Scan(query).WithVersions(cancellation))
        {
            if (!_known.Contains(row!.Id))
            {
                oldest.Enqueue(new(version, row.Id, row.Queue, row.Size), (version, row.Id));
            }

            if (oldest.Count > DueMax)
            {
                oldest.Dequeue();
            }
        }

        return new(oldest.UnorderedItems.OrderBy(static item => item.Priority).Select(static item => item.Element));
    }
}
