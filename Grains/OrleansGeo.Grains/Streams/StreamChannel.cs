namespace OrleansGeo.Grains;

/// <summary>
/// The streams between two nodes. They do not wait for each other, so large responses and snapshots do not delay heartbeats or consensus.
/// The numbers are part of the protocol.
/// </summary>
internal enum StreamChannel : byte
{
    /// <summary>The envelopes of <see cref="Lane.Liveness"/>.</summary>
    Liveness = 1,

    /// <summary>The envelopes of <see cref="Lane.Normal"/>.</summary>
    Normal = 2,

    /// <summary>The envelopes of <see cref="Lane.Bulk"/>.</summary>
    Bulk = 3,

    /// <summary>Requests to ranges, with their answers.</summary>
    Requests = 4,
}
