using System.Collections;

namespace OrleansGeo.Transactions;

/// <summary>
/// The keys on which one transaction has intents or shared locks in a range, in the order in which they were written. They are resolved in
/// about that order, so a removal takes time in proportion to the keys before it, and not to those after it.
/// </summary>
internal sealed class TransactionKeys(MonoTime since) : IReadOnlyList<Key>
{
    private readonly List<Key> _keys = [];
    private int _first;

    public MonoTime Since => since;

    public long Bytes { get; set; }

    public int Count => _keys.Count - _first;

    public Key this[int index] => _keys[_first + index];

    public void Add(Key key) => _keys.Add(key);

    /// <summary>Removes a key that it has.</summary>
    public void Remove(Key key)
    {
        for (var i = _keys.IndexOf(key, _first); i > _first; i--)
        {
            _keys[i] = _keys[i - 1];
        }

        _keys[_first++] = default;
    }

    public IEnumerator<Key> GetEnumerator() => _keys.Skip(_first).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
