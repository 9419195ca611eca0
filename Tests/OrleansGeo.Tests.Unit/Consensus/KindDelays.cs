using OrleansGeo.Consensus;

namespace OrleansGeo.Tests.Unit.Consensus;

/// <summary>
/// Delays most messages of one kind for a while, so that messages of other kinds overtake them, and then those of another kind. Random
/// delays for all kinds together would rarely affect a rare kind.
/// </summary>
internal sealed class KindDelays(ReplicaCluster cluster, ulong seed)
{
    private readonly Prng _prng = new(seed ^ 0xDE1A);
    private MessageKind _delayed;
    private long _until;

    /// <summary>Returns the delay of a message in microseconds.</summary>
    public long Of(Message message)
    {
        if (cluster.Now >= _until)
        {
            _until = cluster.Now + _prng.Between(200_000, 4_000_000);
            _delayed = (MessageKind)_prng.Between((long)MessageKind.Append, (long)MessageKind.SnapshotOffer);
        }

        return message.Kind == _delayed && _prng.Chance(0.7) ? _prng.Between(1, 4_000_000 >> _prng.Below(10)) : 0;
    }
}
