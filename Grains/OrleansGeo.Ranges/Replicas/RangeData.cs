using OrleansGeo.Storage;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>The data of a range as of the last applied entry: its rows in storage, and in memory what is known about them.</summary>
internal sealed class RangeData(RowStorage rows)
{
    /// <summary>Test builds only: reads below the threshold are answered.</summary>
    public const string BugReadsBelow = "garbage.reads-below-threshold";

    /// <summary>Test builds only: reads ignore intents.</summary>
    public const string BugReadsIgnoreIntents = "transactions.reads-ignore-intents";

    /// <summary>Test builds only: a write passes an intent whose commit was announced, and does not resolve it.</summary>
    public const string BugReplacesAnnounced = "transactions.replaces-announced";

    /// <summary>Test builds only: a read that looks only at storage passes intents whose commits were announced.</summary>
    public const string BugAllPassAnnounced = "transactions.all-pass-announced";

    public RowStorage Rows => rows;

    public IStorageEngine Storage => rows.Storage;

    public IntentTable Intents { get; } = new();

    public RecordTable Records { get; } = new();

    public PreparedWrites Prepared => field ??= new(rows, Intents);

    /// <summary>The earliest timestamp at which a version may still appear, from an intent or a switch; the maximum if none may.</summary>
    public HlcTimestamp EarliestPending => HlcTimestamp.Earlier(Intents.Earliest, Prepared.From);

    /// <summary>The timestamps at which this replica has read keys as the leader.</summary>
    public TimestampCache Reads { get; } = new(65_536, 16 << 20, HlcTimestamp.Zero);

    /// <summary>The oldest timestamp at which the range can be read.</summary>
    public HlcTimestamp Threshold { get; set; }

    /// <summary>The size of the range when it was last estimated.</summary>
    public long SizeBytes { get; set; }

    /// <summary>The bytes that were written since that estimate.</summary>
    public long BytesWritten { get; set; }

    /// <summary>The number of keys that were written since the start of the node. It tells when a sample of the rows is outdated.</summary>
    public long Changes { get; set; }

    public bool IsTooOld(HlcTimestamp at) => at < Threshold && !PlantedBug.Is(BugReadsBelow);

    /// <summary>True if a version above a timestamp may be missing, because it was collected or erased.</summary>
    public bool HasLostChanges(RangeDescriptor range, HlcTimestamp above) => IsTooOld(above) || above < range.ErasedUpTo;

    /// <summary>The oldest timestamp above which all versions are there.</summary>
    public HlcTimestamp ChangesFrom(RangeDescriptor range) => HlcTimestamp.Later(Threshold, range.ErasedUpTo);

    /// <summary>
    /// The newest timestamp at which every key can be read here: the resolved timestamp, and below every intent that is not resolved yet.
    /// </summary>
    public HlcTimestamp BelowIntents(HlcTimestamp resolved) => HlcTimestamp.Earlier(resolved, EarliestPending.Previous);

    /// <summary>Gets the newest version of a key at or below a timestamp. An intent whose commit was announced counts as one.</summary>
    public bool TryGet(Key key, HlcTimestamp at, out MvccValue value)
    {
        if (Intents.TryGet(key, out var intent) && Intents.VersionOf(intent) is { } version && version <= at)
        {
            value = new(version, intent.Value is null, intent.Value ?? []);
            return true;
        }

        return rows.Newest.TryGet(key, at, out value);
    }

    /// <summary>The row that <see cref="TryGet"/> finds; without a value if there is none.</summary>
    public FoundValue Find(Key key, HlcTimestamp at) => TryGet(key, at, out var value) && !value.IsTombstone
        ? new(key, value.Timestamp, value.Bytes)
        : new(key, HlcTimestamp.Zero, null);

    /// <summary>Adds the resolutions that must precede writes, because they have passed intents whose commits were announced.</summary>
    public void AddEarlyResolutions(TransactCommand command, ImmutableArray<KeyWrite> writes)
    {
        foreach (var write in writes)
        {
            if (Intents.TryGet(write.Key, out var intent) && Intents.VersionOf(intent) is { } version
                && !PlantedBug.Is(BugReplacesAnnounced))
            {
                command.EarlyResolutions.Add(new(write.Key, intent.By.Id, version));
            }
        }
    }

    // The intent that a read must wait for, if it may be answered at a timestamp or below. A search for intents waits for none: its caller
    // may be about to decide them. A refresh does not wait either: its transaction may have intents itself, for which the transaction of
    // this intent waits.
    public Intent? FirstLock(RangeOperation operation, HlcTimestamp highest)
    {
        if (operation.IsSearchForIntents || operation is RangeOperation.Refresh || PlantedBug.Is(BugReadsIgnoreIntents))
        {
            return null;
        }

        if (operation is RangeOperation.Scan scan)
        {
            return Intents.FirstLocked(scan.Span, highest);
        }

        foreach (var span in ReadOperations.SpansOf(operation))
        {
            if (Intents.FirstLocked(span, highest) is { } first)
            {
                return first;
            }
        }

        // A read of several keys may continue beside the node's thread, where it sees only storage.
        var seesAnnounced = operation is RangeOperation.TransactionalGet or RangeOperation.Get { Keys.Length: 1 }
            || PlantedBug.Is(BugAllPassAnnounced);
        foreach (var key in ReadOperations.KeysOf(operation))
        {
            if (Intents.TryGet(key, out var intent) && intent.Timestamp <= highest
                && !(seesAnnounced && Intents.VersionOf(intent) is not null))
            {
                return intent;
            }
        }

        return null;
    }
}
