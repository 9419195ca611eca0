namespace OrleansGeo.Ranges;

/// <summary>The callers that wait until a replica has applied an entry.</summary>
internal sealed class AppliedWaiters(Node node, RangeReplica replica)
{
    private readonly List<(LogIndex Index, Caller Caller, KeySpan? All)> _waiters = [];

    public int Count => _waiters.Count;

    // The range may have been split meanwhile. A caller that needs all of a span then learns where the rest is.
    public void Await(Caller caller, LogIndex index, KeySpan? all)
    {
        if (replica.Applied >= index)
        {
            node.Reply(caller, DescribeFor(all));
        }
        else if (_waiters.Count < node.Options.ParkedMax)
        {
            _waiters.Add((index, caller, all));
        }
        else
        {
            node.Reply(caller, new RangeOutcome.Overloaded("waiters for an applied index"));
        }
    }

    public void Wake()
    {
        for (var i = _waiters.Count - 1; i >= 0; i--)
        {
            if (_waiters[i].Index <= replica.Applied)
            {
                node.Turn.AfterWrite(_waiters[i].Caller, DescribeFor(_waiters[i].All));
                _waiters.RemoveAt(i);
            }
        }
    }

    public void DropExpired()
    {
        if (_waiters.Count > 0)
        {
            var now = node.Clock.Mono();
            _waiters.RemoveAll(waiter => waiter.Caller.Deadline < now);
        }
    }

    // Null when the range has all of the span.
    public RangeOutcome.Moved? FindMissingPart(KeySpan span)
    {
        var here = replica.Descriptor!.Span;
        return span.Intersect(here) == span ? null : node.Overlaps.MovedFrom(replica, here.Contains(span.Start) ? here.End : span.Start);
    }

    private RangeOutcome DescribeFor(KeySpan? all) => all is { } span && FindMissingPart(span) is { } moved ? moved : replica.Describe();
}
