namespace OrleansGeo.Membership;

/// <summary>
/// A proposer of a register. It decides which requests to send to the acceptors, and what follows from their answers. It runs one round at
/// a time. Its caller sends the requests, and reports every answer or that none came. The protocol is CASPaxos (Rystsov, 2018):
/// single-decree Paxos in which proposers write a function of the value that they read, so that the register can change repeatedly.
/// <para>
/// <b>Why two majorities cannot disagree.</b> A ballot has only one value: it is used for one round, and no acceptor promises it twice. A
/// round writes a function of the value with the highest ballot among the promises of a majority. Assume that a majority Q accepted (b, v).
/// A majority Q' that promises a later ballot has an acceptor X in common with Q. X accepts b only while b is its latest promise. So X
/// accepted b before it promised the later ballot, and reported b with that promise. By induction, every later accepted value descends from
/// v.
/// </para>
/// <para>
/// <b>Why a change needs one round trip.</b> An acceptor that accepts b promises b.Next in the same write. So the answers of a majority are
/// also promises of b.Next, by acceptors whose highest value is (b, v). A prepare would return the same. A ballot that is held in this way
/// is used once.
/// </para>
/// <para>
/// <b>Reads.</b> If all acceptors of a majority report the same accepted ballot b, its value was chosen. The value is also current: if a
/// later one had been chosen before the read began, its majority would have an acceptor in common with this one, which would report a later
/// ballot than b. If they report different ballots, the read becomes a round that writes back the value that it finds.
/// </para>
/// <para>
/// <b>Acceptors that lose writes.</b> The proof requires that X loses nothing, but a database that is restored from an old backup does.
/// Therefore each acceptor counts its writes. It accepts a value only if its count is still that of its promise. Every prepare and accept
/// also stores in each acceptor the counts that the others are known to have reached.
/// (1) Others learn a count only after the acceptor itself has reported it. So an acceptor with fewer writes than a known count has lost
/// writes. When a request names that count as its floor, the acceptor excludes itself permanently. A count that the proposer learns during
/// a round may be newer than an answer that is still in transit. So the proposer does not reject that answer, but inspects the acceptor
/// again with the count as floor.
/// (2) A lost promise alone does no harm. The acceptor may now accept a lower ballot. But it rejects the round that got the promise,
/// because the ballot and the count of that round no longer match. So the two rounds cannot both have this acceptor in their majority.
/// (3) A lost accept of (b, v) does harm only in a majority Q' without another member of Q. With three acceptors, this is X and the one
/// that missed b, while the third does not answer. A restore requires a restart of the server. So when a proposer sees a server instance
/// for the first time, it counts a majority with it only after all other acceptors have answered or timed out.
/// One case remains: a restore, or a disk that falsely reports writes as durable, together with the loss of the only other acceptor that
/// had the value. No protocol that answers after a majority can detect this. Therefore an operator must readmit a restored acceptor
/// (<see cref="Seating"/>), and not simply start it.
/// </para>
/// </summary>
public sealed partial class Proposer
{
    private readonly long _id;
    private readonly int _quorum;
    private readonly Slot[] _slots;
    private readonly long[] _known;
    private readonly long?[] _trustedLife;
    private readonly (RefusalKind Kind, string Reason)?[] _alarmed;
    private readonly List<RegisterEffect> _effects = [];
    private long _highest;
    private long _lastToken;
    private Phase _phase = Phase.Idle;
    private Ballot _ballot;
    private Change? _change;
    private ChangeVerdict _verdict;
    private RegisterValue _proposed = RegisterValue.Empty;
    private bool _wasOutbid;
    private bool _isFast;
    private Held? _held;

    /// <summary>Creates a proposer. Its id is random for every start of its process, and never zero.</summary>
    public Proposer(long id, int acceptors)
    {
        Invariant.Holds(id != 0);
        Invariant.Holds(acceptors is > 0 and <= AcceptorIdentity.AcceptorsMax && acceptors % 2 == 1);
        _id = id;
        _quorum = (acceptors / 2) + 1;
        _slots = [.. Enumerable.Range(0, acceptors).Select(_ => new Slot())];
        _known = new long[acceptors];
        _trustedLife = new long?[acceptors];
        _alarmed = new (RefusalKind, string)?[acceptors];
    }

    private enum Phase
    {
        Idle,
        Reading,
        Preparing,
        Accepting,
    }

    /// <summary>The number of changes that this proposer has started.</summary>
    public long ChangesMade { get; private set; }

    /// <summary>Returns the id of a new change.</summary>
    public ChangeId NextChange() => new(_id, ++ChangesMade);

    /// <summary>Starts a round that reads.</summary>
    public IReadOnlyList<RegisterEffect> Read()
    {
        Begin(null);
        _phase = Phase.Reading;
        for (var i = 0; i < _slots.Length; i++)
        {
            Send(i, new AcceptorRequest.Inspect(_known[i]));
        }

        return Take();
    }

    /// <summary>Starts a round that makes a change if the register has the expected version, and otherwise reads.</summary>
    public IReadOnlyList<RegisterEffect> Make(Change change)
    {
        Begin(change);
        if (_held is { } held)
        {
            _held = null;
            AcceptHeld(held);
        }
        else
        {
            Prepare();
        }

        return Take();
    }

    /// <summary>
    /// Handles the answer of an acceptor. An answer to an earlier round decides nothing, but the proposer remembers its information.
    /// </summary>
    public IReadOnlyList<RegisterEffect> Answered(int i, long token, AcceptorReply reply)
    {
        if (!_slots[i].Awaits(token))
        {
            if (reply is AcceptorReply.Answer { Report: var report })
            {
                Learn(i, report);
            }

            return [];
        }

        var isConfirmation = _slots[i].Doubt == token;
        switch (reply)
        {
            case AcceptorReply.Refused refused:
                Refuse(i, refused);
                break;
            case AcceptorReply.Answer answer when isConfirmation:
                _slots[i].Doubt = 0;
                _slots[i].ConfirmedWrites = answer.Report.Writes;
                Learn(i, answer.Report);
                break;
            case AcceptorReply.Answer answer:
                Receive(i, answer);
                break;
        }

        Doubt();
        Advance();
        return Take();
    }

    /// <summary>
    /// Handles an acceptor that did not answer in time or cannot be reached. It may still execute the request at any later time.
    /// </summary>
    public IReadOnlyList<RegisterEffect> NoAnswer(int i, long token)
    {
        if (_slots[i].Awaits(token))
        {
            _slots[i].Settle(SlotState.Silent);
            Advance();
        }

        return Take();
    }

    private void Begin(Change? change)
    {
        Invariant.Holds(_phase == Phase.Idle);
        _change = change;
        _wasOutbid = false;
        _isFast = false;
        foreach (var slot in _slots)
        {
            slot.Reset();
        }
    }

    private void Prepare()
    {
        _phase = Phase.Preparing;
        _ballot = new(++_highest, _id);
        for (var i = 0; i < _slots.Length; i++)
        {
            _slots[i].Reset();
            SendPrepare(i);
        }
    }

    // An acceptor that did not answer last time has not promised the held ballot. It is asked for the promise now, and gets the value after
    // it.
    private void AcceptHeld(Held held)
    {
        _isFast = true;
        _ballot = held.Ballot;
        _highest = Math.Max(_highest, _ballot.Counter);
        _proposed = Apply(held.Value);
        _phase = Phase.Accepting;
        for (var i = 0; i < _slots.Length; i++)
        {
            if (held.WritesAtPromise[i] is { } writes)
            {
                SendAccept(i, writes);
            }
            else
            {
                SendPrepare(i);
            }
        }
    }

    private RegisterValue Apply(RegisterValue read)
    {
        if (_change is not { } change)
        {
            _verdict = ChangeVerdict.None;
            return read;
        }

        if (PlantedBug.Is("register.retry-applies-again") && change.MayBeMade)
        {
            _verdict = ChangeVerdict.Made;
            return read.Changed(change.Bytes, change.Id);
        }

        if (read.Version == change.ExpectedVersion)
        {
            _verdict = ChangeVerdict.Made;
            return read.Changed(change.Bytes, change.Id);
        }

        var maker = read.MakerOf(change.ExpectedVersion + 1);
        _verdict = maker == change.Id ? ChangeVerdict.Made
            : maker is null && change.MayBeMade && read.Version > change.ExpectedVersion ? ChangeVerdict.Forgotten
            : ChangeVerdict.Overtaken;
        return read;
    }

    private RegisterEffect[] Take()
    {
        RegisterEffect[] taken = [.. _effects];
        _effects.Clear();
        return taken;
    }

    /// <summary>
    /// The ballot that a majority has promised for this proposer's next round, and the value below it. For an acceptor that has not
    /// answered yet, the count of writes is the one that it will have if it accepts. If it does not accept, it will decline the next
    /// request.
    /// </summary>
    private sealed record Held(Ballot Ballot, RegisterValue Value, long?[] WritesAtPromise);
}
