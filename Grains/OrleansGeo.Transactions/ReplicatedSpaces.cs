namespace OrleansGeo.Transactions;

/// <summary>
/// All data that a range replicates, in the order of the storage keys: request records, versions, intents, transaction records, the
/// threshold below which versions may be missing, and a switch with its prepared writes. Each of these spaces has its own first byte and is
/// ordered by user key, so a span of keys is one contiguous part of each space.
/// </summary>
internal static class ReplicatedSpaces
{
    /// <summary>The storage bounds of a span of keys, one for each space.</summary>
    public static StorageBounds[] Of(KeySpan span) =>
    [
        RequestRecordKey.SpanBounds(span), MvccKey.SpanBounds(span), IntentKey.SpanBounds(span), TransactionRecordKey.SpanBounds(span),
        VersionThreshold.SpanBounds(span), SwitchKeys.StateBounds(span), SwitchKeys.WriteBounds(span),
    ];
}
