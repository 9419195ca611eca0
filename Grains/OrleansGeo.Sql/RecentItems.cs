namespace OrleansGeo.Sql;

/// <summary>
/// A cache in two generations. When the young one is full, the old one is dropped; an item that is used moves to the young one. So
/// rarely used items do not evict frequently used ones.
/// </summary>
/// <param name="generationSize">It holds at most twice so many items.</param>
internal sealed class RecentItems<TKey, TValue>(int generationSize)
    where TKey : notnull
{
    private Dictionary<TKey, TValue> _young = [];
    private Dictionary<TKey, TValue> _old = [];

    public bool TryGet(TKey key, out TValue value)
    {
        if (_young.TryGetValue(key, out value!))
        {
            return true;
        }

        if (!_old.Remove(key, out value!))
        {
            return false;
        }

        Set(key, value);
        return true;
    }

    public void Set(TKey key, TValue value)
    {
        if (_young.Count >= generationSize)
        {
            (_old, _young) = (_young, []);
        }

        _young[key] = value;
    }

    public void Clear() => (_old, _young) = ([], []);
}
