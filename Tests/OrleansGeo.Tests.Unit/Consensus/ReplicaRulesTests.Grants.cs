using OrleansGeo.Consensus;

namespace OrleansGeo.Tests.Unit.Consensus;

// Rules of read grants that random schedules rarely test.
public sealed partial class ReplicaRulesTests
{
    [Fact]
    public void A_read_grant_ends_with_the_lease_of_its_leader()
    {
        var support = new FakeSupport { LeftMicros = static _ => 400_000 };
        var replica = Leader(support);
        Assert.Null(replica.GrantReads(new(2), s_now));
        Serve(replica);
        Assert.Equal(new(new(3), new(2), s_now.AddMicros(400_000)), replica.GrantReads(new(2), s_now));
        Assert.Null(replica.GrantReads(new(9), s_now));
        Assert.Null(replica.GrantReads(new(2), s_now.AddMicros(400_000)));
    }

    [Fact]
    public void New_voters_must_outlast_read_grants_before_old_voters_leave()
    {
        var support = new FakeSupport();
        var replica = Leader(support, null, 4, 5);
        Serve(replica);
        foreach (var node in (int[])[2, 3, 4, 5])
        {
            replica.Receive(From(node, MessageKind.FortifyReply, 3, epoch: 1), s_now);
            replica.Receive(From(node, MessageKind.AppendReply, 3, index: 2), s_now);
        }

        Assert.NotNull(replica.GrantReads(new(3), s_now));
        support.LeftMicros = static node => node.Value < 4 ? 10_000_000 : 200_000;
        var target = Configuration.Of([new(1), new(4), new(5)], [new(2), new(3)]);
        Assert.Equal(ProposeOutcome.Accepted, replica.ProposeConfiguration(target, s_now));
        foreach (var node in (int[])[2, 3, 4, 5])
        {
            replica.Receive(From(node, MessageKind.AppendReply, 3, index: 3), s_now);
        }

        Assert.Equal(new LogIndex(3), replica.CommitIndex);
        Assert.True(replica.Configuration!.IsJoint);
        support.LeftMicros = static _ => 10_000_000;
        replica.Wake(s_now.AddMicros(60_000));
        Assert.Equal(target, replica.Configuration);
    }

    [Fact]
    public void A_member_that_misses_acknowledgements_gets_no_grant_for_some_time()
    {
        var replica = Leader();
        Serve(replica);
        replica.Receive(From(3, MessageKind.AppendReply, 3, index: 2), s_now);
        Assert.NotNull(replica.GrantReads(new(3), s_now));
        Assert.Equal(ProposeOutcome.Accepted, replica.Propose(new byte[] { 1 }, s_now, out _));
        replica.Flush(s_now);
        Assert.NotNull(replica.GrantReads(new(3), s_now.AddMicros(200_000)));
        Assert.Null(replica.GrantReads(new(3), s_now.AddMicros(260_000)));

        replica.Receive(From(3, MessageKind.AppendReply, 3, index: 3), s_now.AddMicros(300_000));
        Assert.Null(replica.GrantReads(new(3), s_now.AddMicros(1_200_000)));
        Assert.NotNull(replica.GrantReads(new(3), s_now.AddMicros(1_300_000)));
    }
}
