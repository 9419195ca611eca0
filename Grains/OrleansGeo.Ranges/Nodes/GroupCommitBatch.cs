using OrleansGeo.Consensus;
using OrleansGeo.Storage;

namespace OrleansGeo.Ranges;

/// <summary>
/// Collects the effects of one turn of a node from all its replicas: one batch for storage, answers to send once the batch can be read, and
/// work to do once it is durable. One write and one sync serve all ranges (group commit).
/// </summary>
internal sealed class GroupCommitBatch(Node node)
{
    private readonly Stack<List<LogEntry>> _rented = [];
    private readonly List<(RangeReplica Replica, LatchedRequest Request, RangeOutcome Outcome)> _answers = [];
    private readonly List<(Caller Caller, RangeOutcome Outcome)> _replies = [];
    private readonly List<RangeReplica> _serving = [];
    private readonly List<(HlcTimestamp Timestamp, (Key Key, byte[]? Value)[] Operations)> _systemChanges = [];

    public WriteBatch Batch { get; } = new();

    /// <summary>Scratch buffer for values.</summary>
    public CodecWriter Buffer { get; } = new(1024);

    /// <summary>Scratch buffer for storage keys.</summary>
    public CodecWriter Key { get; } = new();

    /// <summary>Reused for each command that is applied.</summary>
    public TransactCommand Command { get; } = new();

    /// <summary>Set when a snapshot of the system range was installed. The single changes then no longer describe its content.</summary>
    public bool ReloadsSystem { get; set; }

    /// <summary>The work that waits for the next sync.</summary>
    public SyncWork Sync { get; private set; } = new();

    public bool IsEmpty => Batch.IsEmpty && _answers.Count == 0 && _replies.Count == 0 && _systemChanges.Count == 0 && _serving.Count == 0;

    public void Send(List<Message> messages)
    {
        foreach (var message in messages)
        {
            node.Post(message);
        }
    }

    public void SendAfterSync(List<Message> messages)
    {
        if (messages.Count > 0)
        {
            Sync.Messages.AddRange(messages);
            Sync.IsNeeded = true;
        }
    }

    public void PersistedAfterSync(RangeReplica replica, Term term, LogIndex index)
    {
        Sync.Persisted.Add((replica, term, index));
        Sync.IsNeeded = true;
    }

    public void NeedsSync() => Sync.IsNeeded = true;

    public void AfterWrite(RangeReplica replica, LatchedRequest request, RangeOutcome outcome) => _answers.Add((replica, request, outcome));

    public void AfterWrite(Caller caller, RangeOutcome outcome) => _replies.Add((caller, outcome));

    public void ServeAfterTurn(RangeReplica replica) => _serving.Add(replica);

    public void SystemChanges(HlcTimestamp timestamp, (Key Key, byte[]? Value)[] operations) => _systemChanges.Add((timestamp, operations));

    /// <summary>Returns an empty list from a pool.</summary>
    public List<LogEntry> Rent() => _rented.Count > 0 ? _rented.Pop() : [];

    public void Return(List<LogEntry> entries)
    {
        entries.Clear();
        _rented.Push(entries);
    }

    /// <summary>Writes the batch and sends the answers that waited for it.</summary>
    public void Complete()
    {
        WriteBatch();
        if (ReloadsSystem)
        {
            ReloadsSystem = false;
            node.SystemRange.Load();
        }
        else
        {
            node.SystemRange.Apply(_systemChanges);
        }

        _systemChanges.Clear();

        // Write the replicas of ranges that the applied changes have created.
        WriteBatch();
        for (var i = 0; i < _answers.Count; i++)
        {
            var (replica, request, outcome) = _answers[i];
            node.Enter(replica, (request, outcome), static (replica, answer) => replica.Sequencer.Finish(answer.request, answer.outcome));
        }

        _answers.Clear();
        foreach (var (caller, outcome) in _replies)
        {
            node.Reply(caller, outcome);
        }

        _replies.Clear();
        for (var i = 0; i < _serving.Count; i++)
        {
            node.Enter(_serving[i], 0, static (replica, _) => replica.Requests.ServeAfterTurn());
        }

        _serving.Clear();
    }

    private void WriteBatch()
    {
        if (!Batch.IsEmpty)
        {
            node.Counters.StorageBytesWritten += Batch.Bytes;
            node.Storage.Write(Batch);
            node.Rows.NoteWritten(Batch);
            Batch.Clear();
        }
    }

    /// <summary>Returns the work that waits for a sync and starts to collect for the next one.</summary>
    public SyncWork TakeSync(SyncWork next)
    {
        var work = Sync;
        Sync = next;
        return work;
    }
}

/// <summary>The work to do once everything written so far is durable.</summary>
internal sealed class SyncWork
{
    public bool IsNeeded { get; set; }

    public List<Message> Messages { get; } = [];

    public List<LivenessMessage> Liveness { get; } = [];

    public List<(RangeReplica Replica, Term Term, LogIndex Index)> Persisted { get; } = [];

    public List<long> LivenessTokens { get; } = [];

    /// <summary>Ranges that have become global.</summary>
    public List<RangeReplica> Declared { get; } = [];

    /// <summary>Replicas that have failed.</summary>
    public List<RangeReplica> Failed { get; } = [];

    /// <summary>Other work, which is rare.</summary>
    public List<Action> Actions { get; } = [];

    public void Clear()
    {
        IsNeeded = false;
        Messages.Clear();
        Liveness.Clear();
        Persisted.Clear();
        LivenessTokens.Clear();
        Declared.Clear();
        Failed.Clear();
        Actions.Clear();
    }
}
