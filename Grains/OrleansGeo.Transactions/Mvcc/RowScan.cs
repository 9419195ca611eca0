namespace OrleansGeo.Transactions;

/// <summary>A row as of a timestamp: its key, the version that was current, and the value.</summary>
internal readonly record struct MvccRow(Key Key, HlcTimestamp Timestamp, byte[] Value);

/// <summary>The limits of one scan: rows, and bytes of keys and values.</summary>
internal readonly record struct MvccScanLimits(int RowsMax, long BytesMax);

/// <summary>Decides which rows one scan returns, and may keep or aggregate the others. It may be called on any thread.</summary>
internal interface IRowSelector
{
    /// <summary>True if the scan must end before its next row.</summary>
    bool IsFull { get; }

    /// <summary>Returns true if the scan is to return a row. The scan may still end before that row.</summary>
    /// <param name="row">The row.</param>
    /// <param name="value">The value to return, which is valid until the next call.</param>
    /// <param name="work">The work for the row. The selector adds its own.</param>
    bool Takes(scoped in ScannedRow row, out ReadOnlySpan<byte> value, scoped ref long work);
}

/// <summary>Consecutive deleted rows that a scan has stepped over.</summary>
internal readonly record struct DeletedRun(DeletedSpan Deleted, int Keys);

/// <summary>
/// The state of a scan of rows at a timestamp, which <see cref="MvccReader"/> advances in pieces. It takes the first row even if
/// that exceeds the limits. A piece is limited by its work, whatever it finds: a key is one unit, and so are 256 bytes of a value. Pure.
/// </summary>
internal sealed class RowScan(KeySpan span, HlcTimestamp at, bool isReverse, MvccScanLimits limits)
{
    /// <summary>The work for a span without keys.</summary>
    public const int SkipWork = 4;

    // A row of a batch needs no step and no search for its fields. So its first units count only this many times less.
    private const int BatchDiscount = 4;
    private const int DiscountedWorkMax = 32;

    private long _workGiven;
    private long _batchWork;
    private long _discounted;
    private long _workLeft;
    private long _bytes;
    private bool _isFull;

    // Where the next run of deleted rows begins if no other row comes first; null if it begins at its first key.
    private Key? _runFrom;
    private HlcTimestamp _runSince;
    private int _runKeys;

    public HlcTimestamp At => at;

    public bool IsReverse => isReverse;

    /// <summary>The spans that need not be read.</summary>
    public DeletedSpans Deleted { get; init; } = DeletedSpans.Empty;

    /// <summary>Only a scan with a selector may have some.</summary>
    public ColumnBatches Batches { get; init; } = ColumnBatches.None;

    /// <summary>Null to take all rows.</summary>
    public IRowSelector? Selector { get; init; }

    /// <summary>The disjoint parts of the span that are read, in ascending order; empty for all of it.</summary>
    public ImmutableArray<KeySpan> Within { get; init; } = [];

    public List<MvccRow> Rows { get; } = [];

    /// <summary>The rows that were read so far are the same at every timestamp from this one up to that of the scan.</summary>
    public HlcTimestamp UnchangedSince { get; set; }

    /// <summary>The deleted rows of the last piece.</summary>
    public List<DeletedRun> Runs { get; } = [];

    /// <summary>The part of the span that was not read. If a limit was reached, it has at least one more row.</summary>
    public KeySpan Rest { get; private set; } = span;

    /// <summary>The part of the span whose rows are known; the timestamp cache must record it.</summary>
    public KeySpan Read => isReverse ? Whole with { Start = Rest.End } : Whole with { End = Rest.Start };

    /// <summary>True when the span was read to its end, or a limit was reached.</summary>
    public bool IsDone => _isFull || Rest.IsEmpty;

    /// <summary>The span of the scan.</summary>
    public KeySpan Whole { get; } = span;

    /// <summary>The work of all pieces so far.</summary>
    public long Work => _workGiven - _workLeft;

    /// <summary>The part of that work for which it has used a cursor.</summary>
    public long StorageWork => Work - _batchWork;

    /// <summary>The keys that it has read, and the work that batches of columns would have spared it; null if it can use none.</summary>
    public (KeySpan Span, long Work)? Missed => Selector is null ? null : (Read, StorageWork);

    /// <summary>The size of the rows that it has taken.</summary>
    public long Bytes => _bytes;

    /// <summary>The share of its limits that <see cref="Rows"/> has reached.</summary>
    public double Fill => Math.Max((double)Rows.Count / limits.RowsMax, (double)_bytes / limits.BytesMax);

    /// <summary>Returns a scan of a part of the rest, which another thread can do. It has the same limits.</summary>
    public RowScan CreatePart(KeySpan part, IRowSelector selector) =>
        new(part, at, isReverse, limits) { Deleted = Deleted, Within = Within, Selector = selector, Batches = Batches };

    /// <summary>Adds what a part has read. That must begin where this forward scan has stopped.</summary>
    public void Absorb(RowScan part)
    {
        Invariant.Holds(!isReverse && part.Whole.Start == Rest.Start);
        Rows.AddRange(part.Rows);
        NoteVersion(part.UnchangedSince);
        (Rest, _bytes, _workGiven) = (Rest with { Start = part.Rest.Start }, _bytes + part._bytes, _workGiven + part.Work);
        (_isFull, _batchWork) = (_isFull || part._isFull, _batchWork + part._batchWork);
    }

    internal void NoteVersion(HlcTimestamp version) => UnchangedSince = HlcTimestamp.Later(UnchangedSince, version);

    // The parts of the rest that may have rows, in the order of the scan.
    internal IEnumerable<(KeySpan Part, ColumnBatch? Batch)> Parts()
    {
        var (rest, noteVersion) = (Rest, (Action<HlcTimestamp>)NoteVersion);
        for (var i = 0; i < Math.Max(1, Within.Length); i++)
        {
            var whole = Within.IsEmpty ? rest : rest.Intersect(Within[isReverse ? ^(i + 1) : i]);
            if (whole.IsEmpty)
            {
                continue;
            }

            // Most spans of a join need not be divided, which would cost as much as their rows.
            if (!Deleted.Touches(whole) && Batches.IsUndivided(whole, out var batch))
            {
                yield return (whole, batch);
                continue;
            }

            foreach (var part in Deleted.Outside(whole, at, isReverse, noteVersion).SelectMany(part => Batches.Divide(part, isReverse)))
            {
                yield return part;
            }
        }
    }

    internal void BeginPiece(int workMax)
    {
        Invariant.Holds(workMax > 0 && limits.RowsMax > 0);
        (_workGiven, _workLeft) = (Work + workMax, workMax);
        Runs.Clear();
    }

    // This and the following methods return false to end the piece.
    internal bool BeginPart(KeySpan part)
    {
        _runFrom = isReverse ? part.End : part.Start;
        return _workLeft > 0 || StopAt(_runFrom.Value);
    }

    internal bool VisitDeleted(ReadOnlySpan<byte> prefix, HlcTimestamp version)
    {
        if (_workLeft-- <= 0)
        {
            return StopAt(Before(MvccKey.DecodeKey(prefix)));
        }

        _runFrom ??= Before(MvccKey.DecodeKey(prefix));
        (_runSince, _runKeys) = (HlcTimestamp.Later(_runSince, version), _runKeys + 1);
        return true;
    }

    // The key has no row at the timestamp, but a later version.
    internal bool VisitLater(ReadOnlySpan<byte> prefix)
    {
        var edge = Before(MvccKey.DecodeKey(prefix));
        EndRun(edge);
        return _workLeft-- > 0 || StopAt(edge);
    }

    internal bool VisitRow(in ScannedRow row)
    {
        // Most rows of a selective scan need no key, which would be an allocation.
        EndRun(_runKeys > 0 ? Before(row.CopyKey()) : default);
        _isFull = Rows.Count == limits.RowsMax || Selector?.IsFull == true;
        if (_isFull || _workLeft <= 0)
        {
            return StopAt(Before(row.CopyKey()));
        }

        var value = row.Stored;
        var work = 1L + ((row.Batch?.RowBytes ?? value.Length) / MvccReader.BytesPerWork);
        var isTaken = Selector?.Takes(row, out value, ref work) != false;
        _workLeft -= row.Batch is null ? work : Discount(work);
        if (!isTaken)
        {
            return true;
        }

        var key = row.CopyKey();
        _bytes += key.Length + value.Length;
        _isFull = Rows.Count > 0 && _bytes > limits.BytesMax;
        if (!_isFull)
        {
            Rows.Add(new(key, row.Version, value.ToArray()));
        }

        return !_isFull || StopAt(Before(key));
    }

    internal void EndPart(KeySpan part, bool isOfBatch)
    {
        EndRun(isReverse ? part.Start : part.End);
        var work = Within.IsEmpty ? SkipWork : MvccReader.SeekWork;
        _workLeft -= isOfBatch ? Discount(work) : work;
    }

    internal void End() => StopAt(isReverse ? Whole.Start : Whole.End);

    // The boundary that the scan passes just before a key.
    private Key Before(Key key) => isReverse ? key.Successor : key;

    private long Discount(long work)
    {
        (var whole, _discounted) = Math.DivRem(_discounted + Math.Min(work, DiscountedWorkMax), BatchDiscount);
        work = whole + Math.Max(0, work - DiscountedWorkMax);
        _batchWork += work;
        return work;
    }

    private bool StopAt(Key edge)
    {
        EndRun(edge);
        Rest = isReverse ? Rest with { End = edge } : Rest with { Start = edge };
        return false;
    }

    private void EndRun(Key edge)
    {
        if (_runKeys > 0)
        {
            Runs.Add(new(new(isReverse ? new(edge, _runFrom!.Value) : new(_runFrom!.Value, edge), _runSince), _runKeys));
        }

        (_runFrom, _runSince, _runKeys) = (null, HlcTimestamp.Zero, 0);
    }
}
