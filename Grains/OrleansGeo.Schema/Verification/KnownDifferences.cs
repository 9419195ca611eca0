namespace OrleansGeo.Schema.Verification;

/// <summary>
/// The replicas that this node has found to differ. They are kept by their keys, so that they follow splits and merges. They are in memory
/// only: after a restart they are found again.
/// </summary>
internal sealed class KnownDifferences(GatewayServices core)
{
    private List<(KeySpan Span, NodeId Node)> _spans = [];

    /// <summary>Returns those that still exist, in order.</summary>
    public IReadOnlyList<ReplicaPlace> All()
    {
        var held = _spans.SelectMany(known => RangesOf(known.Span).Where(range => range.Configuration.IsMember(known.Node))
            .Select(range => (Range: range.Id, Span: range.Span.Intersect(known.Span), known.Node))).ToList();
        _spans = held.ConvertAll(static part => (part.Span, part.Node));
        return [.. held.OrderBy(static part => (part.Range, part.Node)).Select(static part => new ReplicaPlace(part.Range, part.Node))
            .Distinct()];
    }

    public void Add(KeySpan span, NodeId node)
    {
        Forget(span, other => other == node);
        _spans.Add((span, node));
    }

    /// <summary>Forgets the differences of some nodes within a span.</summary>
    public void Forget(KeySpan span, Func<NodeId, bool> isAffected) => _spans =
    [
        .. _spans.SelectMany(
            known => isAffected(known.Node) ? Outside(known.Span, span) : [known.Span], static (known, rest) => (rest, known.Node)),
    ];

    private static IEnumerable<KeySpan> Outside(KeySpan whole, KeySpan removed) =>
        new[] { whole.Intersect(new(whole.Start, removed.Start)), whole.Intersect(new(removed.End, whole.End)) }
            .Where(static rest => !rest.IsEmpty);

    private IEnumerable<RangeDescriptor> RangesOf(KeySpan span)
    {
        for (var key = span.Start; key < span.End && core.Router.Find(core.View, key) is { } range; key = range.Span.End)
        {
            yield return range;
        }
    }
}
