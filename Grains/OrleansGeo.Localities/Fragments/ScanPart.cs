namespace OrleansGeo.Localities;

/// <summary>The part of a <see cref="PartitionScan"/> in one range, and its answers that were not taken yet. Pure.</summary>
internal sealed class ScanPart(PartitionScan partition, KeySpan span)
{
    // A part that is ahead of the reader continues until it holds so much.
    private const int HeldGroupBytesMax = 64 << 10;

    // Each item has groups or rows. Their order decides between equal values such as 1.0 and 1.00.
    private readonly Queue<(byte[]? Groups, ScanBatch? Rows)> _held = new();
    private int _position;
    private long _batchBytes;
    private (int Rows, int GroupBytes) _size;
    private (int Rows, int GroupBytes) _lastAnswer;

    /// <summary>The keys that were not read; null if there are none. The part need not be in one range any more.</summary>
    public KeySpan? Rest { get; private set; } = span;

    /// <summary>True when all its rows and groups were taken.</summary>
    public bool IsDone => _held.Count == 0 && Rest is null;

    /// <summary>The batch with the next row; null if groups come first, or if that row is not known.</summary>
    public ScanBatch? NextBatch { get; private set; }

    /// <summary>The size of its groups, and of the batches that have rows left.</summary>
    public long HeldBytes => _batchBytes + _size.GroupBytes;

    /// <summary>The number of its rows that were not taken yet.</summary>
    public int HeldRows => _size.Rows;

    /// <summary>True if it is time for the next call. Parts that run low ask together, which saves round trips.</summary>
    public bool WantsMore => Rest is not null && 2 * _size.Rows <= _lastAnswer.Rows && _size.GroupBytes <= HeldGroupBytesMax;

    /// <summary>True if it has a rest, and holds no more than its last answer.</summary>
    public bool HasRoom => Rest is not null && _size.Rows <= _lastAnswer.Rows && _size.GroupBytes <= _lastAnswer.GroupBytes;

    /// <summary>The key of the next row of <see cref="NextBatch"/>.</summary>
    public ReadOnlySpan<byte> NextKey
    {
        get
        {
            NextBatch!.Read(_position, out var key, out _);
            return key;
        }
    }

    public RangeOperation.Scan OperationOf(HlcTimestamp? at, int rowsMax) => partition.OperationOf(Rest!.Value, at, rowsMax);

    /// <summary>Takes the answer to the last result of <see cref="OperationOf"/>.</summary>
    public void Accept(RangeOperation.Scan asked, RangeOutcome.Scanned answer) => Accept(asked, answer.Rows, answer.Resume, answer.Result);

    /// <summary>Takes the parts of such an answer.</summary>
    public void Accept(RangeOperation.Scan asked, ImmutableArray<FoundValue> rows, KeySpan? resume, FragmentResult? result)
    {
        _lastAnswer = (0, result?.Groups?.Length ?? 0);
        if (result?.Groups is { } groups)
        {
            _held.Enqueue((groups, null));
        }

        foreach (var batch in result is { Batches.IsEmpty: false } ? result.Batches : ScanBatch.Of(rows))
        {
            _held.Enqueue((null, batch));
            (_lastAnswer.Rows, _batchBytes) = (_lastAnswer.Rows + batch.Count, _batchBytes + batch.Bytes.Length);
        }

        _size = (_size.Rows + _lastAnswer.Rows, _size.GroupBytes + _lastAnswer.GroupBytes);
        NextBatch = _held.TryPeek(out var next) ? next.Rows : null;
        var rest = asked.Descending
            ? Rest!.Value with { End = resume?.End ?? asked.Span.Start }
            : Rest!.Value with { Start = resume?.Start ?? asked.Span.End };
        Rest = partition.Overlaps(rest) ? rest : null;
    }

    /// <summary>Returns the groups that come next, or null.</summary>
    public byte[]? TakeGroups()
    {
        if (!_held.TryPeek(out var next) || next.Groups is not { } groups)
        {
            return null;
        }

        _size.GroupBytes -= groups.Length;
        MoveToNextItem();
        return groups;
    }

    /// <summary>Takes the next row of <see cref="NextBatch"/>.</summary>
    public void TakeRow(out ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        _size.Rows--;
        if ((_position = NextBatch!.Read(_position, out key, out value)) == NextBatch.Bytes.Length)
        {
            _batchBytes -= _position;
            MoveToNextItem();
        }
    }

    private void MoveToNextItem()
    {
        _held.Dequeue();
        (NextBatch, _position) = (_held.TryPeek(out var next) ? next.Rows : null, 0);
    }
}
