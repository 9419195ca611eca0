using Orleans.Serialization;
using Orleans.Streams;
using OrleansGeo.Primitives;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>
/// Reads one queue, and deletes its rows when they are delivered. A strong scan finds every row up to its timestamp, and later rows get
/// higher versions. So the order of versions is that of each producer, and no row is passed over. The table is the only state: a second
/// agent of the queue only repeats deliveries.
/// </summary>
internal sealed class EventReceiver(
    ProviderTable<QueueRow> rows, RowKey provider, (long From, long To) queues, Serializer<EventBatch> serializer) : StreamReceiver
{
    private const int ReadBytesMax = 4 << 20;
    private const int HeldBytesMax = 64 << 20;
    private const int DeletesAtOnce = 200;

    private readonly Dictionary<Guid, Entry> _held = [];
    private readonly Queue<Entry> _delivered = [];
    private Queue<Entry> _due = [];
    private long _heldBytes;

    /// <summary>The most rows that one scan selects. A larger backlog is scanned again when they are read.</summary>
    public int DueMax { get; init; } = 100_000;

    public override async Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount, CancellationToken cancellationToken)
    {
        var table = await rows.OpenAsync(cancellationToken);
        await DeleteDeliveredAsync(table, cancellationToken);
        if (_heldBytes >= HeldBytesMax)
        {
            return [];
        }

        _due = _due.Count > 0 ? _due : await FindDueAsync(table, cancellationToken);
        var bytes = 0L;
        var next = _due.Take(Math.Clamp(maxCount, 1, GeoLimits.TransactionStepsMax))
            .TakeWhile((entry, i) => (bytes += entry.Size) <= ReadBytesMax || i == 0).ToList();
        var reads = next.Count == 0 ? [] : await table.GetManyAsync(next.Select(KeyOf), ReadBound.Strong, cancellationToken);

        // A row is missing if another agent has delivered it. If a row cannot be decoded, all stay due.
        List<IBatchContainer> batches =
            [.. next.Zip(reads).Where(static one => one.Second.Found).Select(one => Decode(one.First, one.Second.Value!))];
        foreach (var read in reads)
        {
            if (_due.Dequeue() is var entry && read.Found)
            {
                _held.Add(entry.Id, entry);
                _heldBytes += entry.Size;
            }
        }

        return batches;
    }

    public override async Task MessagesDeliveredAsync(IList<IBatchContainer> messages, CancellationToken cancellationToken)
    {
        foreach (var batch in messages.Cast<EventBatch>())
        {
            _delivered.Enqueue(_held[batch.Token!.Batch]);
        }

        await DeleteDeliveredAsync(await rows.OpenAsync(cancellationToken), cancellationToken);
    }

    private EventBatch Decode(Entry entry, QueueRow row)
    {
        try
        {
            return serializer.Deserialize(row.Data!)! with { Token = new((long)entry.Version.Value, entry.Id, 0), Bytes = entry.Size };
        }
        catch (Exception failure)
        {
            throw new OrleansException(
                $"The events in the row {KeyOf(entry)} cannot be read, and stop their queue. Deploy their types, or delete the row.",
                failure);
        }
    }

    private RowKey KeyOf(Entry entry) => RowKey.Of(provider, entry.Queue, entry.Id);

    // Returns the oldest rows that were not read yet, oldest first.
    private async Task<Queue<Entry>> FindDueAsync(GeoTable<QueueRow> table, CancellationToken cancellation)
    {
        var query = new ScanQuery<QueueRow>
        {
            From = RowKey.Of(provider, queues.From),
            To = RowKey.Of(provider, queues.To),
            Columns = ["service", "provider", "queue", "id", "size"],
            PageRows = GeoLimits.PageRowsMax,
        };

        // The queue gives up its newest entry first.
        var oldest = new PriorityQueue<Entry, (HlcTimestamp, Guid)>(Comparer<(HlcTimestamp, Guid)>.Create(static (a, b) => b.CompareTo(a)));
        await foreach (var (row, version, _) in table.Scan(query).WithVersions(cancellation))
        {
            if (!_held.ContainsKey(row!.Id))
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

    private async Task DeleteDeliveredAsync(GeoTable<QueueRow> table, CancellationToken cancellation)
    {
        while (_delivered.Take(DeletesAtOnce).ToList() is { Count: > 0 } entries)
        {
            var keys = entries.ConvertAll(KeyOf);
            while (keys.Count > 0 && !await rows.TryTransactAsync(steps => keys.ForEach(key => steps.Delete(table, key)), cancellation))
            {
                // Another agent has deleted some of the rows.
                var reads = await table.GetManyAsync(keys, ReadBound.Strong, cancellation);
                keys = [.. keys.Where((_, i) => reads[i].Found)];
            }

            foreach (var entry in entries)
            {
                _held.Remove(_delivered.Dequeue().Id);
                _heldBytes -= entry.Size;
            }
        }
    }

    private readonly record struct Entry(HlcTimestamp Version, Guid Id, long Queue, int Size);
}
