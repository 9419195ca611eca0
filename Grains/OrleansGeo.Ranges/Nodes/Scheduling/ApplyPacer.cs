using OrleansGeo.Consensus;

namespace OrleansGeo.Ranges;

/// <summary>
/// Limits the committed entries that one turn applies. The rest stays among the effects of its core, as if that turn had not yet reached
/// the replica. Small entries of other ranges do not wait for it.
/// </summary>
/// <param name="bytesMax">A turn begins no further large entry after so many bytes.</param>
internal sealed class ApplyPacer(long bytesMax)
{
    /// <summary>Test builds only: a turn applies all that is committed.</summary>
    public const string BugAppliesAll = "scheduler.turn-applies-all";

    // Every replica may apply this fraction of the limit.
    private const int SmallFraction = 16;

    // A replica applies at least this fraction of what waits, so that its backlog cannot grow without end.
    private const int BacklogFraction = 8;

    private readonly List<RangeReplica> _behind = [];
    private long _bytes;

    /// <summary>Performs the effects of a replica, but for the entries that must wait.</summary>
    public void Drain(RangeReplica replica, GroupCommitBatch turn)
    {
        var effects = replica.Core.Effects;
        var count = CountToApply(effects.Committed);
        if (count == effects.Committed.Count || NeedsAllApplied(replica) || PlantedBug.Is(BugAppliesAll))
        {
            replica.Drain(turn);
            return;
        }

        var (waiting, path) = (effects.Committed[count..], effects.CommitPath);
        effects.Committed.RemoveRange(count, waiting.Count);
        replica.Drain(turn);
        effects.Committed.InsertRange(0, waiting);
        effects.CommitPath ??= path;
        _behind.Insert(count == 0 ? 0 : _behind.Count, replica);
    }

    /// <summary>Asks for another turn for the replicas that are behind. Those that could apply nothing go first.</summary>
    public void EndTurn(NodeTurns turns)
    {
        foreach (var replica in _behind)
        {
            turns.MarkDirty(replica);
        }

        _behind.Clear();
        _bytes = 0;
    }

    // These effects follow the committed entries.
    private static bool NeedsAllApplied(RangeReplica replica) => replica.Stopped || replica.Snapshots.HasArrived
        || replica.Core.Effects is { StatusChanged: true } or { SnapshotOffered: not null } or { DropsState: true };

    private int CountToApply(List<LogEntry> entries)
    {
        var (backlog, own, count) = (0L, 0L, 0);
        foreach (var entry in entries)
        {
            backlog += entry.Payload.Length;
        }

        var share = Math.Max(bytesMax / SmallFraction, backlog / BacklogFraction);
        while (count < entries.Count && (_bytes + own < bytesMax || own + entries[count].Payload.Length <= share))
        {
            own += entries[count++].Payload.Length;
        }

        _bytes += own;
        return count;
    }
}
