using System.Runtime.InteropServices;
using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>A transaction whose outcome is known, and the work that is left for it.</summary>
/// <param name="Tag">Its id and anchor.</param>
/// <param name="Keys">All keys that it writes.</param>
/// <param name="Request">The request to which it belongs.</param>
/// <param name="Began">The host's time when the resolver received it.</param>
internal sealed record UnfinishedTransaction(TransactionTag Tag, ImmutableArray<Key> Keys, RequestName Request, long Began)
{
    /// <summary>See <see cref="TransactionAttempt.Spans"/>.</summary>
    public ImmutableArray<KeySpan>? Spans { get; init; }

    /// <summary>Its keys as its record lists them, if the record has to be committed.</summary>
    public ImmutableArray<Key> Listed { get; set; } = [];

    /// <summary>The commit timestamp of its intents; null when they have to be removed.</summary>
    public HlcTimestamp? Commit { get; set; }

    /// <summary>
    /// Its commit was announced, so its intents delay no request, and its work can wait for the next write to each range.
    /// </summary>
    public bool IsAnnounced { get; set; }

    /// <summary>The number of keys whose intents are not resolved yet.</summary>
    public int Open { get; set; }

    /// <summary>Some work failed here. The record has to stay for the requests that find an intent.</summary>
    public bool HasFailed { get; set; }

    /// <summary>Completed when the transaction is finished, for a client that waits for it; null when none does.</summary>
    public TaskCompletionSource? Ended { get; set; }
}

/// <summary>
/// The work that is due at one range, in the order in which it became due. It is sent in batches. Work collects here while the maximum
/// number of requests is in flight, or while none of it is urgent.
/// </summary>
internal sealed class IntentResolverQueue(RangeId range)
{
    // The work of an announced transaction waits for one whole tick at least.
    private const int AnnouncedTicks = 2;
    private const int RemovalTicks = 10;
    private const int RemovableRecordsMax = 64;

    private readonly List<UnfinishedTransaction> _commits = [];
    private readonly List<(UnfinishedTransaction Of, Key Key)> _resolutions = [];
    private readonly List<RecordPlace> _removableRecords = [];
    private int _ticksLeft = RemovalTicks;

    public RangeId Range => range;

    /// <summary>The number of requests in flight.</summary>
    public int InFlight { get; set; }

    /// <summary>True if some work keeps keys locked, or has waited long enough.</summary>
    public bool IsUrgent => _ticksLeft <= 0;

    public bool IsEmpty => _commits.Count + _resolutions.Count + _removableRecords.Count == 0;

    public void Commit(UnfinishedTransaction transaction)
    {
        _commits.Add(transaction);
        WaitAtMost(transaction.IsAnnounced ? AnnouncedTicks : 0);
    }

    public void Resolve(UnfinishedTransaction transaction, Key key)
    {
        _resolutions.Add((transaction, key));
        WaitAtMost(transaction.IsAnnounced ? AnnouncedTicks : 0);
    }

    public void RemoveRecord(RecordPlace record)
    {
        _removableRecords.Add(record);
        WaitAtMost(_removableRecords.Count < RemovableRecordsMax ? RemovalTicks : 0);
    }

    /// <summary>Counts the time that its work has waited.</summary>
    public void Tick() => _ticksLeft -= IsEmpty || IsUrgent ? 0 : 1;

    /// <summary>Removes the work for one request from the queue.</summary>
    public FinishBatch Take(int max)
    {
        var commits = TakeFirst(_commits, max);
        var batch = new FinishBatch(commits, TakeFirst(_resolutions, max - commits.Length), TakeFirst(_removableRecords, max));
        _ticksLeft = IsEmpty ? RemovalTicks : _ticksLeft;
        return batch;
    }

    private void WaitAtMost(int ticks) => _ticksLeft = Math.Min(_ticksLeft, ticks);

    private static T[] TakeFirst<T>(List<T> from, int max)
    {
        var taken = CollectionsMarshal.AsSpan(from)[..Math.Min(from.Count, max)].ToArray();
        from.RemoveRange(0, taken.Length);
        return taken;
    }
}

/// <summary>The work that one request sends to a range.</summary>
/// <param name="Commits">Transactions whose records have to be committed.</param>
/// <param name="Resolutions">Intents to resolve.</param>
/// <param name="RemovableRecords">Records to remove.</param>
internal sealed record FinishBatch(
    UnfinishedTransaction[] Commits, (UnfinishedTransaction Of, Key Key)[] Resolutions, RecordPlace[] RemovableRecords)
{
    /// <summary>A write has carried it, and its answer was handled or is no longer awaited.</summary>
    public bool HasEnded { get; set; }

    public Key Route => Commits.Length > 0 ? Commits[0].Tag.Anchor
        : Resolutions.Length > 0 ? Resolutions[0].Key
        : RemovableRecords[0].Anchor;

    public RangeOperation.Finish Operation()
    {
        var commits = ImmutableArray.CreateBuilder<RangeOperation.UpdateTransactionRecord>(Commits.Length);
        foreach (var due in Commits)
        {
            commits.Add(new(due.Tag, TransactionVerdict.Commit, due.Commit!.Value, due.Listed, due.Request));
        }

        var resolutions = ImmutableArray.CreateBuilder<Resolution>(Resolutions.Length);
        foreach (var (of, key) in Resolutions)
        {
            resolutions.Add(new(key, of.Tag.Id, of.Commit));
        }

        return new(commits.MoveToImmutable(), resolutions.MoveToImmutable(), [.. RemovableRecords]);
    }
}
