namespace OrleansGeo.Sql.Running;

/// <summary>
/// A cache in two generations. When the young one is full, the old one is dropped; an item that is used moves to the young one. So
/// rarely used items do not evict frequently used ones.
/// </summary>
/// <param name="generationSize">The weight of the items that fill a generation.</param>
internal sealed class RecentItems<TKey, TValue>(int generationSize)
    where TKey : notnull
{
    private Dictionary<TKey, (TValue Value, int Weight)> _young = [];
    private Dictionary<TKey, (TValue Value, int Weight)> _old = [];
    private int _youngWeight;

    public bool TryGet(TKey key, out TValue value)
    {
        var isYoung = _young.TryGetValue(key, out var item);
        var isOld = !isYoung && _old.Remove(key, out item);
        if (isOld)
        {
            Set(key, item.Value, item.Weight);
        }

        value = item.Value;
        return isYoung || isOld;
    }

    public void RemoveAll(Func<TValue, bool> matches)
    {
        foreach (var generation in (Dictionary<TKey, (TValue Value, int Weight)>[])[_young, _old])
        {
            foreach (var (key, _) in generation.Where(item => matches(item.Value.Value)))
            {
                generation.Remove(key);
            }
        }
    }

    public void Set(TKey key, TValue value, int weight = 1)
    {
        if (_youngWeight >= generationSize)
        {
            (_old, _young, _youngWeight) = (_young, [], 0);
        }

        _youngWeight += weight - _young.GetValueOrDefault(key).Weight;
        _young[key] = (value, weight);
    }
}
