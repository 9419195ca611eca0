using OrleansGeo.Consensus;
using OrleansGeo.Protocol;

namespace OrleansGeo.Tests.Unit.Schema;

/// <summary>The choice of the replica from which a range that lost its quorum permanently is recovered.</summary>
public sealed class QuorumRecoveryRulesTests
{
    private static readonly RangeDescriptor s_lost = new(
        new(4), new(new([1]), new([9])), 7, Configuration.Of([new(1), new(2), new(3)], [new(4), new(7)]), 3, SurvivalGoal.Zone, ["east"]);

    [Fact]
    public void Recovery_prefers_the_log_with_the_highest_last_term()
    {
        var from = From((4, Replica(2, 900)), (5, Replica(3, 40)), (7, Replica(3, 41)), (8, Replica(1, 5_000)));
        Assert.Equal((7, 41), (from.Node.Value, (int)from.Replica.Through.Value));
    }

    [Fact]
    public void The_recovered_range_is_complete_up_to_the_highest_closed_timestamp()
    {
        var best = Replica(3, 41) with { Closed = new(100), FirstIntent = new(500) };
        Assert.Equal(new(300), From((4, best), (7, Replica(3, 40) with { Closed = new(300) })).CompleteUpTo);
        Assert.Equal(new(499), From((4, best), (7, Replica(3, 40) with { Closed = new(900) })).CompleteUpTo);
    }

    [Fact]
    public void Recovery_uses_only_a_replica_with_data()
    {
        // Node 4 becomes a full voter and waits for the data. Node 5 becomes a witness and still has the data.
        var members = new Configuration([new(4), new(5), new(6)], [], [], [new(5)]);
        var held = Replica(3, 40) with { Descriptor = s_lost with { Configuration = members }, Closed = new(100) };
        var logOnly = held with { Through = new(41), Closed = new(300), IsLogOnly = true };
        var from = From((4, logOnly), (5, held));
        Assert.Equal((5, new HlcTimestamp(100)), (from.Node.Value, from.CompleteUpTo));
        Assert.IsType<QuorumRecoveryChoice.Nothing>(Choose((4, logOnly)));
        Assert.IsType<QuorumRecoveryChoice.IsServed>(Choose((4, logOnly with { Leader = new(6) }), (5, held)));
    }

    [Fact]
    public void A_range_with_a_leader_is_not_lost()
    {
        var follows = Replica(3, 41) with { Leader = new(5) };
        Assert.IsType<QuorumRecoveryChoice.IsServed>(Choose((4, follows)));
        Assert.IsType<QuorumRecoveryChoice.IsServed>(Choose((4, follows), (5, follows)));
        Assert.IsType<QuorumRecoveryChoice.From>(Choose((4, follows), (5, Replica(3, 41))));
    }

    [Fact]
    public void The_directory_is_updated_before_recovery()
    {
        var (left, right) = (s_lost with { Span = new(new([1]), new([5])), Generation = 8 },
            s_lost with { Id = new(12), Span = new(new([5]), new([9])), Generation = 8 });
        var moved = Assert.IsType<QuorumRecoveryChoice.HasMoved>(Choose(
            (4, Replica(3, 41) with { Descriptor = left }), (4, Replica(3, 10) with { Descriptor = right }), (7, Replica(3, 40))));
        Assert.Equal([left, right], moved.Newer);
    }

    [Fact]
    public void Replicas_of_a_later_era_are_preferred()
    {
        var unsplit = Replica(9, 900) with { Descriptor = s_lost with { Id = new(2), Span = new(new([0]), new([9])), Generation = 3 } };
        Assert.Equal(4, From((4, unsplit)).Node.Value);
        Assert.Equal(7, From((4, unsplit), (7, Replica(1, 20))).Node.Value);

        var again = s_lost with { Id = new(20), Generation = s_lost.NextEra };
        var later = Replica(1, 11) with { Descriptor = again };
        var choice = QuorumRecoveryRules.Choose(again, [(new(4), Replica(9, 900)), (new(5), later)]);
        Assert.Equal(5, Assert.IsType<QuorumRecoveryChoice.From>(choice).Node.Value);
    }

    [Fact]
    public void Halves_of_an_incompletely_known_split_are_recovered_separately()
    {
        var right = s_lost with { Id = new(12), Span = new(new([5]), new([9])), Generation = 8 };
        var beyond = s_lost with { Id = new(5), Span = new(new([9]), new([10])) };
        RangeDescriptor[] lost = [s_lost with { Span = new(new([1]), new([5])) }, right, beyond];
        Assert.Equal(lost, QuorumRecoveryRules.WithoutOverlaps([s_lost, right, beyond]));

        // No surviving replica has applied the split.
        (NodeId, SurvivingReplica)[] survivors = [(new(4), Replica(3, 41))];
        Assert.All(lost[..2], range => Assert.IsType<QuorumRecoveryChoice.From>(QuorumRecoveryRules.Choose(range, survivors)));

        // The left half may be recovered after the right half.
        var begun = right with { Id = new(20), Generation = right.NextEra };
        var table =
            new TableDescriptor(s_lost.PartitionId, "d", new("t", [], [], new TableLocality.Regional()), [], 1, "east", s_lost.Goal);
        var view = new SystemViewBuilder().Apply(
            new[] { s_lost, right, begun }.Select(static range => new SystemChange(SystemKeys.Range(range.Id), range.Encode(), default))
                .Append(new(SystemKeys.Table("d", "t"), SystemRecords.Encode(table), default)),
            new(1));
        Assert.Equal([(lost[0].Id, lost[0].Span), (begun.Id, begun.Span)],
            view.RangesByStart.Values.Select(known => (known.Id, known.Span)));
    }

    [Fact]
    public void Recovery_needs_a_replica_that_covers_all_keys()
    {
        var part = Replica(3, 41) with { Descriptor = s_lost with { Span = new(new([1]), new([5])), Generation = 7 } };
        Assert.IsType<QuorumRecoveryChoice.Nothing>(Choose());
        Assert.IsType<QuorumRecoveryChoice.Nothing>(Choose((4, part)));
    }

    [Fact]
    public void A_range_is_lost_when_either_voter_set_has_no_majority()
    {
        var joint = new Configuration([new(4), new(5), new(6)], [new(1), new(2), new(3)], [], []);
        Assert.True(QuorumRecoveryRules.HasLostQuorum(joint, static node => node.Value is 1 or 2));
        Assert.False(QuorumRecoveryRules.HasLostQuorum(joint, static node => node.Value is 1 or 6));
        Assert.False(QuorumRecoveryRules.HasLostQuorum(s_lost.Configuration, static node => node.Value is 1 or 4 or 7));
    }

    [Fact]
    public void An_old_replica_is_kept_until_later_ranges_cover_its_keys()
    {
        var left = s_lost with { Id = new(20), Span = new(new([1]), new([5])), Generation = s_lost.NextEra };
        var right = left with { Id = new(21), Span = new(new([5]), new([9])) };
        Assert.False(IsUnneeded(left));
        Assert.False(IsUnneeded(right));
        Assert.False(IsUnneeded(left, right with { Span = new(new([6]), new([9])) }));
        Assert.False(IsUnneeded(left, right with { Generation = s_lost.Generation + 1 }));
        Assert.True(IsUnneeded(left, right));
        Assert.False(QuorumRecoveryRules.IsUnneeded(s_lost, [left, right], range => range != right));

        static bool IsUnneeded(params RangeDescriptor[] directory) => QuorumRecoveryRules.IsUnneeded(s_lost, directory, static _ => true);
    }

    private static SurvivingReplica Replica(long term, long through) =>
        new(s_lost, new(term), new(through), HlcTimestamp.Zero, HlcTimestamp.Max, NodeId.None, false);

    private static QuorumRecoveryChoice Choose(params (int Node, SurvivingReplica Replica)[] survivors) =>
        QuorumRecoveryRules.Choose(s_lost, [.. survivors.Select(static one => (new NodeId(one.Node), one.Replica))]);

    private static QuorumRecoveryChoice.From From(params (int Node, SurvivingReplica Replica)[] survivors) =>
        Assert.IsType<QuorumRecoveryChoice.From>(Choose(survivors));
}
