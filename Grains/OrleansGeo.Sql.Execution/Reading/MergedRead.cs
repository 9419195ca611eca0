using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Execution;

/// <summary>Serves many reads of one scan with one read of the source, and tells to which of them each row belongs.</summary>
internal sealed class MergedRead : IAsyncDisposable
{
    private readonly Frame _frame;
    private readonly IRowCursor _cursor;
    private readonly Evaluator[] _keyParts;
    private readonly Evaluator? _boundedPart;
    private readonly Dictionary<SqlValue[], SharedSpan[]> _byPrefix;
    private readonly List<SharedSpan>?[] _spansOfRequests;
    private readonly List<int> _found = [];
    private ILookup<(int Request, IndexSpan Span), SharedSpan>? _byMember;
    private SqlValue[] _key;
    private SqlValue[] _lastKey;
    private SharedSpan[]? _lastPieces;
    private int _neededSpans;

    /// <summary>Opens the cursor. Requests whose spans overlap share one that covers them all.</summary>
    /// <param name="requests">At least one is not null.</param>
    public MergedRead(Frame frame, IReadOnlyList<TableRead?> requests)
    {
        var reads = requests.OfType<TableRead>().ToList();
        _byPrefix = SharedSpan.Merge(requests);
        List<SharedSpan> spans = [.. _byPrefix.Values.SelectMany(static pieces => pieces)];
        var (first, length) = (reads[0], spans[0].Span.Prefix.Length);
        var columns = first.Table.KeyOf(first.Index);
        (_frame, _key, _spansOfRequests) = (frame, new SqlValue[length], new List<SharedSpan>?[requests.Count]);
        _lastKey = new SqlValue[length];
        _keyParts = [.. columns.Take(length).Select(column => CompileKeyPart(first, column))];
        _boundedPart = spans.Exists(static shared => shared.HasBounds) ? CompileKeyPart(first, columns[length]) : null;
        spans.ForEach(Register);
        _cursor = frame.Source.Open(first with
        {
            Spans = spans.ConvertAll(shared => shared.Span),
            NeedsEverySpan = true,
            LimitHint = reads.Exists(read => read.LimitHint is null) || spans.Exists(shared => shared.IsWidened) ? null
                : reads.Max(read => read.LimitHint),
            Hints = [.. first.Hints.Where(hint => reads.TrueForAll(read => read.Hints.Any(other => AreEqual(hint, other))))],
        });
    }

    /// <summary>Tells if a request is not finished.</summary>
    public bool IsNeeded => _neededSpans > 0;

    public async ValueTask<IReadOnlyList<SqlValue[]>?> NextAsync()
    {
        await _frame.Run.SpendAsync();
        return await _cursor.NextAsync();
    }

    /// <summary>Returns the unfinished requests whose spans have the row. The next call changes the list.</summary>
    public List<int> FindRequests(SqlValue[] row)
    {
        for (var i = 0; i < _key.Length; i++)
        {
            _key[i] = _frame.Evaluate(_keyParts[i], row);
        }

        // The rows of a span follow each other.
        if (_lastPieces is null || !_byPrefix.Comparer.Equals(_key, _lastKey))
        {
            (_lastPieces, _lastKey, _key) = (_byPrefix.GetValueOrDefault(_key), _key, _lastKey);
        }

        _found.Clear();
        var tested = 0;
        if (_lastPieces is { } pieces)
        {
            var value = _boundedPart is null ? default(SqlValue?) : _frame.Evaluate(_boundedPart, row);
            var shared = value is { } given ? FindPiece(pieces, given) : pieces[0];
            tested = shared.FindRequests(_found, value);
        }

        _frame.Run.Spend(StatementRun.RowWorkBytes + (8L * tested));
        return _found;
    }

    /// <summary>Notes that a request needs no more rows.</summary>
    public void Finish(int request)
    {
        foreach (var shared in _spansOfRequests[request] ?? [])
        {
            Remove(shared, request, span: null);
        }

        _spansOfRequests[request] = null;
    }

    /// <summary>Notes that a request needs no more rows of one of its spans.</summary>
    public void Abandon(int request, IndexSpan span)
    {
        _byMember ??= _byPrefix.Values.SelectMany(static pieces => pieces)
            .SelectMany(static shared => shared.Members, static (shared, member) => (Member: member, Shared: shared))
            .ToLookup(static one => one.Member, static one => one.Shared);
        foreach (var shared in _byMember[(request, span)])
        {
            Remove(shared, request, span);
        }
    }

    public ValueTask DisposeAsync() => _cursor.DisposeAsync();

    private static bool AreEqual(ColumnCondition x, ColumnCondition y) =>
        x.Column == y.Column && x.Comparison == y.Comparison && (x.Values == y.Values || x.Values.SequenceEqual(y.Values));

    private static Evaluator CompileKeyPart(TableRead read, SqlIndexColumn column) =>
        ExpressionCompiler.Compile(column.KeyOf(column.ValueIn(read.Table)), position => read.Columns.IndexOf(position));

    // Returns the last piece that does not begin after the value, or else the first.
    private static SharedSpan FindPiece(SharedSpan[] pieces, SqlValue value)
    {
        var (low, high) = (0, pieces.Length - 1);
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            (low, high) = pieces[middle].BeginsAtOrBefore(value) ? (middle, high) : (low, middle - 1);
        }

        return pieces[low];
    }

    private void Remove(SharedSpan shared, int request, IndexSpan? span)
    {
        if (shared.Remove(request, span) && --_neededSpans > 0)
        {
            _cursor.Abandon(shared.Index);
        }
    }

    private void Register(SharedSpan shared)
    {
        shared.Index = _neededSpans++;
        _found.Clear();
        shared.FindRequests(_found, value: null);
        foreach (var request in _found)
        {
            (_spansOfRequests[request] ??= []).Add(shared);
        }
    }
}
