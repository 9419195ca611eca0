using System.Collections;

namespace OrleansGeo.Transactions;

/// <summary>
/// The keys on which one transaction has intents or shared locks in a range, in the order in which they were written. They are usually
/// resolved in that order. Another order, as after a split or a restart, needs an index, which is made only then.
/// </summary>
internal sealed class TransactionKeys(MonoTime since) : IReadOnlyCollection<Key>
{
    private const int SearchedMax = 32;

    // A removed key leaves a null.
    private readonly List<Key?> _keys = new(1);
    private Dictionary<Key, int>? _positions;
    private int _first;

    public MonoTime Since => since;

    public long Bytes { get; set; }

    /// <summary>The commit timestamp that the coordinator has announced; null if none is known.</summary>
    public HlcTimestamp? CommittedAt { get; set; }

    /// <summary>It is known to commit above this timestamp, if it commits.</summary>
    public HlcTimestamp CommitsAbove { get; set; }

    /// <summary>True if its first intent was written after the last schema fence of the range. False if that is not known.</summary>
    public bool HasCurrentSchema { get; set; }

    /// <summary>All its keys, if its anchor is here and was written without a record; empty if they are not known.</summary>
    public ImmutableArray<Key> Unstaged { get; set; } = [];

    public int Count { get; private set; }

    public void Add(Key key)
    {
        _positions?[key] = _keys.Count;
        _keys.Add(key);
        Count++;
    }

    /// <summary>Removes a key that it has.</summary>
    public void Remove(Key key)
    {
        _keys[PositionOf(key)] = null;
        Count--;
        while (_first < _keys.Count && _keys[_first] is null)
        {
            _first++;
        }
    }

    public IEnumerator<Key> GetEnumerator()
    {
        for (var i = _first; i < _keys.Count; i++)
        {
            if (_keys[i] is { } key)
            {
                yield return key;
            }
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private int PositionOf(Key key)
    {
        if (_keys.IndexOf(key, _first, Math.Min(SearchedMax, _keys.Count - _first)) is >= 0 and var near)
        {
            return near;
        }

        _positions ??= Enumerable.Range(_first, _keys.Count - _first).Where(i => _keys[i] is not null).ToDictionary(i => _keys[i]!.Value);
        return _positions[key];
    }
}
