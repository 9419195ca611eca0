namespace OrleansGeo.Sql.Execution;

/// <summary>A span that covers the spans of several requests, which all have one prefix.</summary>
/// <param name="span">The span of the first request.</param>
/// <param name="boundType">The type of the column after the prefix; null if there is none.</param>
internal sealed class SharedSpan(IndexSpan span, SqlType? boundType)
{
    private const int Down = -1;
    private const int Up = 1;

    private readonly List<(int Request, IndexSpan Span)> _members = [];

    public IndexSpan Span { get; private set; } = span;

    /// <summary>True if the requests have different bounds.</summary>
    public bool IsWidened { get; private set; }

    /// <summary>The position among the spans of the read.</summary>
    public int Index { get; set; }

    /// <summary>The number of requests that still need rows.</summary>
    public int OpenRequests { get; set; }

    public void Add(int request, IndexSpan own)
    {
        if (Span.Lower != own.Lower || Span.Upper != own.Upper)
        {
            (Span, IsWidened) = (new(Span.Prefix, Widen(Span.Lower, own.Lower, Down), Widen(Span.Upper, own.Upper, Up)), true);
        }

        if (_members.Count == 0 || _members[^1].Request != request)
        {
            _members.Add((request, own));
            OpenRequests++;
        }
    }

    /// <summary>Returns spans without the gaps between the requests. They do not overlap, and their values ascend.</summary>
    public SharedSpan[] Divide()
    {
        if (!IsWidened)
        {
            return [this];
        }

        var pieces = new List<SharedSpan>();
        foreach (var (request, own) in _members.OrderBy(static member => member.Span.Lower, Comparer<SpanBound?>.Create(CompareStarts)))
        {
            if (pieces.Count == 0 || EndsBefore(pieces[^1].Span.Upper, own.Lower))
            {
                pieces.Add(new(Span with { Lower = own.Lower, Upper = own.Upper }, boundType));
            }

            pieces[^1].Add(request, own);
        }

        return [.. pieces];
    }

    /// <summary>True if a value of the column after the prefix is not below the span.</summary>
    public bool BeginsAtOrBefore(SqlValue value) => Admits(Span.Lower, value, Down);

    /// <summary>Adds requests to a list, and returns how many it has tested.</summary>
    /// <param name="found">The list.</param>
    /// <param name="value">The value that their bounds must admit, or null to add all.</param>
    public int FindRequests(List<int> found, SqlValue? value)
    {
        foreach (var (request, own) in _members)
        {
            if (value is not { } given || (Admits(own.Lower, given, Down) && Admits(own.Upper, given, Up)))
            {
                found.Add(request);
            }
        }

        return _members.Count;
    }

    private bool Admits(SpanBound? bound, SqlValue value, int outward) => bound is not { } limit
        || (!value.IsNull && outward * Math.Sign(boundType!.Compare(limit.Value, value)) >= (limit.Inclusive ? 0 : 1));

    private bool EndsBefore(SpanBound? upper, SpanBound? lower) => upper is { } end && lower is { } start
        && Math.Sign(boundType!.Compare(start.Value, end.Value)) >= (end.Inclusive && start.Inclusive ? 1 : 0);

    private int CompareStarts(SpanBound? x, SpanBound? y)
    {
        if (x is not { } a || y is not { } b)
        {
            return x.HasValue.CompareTo(y.HasValue);
        }

        var order = boundType!.Compare(a.Value, b.Value);
        return order != 0 ? order : b.Inclusive.CompareTo(a.Inclusive);
    }

    private SpanBound? Widen(SpanBound? x, SpanBound? y, int outward) =>
        x is not { } a || y is not { } b ? null
        : (outward * Math.Sign(boundType!.Compare(a.Value, b.Value))) switch { > 0 => a, < 0 => b, _ => a.Inclusive ? a : b };
}
