using System.Reflection;
using Orleans.Providers.Streams.Common;
using Orleans.Streams;
using OrleansGeo.Primitives;
using OrleansGeo.Tables;
using OrleansGeo.Wire;

namespace OrleansGeo.Sdk.Providers;

/// <summary>A change on its way to a consumer. The consumer maps it to its own type of rows, which so needs no serializer.</summary>
[GenerateSerializer]
[Immutable]
[Alias("geo.ChangeBatch")]
internal sealed record ChangeBatch(StreamId StreamId, long Number, byte[] Change) : ISizedBatch
{
    public int Bytes => Change.Length;

    public StreamSequenceToken SequenceToken => new EventSequenceTokenV2(Number);

    public static ChangeBatch Of(string table, CommittedChange change, long number)
    {
        var writer = new CodecWriter();
        StoreCodec.Write(writer, change);
        var stream = change.Key switch
        {
            [{ Type: DatumType.Uuid } id] => StreamId.Create(table, id.AsUuid()),

            // Orleans has no stream with an empty key.
            _ => StreamId.Create(table, RowKey.OfValues(change.Key).ToString() is { Length: > 0 } key ? key : "/"),
        };
        return new(stream, number, writer.Written.ToArray());
    }

    public static CommittedChange Decode(byte[] change)
    {
        var reader = new CodecReader(change);
        return StoreCodec.ReadCommittedChange(ref reader);
    }

    public IEnumerable<Tuple<T, StreamSequenceToken>> GetEvents<T>() => [Tuple.Create(Mapping<T>.Convert(Decode(Change)), SequenceToken)];

    public bool ImportRequestContext() => false;

    private static class Mapping<T>
    {
        public static Func<CommittedChange, T> Convert { get; } =
            typeof(T).IsGenericType && typeof(T).GetGenericTypeDefinition() == typeof(RowChange<>)
                ? typeof(T).GetMethod(nameof(RowChange<>.Of), BindingFlags.NonPublic | BindingFlags.Static)!
                    .CreateDelegate<Func<CommittedChange, T>>()
                : static change => change switch
                {
                    T plain => plain,
                    _ => throw new InvalidOperationException(
                        $"The changes of a table are events of the type RowChange<TRow> or CommittedChange, not {typeof(T).Name}."),
                };
    }
}

/// <summary>The adapter of the changes of a table. It has one queue, because each reader of a feed gets all its changes.</summary>
internal sealed class ChangeAdapter(string name, Func<ChangeReceiver> createReceiver) : IQueueAdapter
{
    public string Name => name;

    public bool IsRewindable => false;

    public StreamProviderDirection Direction => StreamProviderDirection.ReadOnly;

    public Task QueueMessageBatchAsync<T>(
        StreamId streamId, IEnumerable<T> events, StreamSequenceToken? token, Dictionary<string, object>? requestContext) =>
        throw new NotSupportedException($"The stream provider {name} has the changes of a table; write to that table instead.");

    public IQueueAdapterReceiver CreateReceiver(QueueId queueId) => createReceiver();
}
