using System.Runtime.ExceptionServices;
using OrleansGeo.Storage;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// The parts of a snapshot that have arrived. A small snapshot stays in memory. In a larger one, versions, request records and
/// prepared writes go to the disk as sorted runs, beside the node's thread. The rest always stays in memory, as it does in a replica.
/// </summary>
internal sealed class StagedSnapshot
{
    /// <summary>Test builds only: all parts stay in memory.</summary>
    public const string BugStaysInMemory = "snapshots.stay-in-memory";

    /// <summary>Test builds only: the runs are written after the batch that says that the replica has them.</summary>
    public const string BugWritesRunsLater = "snapshots.writes-runs-later";

    // Writing a pair to storage takes as long as writing so many more bytes.
    private const int PairOverheadBytes = 128;
    private const long BytesPerWriteMax = 1 << 20;

    private readonly Node _node;
    private readonly RangeReplica _replica;
    private readonly Stretch[] _stretches;
    private readonly Queue<Step> _steps = [];

    public StagedSnapshot(Node node, RangeReplica replica, NodeId source, SnapshotPart first)
    {
        (_node, _replica, Source) = (node, replica, source);
        (Id, Point, Descriptor) = (first.Snapshot, first.Point, first.Descriptor!);
        _stretches = [.. ReplicatedSpaces.Of(Descriptor.Span).Select(static bounds => new Stretch(bounds))];
    }

    public NodeId Source { get; }

    /// <summary>The source's id of the snapshot.</summary>
    public long Id { get; }

    public Consensus.SnapshotPoint Point { get; }

    public RangeDescriptor Descriptor { get; }

    /// <summary>A witness keeps none of the data, whatever was sent.</summary>
    public bool IsLogOnly => Descriptor.Configuration.IsWitness(_node.Id);

    /// <summary>The size of the keys and values that have arrived.</summary>
    public long Bytes { get; private set; }

    /// <summary>The size of the pairs in memory, with an overhead for each.</summary>
    public long MemoryBytes => _stretches.Sum(static stretch => stretch.MemoryBytes);

    public bool IsOnDisk => Array.Exists(_stretches, static stretch => stretch.Writer is not null);

    /// <summary>True when no more parts follow.</summary>
    public bool IsComplete { get; private set; }

    public bool IsDiscarded { get; private set; }

    /// <summary>The pairs that are not in runs.</summary>
    public IEnumerable<(byte[] Key, byte[] Value)> InMemory => _stretches.SelectMany(static stretch => stretch.InMemory);

    public void Add(SnapshotPart part)
    {
        Bytes += part.Bytes;
        for (var (first, end) = (0, 0); first < part.Pairs.Length && !IsLogOnly; first = end)
        {
            var space = part.Pairs[first].Key[0];
            while (end < part.Pairs.Length && part.Pairs[end].Key[0] == space)
            {
                end++;
            }

            Add(_stretches.Single(stretch => stretch.Space == space), part.Pairs[first..end]);
        }
    }

    /// <summary>Runs work of the replica when all parts so far are written, unless the snapshot is discarded before.</summary>
    public void AfterWrites(Action work)
    {
        if (_steps.Count == 0)
        {
            work();
        }
        else
        {
            _steps.Enqueue(new(work, IsBeside: false, 0));
        }
    }

    /// <summary>Notes that the last part was added, and begins to make the runs durable.</summary>
    public void Complete()
    {
        IsComplete = true;
        foreach (var stretch in _stretches.Where(static stretch => stretch.Writer is not null))
        {
            WriteBeside(() => stretch.Run = stretch.Writer!.Finish(), 0);
        }
    }

    /// <inheritdoc cref="IStorageEngine.PrepareFor"/>
    public bool Prepare() => Array.TrueForAll(_stretches, stretch => stretch.Run is not { } run || _node.Storage.PrepareFor(run));

    /// <summary>Replaces all data of the snapshot's span in the batch of a turn.</summary>
    public void WriteTo(GroupCommitBatch turn)
    {
        foreach (var stretch in _stretches)
        {
            turn.Batch.DeleteRange(stretch.Bounds.Start, stretch.Bounds.End);
            stretch.InMemory.ForEach(pair => turn.Batch.Put(pair.Key, pair.Value));
            if (stretch.Run is not { } run)
            {
                continue;
            }

            if (PlantedBug.Is(BugWritesRunsLater))
            {
                var later = new WriteBatch();
                later.Replace(run);
                turn.Sync.Actions.Add(() => _node.Turns.WriteDurably(later, static () => { }));
            }
            else
            {
                turn.Batch.Replace(run);
            }
        }
    }

    /// <summary>Frees the memory, and removes the runs that storage has not taken.</summary>
    public void Discard()
    {
        if (IsDiscarded)
        {
            return;
        }

        IsDiscarded = true;
        foreach (var stretch in _stretches)
        {
            stretch.InMemory = [];
            if (stretch.Writer is { } writer)
            {
                _ = RunBesideAsync(writer.Dispose);
            }
        }
    }

    private void Add(Stretch stretch, (byte[] Key, byte[] Value)[] pairs)
    {
        var bytes = pairs.Sum(static pair => (long)pair.Key.Length + pair.Value.Length + PairOverheadBytes);
        if (stretch.Writer is null && !MustGoToDisk(stretch, bytes))
        {
            stretch.InMemory.AddRange(pairs);
            stretch.MemoryBytes += bytes;
            return;
        }

        if (stretch.Writer is null)
        {
            stretch.Writer = _node.Storage.CreateRun(stretch.Bounds.Start, stretch.Bounds.End);
            (pairs, bytes) = ([.. stretch.InMemory, .. pairs], bytes + stretch.MemoryBytes);
            (stretch.InMemory, stretch.MemoryBytes) = ([], 0);
        }

        _node.Space.NoteStaged(bytes - ((long)pairs.Length * PairOverheadBytes));
        WriteBeside(() => stretch.Writer.Add(pairs), bytes);
    }

    private bool MustGoToDisk(Stretch stretch, long bytes) =>
        stretch.Space is MvccKey.Prefix or RequestRecordKey.Prefix or SwitchKeys.WritePrefix
        && MemoryBytes + bytes > _node.Options.SnapshotMemoryBytes && !PlantedBug.Is(BugStaysInMemory);

    private void WriteBeside(Action write, long bytes)
    {
        _node.SnapshotIntake.BacklogBytes += bytes;
        _steps.Enqueue(new(write, IsBeside: true, bytes));
        if (_steps.Count == 1)
        {
            _ = RunStepsAsync();
        }
    }

    private async Task RunStepsAsync()
    {
        // The work that adds a part ends first.
        await Task.Yield();
        while (_steps.Count > 0 && !_node.IsStopped)
        {
            var steps = NextSteps();
            var writes = steps.FindAll(static step => step.IsBeside);
            if (!IsDiscarded && writes.Count > 0 && await RunBesideAsync(() => writes.ForEach(static write => write.Work())) is { } failure
                && !IsDiscarded && !_node.IsStopped)
            {
                _node.Enter(_replica, failure, static (replica, failure) => replica.Snapshots.HandleFailedWrite(failure));
            }

            foreach (var step in steps)
            {
                if (!step.IsBeside && !IsDiscarded && !_node.IsStopped)
                {
                    _node.Enter(_replica, step.Work, static (_, work) => work());
                }

                _node.SnapshotIntake.BacklogBytes -= _steps.Dequeue().Bytes;
            }
        }
    }

    // The writes of these steps run together, because each change of threads takes milliseconds on a busy node.
    private List<Step> NextSteps()
    {
        var bytes = 0L;
        return [.. _steps.TakeWhile(step => (bytes += step.Bytes) - step.Bytes < BytesPerWriteMax)];
    }

    private Task<ExceptionDispatchInfo?> RunBesideAsync(Action work) => _node.RunBesideAsync(() =>
    {
        try
        {
            work();
            return null;
        }
        catch (Exception failure)
        {
            return ExceptionDispatchInfo.Capture(failure);
        }
    });

    private sealed record Step(Action Work, bool IsBeside, long Bytes);

    /// <summary>The keys of the snapshot in one of the <see cref="ReplicatedSpaces"/>. They are all in memory or all in a run.</summary>
    private sealed class Stretch(StorageBounds bounds)
    {
        public StorageBounds Bounds => bounds;

        public byte Space => bounds.Start[0];

        public List<(byte[] Key, byte[] Value)> InMemory { get; set; } = [];

        public long MemoryBytes { get; set; }

        public ISortedRunWriter? Writer { get; set; }

        public SortedRun? Run { get; set; }
    }
}
