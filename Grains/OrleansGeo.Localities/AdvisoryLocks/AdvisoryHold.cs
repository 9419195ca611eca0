namespace OrleansGeo.Localities;

/// <summary>One advisory lock in one mode, which a session holds or asks for.</summary>
internal sealed class AdvisoryHold(AdvisoryId id, bool isShared)
{
    public AdvisoryId Id => id;

    public bool IsShared => isShared;

    /// <summary>How often the session has taken it for itself, without the releases.</summary>
    public long Count { get; set; }

    /// <summary>The number, in its block, of the statement that first took it for the transaction; zero if none has.</summary>
    public int TransactionLevel { get; set; }

    public bool IsUsed => Count > 0 || TransactionLevel > 0;

    /// <summary>Its entry, which the record may have; null if it has none.</summary>
    public (RowLock Name, AdvisoryLease Lease)? Entry { get; set; }

    public bool IsGranted { get; set; }

    /// <summary>See <see cref="AdvisoryQueue.BlockersOf"/>. Empty unless it waits.</summary>
    public ImmutableArray<AdvisoryEntry> Blockers { get; set; } = [];

    /// <summary>The monotonic time at which it got its entry.</summary>
    public long AskedAt { get; set; }

    /// <summary>The last request for its entry. The release follows it, so that the entry is not added again.</summary>
    public Task Request { get; set; } = Task.CompletedTask;

    /// <summary>The <see cref="AdvisoryCall.Part"/> of the running statement that has changed it last; null if none has.</summary>
    public int? ChangedIn { get; set; }
}
