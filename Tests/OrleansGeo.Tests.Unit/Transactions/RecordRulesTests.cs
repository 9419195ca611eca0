using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Unit.Transactions;

/// <summary>Tests every requested change of a transaction record, for every state of the record.</summary>
public sealed class RecordRulesTests
{
    private static readonly HlcTimestamp s_keep = new(900);
    private static readonly ImmutableArray<Key> s_keys = [new([1]), new([2])];
    private static readonly RequestName s_name = new([7], [8], 9);
    private static readonly TransactionTag s_tag = new(new(1, 2), new([1]), new(5), new(3));
    private static readonly TransactionRecord s_staged = Record(TransactionStatus.Staging, 20);
    private static readonly TransactionRecord s_committed = Record(TransactionStatus.Committed, 20);
    private static readonly TransactionRecord s_aborted = new(s_tag, TransactionStatus.Aborted, s_keep, [], RequestName.None);

    [Fact]
    public void A_staging_record_is_written_only_when_none_exists()
    {
        AssertNew(s_staged, RecordRules.Stage(null, s_staged));
        AssertStands(s_aborted, RecordRules.Stage(s_aborted, s_staged));
        AssertStands(s_committed, RecordRules.Stage(s_committed, s_staged));
        var later = Record(TransactionStatus.Staging, 30);
        AssertStands(s_staged, RecordRules.Stage(s_staged, later));
    }

    [Fact]
    public void A_later_staging_record_replaces_only_an_earlier_staging_record()
    {
        var later = Record(TransactionStatus.Staging, 30);
        AssertNew(later, RecordRules.StageLater(null, later));
        AssertNew(later, RecordRules.StageLater(s_staged, later));
        AssertStands(later, RecordRules.StageLater(later, later));
        AssertStands(later, RecordRules.StageLater(later, s_staged));
        AssertStands(s_aborted, RecordRules.StageLater(s_aborted, later));
        AssertStands(s_committed, RecordRules.StageLater(s_committed, later));
    }

    [Fact]
    public void Only_a_staging_record_can_be_staged() =>
        Assert.Throws<InvariantViolationException>(() => RecordRules.Stage(null, s_committed));

    [Fact]
    public void A_commit_replaces_only_an_absent_or_staging_record()
    {
        AssertNew(Record(TransactionStatus.Committed, 25), Commit(null, 25));
        AssertNew(Record(TransactionStatus.Committed, 25), Commit(s_staged, 25));
        AssertNew(Record(TransactionStatus.Committed, 20), Commit(s_staged, 20));
        AssertStands(s_committed, Commit(s_committed, 25));
        AssertStands(s_aborted, Commit(s_aborted, 25));
    }

    [Fact]
    public void A_staged_transaction_cannot_commit_at_an_earlier_timestamp() =>
        Assert.Throws<InvariantViolationException>(() => Commit(s_staged, 19));

    [Fact]
    public void Recovery_commits_a_complete_transaction_at_its_staged_timestamp()
    {
        var decided = RecordRules.Recover(s_staged, new(20), true, s_keep);
        AssertNew(s_staged with { Status = TransactionStatus.Committed }, decided);
        Assert.Equal((s_staged.Keys, s_name), (decided.Record!.Keys, decided.Record.Request));
    }

    [Fact]
    public void Recovery_aborts_an_incomplete_transaction_and_keeps_its_record()
    {
        var decided = RecordRules.Recover(s_staged, new(20), false, s_keep);
        AssertNew(s_staged with { Status = TransactionStatus.Aborted, Timestamp = s_keep }, decided);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Recovery_changes_only_the_staging_record_it_has_checked(bool isComplete)
    {
        AssertStands(null, RecordRules.Recover(null, new(20), isComplete, s_keep));
        AssertStands(s_committed, RecordRules.Recover(s_committed, new(20), isComplete, s_keep));
        AssertStands(s_aborted, RecordRules.Recover(s_aborted, s_keep, isComplete, s_keep));

        // Recovery checked intents up to 19 or 21, which does not match the staged timestamp.
        AssertStands(s_staged, RecordRules.Recover(s_staged, new(19), isComplete, s_keep));
        AssertStands(s_staged, RecordRules.Recover(s_staged, new(21), isComplete, s_keep));
    }

    [Fact]
    public void Only_an_absent_transaction_is_aborted_as_absent()
    {
        AssertNew(s_aborted, RecordRules.AbortAbsent(null, s_tag, s_keep));
        AssertStands(s_staged, RecordRules.AbortAbsent(s_staged, s_tag, s_keep));
        AssertStands(s_committed, RecordRules.AbortAbsent(s_committed, s_tag, s_keep));
        AssertStands(s_aborted, RecordRules.AbortAbsent(s_aborted, s_tag, new(901)));
    }

    [Fact]
    public void A_decided_record_never_changes()
    {
        for (var seed = 0UL; seed < 500; seed++)
        {
            var prng = new Prng(seed);
            TransactionRecord? known = null;
            TransactionRecord? decided = null;
            for (var step = 0; step < 12; step++)
            {
                var before = known;
                var change = Change(prng, known);
                Assert.Equal(change.IsNew, !Equals(change.Record, before));
                known = change.Record;
                Assert.False(before is not null && known is null, "the record was removed");
                Assert.True(decided is null || Equals(decided, known), $"seed {seed}: {decided} became {known}");
                decided ??= known is { Status: TransactionStatus.Committed or TransactionStatus.Aborted } ? known : null;
            }
        }
    }

    private static RecordDecision Change(Prng prng, TransactionRecord? known) => prng.Below(5) switch
    {
        0 => RecordRules.Stage(known, Record(TransactionStatus.Staging, 10 + (ulong)prng.Below(5))),
        1 => Commit(known, 15 + (ulong)prng.Below(5)),
        3 => RecordRules.StageLater(known, Record(TransactionStatus.Staging, 10 + (ulong)prng.Below(5))),
        2 => RecordRules.Recover(known, new(10 + (ulong)prng.Below(5)), prng.Chance(0.5), s_keep),
        _ => RecordRules.AbortAbsent(known, s_tag, s_keep),
    };

    private static RecordDecision Commit(TransactionRecord? known, ulong at) => RecordRules.Commit(known, s_tag, new(at), s_keys, s_name);

    private static TransactionRecord Record(TransactionStatus status, ulong at) => new(s_tag, status, new(at), s_keys, s_name);

    private static void AssertNew(TransactionRecord expected, RecordDecision decision)
    {
        Assert.Equal(expected, decision.Record);
        Assert.True(decision.IsNew);
    }

    private static void AssertStands(TransactionRecord? expected, RecordDecision decision)
    {
        Assert.Equal(expected, decision.Record);
        Assert.False(decision.IsNew);
    }
}
