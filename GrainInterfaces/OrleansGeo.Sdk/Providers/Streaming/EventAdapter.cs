using Orleans.Streams;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The events of one call, as they are stored and as they travel to their consumers.</summary>
[GenerateSerializer]
[Alias("geo.EventBatch")]
internal sealed record EventBatch(StreamId StreamId, List<object?> Events, Dictionary<string, object>? Context) : ISizedBatch
{
    /// <summary>The token of the first event; null in the table.</summary>
    [Id(0)]
    public GeoStreamToken? Token { get; init; }

    /// <summary>The data of the row; known only to the agent. Subscribers on its silo can change the events themselves.</summary>
    [field: NonSerialized]
    public byte[] Data { get; init; } = [];

    public int Bytes => Data.Length;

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
/// <param name="queues">The table.</param>
/// <param name="createReceiver">Creates the receiver of some queues.</param>
internal sealed class EventAdapter(EventQueues queues, Func<(long From, long To), EventReceiver> createReceiver) : IQueueAdapter
{
    public string Name => queues.Provider;

    public bool IsRewindable => false;

    public StreamProviderDirection Direction => StreamProviderDirection.ReadWrite;

    public async Task QueueMessageBatchAsync<T>(
        StreamId streamId, IEnumerable<T> events, StreamSequenceToken? token, Dictionary<string, object>? requestContext)
    {
        if (token is not null)
        {
            throw new ArgumentException("The stream provider chooses the tokens of events; pass null.", nameof(token));
        }

        var data = queues.Encode(new(streamId, [.. events.Cast<object?>()], requestContext));
        var row = queues.RowOf(streamId, data, queues.Rows.Client.Options.Time.GetUtcNow());
        await (await queues.Rows.OpenAsync(CancellationToken.None)).InsertAsync(row);
    }

    // The last queue also takes the rows of queues that a smaller number has removed.
    public IQueueAdapterReceiver CreateReceiver(QueueId queueId)
    {
        long queue = queueId.GetNumericId();
        return createReceiver((queue, queue == queues.Count - 1 ? long.MaxValue : queue + 1));
    }
}
