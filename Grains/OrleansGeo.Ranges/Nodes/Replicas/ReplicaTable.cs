using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;

namespace OrleansGeo.Ranges;

/// <summary>
/// The replicas of a node by range. Enumerations are in the order of range ids. A look-up takes the same time for any number of ranges;
/// every message and request needs one. Only look-ups are possible from another thread.
/// </summary>
internal sealed class ReplicaTable
{
    private readonly ConcurrentDictionary<RangeId, RangeReplica> _byRange = [];
    private readonly SortedDictionary<RangeId, RangeReplica> _inOrder = [];

    public int Count => _inOrder.Count;

    public SortedDictionary<RangeId, RangeReplica>.KeyCollection Keys => _inOrder.Keys;

    public SortedDictionary<RangeId, RangeReplica>.ValueCollection Values => _inOrder.Values;

    public RangeReplica this[RangeId range]
    {
        get => _byRange[range];
        set => _byRange[range] = _inOrder[range] = value;
    }

    public bool ContainsKey(RangeId range) => _byRange.ContainsKey(range);

    public bool TryGetValue(RangeId range, [MaybeNullWhen(false)] out RangeReplica replica) => _byRange.TryGetValue(range, out replica);

    public RangeReplica? GetValueOrDefault(RangeId range) => _byRange.GetValueOrDefault(range);

    public void Remove(RangeId range)
    {
        _byRange.TryRemove(range, out _);
        _inOrder.Remove(range);
    }
}
