namespace OrleansGeo.Storage;

/// <summary>The rules of <see cref="ISortedRunWriter"/> that are the same in all engines.</summary>
internal abstract class SortedRunWriter(long id, byte[] start, byte[] end) : ISortedRunWriter
{
    private readonly Lock _gate = new();
    private byte[]? _last;
    private State _state;

    private enum State
    {
        Open,
        Finished,
        Taken,
        Broken,
        Disposed,
    }

    public long Id => id;

    protected byte[] Start => start;

    protected byte[] End => end;

    public void Add(ReadOnlySpan<(byte[] Key, byte[] Value)> pairs)
    {
        lock (_gate)
        {
            Leave(State.Open);
            foreach (var (key, value) in pairs)
            {
                var ascends = _last is null ? key.AsSpan().SequenceCompareTo(start) >= 0 : key.AsSpan().SequenceCompareTo(_last) > 0;
                if (!ascends || key.AsSpan().SequenceCompareTo(end) >= 0)
                {
                    throw new ArgumentException("The keys of a run must ascend, and lie in its span.", nameof(pairs));
                }

                Put(key, value);
                _last = key;
            }

            _state = State.Open;
        }
    }

    public SortedRun Finish()
    {
        lock (_gate)
        {
            Leave(State.Open);
            var files = Close();
            _state = State.Finished;
            return new(id, files, start, end);
        }
    }

    /// <summary>Called before the engine writes a batch with the run.</summary>
    public void Take()
    {
        lock (_gate)
        {
            Leave(State.Finished);
            _state = State.Taken;
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            if (_state != State.Disposed)
            {
                var isTaken = _state == State.Taken;
                _state = State.Disposed;
                Release(isTaken);
            }
        }
    }

    /// <summary>Throws if a span contains no key.</summary>
    internal static void CheckSpan(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        if (start.SequenceCompareTo(end) >= 0)
        {
            throw new ArgumentException("The span of a run must end after its start.", nameof(end));
        }
    }

    internal static InvalidOperationException Unknown() => new("The writer of the run was disposed, or belongs to another engine.");

    protected abstract void Put(byte[] key, byte[] value);

    /// <summary>Makes all pairs durable, and returns the number of their files.</summary>
    protected abstract int Close();

    /// <summary>Frees the writer. A run that was taken must stay: if its write has failed, the next start needs it.</summary>
    protected abstract void Release(bool isTaken);

    // The writer stays broken if the work that follows throws.
    private void Leave(State expected)
    {
        ObjectDisposedException.ThrowIf(_state == State.Disposed, this);
        if (_state != expected)
        {
            throw new InvalidOperationException($"The run is {_state}, not {expected}.");
        }

        _state = State.Broken;
    }
}
