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

/// <summary>The events of one call, as they are stored and as they travel to their consumers.</summary>
[GenerateSerializer]
[Alias("geo.EventBatch")]
internal sealed record EventBatch(StreamId StreamId, List<object?> Events, Dictionary<string, object>? Context) : ISizedBatch
{
    /// <summary>The token of the first event; null in the table.</summary>
    [Id(0)]
    public GeoStreamToken? Token { get; init; }

    /// <summary>The size of the row; known only to the agent.</summary>
    [field: NonSerialized]
    public int Bytes { get; init; }

    public StreamSequenceToken SequenceToken => Token!;

    public IEnumerable<Tuple<T, StreamSequenceToken>> GetEvents<T>() => Events.Index().Where(static one => one.Item is T)
        .Select(one => Tuple.Create((T)one.Item!, (StreamSequenceToken)new GeoStreamToken(Token!.SequenceNumber, Token.Batch, one.Index)));

    public bool ImportRequestContext()
    {
        RequestContextExtensions.Import(Context);
        return Context is not null;
    }
}

/// <summary>Publishes events as rows of a table. Publishing is one write, and concurrent producers do not wait for each other.</summary>
internal sealed class EventAdapter(string name, ProviderTable<QueueRow> rows, string service, int queues, Serializer<EventBatch> serializer)
    : IQueueAdapter
{
    private readonly HashRingBasedStreamQueueMapper _mapper = StreamAdapterFactory.MapperOf(name, queues);

    public string Name => name;

    public bool IsRewindable => false;

    public StreamProviderDirection Direction => StreamProviderDirection.ReadWrite;

    public async Task QueueMessageBatchAsync<T>(
        StreamId streamId, IEnumerable<T> events, StreamSequenceToken? token, Dictionary<string, object>? requestContext)
    {
        if (token is not null)
        {
            throw new ArgumentException("The stream provider chooses the tokens of events; pass null.", nameof(token));
        }

        var data = serializer.SerializeToArray(new(streamId, [.. events.Cast<object?>()], requestContext));

        // The time in the id keeps new rows apart from deleted ones, which scans can then skip.
        var row = new QueueRow(service, name, _mapper.GetQueueForStream(streamId).GetNumericId(), Guid.CreateVersion7(), data.Length, data);
        await (await rows.OpenAsync(CancellationToken.None)).InsertAsync(row);
    }

    // The last queue also takes the rows of queues that a smaller number has removed.
    public IQueueAdapterReceiver CreateReceiver(QueueId queueId)
    {
        long queue = queueId.GetNumericId();
        return new EventReceiver(rows, RowKey.Of(service, name), (queue, queue == queues - 1 ? long.MaxValue : queue + 1), serializer);
    }
}
