namespace OrleansGeo.Transactions;

/// <summary>The decision about a record. The requester gets the record that is in effect afterwards.</summary>
/// <param name="Record">The record in effect; null if there is none.</param>
/// <param name="IsNew">True if the record must be written first.</param>
internal readonly record struct RecordDecision(TransactionRecord? Record, bool IsNew);

/// <summary>
/// Decides how the record of a transaction attempt changes. The record is stored beside the attempt's anchor, and the leaseholder there
/// decides one change after the other.
/// <para>
/// <b>When is an attempt committed?</b> When its record says so. Or when its record is staged at timestamp S and every key that it lists
/// has the attempt's intent at or below S. Writes in several ranges make the second condition true, in any order and without a further
/// message. So one round of consensus is enough, and any node that sees the condition may tell the client. CockroachDB calls this a
/// parallel commit.
/// </para>
/// <para>
/// <b>Why can no other decision follow?</b> A record changes from absent to staged to committed or aborted, or from absent to aborted or
/// committed, and never back. Committed is written by the coordinator, once it knows of every intent, or by a recovery that found every
/// intent at or below S. Aborted is written if there is no record, and then no staging can follow; or over a staged record, by a recovery
/// that found an intent missing. A recovery that looks for an intent at S and finds none records a read of that key at S. It does so under
/// the latch of the key, and within the bound that a new leaseholder respects. An intent that arrives later is then above S, so the
/// condition above can never become true. No intent of a staged attempt disappears: one that is resolved before the decision leaves a
/// <see cref="Intent.IsReceipt">receipt</see>, which counts as the intent. So an attempt that is committed without a final record can only
/// be recovered as committed.
/// </para>
/// <para>
/// The same holds for a <see cref="CountedSpan"/>. The attempt writes no other keys there, so all its intents exist if their number is
/// right. Each range counts under the latch of its part of the span, and records a read of that part. So no count grows afterwards. A
/// span that was <see cref="CountedSpan.IsWritten">written before the staging</see> needs no count: the record proves its intents.
/// </para>
/// <para>
/// <b>What does a missing record mean?</b> Nothing, because records expire. A coordinator that commits has written every intent, and no
/// intent disappears before the attempt is decided. So if a commit finds neither a record nor the intent on the anchor, the attempt was
/// aborted, however long ago. The same is true for a staging at a later timestamp.
/// </para>
/// <para>
/// The coordinator may learn that an intent is above S. Then the attempt is not committed. Once every intent is in place and its reads are
/// refreshed, the coordinator asks to commit at a later timestamp. If a recovery was faster, it finds the record aborted and retries with a
/// new id.
/// </para>
/// <para>
/// Or the coordinator stages the record again for the later timestamp, listing in addition every key that it has read, and writes shared
/// locks on these keys at the same time. The staging at S never was and never will be complete, because one of its intents is above S. A
/// recovery that checked S decides nothing about the later timestamp.
/// </para>
/// </summary>
internal static class RecordRules
{
    /// <summary>Test builds only: a recovery aborts a staged attempt without looking for its intents.</summary>
    public const string BugAbortsStaged = "transactions.recovery-aborts-staged";

    /// <summary>Test builds only: an attempt can be staged after it was aborted.</summary>
    public const string BugStagesAborted = "transactions.stages-aborted";

    /// <summary>Test builds only: the timestamp of any repeated intents beside a staged record counts as that of the record.</summary>
    public const string BugAnyPartIsStaged = "transactions.any-part-is-staged";

    /// <summary>Test builds only: an attempt whose record is missing can be committed although its intents were removed.</summary>
    public const string BugTrustsMissingRecord = "transactions.trusts-missing-record";

    /// <summary>Stages an attempt: its writes beside the anchor are done, and those elsewhere have been sent.</summary>
    public static RecordDecision Stage(TransactionRecord? known, TransactionRecord staged)
    {
        Invariant.Holds(staged.Status == TransactionStatus.Staging);
        return known is null || (PlantedBug.Is(BugStagesAborted) && known.Status == TransactionStatus.Aborted)
            ? new(staged, true)
            : new(known, false);
    }

    /// <summary>Stages an attempt again, because the coordinator knows of an intent above the timestamp of the earlier staging.</summary>
    public static RecordDecision StageLater(TransactionRecord? known, TransactionRecord staged) =>
        known is { Status: TransactionStatus.Staging } && known.Timestamp < staged.Timestamp ? new(staged, true) : Stage(known, staged);

    /// <summary>
    /// Commits an attempt: the coordinator knows that every intent is in place and that all its reads are valid at the timestamp.
    /// </summary>
    public static RecordDecision Commit(
        TransactionRecord? known, TransactionTag tag, HlcTimestamp at, ImmutableArray<Key> keys, RequestName request)
    {
        Invariant.Holds(known is not { Status: TransactionStatus.Staging } || known.Timestamp <= at);
        return known is null or { Status: TransactionStatus.Staging }
            ? new(new(tag, TransactionStatus.Committed, at, keys, request), true)
            : new(known, false);
    }

    /// <summary>Decides a staged attempt, after a recovery has looked for every intent listed in the record.</summary>
    /// <param name="known">The current record.</param>
    /// <param name="stagedAt">The timestamp of the staging that the recovery checked.</param>
    /// <param name="isComplete">True if every intent was found at or below that timestamp. Otherwise one is missing and stays
    /// missing.</param>
    /// <param name="keepUntil">How long to keep an aborted record, for messages that are still in transit.</param>
    public static RecordDecision Recover(TransactionRecord? known, HlcTimestamp stagedAt, bool isComplete, HlcTimestamp keepUntil)
    {
        if (known is not { Status: TransactionStatus.Staging } || known.Timestamp != stagedAt)
        {
            return new(known, false);
        }

        return new(
            isComplete
                ? known with { Status = TransactionStatus.Committed }
                : known with { Status = TransactionStatus.Aborted, Timestamp = keepUntil },
            true);
    }

    /// <summary>Aborts an attempt without a record, so that other requests need not wait for it.</summary>
    public static RecordDecision AbortAbsent(TransactionRecord? known, TransactionTag tag, HlcTimestamp keepUntil)
    {
        if (PlantedBug.Is(BugAbortsStaged) && known is { Status: TransactionStatus.Staging })
        {
            return new(known with { Status = TransactionStatus.Aborted, Timestamp = keepUntil }, true);
        }

        return known is null
            ? new(new(tag, TransactionStatus.Aborted, keepUntil, [], RequestName.None), true)
            : new(known, false);
    }
}
