using OrleansGeo.Consensus;

namespace OrleansGeo.Ranges;

/// <summary>
/// Limits the committed entries that one turn applies. The rest waits for the next turn. Small entries of other ranges do not wait for it.
/// </summary>
/// <param name="bytesMax">A turn begins no further large entry after it has written so many bytes.</param>
internal sealed class ApplyPacer(long bytesMax)
{
    /// <summary>Test builds only: a turn applies all that is committed.</summary>
    public const string BugAppliesAll = "scheduler.turn-applies-all";

    // Every replica may apply this fraction of the limit.
    private const int SmallFraction = 16;

    // A replica whose backlog exceeds so many turns applies a fraction of the excess, so that the backlog cannot grow without end.
    private const int BacklogTurns = 64;
    private const int BacklogFraction = 8;

    private readonly List<RangeReplica> _behind = [];
    private long _bytes;

    /// <summary>Applies entries from the start of a list, and removes them from it.</summary>
    public void Apply(RangeReplica replica, List<LogEntry> entries, WanPath? path, GroupCommitBatch turn, bool needsAll)
    {
        var (own, count) = (0L, 0);
        var share = needsAll || PlantedBug.Is(BugAppliesAll) ? long.MaxValue : ShareOf(entries);
        while (count < entries.Count && (_bytes + own < bytesMax || own + entries[count].Payload.Length <= share))
        {
            // A small entry can write much: it may turn intents into versions.
            var (entry, before) = (entries[count++], turn.Batch.Bytes);
            replica.Applier.Apply(entry, path, turn);
            own += Math.Max(entry.Payload.Length, turn.Batch.Bytes - before);
        }

        _bytes += own;
        entries.RemoveRange(0, count);
    }

    /// <summary>Notes that a replica needs another turn. One that could apply nothing goes first.</summary>
    public void NoteBehind(RangeReplica replica, bool hasApplied) => _behind.Insert(hasApplied ? _behind.Count : 0, replica);

    /// <summary>Asks for another turn for the replicas that are behind.</summary>
    public void EndTurn(NodeTurns turns)
    {
        foreach (var replica in _behind)
        {
            turns.MarkDirty(replica);
        }

        _behind.Clear();
        _bytes = 0;
    }

    private long ShareOf(List<LogEntry> entries)
    {
        var backlog = 0L;
        foreach (var entry in entries)
        {
            backlog += entry.Payload.Length;
        }

        return Math.Max(bytesMax / SmallFraction, (backlog - (BacklogTurns * bytesMax)) / BacklogFraction);
    }
}
