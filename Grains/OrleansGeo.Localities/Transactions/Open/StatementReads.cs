namespace OrleansGeo.Localities;

/// <summary>The reason for a read. It decides whether the commit must check the read.</summary>
internal enum ReadPurpose
{
    /// <summary>A write or a constraint depends on the read, so the commit checks it.</summary>
    Write,

    /// <summary>A plain read of a statement. READ COMMITTED forgets it.</summary>
    Query,

    /// <summary>A search for rows that are not locked. Its result is no consistent state, so every isolation level forgets it.</summary>
    Queue,
}

/// <summary>The reads that the running statement has added to an open transaction, so that they can be taken back. Pure.</summary>
internal sealed class StatementReads(TransactionState transaction)
{
    /// <summary>Test builds only: READ COMMITTED also forgets the reads on which writes depend.</summary>
    public const string BugForgetsAll = "locks.forgets-all-reads";

    /// <summary>Test builds only: the commit checks a search with SKIP LOCKED.</summary>
    public const string BugChecksQueue = "locks.checks-skipped-rows";

    private const int KeptRows = 16;

    private readonly Dictionary<Key, bool> _staysByRow = [];
    private (HlcTimestamp At, Key? Key) _expiryBefore;
    private (HlcTimestamp At, Key? Key) _stayingExpiry;
    private (ScannedSpans Before, List<(KeySpan Span, bool Stays)> Added)? _spans;
    private List<Key>? _written;
    private bool _forgetsQueries;
    private int _parentsBefore;

    public ReadPurpose Purpose { get; set; }

    /// <summary>True for READ COMMITTED.</summary>
    public bool ForgetsQueries => _forgetsQueries;

    private bool Stays => !(_forgetsQueries && PlantedBug.Is(BugForgetsAll))
        && (Purpose == ReadPurpose.Write || (!_forgetsQueries && (Purpose == ReadPurpose.Query || PlantedBug.Is(BugChecksQueue))));

    /// <summary>Begins a statement, or another run of one.</summary>
    /// <param name="forgetsQueries">True for READ COMMITTED.</param>
    public void Begin(bool forgetsQueries)
    {
        _staysByRow.Clear();
        _staysByRow.TrimExcess(KeptRows);
        _stayingExpiry = _expiryBefore = (transaction.Reads.ExpiresAt, transaction.Reads.FirstToExpire);
        (_spans, _written, _forgetsQueries, Purpose) = (null, null, forgetsQueries, ReadPurpose.Write);
        _parentsBefore = transaction.LocatedParents?.Count ?? 0;
        transaction.Reads.Statement = this;
    }

    /// <summary>Notes a row that is new among the reads of the transaction.</summary>
    public void NoteAdded(Key key) => _staysByRow[key] = Stays;

    /// <summary>Notes that a row was used again, maybe for another purpose.</summary>
    public void NoteUsed(Key key)
    {
        if (Stays && _staysByRow.ContainsKey(key))
        {
            _staysByRow[key] = true;
        }
    }

    /// <summary>Lets the statement forget a row that it has added, because nothing depends on its version.</summary>
    public void NoteUnused(Key key) => _staysByRow[key] = false;

    /// <summary>Notes a span before it is added to the transaction.</summary>
    public void NoteAdding(KeySpan span)
    {
        _spans ??= (transaction.Reads.Spans.Copy(), []);
        _spans.Value.Added.Add((span, Stays));
    }

    public void NoteExpiry(Key key, HlcTimestamp expiresAt) =>
        _stayingExpiry = Stays && expiresAt < _stayingExpiry.At ? (expiresAt, key) : _stayingExpiry;

    /// <summary>Notes a key that the statement may have written.</summary>
    public void NoteWritten(Key key) => (_written ??= new(1)).Add(key);

    /// <summary>Returns the keys that were noted as written since the last call.</summary>
    public IReadOnlyList<Key> TakeWritten()
    {
        (var written, _written) = (_written, null);
        return written ?? (IReadOnlyList<Key>)[];
    }

    public bool HasAdded(Key key) => _staysByRow.ContainsKey(key);

    /// <summary>Takes back the reads that the commit need not check.</summary>
    public void ForgetPlain() => Forget(keepsStaying: true, _stayingExpiry);

    /// <summary>Takes back all reads.</summary>
    public void ForgetAll() => Forget(keepsStaying: false, _expiryBefore);

    private void Forget(bool keepsStaying, (HlcTimestamp At, Key? Key) expiry)
    {
        foreach (var (key, stays) in _staysByRow)
        {
            if (!(keepsStaying && stays))
            {
                transaction.Reads.ForgetRow(key);
            }
        }

        if (_spans is var (before, added))
        {
            ForgetSpans(before, added, keepsStaying);
        }

        if (!keepsStaying || _forgetsQueries)
        {
            transaction.LocatedParents?.KeepFirst(_parentsBefore);
        }

        (transaction.Reads.ExpiresAt, transaction.Reads.FirstToExpire) = expiry;
    }

    private void ForgetSpans(ScannedSpans before, List<(KeySpan Span, bool Stays)> added, bool keepsStaying)
    {
        var forgotten = added.FindAll(one => !(keepsStaying && one.Stays)).ConvertAll(static one => one.Span);
        if (forgotten.Count > 0)
        {
            added.FindAll(one => keepsStaying && one.Stays).ForEach(one => before.Add(one.Span));
            transaction.Reads.ForgetSpans(forgotten, before);
        }
    }
}
