using OrleansGeo.Transactions;

namespace OrleansGeo.Protocol;

/// <summary>Ends transactions whose intents or records a range still holds.</summary>
internal interface ITransactionRecovery
{
    /// <summary>
    /// Returns the record of a transaction; null if it cannot be reached or does not exist. With <paramref name="mustEnd"/> it first
    /// decides the transaction, if all its ranges can be reached: commits it if it was staged completely, and aborts it otherwise. Call
    /// this only for a transaction that still has intents.
    /// </summary>
    Task<TransactionRecord?> DecideAsync(TransactionTag tag, bool mustEnd, TimeSpan timeout);

    /// <summary>
    /// Makes a transaction commit after the present if one of its intents has not been written, as when it waits for a lock. Returns its
    /// record, if that could be read, and the timestamp above which it commits, if it was pushed.
    /// </summary>
    Task<(TransactionRecord? Record, HlcTimestamp? Above)> PushAsync(TransactionTag tag, TimeSpan timeout);

    /// <summary>Returns false if the anchor of a transaction has no recent report that its coordinator is writing intents.</summary>
    Task<bool> MayBeWritingAsync(TransactionTag tag, TimeSpan timeout);

    /// <summary>Decides a transaction, resolves its intents and lets its record be removed.</summary>
    Task FinishAsync(TransactionTag tag, TimeSpan timeout);
}
