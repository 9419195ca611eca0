using System.Text;
using OrleansGeo.Consensus;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Storage;
using OrleansGeo.Storage.Memory;
using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Unit.Ranges;

/// <summary>The surroundings of the parts of a replica, without a node. Its clock stands still until a test moves it.</summary>
internal sealed class ScriptedRange : IReplicaHost, ILease, IRangeView, IDisposable
{
    private readonly StillTime _time = new();
    private readonly List<string> _transcript = [];

    public ScriptedRange()
    {
        Clock = new(_time, HlcTimestamp.Zero);
        Clock.NoteReading(NodeId, Clock.RawWallMillis(), voters: 1);
        var options = new NodeOptions { Name = "n1", Region = "r", Zone = "z", NewestVersionsBytes = 1 };
        var storage = new MemoryDisk().Open(_time);
        (Storage, Data) = (storage, new(new(storage, options, Clock.Mono)));
        Start = Clock.Now();
        Bound = Start.AddMillis(60_000);
    }

    /// <summary>The time at which the test began.</summary>
    public HlcTimestamp Start { get; }

    public RangeData Data { get; }

    public IOrderedReader Storage { get; }

    public NodeOptions Options { get; } = new() { Name = "n1", Region = "r", Zone = "a", LatchWaitersMax = 3, ParkedMax = 2 };

    public NodeClock Clock { get; }

    public NodeCounters Counters { get; } = new();

    public NodeId NodeId => new(1);

    public NodeId Leader => NodeId;

    public bool HasLease { get; set; } = true;

    public bool LeadsSoon { get; set; } = true;

    public HlcTimestamp Bound { get; set; }

    public ClusterVersion Version => ClusterVersions.Minimum;

    public RangeDescriptor Descriptor { get; set; } =
        new(new(7), new(KeyOf("a"), KeyOf("x")), 1, Configuration.Of([new(1)], []), 1, SurvivalGoal.Zone, []);

    public LogIndex Applied => new(11);

    public HlcTimestamp WriteFloor { get; set; }

    /// <summary>The key that every write must wait for.</summary>
    public Key? Locked { get; set; }

    public static Key KeyOf(string text) => new(Encoding.UTF8.GetBytes(text));

    public static KeyWrite Put(string key) => new(WriteKind.Put, KeyOf(key), new byte[] { 1 }, Precondition.None);

    /// <summary>A caller that is named by its number, and waits for one second.</summary>
    public Caller Caller(int number) => new(NodeId, number, null, Clock.Mono().AddMicros(1_000_000));

    /// <summary>A transaction that began some time after the start.</summary>
    public TransactionTag Transaction(int number, long beganMs = 0) =>
        new(new(0, (ulong)number), KeyOf("a"), Start.AddMillis(beganMs), NodeId);

    public Intent AddIntent(string key, TransactionTag by)
    {
        var intent = new Intent(KeyOf(key), by, by.Priority, [2]);
        Data.Intents.Put(intent, Clock.Mono());
        return intent;
    }

    /// <summary>Without a value, the version is a deletion.</summary>
    public void AddVersion(string key, HlcTimestamp at, byte? value)
    {
        var (batch, storageKey, stored) = (new Storage.WriteBatch(), new CodecWriter(), new CodecWriter());
        MvccKey.Encode(storageKey, KeyOf(key), at);
        MvccValue.Encode(stored, [value ?? 0]);
        batch.Put(storageKey.Written, value is null ? MvccValue.EncodedTombstone : stored.Written);
        Data.Storage.Write(batch);
        Data.Rows.NoteWritten(batch);
    }

    public void Advance(long millis) => _time.Millis += millis;

    public void Note(string line) => _transcript.Add(line);

    /// <summary>Asserts what has happened since the last call.</summary>
    public void Expect(params string[] lines)
    {
        Assert.Equal(lines, _transcript);
        _transcript.Clear();
    }

    public void Reply(Caller caller, RangeOutcome outcome) => Note($"answer {caller.CallId}: {outcome.GetType().Name}");

    public void AwaitBound(HlcTimestamp bound) => Note("ask for a bound");

    public void At(MonoTime due, Action work) => Note("set a timer");

    public void NoteProposed() => Note("propose");

    public void QueueHousekeeping()
    {
    }

    public void QueueGarbageCollection() => Note("collect garbage");

    public bool TryCompact(KeySpan span, long removedBytes) => false;

    public (long KeptMs, HlcTimestamp NeededFrom) Retention() => (Options.VersionRetentionMs, HlcTimestamp.Zero);

    public bool MayServe() => HasLease;

    public bool KnowsNoQuorum() => false;

    public RangeOutcome.NotLeaseholder NotLeaseholder(bool ambiguous = false) => new(NodeId.None, ambiguous, false, Descriptor);

    public RangeOutcome.Moved MovedFrom(Key key) => new([Descriptor]);

    public RangeOutcome? RefuseForSpace(ImmutableArray<KeyWrite> writes) => null;

    public RangeOutcome.Refused? RefuseForLostLock(PendingChange request) => null;

    public RangeOutcome.Refused? RefuseSwitchLock(PendingIntentWrite request) => null;

    public bool IsLockLost(TransactionId owner, Key key, LockGrant grant) => false;

    public RangeOutcome? RefuseForRowLocks(PendingChange request) => null;

    public Key? LockAgainst(PendingChange request) => Locked;

    public long ProposedBytesOf(TransactionId id) => 0;

    public bool HasUnappliedWrites(KeySpan span) => false;

    public RangeOutcome.Scanned ReadChanges(RangeOperation.Scan scan, HlcTimestamp upTo) => throw new NotSupportedException();

    public void NoteScanned(KeySpan span)
    {
    }

    public void NoteShortScan(RowScan scan)
    {
    }

    public void Dispose() => Data.Storage.Dispose();

    private sealed class StillTime : TimeProvider
    {
        public long Millis { get; set; }

        public override long TimestampFrequency => 1_000;

        public override long GetTimestamp() => Millis;

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch.AddYears(50).AddMilliseconds(Millis);
    }
}
