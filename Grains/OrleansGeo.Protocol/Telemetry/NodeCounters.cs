namespace OrleansGeo.Protocol;

/// <summary>
/// The counters of a node since its start, in plain fields. They are written on the scheduler of the node and read from any thread.
/// Counting is part of the engine, so a simulated node counts too. <see cref="NodeMetrics"/> publishes the counters.
/// </summary>
internal sealed class NodeCounters
{
    /// <summary>Writes that replicas here proposed as leaders.</summary>
    public long Proposals;

    /// <summary>Those writes that were applied here in the term in which they were proposed.</summary>
    public long Commits;

    /// <summary>Entries applied by replicas here.</summary>
    public long Applied;

    /// <summary>Times a replica here requested votes.</summary>
    public long Campaigns;

    /// <summary>The campaigns that began because a range had lost its leader.</summary>
    public long Elections;

    /// <summary>Times a replica here began to lead.</summary>
    public long LeadershipsGained;

    /// <summary>Times a replica here stopped leading.</summary>
    public long LeadershipsLost;

    /// <summary>Strong reads of global ranges that replicas here answered without being the leaseholder.</summary>
    public long ResponderReads;

    /// <summary>Those reads that first waited until a write of their keys was decided.</summary>
    public long ResponderWaits;

    /// <summary>Snapshots that were sent completely.</summary>
    public long SnapshotsSent;

    /// <summary>Snapshots installed.</summary>
    public long SnapshotsApplied;

    /// <summary>Merges of ranges that replicas here applied.</summary>
    public long MergesApplied;

    /// <summary>Versions of rows that were removed because no read can see them any more.</summary>
    public long VersionsCollected;

    /// <summary>Request records whose removal replicas here proposed as leaders.</summary>
    public long RequestRecordsCollected;

    /// <summary>Bytes of the batches written to storage.</summary>
    public long StorageBytesWritten;

    /// <summary>Bytes of files that were read in the background, and match their checksums.</summary>
    public long StorageBytesVerified;

    /// <summary>Bytes of ranges whose replicas this node has compared.</summary>
    public long ReplicaBytesCompared;

    /// <summary>Times a live peer became silent.</summary>
    public long PeersSilenced;
}
