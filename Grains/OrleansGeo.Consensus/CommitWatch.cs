namespace OrleansGeo.Consensus;

/// <summary>
/// Notices that a leader commits nothing although entries wait. Its heartbeats may still pass, for example when the network loses only
/// large messages, so its lease alone would keep it in place for ever.
/// </summary>
internal sealed class CommitWatch(long waitMicros)
{
    /// <summary>Test builds only: a leader that commits nothing keeps leading.</summary>
    public const string BugKeepsLeading = "consensus.stalled-leader-stays";

    // A large entry gets time for a link of 250 kB a second.
    private const long MicrosPerByte = 4;
    private const long EntryMicrosMax = 50_000_000;

    private LogIndex _commit;

    /// <summary>When to call <see cref="HasStalled"/>; Forever while no entry waits.</summary>
    public MonoTime NextWake { get; private set; } = MonoTime.Forever;

    /// <summary>Begins to wait for the entry after the commit index, unless a wait has begun.</summary>
    public void Begin(LogIndex commit, int entryBytes, MonoTime now)
    {
        if (NextWake == MonoTime.Forever)
        {
            (_commit, NextWake) = (commit, now.AddMicros(waitMicros + Math.Min(EntryMicrosMax, entryBytes * MicrosPerByte)));
        }
    }

    /// <summary>Ends the wait.</summary>
    public void End() => NextWake = MonoTime.Forever;

    /// <summary>Ends a wait that is over. True if nothing was committed during it.</summary>
    public bool HasStalled(LogIndex commit, MonoTime now)
    {
        if (now < NextWake)
        {
            return false;
        }

        End();
        return commit == _commit && !PlantedBug.Is(BugKeepsLeading);
    }
}
