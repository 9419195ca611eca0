namespace OrleansGeo.Consensus;

/// <summary>
/// How far the replicas of a range with a witness may truncate their logs. The leader decides that, and sends it with its appends.
/// <para>
/// While too many voters are away, the log of the witness grows, and only its end stays in memory. The full replicas keep that log too, so
/// returning voters can replay it. A snapshot would skip the splits of the outage. The voter would then lose the older rows of the new
/// ranges, and the witness would truncate their writes, before the snapshots of those ranges arrive.
/// </para>
/// </summary>
internal sealed class WitnessTruncation
{
    // The voters of one region do not fail at exactly the same entry. One that lags further behind the majority gets a snapshot.
    private const int LaggingEntriesMax = 4_096;

    // An idle range sends no message only to allow the truncation of fewer entries, unless that is urgent.
    private const int IdleEntriesMax = 64;

    private MonoTime _pausedUntil = MonoTime.Never;

    /// <summary>At a leader: the index that it sends to the witness.</summary>
    public LogIndex OfWitness { get; private set; }

    /// <summary>At a leader: no witness was given a higher index, neither by it nor by an earlier leader.</summary>
    public LogIndex Highest { get; set; }

    /// <summary>At a leader: an index up to this one is worth a message of its own.</summary>
    public LogIndex UrgentUpTo { get; set; }

    /// <summary>The index up to which this replica may truncate its own log.</summary>
    public LogIndex Allowed { get; private set; }

    /// <summary>Returns the index for the full replicas, if a majority holds the log up to another one.</summary>
    public static LogIndex OfVoters(LogIndex held, Configuration configuration, List<PeerProgress> peers)
    {
        var (lowest, floor) = (held.Value, Math.Max(0, held.Value - LaggingEntriesMax));
        foreach (var peer in peers)
        {
            // A new leader does not know how far a voter had come before it failed.
            var needed = peer.Match.Value == 0 ? floor : peer.Match.Value;
            lowest = needed >= floor && configuration.IsVoter(peer.Peer) && !peer.IsLogOnly ? Math.Min(lowest, needed) : lowest;
        }

        return new(lowest);
    }

    /// <summary>Lets the witness truncate up to an index, except during a pause.</summary>
    public void Advance(LogIndex held, MonoTime now)
    {
        if (now >= _pausedUntil)
        {
            OfWitness = LogIndex.Max(OfWitness, held);
            Highest = LogIndex.Max(Highest, OfWitness);
        }
    }

    public bool IsWorthMessage(LogIndex index, LogIndex sent) => index.Value - sent.Value > (sent < UrgentUpTo ? 0 : IdleEntriesMax);

    public void Pause(MonoTime until) => _pausedUntil = until;

    public void Allow(LogIndex index) => Allowed = LogIndex.Max(Allowed, index);
}
