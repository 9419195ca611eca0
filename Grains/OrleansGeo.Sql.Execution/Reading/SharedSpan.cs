namespace OrleansGeo.Sql.Execution;

/// <summary>A span that covers the spans of several requests, which all have one prefix.</summary>
/// <param name="span">The span of the first request.</param>
/// <param name="order">The order of the column after the prefix; null if there is none.</param>
internal sealed class SharedSpan(IndexSpan span, BoundOrder? order)
{
    private readonly List<(int Request, IndexSpan Span)> _members = new(1);

    public IndexSpan Span { get; private set; } = span;

    /// <summary>True if the requests have different bounds.</summary>
    public bool IsWidened { get; private set; }

    /// <summary>True if a request needs only some values of the column after the prefix.</summary>
    public bool HasBounds => IsWidened || Span is not { Lower: null, Upper: null };

    /// <summary>The spans of the requests that still need rows. One whose prefix was cut is <see cref="IndexSpan.All"/>.</summary>
    public IReadOnlyList<(int Request, IndexSpan Span)> Members => _members;

    /// <summary>The position among the spans of the read.</summary>
    public int Index { get; set; }

    /// <summary>Returns the spans of some reads of one scan by their prefixes. A longer prefix is cut, and loses its bounds.</summary>
    /// <param name="requests">At least one is not null.</param>
    public static Dictionary<SqlValue[], SharedSpan[]> Merge(IReadOnlyList<TableRead?> requests)
    {
        var reads = requests.OfType<TableRead>().ToList();
        var (first, length) = (reads[0], reads.Min(static read => read.Spans[0].Prefix.Length));
        var columns = first.Table.KeyOf(first.Index);
        var order = length < columns.Length ? new BoundOrder(first.Table, columns[length]) : null;
        var merged = new Dictionary<SqlValue[], SharedSpan>(reads.Count, first.PrefixComparer(length));
        for (var request = 0; request < requests.Count; request++)
        {
            foreach (var span in requests[request]?.Spans ?? [])
            {
                var prefix = new SqlValue[length];
                for (var i = 0; i < length; i++)
                {
                    prefix[i] = columns[i].KeyOf(span.Prefix[i]);
                }

                var own = span.Prefix.Length == length ? span : IndexSpan.All;
                var shared = merged.GetValueOrDefault(prefix) ?? (merged[prefix] = new(own with { Prefix = [.. prefix] }, order));
                shared.Add(request, own);
            }
        }

        return merged.ToDictionary(static entry => entry.Key, static entry => entry.Value.Divide(), merged.Comparer);
    }

    public void Add(int request, IndexSpan own)
    {
        if (Span.Lower != own.Lower || Span.Upper != own.Upper || Span.SkipsNulls != own.SkipsNulls)
        {
            var (lower, upper) = (order!.Wider(Span.Lower, own.Lower, SpanEnd.Lower), order.Wider(Span.Upper, own.Upper, SpanEnd.Upper));
            (Span, IsWidened) = (new(Span.Prefix, lower, upper), true);
        }

        // A request has several spans with one prefix if it is itself a merged read.
        if (_members is not [.., var last] || (last.Request, last.Span.Lower, last.Span.Upper) != (request, own.Lower, own.Upper))
        {
            _members.Add((request, own));
        }
    }

    /// <summary>Removes one span of a request, or all for null. Returns true if these were the last that needed rows.</summary>
    public bool Remove(int request, IndexSpan? own) =>
        _members.RemoveAll(member => member.Request == request && (own is null || ReferenceEquals(member.Span, own))) > 0
        && _members.Count == 0;

    /// <summary>Returns spans without the gaps between the requests. They do not overlap, and their values ascend.</summary>
    public SharedSpan[] Divide()
    {
        if (!IsWidened)
        {
            return [this];
        }

        var pieces = new List<SharedSpan>();
        foreach (var (request, own) in _members.OrderBy(static member => member.Span.Lower, order!.WidestFirst(SpanEnd.Lower)))
        {
            if (pieces.Count == 0 || order.AreApart(pieces[^1].Span.Upper, own.Lower))
            {
                pieces.Add(new(own with { Prefix = Span.Prefix }, order));
            }

            pieces[^1].Add(request, own);
        }

        return [.. pieces];
    }

    /// <summary>True if a value of the column after the prefix is not below the span.</summary>
    public bool BeginsAtOrBefore(SqlValue value) => order!.Admits(Span.Lower, SpanEnd.Lower, value);

    /// <summary>Adds requests to a list, and returns how many it has tested.</summary>
    /// <param name="found">The list.</param>
    /// <param name="value">The value that their bounds must admit, or null to add all.</param>
    public int FindRequests(List<int> found, SqlValue? value)
    {
        foreach (var (request, own) in _members)
        {
            if (value is not { } given
                || (order!.Admits(own.Lower, SpanEnd.Lower, given) && order.Admits(own.Upper, SpanEnd.Upper, given)))
            {
                found.Add(request);
            }
        }

        return _members.Count;
    }
}
