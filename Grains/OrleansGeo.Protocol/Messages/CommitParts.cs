using OrleansGeo.Transactions;

namespace OrleansGeo.Protocol;

/// <summary>The transaction record to stage together with the writes in the anchor's range.</summary>
/// <param name="Keys">The <see cref="TransactionRecord.Keys"/>: all that the transaction writes, here and in other ranges.</param>
/// <param name="MayMove">The transaction has read nothing except what it writes, so it may be staged later than requested.</param>
/// <param name="Request">The request that the transaction executes.</param>
[Encoded]
internal sealed record Staging(ImmutableArray<Key> Keys, bool MayMove, RequestName Request);

/// <summary>Resolves an intent: it becomes a version at the commit timestamp, or is removed when that is null.</summary>
[Encoded]
internal readonly record struct Resolution(Key Key, TransactionId Id, HlcTimestamp? Commit);

/// <summary>The location of the record of a transaction attempt.</summary>
[Encoded]
internal readonly record struct RecordPlace(Key Anchor, TransactionId Id);

/// <summary>The requested decision about a transaction record.</summary>
internal enum TransactionVerdict : byte
{
    /// <summary>Only return the record.</summary>
    Ask = 1,

    /// <summary>Commit at the timestamp: every intent is written.</summary>
    Commit = 2,

    /// <summary>The record that was staged for the timestamp is complete: all its intents exist.</summary>
    ConfirmStaged = 3,

    /// <summary>The record that was staged for the timestamp is incomplete, and will remain so.</summary>
    RefuteStaged = 4,

    /// <summary>Abort, unless the transaction has staged its record.</summary>
    AbortAbsent = 5,

    /// <summary>Stage for the timestamp, which is later than in the record. Some of the listed intents are still being written.</summary>
    StageLater = 6,
}
