using System.ComponentModel.DataAnnotations;
using System.ComponentModel.DataAnnotations.Schema;
using Orleans.Serialization;
using Orleans.Streams;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The row of the events of one call that are not delivered yet. Their order is that of the versions of the rows.</summary>
internal sealed record QueueRow(
    [property: Key, Column("service", Order = 1)] string Service,
    [property: Key, Column("provider", Order = 2)] string Provider,
    [property: Key, Column("queue", Order = 3)] long Queue,
    [property: Key, Column("id", Order = 4)] Guid Id,
    int Size,
    byte[]? Data);

/// <summary>The beginning of an encoded <see cref="EventBatch"/>. It can be read without the types of the events.</summary>
[GenerateSerializer]
[Alias("geo.EventBatchStart")]
internal sealed record EventBatchStart(StreamId StreamId);

/// <summary>The queues of one stream provider in their table, and the encoding of their rows.</summary>
internal sealed class EventQueues(ProviderTable<QueueRow> rows, string service, string provider, int count, Serializer serializer)
{
    private static readonly StreamId s_unknown = StreamId.Create("orleansgeo", "unknown");

    private readonly HashRingBasedStreamQueueMapper _mapper = StreamAdapterFactory.MapperOf(provider, count);

    public ProviderTable<QueueRow> Rows => rows;

    public string Provider => provider;

    public int Count => count;

    /// <summary>Returns the first key values of the rows of a queue.</summary>
    public RowKey KeyOf(long queue) => RowKey.Of(service, provider, queue);

    /// <summary>Returns a new row. The time in its id keeps it apart from deleted ones, which scans can then skip.</summary>
    public QueueRow RowOf(StreamId stream, byte[] data, DateTimeOffset time) =>
        new(service, provider, _mapper.GetQueueForStream(stream).GetNumericId(), Guid.CreateVersion7(time), data.Length, data);

    public byte[] Encode(EventBatch batch) => serializer.SerializeToArray(batch);

    public EventBatch Decode(byte[] data) =>
        serializer.Deserialize<EventBatch>(data) ?? throw new OrleansException("The row has no batch of events.");

    /// <summary>Returns the stream of a batch, also if its events cannot be decoded.</summary>
    public StreamId StreamOf(byte[] data)
    {
        try
        {
            return serializer.Deserialize<EventBatchStart>(data) is { StreamId: { FullKey.IsEmpty: false } stream } ? stream : s_unknown;
        }
        catch (Exception)
        {
            // The row is damaged, or was written by another program. Decoding it gives the reason.
            return s_unknown;
        }
    }
}
