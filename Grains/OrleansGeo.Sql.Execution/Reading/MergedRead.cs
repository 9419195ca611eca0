using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Execution;

/// <summary>Serves many reads of one scan with one read of the source, and tells to which of them each row belongs.</summary>
internal sealed class MergedRead : IAsyncDisposable
{
    private readonly Frame _frame;
    private readonly IRowCursor _cursor;
    private readonly Evaluator[] _keyParts;
    private readonly SqlValue[] _key;
    private readonly Dictionary<SqlValue[], SharedSpan> _byPrefix;
    private readonly List<SharedSpan> _spans = [];
    private readonly List<SharedSpan>?[] _spansOfRequests;
    private int _neededSpans;

    /// <summary>Opens the cursor. Requests with the same prefix share a span that covers all their bounds.</summary>
    /// <param name="requests">At least one is not null.</param>
    public MergedRead(Frame frame, IReadOnlyList<TableRead?> requests)
    {
        var reads = requests.OfType<TableRead>().ToList();
        var (first, length) = (reads[0], reads.Min(read => read.Spans[0].Prefix.Length));
        var columns = first.Table.KeyOf(first.Index);
        var types = columns.Select(column => column.TypeIn(first.Table)).ToList();
        (_frame, _key, _spansOfRequests) = (frame, new SqlValue[length], new List<SharedSpan>?[requests.Count]);
        _keyParts = [.. columns.Take(length).Select(column => CompileKeyPart(first, column))];
        _byPrefix = new(new KeyComparer(types.Take(length)));
        for (var request = 0; request < requests.Count; request++)
        {
            foreach (var span in requests[request]?.Spans ?? [])
            {
                var cut = span.Prefix.Length == length ? span : new(span.Prefix[..length]);
                Add(request, cut, columns, types.ElementAtOrDefault(length)?.WithCollation(null));
            }
        }

        _neededSpans = _spans.Count;
        _cursor = frame.Source.Open(first with
        {
            Spans = _spans.ConvertAll(shared => shared.Span),
            NeedsEverySpan = true,
            LimitHint = reads.Exists(read => read.LimitHint is null) || _spans.Exists(shared => shared.IsWidened) ? null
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

    /// <summary>Returns the requests that have a span with the row's prefix. Some may be finished.</summary>
    public IReadOnlyList<int> FindRequests(SqlValue[] row)
    {
        for (var i = 0; i < _key.Length; i++)
        {
            _key[i] = _frame.Evaluate(_keyParts[i], row);
        }

        var requests = _byPrefix.TryGetValue(_key, out var shared) && shared.OpenRequests > 0 ? shared.Requests : null;
        _frame.Run.Spend(StatementRun.RowWorkBytes + (8L * (requests?.Count ?? 0)));
        return requests ?? (IReadOnlyList<int>)[];
    }

    /// <summary>Notes that a request needs no more rows.</summary>
    public void Finish(int request)
    {
        foreach (var shared in _spansOfRequests[request] ?? [])
        {
            if (--shared.OpenRequests == 0 && --_neededSpans > 0)
            {
                _cursor.Abandon(shared.Index);
            }
        }

        _spansOfRequests[request] = null;
    }

    public ValueTask DisposeAsync() => _cursor.DisposeAsync();

    private static bool AreEqual(ColumnCondition x, ColumnCondition y) =>
        x.Column == y.Column && x.Comparison == y.Comparison && (x.Values == y.Values || x.Values.SequenceEqual(y.Values));

    private static Evaluator CompileKeyPart(TableRead read, SqlIndexColumn column) =>
        ExpressionCompiler.Compile(column.KeyOf(column.ValueIn(read.Table)), position => read.Columns.IndexOf(position));

    private static SpanBound? Widen(SpanBound? x, SpanBound? y, SqlType? type, int direction) =>
        x is not { } a || y is not { } b ? null
        : (direction * Math.Sign(type!.Compare(a.Value, b.Value))) switch { > 0 => a, < 0 => b, _ => a.Inclusive ? a : b };

    private void Add(int request, IndexSpan span, ImmutableArray<SqlIndexColumn> columns, SqlType? boundType)
    {
        SqlValue[] prefix = [.. span.Prefix];
        for (var i = 0; i < prefix.Length; i++)
        {
            prefix[i] = columns[i].KeyOf(prefix[i]);
        }

        if (!_byPrefix.TryGetValue(prefix, out var shared))
        {
            _spans.Add(_byPrefix[prefix] = shared = new() { Index = _spans.Count, Span = span with { Prefix = [.. prefix] } });
        }
        else if (shared.Span.Lower != span.Lower || shared.Span.Upper != span.Upper)
        {
            var (lower, upper) = (Widen(shared.Span.Lower, span.Lower, boundType, -1), Widen(shared.Span.Upper, span.Upper, boundType, 1));
            (shared.Span, shared.IsWidened) = (new(shared.Span.Prefix, lower, upper), true);
        }

        if (shared.Requests.Count == 0 || shared.Requests[^1] != request)
        {
            shared.Requests.Add(request);
            shared.OpenRequests++;
            (_spansOfRequests[request] ??= []).Add(shared);
        }
    }

    private sealed class SharedSpan
    {
        public required int Index { get; init; }

        public required IndexSpan Span { get; set; }

        public bool IsWidened { get; set; }

        public List<int> Requests { get; } = [];

        public int OpenRequests { get; set; }
    }
}
