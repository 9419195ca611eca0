using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Transactions;
using static OrleansGeo.Tests.Unit.Ranges.ScriptedRange;

namespace OrleansGeo.Tests.Unit.Ranges;

/// <summary>Transcripts of the order in which requests run. A request that runs keeps its latches until the test finishes it.</summary>
public sealed class RequestSequencerTests : IRequestRunner, IDisposable
{
    private static readonly RangeOutcome s_done = new RangeOutcome.ConditionChecked(true);
    private readonly ScriptedRange _range = new();
    private readonly RequestSequencer _sequencer;

    public RequestSequencerTests() => _sequencer = new(_range, _range, _range.Data, this);

    [Fact]
    public void Writes_to_one_key_run_one_after_the_other()
    {
        var first = Write(1, "b");
        Write(2, "b");
        Write(3, "c");
        _range.Expect("run 1", "run 3");
        _sequencer.Finish(first, s_done);
        _range.Expect("answer 1: ConditionChecked", "run 2");
    }

    [Fact]
    public void A_request_is_refused_when_too_many_wait_for_latches()
    {
        for (var caller = 1; caller <= 5; caller++)
        {
            Write(caller, "b");
        }

        _range.Expect("run 1", "answer 5: Overloaded");
    }

    [Fact]
    public void A_read_below_a_proposed_write_passes_it()
    {
        var write = Write(1, "b");
        Read(2, "b", _range.Start);
        Read(3, "b", _range.Start.AddMillis(9));
        _range.Expect("run 1");
        write.Timestamp = _range.Start.AddMillis(5);
        _sequencer.Latches.AssignTimestamp(write);
        _range.Expect("run 2");
    }

    [Fact]
    public void A_write_continues_after_the_turn_that_resolves_its_intent()
    {
        var intent = _range.AddIntent("b", _range.Transaction(9));
        Write(1, "b");
        _range.Expect("watch 9");
        Resolve(intent, null);
        _range.Expect();
        _sequencer.WakeUnlocked();
        _range.Expect("run 1");
    }

    [Fact]
    public void A_later_write_does_not_take_a_key_of_a_waiting_write()
    {
        var intent = _range.AddIntent("b", _range.Transaction(9));
        var both = Write(1, "b", "c");
        Write(2, "c");
        _range.Expect("watch 9");
        Resolve(intent, null);
        _sequencer.WakeUnlocked();
        _range.Expect("run 1");
        _sequencer.Finish(both, s_done);
        _range.Expect("answer 1: ConditionChecked", "run 2");
    }

    [Fact]
    public void A_copy_of_a_waiting_write_gets_its_answer()
    {
        var intent = _range.AddIntent("b", _range.Transaction(9));
        var first = Write(1, "b");
        _range.Advance(10);
        _sequencer.Acquire(new PendingWrite(_range.Caller(2), first.Write));
        Resolve(intent, null);
        _sequencer.WakeUnlocked();
        _sequencer.Finish(first, s_done);
        _range.Expect("watch 9", "run 2", "answer 2: ConditionChecked");
        Assert.True(_sequencer.IsIdle);
    }

    [Theory]
    [InlineData(-1, "end 9")]
    [InlineData(1, "watch 9")]
    public void An_old_transaction_gives_way_only_to_one_that_began_earlier(long beganMs, string expected)
    {
        var holder = _range.Transaction(9);
        _range.AddIntent("b", holder);
        _range.Advance(WoundWait.AfterMs + 1);
        _sequencer.Acquire(
            new PendingIntentWrite(_range.Caller(1), new(_range.Transaction(1, beganMs), _range.Start, [Put("b")], [], null)));
        _range.Expect(expected);
        Assert.Equal(beganMs < 0, _sequencer.IsWounded(holder));
    }

    [Fact]
    public void A_waiting_read_moves_up_to_the_commit_of_its_intent()
    {
        var intent = _range.AddIntent("b", _range.Transaction(9));
        var read = Read(1, "b");
        _range.Expect("watch 9");
        Assert.Equal(read.Start!.At, _range.Data.Reads.MaxRead(KeyOf("b")));
        var commit = _range.Start.AddMillis(500);
        Resolve(intent, commit);
        _sequencer.WakeUnlocked();
        _range.Expect("run 1");
        Assert.Equal(commit, read.Start.Latest);
    }

    [Fact]
    public void A_waiting_write_expires_later_than_a_waiting_read()
    {
        _range.AddIntent("b", _range.Transaction(9));
        Write(1, "b");
        Read(2, "b");
        _range.Expect("watch 9", "watch 9");
        _range.Advance(1_500);
        _sequencer.DropExpired();
        _range.Expect("answer 2: Expired");
        _range.Advance(2_000);
        _sequencer.DropExpired();
        _range.Expect("answer 1: Expired");
        Assert.True(_sequencer.IsIdle);
    }

    [Fact]
    public void The_end_of_leadership_answers_every_waiting_request_once()
    {
        _range.AddIntent("b", _range.Transaction(9));
        var intent = _range.AddIntent("d", _range.Transaction(8));
        Write(1, "b");
        Read(2, "b");
        Write(3, "c", "d");
        Read(4, "c");

        // The write is now both in a lock queue and waiting for the latch of the read.
        Resolve(intent, null);
        _sequencer.WakeUnlocked();
        _range.Expect("watch 9", "watch 9", "watch 8", "run 4");
        _sequencer.RefuseWaiting();
        _range.Expect("answer 3: NotLeaseholder", "answer 1: NotLeaseholder", "answer 2: NotLeaseholder");
    }

    [Fact]
    public void A_transaction_that_is_refused_twice_keeps_its_position()
    {
        Refuse(attempt: 1);
        _sequencer.Finish(Write(2, "b"), s_done);
        _range.Expect("run 1", "set a timer", "run 2", "answer 2: ConditionChecked");
        Refuse(attempt: 3);
        Write(4, "b");
        _range.Expect("run 3");

        void Refuse(int attempt)
        {
            var request = new PendingIntentWrite(
                _range.Caller(attempt), new(_range.Transaction(attempt, beganMs: -1), _range.Start, [Put("b")], [], null));
            _sequencer.Acquire(request);
            _sequencer.NoteRefused(request);
            _sequencer.Release(request);
        }
    }

    [Fact]
    public void A_request_releases_its_latches_while_it_waits_for_a_bound()
    {
        var first = Write(1, "b");
        Write(2, "b");
        _sequencer.AwaitBound(first, first.Write, HlcTimestamp.Max);
        _range.Expect("run 1", "run 2", "ask for a bound");
        _sequencer.Parked.Serve();
        _range.Expect("start 1 again");
    }

    [Fact]
    public void Parked_requests_wait_while_their_leader_will_soon_serve()
    {
        _range.HasLease = false;
        _sequencer.Parked.Add(_range.Caller(1), new RangeOperation.Status());
        _sequencer.Parked.Serve();
        _range.Expect();
        _range.LeadsSoon = false;
        _sequencer.Parked.Serve();
        _range.Expect("start 1 again");
    }

    public void Dispose() => _range.Dispose();

    void IRequestRunner.Handle(Caller caller, RangeOperation operation) => _range.Note($"start {caller.CallId} again");

    RangeOutcome? IRequestRunner.RefuseOldRoute(LatchedRequest request) => null;

    void IRequestRunner.Push(TransactionTag transaction) => Assert.Fail("no scan waits here");

    void IRequestRunner.Watch(TransactionTag transaction, bool mustEnd) =>
        _range.Note($"{(mustEnd ? "end" : "watch")} {transaction.Id.Low}");

    void IRequestRunner.Run(LatchedRequest request)
    {
        if (request is PendingChange change && _sequencer.LockAgainst(change) is { } locked)
        {
            _sequencer.AwaitLock(change, locked);
        }
        else if (request is PendingRead read && _range.Data.FirstLock(read.Operation, HlcTimestamp.Max) is { } intent)
        {
            read.Start ??= new(_range.Clock.Now(), ReadOperations.TouchedBy(read.Operation), default);
            _sequencer.AwaitIntent(read, intent);
        }
        else
        {
            _range.Note($"run {request.Caller.CallId}");
        }
    }

    private PendingWrite Write(int caller, params string[] keys)
    {
        var write = new PendingWrite(_range.Caller(caller), new([.. keys.Select(Put)], [(byte)caller], [0], 1_000, false));
        _sequencer.Acquire(write);
        return write;
    }

    private PendingRead Read(int caller, string key, HlcTimestamp? at = null)
    {
        var read = new PendingRead(_range.Caller(caller), new RangeOperation.Get([KeyOf(key)], at));
        read.Latch.Add(KeyOf(key), LatchAccess.Read);
        read.Latch.ReadAtOrBelow = at;
        _sequencer.Acquire(read);
        return read;
    }

    private void Resolve(Intent intent, HlcTimestamp? commit)
    {
        Assert.True(_range.Data.Intents.TryRemove(intent.Key, intent.By.Id, out _));
        _sequencer.NoteResolved(intent, commit);
    }
}
