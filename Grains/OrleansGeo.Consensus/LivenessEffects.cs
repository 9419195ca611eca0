namespace OrleansGeo.Consensus;

/// <summary>Durations of store liveness.</summary>
internal sealed record LivenessSettings
{
    /// <summary>D: how long support lasts after the receipt of a heartbeat.</summary>
    public long SupportMicros { get; init; } = 1_500_000;

    /// <summary>Time between two heartbeats to one peer.</summary>
    public long HeartbeatMicros { get; init; } = 300_000;

    /// <summary>ρ in parts per million: the largest relative difference in rate between two nodes' monotonic clocks.</summary>
    public int DriftPpm { get; init; } = 10_000;

    /// <summary>How far ahead of its own clock a node reserves bounds. For a higher bound it gives support without the bound.</summary>
    public long MaxBoundAheadMillis { get; init; } = HlcClock.DefaultMaxAheadMillis;
}

/// <summary>
/// The effects of a step of store liveness. The engine sends <see cref="SendNow"/> and writes <see cref="Records"/> and <see cref="Limit"/>
/// in one durable batch. When this batch and all earlier ones are durable, it calls <see cref="StoreLiveness.Persisted"/> with
/// <see cref="Token"/> and then sends <see cref="SendAfterPersist"/>. It tells every replica about <see cref="Changed"/>. An HLC limit is
/// stored as a maximum.
/// </summary>
internal sealed class LivenessEffects
{
    /// <summary>Messages that do not depend on a pending write.</summary>
    public List<LivenessMessage> SendNow { get; } = [];

    /// <summary>Records to write, at most one per node.</summary>
    public List<SupportRecord> Records { get; } = [];

    /// <summary>The node's HLC limit to write, or null when unchanged.</summary>
    public HlcTimestamp? Limit { get; set; }

    /// <summary>Messages to send once the batch is durable.</summary>
    public List<LivenessMessage> SendAfterPersist { get; } = [];

    /// <summary>Peers whose support changed in either direction, without duplicates.</summary>
    public List<NodeId> Changed { get; } = [];

    /// <summary>Identifies the batch, even an empty one, for <see cref="StoreLiveness.Persisted"/>; 0 if there is no batch.</summary>
    public long Token { get; set; }

    /// <summary>True when there is something to write durably.</summary>
    public bool HasPersist => Records.Count > 0 || Limit is not null;

    /// <summary>True when there is nothing to do.</summary>
    public bool IsEmpty => SendNow.Count == 0 && !HasPersist && SendAfterPersist.Count == 0 && Changed.Count == 0;

    /// <summary>Empties all lists but keeps their capacity.</summary>
    public void Clear()
    {
        SendNow.Clear();
        Records.Clear();
        Limit = null;
        SendAfterPersist.Clear();
        Changed.Clear();
        Token = 0;
    }
}
