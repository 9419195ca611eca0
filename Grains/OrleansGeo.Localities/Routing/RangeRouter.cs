using System.Diagnostics.CodeAnalysis;

namespace OrleansGeo.Localities;

/// <summary>
/// Finds the range that holds a key, and the last known leaseholder of a range. The base is the directory in this node's system view.
/// Descriptors that ranges have sent (<see cref="RangeOutcome.Moved"/>, <see cref="RangeOutcome.NotLeaseholder"/>) override it while they
/// are newer, so a split is followed before the directory shows it. Everything here is a hint: a wrong one costs a hop, and the answer of
/// the range corrects it.
/// </summary>
internal sealed class RangeRouter
{
    private readonly Dictionary<RangeId, NodeId> _leaseholders = [];
    private readonly List<RangeDescriptor> _learnt = [];
    private ImmutableSortedDictionary<Key, RangeDescriptor>? _source;
    private RangeDescriptor[] _base = [];
    private SortedStarts _starts = new([]);
    private RangeDescriptor? _temporary;

    /// <summary>The node that counts as the only replica of temporary tables.</summary>
    public IGatewayHost? Host { get; init; }

    /// <summary>The range that holds a key; null when none is known.</summary>
    public RangeDescriptor? Find(SystemView view, Key key)
    {
        if (TemporaryTables.HasKey(key))
        {
            return FindTemporary(key, before: false);
        }

        UpdateBase(view);
        var known = _base.Length == 0 ? null : At(_starts.LastAtOrBefore(key.Span), key);
        foreach (var learnt in _learnt)
        {
            if (learnt.Span.Contains(key) && (known is null || learnt.Generation > known.Generation))
            {
                known = learnt;
            }
        }

        return known;
    }

    /// <summary>The range that holds a key, or with <paramref name="before"/> the last keys before it; null when none is known.</summary>
    public RangeDescriptor? Find(SystemView view, Key key, bool before) => before ? FindBefore(view, key) : Find(view, key);

    private RangeDescriptor? FindBefore(SystemView view, Key end)
    {
        if (TemporaryTables.HasKey(end))
        {
            return FindTemporary(end, before: true);
        }

        UpdateBase(view);
        RangeDescriptor? known = null;
        for (var i = _starts.LastAtOrBefore(end.Span); i >= 0 && known is null; i--)
        {
            if (_base[i].Span.Start < end)
            {
                known = end <= _base[i].Span.End ? _base[i] : null;
                break;
            }
        }

        foreach (var learnt in _learnt)
        {
            if (learnt.Span.Start < end && end <= learnt.Span.End && (known is null || learnt.Generation > known.Generation))
            {
                known = learnt;
            }
        }

        return known;
    }

    /// <summary>
    /// Returns true when the table of a key was dropped. Call this only for a table that this node's directory, or an older one, has had: a
    /// newer table may not be in the directory yet.
    /// </summary>
    public bool IsDropped(SystemView view, Key key) => Find(view, key) is null && !KnowsTableOf(view, key);

    /// <summary>
    /// Returns true when the directory has any range of a key's partition. The ranges of a partition are adjacent, so if there are any, one
    /// of them is among the two nearest to the key. If no range holds the key then, it belongs to the right half of a split that is not in
    /// the directory yet.
    /// </summary>
    public bool KnowsTableOf(SystemView view, Key key)
    {
        UpdateBase(view);
        var before = _starts.LastAtOrBefore(key.Span);
        return IsOf(before) || IsOf(before + 1);

        bool IsOf(int position)
        {
            if (position < 0 || position >= _base.Length)
            {
                return false;
            }

            var span = TableKeys.Span(_base[position].PartitionId);
            return span.Start <= key && key <= span.End;
        }
    }

    /// <summary>A range by id; null when it is not known.</summary>
    public RangeDescriptor? ById(SystemView view, RangeId id)
    {
        UpdateBase(view);
        RangeDescriptor? known = null;
        foreach (var descriptor in _learnt)
        {
            known = descriptor.Id == id ? descriptor : known;
        }

        foreach (var descriptor in _base)
        {
            known = descriptor.Id == id && (known is null || descriptor.Generation >= known.Generation) ? descriptor : known;
        }

        return known;
    }

    /// <summary>Finds the ranges that cover a span, in key order. Returns false when no range is known for a part of it.</summary>
    public bool TryCover(SystemView view, KeySpan span, out List<RangeDescriptor> ranges)
    {
        ranges = [];
        for (var at = span.Start; at < span.End;)
        {
            if (Find(view, at) is not { } range)
            {
                return false;
            }

            // A merged range may begin inside an outdated one.
            ranges.Add(ranges.Count > 0 && range.Span.Start < at ? range with { Span = new(at, range.Span.End) } : range);
            at = range.Span.End;
        }

        return true;
    }

    /// <summary>
    /// Returns all known ranges in key order, each with its newest descriptor. The directory receives the halves of a split one by one.
    /// Until it has both, the left one is cut where a newer range begins, and the right one is the descriptor that a range has sent.
    /// </summary>
    public IReadOnlyList<RangeDescriptor> All(SystemView view)
    {
        UpdateBase(view);
        var newest = new SortedDictionary<RangeId, RangeDescriptor>();
        foreach (var descriptor in _base.Concat(_learnt))
        {
            if (!newest.TryGetValue(descriptor.Id, out var known) || descriptor.Generation > known.Generation)
            {
                newest[descriptor.Id] = descriptor;
            }
        }

        var ranges = newest.Values.OrderBy(static range => range.Span.Start).ThenByDescending(static range => range.Generation).ToList();
        for (var i = 0; i + 1 < ranges.Count; i++)
        {
            var (range, next) = (ranges[i], ranges[i + 1]);
            if (MergeRules.Supersedes(range, next))
            {
                ranges.RemoveAt(i + 1);
                i--;
            }
            else if (range.Span.Contains(next.Span.Start) && next.Generation > range.Generation)
            {
                ranges[i] = range with { Span = new(range.Span.Start, next.Span.Start) };
            }
        }

        return ranges;
    }

    /// <summary>Records the descriptors that a range has sent. Returns true when one is newer than what was known.</summary>
    public bool Learn(SystemView view, RangeOutcome.Moved moved)
    {
        var news = false;
        foreach (var descriptor in moved.Descriptors)
        {
            news |= Learn(view, descriptor);
        }

        return news;
    }

    /// <summary>Records a descriptor that a range has sent. Returns true when it is newer than what was known.</summary>
    public bool Learn(SystemView view, RangeDescriptor descriptor)
    {
        UpdateBase(view);
        if (descriptor.Span.IsEmpty || (ById(view, descriptor.Id) is { } known && known.Generation >= descriptor.Generation)
            || At(_starts.LastAtOrBefore(descriptor.Span.Start.Span), descriptor.Span.Start)?.Generation > descriptor.Generation)
        {
            return false;
        }

        if (_learnt.Exists(other => other.Span.Overlaps(descriptor.Span) && other.Generation > descriptor.Generation))
        {
            return false;
        }

        _learnt.RemoveAll(other => other.Span.Overlaps(descriptor.Span));
        if (_learnt.Count >= LearntMax)
        {
            _learnt.RemoveAt(0);
        }

        _learnt.Add(descriptor);
        return true;
    }

    /// <summary>Returns the node that was the leaseholder of a range when it last answered.</summary>
    public bool TryGetLeaseholder(RangeId range, out NodeId node) => _leaseholders.TryGetValue(range, out node);

    /// <summary>Records the leaseholder of a range.</summary>
    public void NoteLeaseholder(RangeId range, NodeId node) => _leaseholders[range] = node;

    /// <summary>Removes a node that is not the leaseholder of a range any more.</summary>
    public void Forget(RangeId range, NodeId node)
    {
        if (_leaseholders.TryGetValue(range, out var known) && known == node)
        {
            _leaseholders.Remove(range);
        }
    }

    // The directory follows within moments. It lags behind more splits than this only when the system range is unavailable.
    private const int LearntMax = 256;

    // Rebuild the base only when a view with another directory is used: most new views have the same directory.
    private void UpdateBase(SystemView view)
    {
        if (ReferenceEquals(_source, view.RangesByStart))
        {
            return;
        }

        _source = view.RangesByStart;
        _base = [.. _source.Values];
        _starts = new(_base);
        _learnt.RemoveAll(learnt => IsKnownToBase(learnt) || IsOfDroppedTable(learnt));
        DropLeaseholdersOfGoneRanges();
    }

    // No update about a range arrives once its table was dropped. The ranges of a partition are adjacent, so if the directory has any, one
    // of them is among the two nearest.
    private bool IsOfDroppedTable(RangeDescriptor learnt)
    {
        var before = _starts.LastAtOrBefore(learnt.Span.Start.Span);
        return !IsOf(before) && !IsOf(before + 1);

        bool IsOf(int position) => position >= 0 && position < _base.Length && _base[position].PartitionId == learnt.PartitionId;
    }

    // If the directory has no range there, it has the left half of a split and not yet the right one.
    private bool IsKnownToBase(RangeDescriptor learnt) =>
        At(_starts.LastAtOrBefore(learnt.Span.Start.Span), learnt.Span.Start) is { } known && known.Generation >= learnt.Generation;

    private void DropLeaseholdersOfGoneRanges()
    {
        if (_leaseholders.Count <= (_base.Length * 2) + LearntMax)
        {
            return;
        }

        // Leaseholders that are still needed are learned again, at the cost of one hop each.
        _leaseholders.Clear();
    }

    private RangeDescriptor FindTemporary(Key key, bool before)
    {
        var table = TemporaryTables.IdOf(key, before);
        return _temporary = _temporary?.PartitionId == table ? _temporary : TemporaryRoutes.RangeOf(table, Host!.Self.Id);
    }

    private RangeDescriptor? At(int position, Key key) =>
        position >= 0 && _base[position].Span.Contains(key) ? _base[position] : null;
}
