using OrleansGeo.Consensus;

namespace OrleansGeo.Tests.Unit.Consensus;

/// <summary>
/// Tests rules that random schedules rarely test, with one replica at a time. It is node 1 of three, its log is restored, and the test
/// plays its peers.
/// </summary>
public sealed partial class ReplicaRulesTests
{
    private static readonly RangeId s_range = new(7);
    private static readonly MonoTime s_now = new(50_000_000);

    [Fact]
    public void A_vote_is_sent_only_after_it_is_durable()
    {
        var replica = New();
        replica.Receive(From(2, MessageKind.Vote, 3, index: 1, logTerm: 2), s_now);
        Assert.DoesNotContain(replica.Effects.SendNow, m => m.Kind == MessageKind.VoteReply);
        Assert.False(Assert.Single(replica.Effects.SendAfterPersist).Reject);
        Assert.Equal((new Term(3), new NodeId(2)), (replica.Effects.HardState!.Term, replica.Effects.HardState.Vote));
    }

    [Fact]
    public void An_entry_of_an_older_term_is_not_committed_by_counting()
    {
        var replica = Leader();
        replica.Receive(From(2, MessageKind.AppendReply, 3, index: 1), s_now);
        Assert.Equal(new LogIndex(0), replica.CommitIndex);
        replica.Persisted(new(3), new(2), s_now);
        Assert.Equal(new LogIndex(0), replica.CommitIndex);
        replica.Receive(From(2, MessageKind.AppendReply, 3, index: 2), s_now);
        Assert.Equal(new LogIndex(2), replica.CommitIndex);
        Assert.Equal(2, replica.Effects.Committed.Count);
    }

    [Fact]
    public void A_leader_counts_only_its_own_durable_entries()
    {
        var replica = Leader();
        replica.Receive(From(2, MessageKind.AppendReply, 3, index: 2), s_now);
        Assert.Equal(new LogIndex(0), replica.CommitIndex);
        replica.Persisted(new(3), new(2), s_now);
        Assert.Equal(new LogIndex(2), replica.CommitIndex);
        Assert.Null(replica.Effects.CommitPath);
    }

    [Fact]
    public void A_promise_blocks_other_candidates_but_not_a_leadership_transfer()
    {
        var support = new FakeSupport();
        var replica = New(support);
        replica.Receive(From(2, MessageKind.Fortify, 3, epoch: 1), s_now);
        Assert.Equal(new NodeId(2), replica.Effects.HardState!.FortifiedLeader);
        Assert.Equal(MessageKind.FortifyReply, Assert.Single(replica.Effects.SendAfterPersist).Kind);
        Assert.Equal(MonoTime.Forever, replica.NextWake);
        Drain(replica);

        replica.Receive(From(3, MessageKind.Vote, 9, index: 5, logTerm: 5), s_now);
        var refusal = Assert.Single(replica.Effects.SendNow, m => m.Kind == MessageKind.VoteReply);
        Assert.Equal((true, new NodeId(2), 700_000L), (refusal.Reject, refusal.Leader, refusal.RemainingMicros));
        Assert.Equal(new Term(3), replica.Term);
        Drain(replica);

        replica.Receive(From(3, MessageKind.Vote, 4, index: 5, logTerm: 5, transfer: true), s_now);
        Assert.False(Assert.Single(replica.Effects.SendAfterPersist).Reject);
    }

    [Fact]
    public void A_promise_ends_with_its_epoch()
    {
        var support = new FakeSupport();
        var replica = New(support);
        replica.CampaignDelayMicros = 40_000;
        replica.Receive(From(2, MessageKind.Fortify, 3, epoch: 1), s_now);
        Drain(replica);
        support.GivenEpoch = null;
        replica.SupportChanged(new(2), s_now);
        Assert.Equal(s_now.AddMicros(40_000), replica.NextWake);
        replica.Receive(From(3, MessageKind.Vote, 9, index: 5, logTerm: 5), s_now);
        Assert.False(Assert.Single(replica.Effects.SendAfterPersist).Reject);
    }

    [Fact]
    public void A_pre_vote_waits_for_support_that_expires_soon()
    {
        var support = new FakeSupport();
        var replica = New(support);
        replica.Receive(From(2, MessageKind.Fortify, 3, epoch: 1), s_now);
        Drain(replica);
        var preVote = From(3, MessageKind.PreVote, 4, index: 5, logTerm: 5);
        replica.Receive(preVote, s_now);
        Assert.True(Assert.Single(replica.Effects.SendNow, m => m.Kind == MessageKind.PreVoteReply).Reject);
        Drain(replica);

        support.RemainingMicros = 900;
        replica.Receive(preVote, s_now);
        replica.Receive(preVote, s_now);
        replica.SupportChanged(new(3), s_now);
        Assert.Empty(replica.Effects.SendNow);
        support.GivenEpoch = null;
        replica.SupportChanged(new(2), s_now);
        Assert.False(Assert.Single(replica.Effects.SendNow).Reject);
        Drain(replica);
        replica.SupportChanged(new(2), s_now);
        Assert.Empty(replica.Effects.SendNow);
    }

    [Fact]
    public void A_fortification_of_another_epoch_is_refused()
    {
        var replica = New();
        replica.Receive(From(2, MessageKind.Fortify, 3, epoch: 5), s_now);
        Assert.True(Assert.Single(replica.Effects.SendNow).Reject);
        Assert.Equal(NodeId.None, replica.Effects.HardState!.FortifiedLeader);
    }

    [Fact]
    public void A_single_voter_leads_only_after_its_term_is_durable()
    {
        var replica = New(voters: 1);
        replica.Wake(replica.NextWake);
        Assert.Equal(ReplicaRole.Candidate, replica.Role);
        var vote = Assert.Single(replica.Effects.SendAfterPersist);
        Assert.Equal(replica.Self, vote.To);
        Assert.Empty(replica.Effects.SendNow);
        Drain(replica);
        replica.Receive(vote, s_now);
        Assert.True(replica.IsLeader);
        Assert.Equal(MonoTime.Forever, replica.LeaseUntil(s_now));
    }

    [Fact]
    public void A_bound_counts_only_peers_that_promised_support_in_the_current_epoch()
    {
        var support = new FakeSupport { Acknowledged = new(900), DurableLimit = new(950) };
        var replica = Leader(support);
        Assert.Equal(HlcTimestamp.Zero, replica.Bound);
        replica.Receive(From(2, MessageKind.FortifyReply, 3, epoch: 1), s_now);
        Assert.Equal(new HlcTimestamp(900), replica.Bound);
        support.ReceivedEpoch = new(2);
        Assert.Equal(HlcTimestamp.Zero, replica.Bound);
    }

    [Fact]
    public void A_former_leader_repeats_its_withdrawal_until_it_sees_a_newer_term()
    {
        var replica = Leader();
        replica.StepDown(s_now);
        Assert.Equal(2, replica.Effects.SendNow.Count(m => m.Kind == MessageKind.Defortify && m.Term == new Term(3)));
        Drain(replica);
        replica.Wake(s_now.AddMicros(250_000));
        Assert.Equal(2, replica.Effects.SendNow.Count(m => m.Kind == MessageKind.Defortify));
        Drain(replica);
        replica.Receive(From(2, MessageKind.Append, 4, index: 1, logTerm: 2), s_now);
        Drain(replica);
        replica.Wake(s_now.AddMicros(5_000_000));
        Assert.DoesNotContain(replica.Effects.SendNow, m => m.Kind == MessageKind.Defortify);
    }

    [Fact]
    public void A_candidate_withdraws_promises_only_for_the_requested_term()
    {
        var replica = New();
        replica.Wake(replica.NextWake);
        replica.Receive(From(2, MessageKind.PreVoteReply, 3), s_now);
        Assert.Equal((ReplicaRole.Candidate, new Term(3)), (replica.Role, replica.Term));
        Drain(replica);

        // The replica led term 1, and may still win term 3.
        replica.Receive(From(2, MessageKind.Resume, 1), s_now);
        var withdrawn = Assert.Single(replica.Effects.SendAfterPersist);
        Assert.Equal((MessageKind.Defortify, new Term(1)), (withdrawn.Kind, withdrawn.Term));
    }

    [Fact]
    public void A_candidate_does_not_withdraw_promises_for_its_own_term()
    {
        var replica = New();
        replica.Wake(replica.NextWake);
        replica.Receive(From(2, MessageKind.PreVoteReply, 3), s_now);
        Assert.Equal((ReplicaRole.Candidate, new Term(3)), (replica.Role, replica.Term));
        Drain(replica);

        // A node of the previous version sends this request.
        replica.Receive(From(2, MessageKind.Resume, 3), s_now);
        Assert.True(replica.Effects.IsEmpty);
    }

    [Fact]
    public void A_withdrawal_is_sent_only_after_the_term_is_durable()
    {
        // Otherwise the replica could win that term after a crash.
        var replica = New();
        replica.Receive(From(2, MessageKind.Resume, 3), s_now);
        Assert.Equal(new Term(3), replica.Effects.HardState?.Term);
        Assert.Empty(replica.Effects.SendNow);
        var withdrawn = Assert.Single(replica.Effects.SendAfterPersist);
        Assert.Equal((MessageKind.Defortify, new Term(3)), (withdrawn.Kind, withdrawn.Term));
    }

    [Fact]
    public void A_follower_asks_its_leader_about_the_term_of_its_promise()
    {
        var replica = New();
        replica.Receive(From(2, MessageKind.Fortify, 3, epoch: 1), s_now);
        Drain(replica);

        // The replica refuses another candidate and ignores its newer term. But it adopts the newer term of a refusal.
        replica.Receive(From(3, MessageKind.AppendReply, 5), s_now);
        Assert.Equal(new Term(5), replica.Term);
        replica.Receive(From(3, MessageKind.Vote, 6, index: 5, logTerm: 5), s_now);
        var asked = Assert.Single(replica.Effects.SendNow, message => message.Kind == MessageKind.Resume);
        Assert.Equal((new NodeId(2), new Term(3)), (asked.To, asked.Term));
    }

    [Fact]
    public void A_vote_request_is_sent_only_after_the_term_is_durable()
    {
        var replica = New();
        replica.Wake(replica.NextWake);
        Assert.Empty(replica.Effects.SendNow);
        Assert.All(replica.Effects.SendAfterPersist, message => Assert.Equal(MessageKind.PreVote, message.Kind));
        Assert.Equal(2, replica.Effects.SendAfterPersist.Count);
    }

    [Fact]
    public void The_first_leader_of_a_range_campaigns_without_a_pre_vote()
    {
        var replica = New();
        replica.CampaignAtBirth(s_now);
        Assert.Equal((ReplicaRole.Candidate, new Term(3)), (replica.Role, replica.Term));
        Assert.All(replica.Effects.SendAfterPersist, message => Assert.Equal(MessageKind.Vote, message.Kind));

        // The replica does not campaign when there is already a leader.
        var follower = New();
        follower.Receive(From(2, MessageKind.Fortify, 3, epoch: 1), s_now);
        Drain(follower);
        follower.CampaignAtBirth(s_now);
        Assert.True(follower.Effects.IsEmpty);
    }

    [Fact]
    public void A_leader_stops_serving_after_it_asked_another_to_take_over()
    {
        var replica = Leader();
        Serve(replica);
        Assert.True(replica.MayServe(s_now));
        Assert.Equal(ProposeOutcome.Accepted, replica.TransferLeadership(new(2), s_now));
        Assert.Contains(replica.Effects.SendNow, m => m.Kind == MessageKind.TimeoutNow);
        Assert.False(replica.MayServe(s_now));
        replica.Wake(s_now.AddMicros(1_500_001));
        Assert.False(replica.IsLeader);
    }

    [Fact]
    public void A_leader_serves_again_when_the_transfer_target_does_not_catch_up()
    {
        var replica = Leader();
        Serve(replica);
        Assert.Equal(ProposeOutcome.Accepted, replica.Propose(new byte[] { 1 }, s_now, out _));
        replica.TransferLeadership(new(2), s_now);
        Assert.DoesNotContain(replica.Effects.SendNow, m => m.Kind == MessageKind.TimeoutNow);
        Assert.False(replica.MayServe(s_now));
        Assert.Equal(ProposeOutcome.Transferring, replica.Propose(new byte[] { 1 }, s_now, out _));
        replica.Wake(s_now.AddMicros(1_500_000));
        Assert.True(replica.MayServe(s_now.AddMicros(1_500_000)));
    }

    [Fact]
    public void A_commit_that_may_lag_is_sent_with_the_next_append()
    {
        var replica = Leader();
        Serve(replica);
        ProposeLagging(replica, 3);
        replica.Receive(From(2, MessageKind.AppendReply, 3, index: 3), s_now);
        Assert.Equal(new LogIndex(3), replica.CommitIndex);
        Drain(replica);
        replica.Flush(s_now);
        Assert.DoesNotContain(replica.Effects.SendNow, m => m.To == new NodeId(2));

        ProposeLagging(replica, 4);
        Assert.Equal(new LogIndex(3), Assert.Single(replica.Effects.SendNow, m => m.To == new NodeId(2)).Commit);
        replica.Receive(From(2, MessageKind.AppendReply, 3, index: 4), s_now);
        Drain(replica);
        Assert.True(replica.HasUnannouncedCommits);
        replica.AnnounceCommits();
        replica.Flush(s_now);
        var told = Assert.Single(replica.Effects.SendNow, m => m.To == new NodeId(2));
        Assert.Equal((new LogIndex(4), 0), (told.Commit, told.Entries.Count));
        Assert.False(replica.HasUnannouncedCommits);
    }

    [Fact]
    public void A_commit_that_may_not_lag_is_sent_immediately()
    {
        var replica = Leader();
        Serve(replica);
        ProposeLagging(replica, 3);
        replica.Propose(new byte[] { 2 }, s_now, out _);
        replica.Flush(s_now);
        replica.Persisted(new(3), new(4), s_now);
        Drain(replica);
        replica.Receive(From(2, MessageKind.AppendReply, 3, index: 4), s_now);
        replica.Flush(s_now);
        Assert.Equal(new LogIndex(4), Assert.Single(replica.Effects.SendNow, m => m.To == new NodeId(2)).Commit);
    }

    [Fact]
    public void An_append_is_acknowledged_immediately_only_when_its_entry_is_durable()
    {
        var replica = New();
        replica.Receive(Append(index: 1, logTerm: 2), s_now);
        AnswersAfterPersist(replica);
        replica.Receive(Append(index: 1, logTerm: 2, entry: new(new(3), new(2), EntryKind.Command, new byte[] { 2 })), s_now);
        AnswersAfterPersist(replica);
        replica.Receive(Append(index: 2, logTerm: 3), s_now);
        AnswersAfterPersist(replica);
        replica.Persisted(new(3), new(2), s_now);
        replica.Receive(Append(index: 2, logTerm: 3), s_now);
        Assert.Equal(new LogIndex(2), Assert.Single(replica.Effects.SendNow).Index);
        Assert.Empty(replica.Effects.SendAfterPersist);
    }

    [Fact]
    public void A_witness_may_truncate_only_the_entries_that_a_majority_without_it_holds()
    {
        var replica = Leader(null, witness: 3);
        Serve(replica, by: 3);
        Assert.Equal(new LogIndex(2), replica.CommitIndex);
        Assert.Equal(default, TellWitness(replica, 3));

        replica.Receive(From(2, MessageKind.AppendReply, 3, index: 3), s_now);
        Drain(replica);
        Assert.Equal(new LogIndex(3), TellWitness(replica, 4));
    }

    [Fact]
    public void A_snapshot_is_acknowledged_only_after_it_is_durable()
    {
        var replica = New();
        replica.Receive(Append(index: 5, logTerm: 3), s_now);
        Drain(replica);
        replica.SnapshotInstalled(new(new(5), new(3), replica.Configuration!), s_now);
        AnswersAfterPersist(replica);
        replica.Receive(Append(index: 5, logTerm: 3), s_now);
        AnswersAfterPersist(replica);
    }

    [Theory]
    [InlineData("consensus.vote-not-persisted", nameof(A_vote_is_sent_only_after_it_is_durable))]
    [InlineData("consensus.commit-old-term", nameof(An_entry_of_an_older_term_is_not_committed_by_counting))]
    [InlineData("consensus.fortify-ignored", nameof(A_promise_blocks_other_candidates_but_not_a_leadership_transfer))]
    [InlineData(Replica.BugDefortifiesOwnTerm, nameof(A_candidate_withdraws_promises_only_for_the_requested_term))]
    [InlineData(Replica.BugLeavesPromises, nameof(New_voters_must_outlast_read_grants_before_old_voters_leave))]
    public void A_rule_catches_its_planted_bug(string bug, string rule)
    {
        var test = (Action)Delegate.CreateDelegate(typeof(Action), this, rule);
        PlantedBug.Active = bug;
        try
        {
            Assert.ThrowsAny<Xunit.Sdk.XunitException>(test);
        }
        finally
        {
            PlantedBug.Active = null;
        }
    }

    // Returns the index up to which the next append allows the witness to truncate its log.
    private static LogIndex TellWitness(Replica replica, long index)
    {
        ProposeLagging(replica, index);
        return Assert.Single(replica.Effects.SendNow, m => m.Kind == MessageKind.Append && m.To == new NodeId(3)).Hint;
    }

    private static Replica New(FakeSupport? support = null, int voters = 3, int? witness = null, params int[] nonVoters) => new(
        new(s_range, new(1)),
        new(
            HardState.Initial with { Term = new(2) },
            default,
            default,
            Configuration.Of(Enumerable.Range(1, voters).Select(i => new NodeId(i)), nonVoters.Select(i => new NodeId(i)),
                witness is { } node ? [new(node)] : null),
            [new(new(2), new(1), EntryKind.Command, new byte[] { 1 })],
            default),
        support ?? new(),
        new(1),
        s_now);

    private static Replica Leader(FakeSupport? support = null, int? witness = null, params int[] nonVoters)
    {
        var replica = New(support, 3, witness, nonVoters);
        replica.Wake(replica.NextWake);
        replica.Receive(From(2, MessageKind.PreVoteReply, 3), s_now);
        replica.Receive(From(2, MessageKind.VoteReply, 3), s_now);
        Assert.True(replica.IsLeader);
        replica.Flush(s_now);
        Drain(replica);
        return replica;
    }

    private static void Serve(Replica replica, int by = 2)
    {
        replica.Persisted(new(3), new(2), s_now);
        replica.Receive(From(by, MessageKind.AppendReply, 3, index: 2, isWitness: by == 3), s_now);
        replica.Receive(From(by, MessageKind.FortifyReply, 3, epoch: 1), s_now);
        replica.Applied(new(2), s_now);
        replica.Flush(s_now);
        Drain(replica);
    }

    private static void ProposeLagging(Replica replica, long index)
    {
        Drain(replica);
        Assert.Equal(ProposeOutcome.Accepted, replica.Propose(new byte[] { 1 }, s_now, out _, mayLag: true));
        replica.Flush(s_now);
        replica.Persisted(new(3), new(index), s_now);
    }

    private static void AnswersAfterPersist(Replica replica)
    {
        Assert.Empty(replica.Effects.SendNow);
        Assert.Equal(MessageKind.AppendReply, Assert.Single(replica.Effects.SendAfterPersist).Kind);
        Drain(replica);
    }

    private static Message Append(long index, long logTerm, LogEntry? entry = null) => new()
    {
        Kind = MessageKind.Append,
        Range = s_range,
        From = new(2),
        To = new(1),
        Term = new(3),
        Index = new(index),
        LogTerm = new(logTerm),
        Entries = entry is { } one ? [one] : [],
    };

    private static void Drain(Replica replica) => replica.Effects.Clear();

    private static Message From(
        int from, MessageKind kind, long term, long index = 0, long logTerm = 0, long epoch = 0, bool transfer = false,
        bool isWitness = false, LogEntry[]? entries = null) => new()
        {
            Kind = kind,
            Range = s_range,
            From = new(from),
            To = new(1),
            Term = new(term),
            Index = new(index),
            LogTerm = new(logTerm),
            Epoch = new(epoch),
            Transfer = transfer,
            NeedsSnapshot = isWitness,
            Entries = entries ?? [],
        };

    private sealed class FakeSupport : ISupportView
    {
        public SupportEpoch? GivenEpoch { get; set; } = new SupportEpoch(1);

        public SupportEpoch ReceivedEpoch { get; set; } = new(1);

        public HlcTimestamp Acknowledged { get; set; }

        public HlcTimestamp DurableLimit { get; set; }

        public SupportEpoch? Given(NodeId to) => GivenEpoch;

        /// <summary>The remaining support that a node has given.</summary>
        public Func<NodeId, long> LeftMicros { get; set; } = static _ => 10_000_000;

        public long RemainingMicros { get; set; } = 700_000;

        public long GivenRemainingMicros(NodeId to, MonoTime now) => RemainingMicros;

        public (SupportEpoch Epoch, MonoTime Until) Received(NodeId from) => (ReceivedEpoch, s_now.AddMicros(LeftMicros(from)));

        public bool Hears(NodeId peer, MonoTime now) => true;

        public HlcTimestamp AcknowledgedBound(NodeId peer) => Acknowledged;

        public long RttMicros(NodeId peer) => 1_000;
    }
}
