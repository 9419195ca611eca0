using OrleansGeo.Requests;

namespace OrleansGeo.Localities;

/// <summary>
/// Counts the rows that replicas send to all parts of a request, and charges their memory to the budget of the node. It is a mutable
/// struct, so change it only through <see cref="WholeRequest.Answers"/>.
/// </summary>
internal struct ReplicaAnswers
{
    /// <summary>The most that a read is charged for rows that it decodes a few at a time.</summary>
    public const long DecodedBytesMax = 32L << 20;

    private NodeMemory? _memory;
    private MemoryShare? _share;
    private long _keptSinceBytes;
    private long _lastAnswerBytes;
    private bool _keepsAll;
    private bool _decodesAll;

    /// <summary>The rows and index entries of tables that replicas have read.</summary>
    public long RowsRead { get; private set; }

    /// <summary>The number and the size of the rows that replicas have sent.</summary>
    public (long Rows, long Bytes) Received { get; private set; }

    /// <summary>Counts the rows that a replica has read for an answer from a table.</summary>
    public void AddRowsRead(RangeOutcome? outcome)
    {
        var (listed, result) = outcome switch
        {
            RangeOutcome.Found found => (found.Values, null),
            RangeOutcome.Scanned scanned => (scanned.Rows, scanned.Result),
            RangeOutcome.TransactionalRows read => (read.Rows, read.Result),
            _ => (ImmutableArray<FoundValue>.Empty, null),
        };
        var (rows, bytes) = (0L, 0L);
        foreach (var row in listed)
        {
            (rows, bytes) = (rows + (row.Value is null ? 0 : 1), bytes + (row.Value?.Length ?? 0));
        }

        RowsRead += rows + (result?.UnlistedRows ?? 0);
        foreach (var batch in result?.Batches ?? [])
        {
            (rows, bytes) = (rows + batch.Count, bytes + batch.Bytes.Length);
        }

        (Received, _lastAnswerBytes) = ((Received.Rows + rows, Received.Bytes + bytes), bytes);
    }

    /// <summary>Charges the answers of replicas to a budget, until <see cref="Release"/>.</summary>
    /// <param name="memory">The budget.</param>
    /// <param name="keepsAll">False if each answer is dropped before the next, as when a scan filters its rows.</param>
    public void BeginCharging(NodeMemory memory, bool keepsAll) =>
        (_memory, _keepsAll, _keptSinceBytes) = (memory, keepsAll, Received.Bytes);

    /// <summary>Does the same if a request of REST or the SDK returns rows. A statement of SQL charges each of its reads itself.</summary>
    public void BeginChargingFor(object request, NodeMemory memory)
    {
        if (request is Requests.ReadRow or Requests.Scan or Requests.StepTransaction { Step: TransactionStep.Scan })
        {
            BeginCharging(memory, keepsAll: false);
        }
        else if (request is Requests.ReadRows or Requests.Transact { Transaction.Reads.IsDefaultOrEmpty: false }
            or Requests.StepTransaction { Step: TransactionStep.Read })
        {
            BeginCharging(memory, keepsAll: true);
            _decodesAll = true;
        }
    }

    /// <summary>
    /// Returns the end of the call whose rows were just counted, or an error if the node has no memory for them. They must be dropped as
    /// they arrive, because many answers would otherwise wait to be decoded.
    /// </summary>
    public CallEnd Charge(CallEnd end, RequestOptions options)
    {
        // Decoded strings take two more bytes for each stored byte.
        var kept = _keepsAll ? Received.Bytes - _keptSinceBytes : _lastAnswerBytes;
        var bytes = kept + (_decodesAll ? 2 * kept : Math.Min(2 * _lastAnswerBytes, DecodedBytesMax));
        if (_memory is null || end.Outcome is not (RangeOutcome.Found or RangeOutcome.Scanned or RangeOutcome.TransactionalRows)
            || bytes < Math.Max(MemoryShare.UnitBytes, _share?.Bytes ?? 0))
        {
            return end;
        }

        _share ??= _memory.OpenBrief(options.Source?.Caller);
        return _share.Set(bytes) is { } refusal ? new(null, refusal) : end;
    }

    /// <summary>Notes that the answers so far were dropped, because their rows are read again.</summary>
    public void NoteDropped() => _keptSinceBytes = Received.Bytes;

    /// <summary>Releases that memory. Answers that arrive later are not charged.</summary>
    public void Release()
    {
        _memory = null;
        _share?.Dispose();
    }
}
