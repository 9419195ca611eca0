using OrleansGeo.Consensus;

namespace OrleansGeo.Tests.Unit.Consensus;

public sealed partial class ReplicaRulesTests
{
    [Fact]
    public void A_follower_keeps_asking_a_leader_that_leaves_the_range()
    {
        var replica = New();
        replica.Receive(From(2, MessageKind.Fortify, 3, epoch: 1), s_now);
        var without = new CodecWriter();
        Configuration.Of([new(1), new(3)]).Write(without);
        LogEntry[] entries = [new(new(3), new(2), EntryKind.Configuration, without.ToArray())];

        // The entry may arrive twice. The release of the promise, and all after it, is lost.
        for (var copy = 0; copy < 2; copy++)
        {
            replica.Receive(From(2, MessageKind.Append, 3, index: 1, logTerm: 2, entries: entries), s_now);
            Drain(replica);
            Assert.NotEqual(MonoTime.Forever, replica.NextWake);
        }

        replica.Wake(replica.NextWake);
        Assert.Equal(new NodeId(2), Assert.Single(replica.Effects.SendNow, message => message.Kind == MessageKind.Resume).To);
    }
}
