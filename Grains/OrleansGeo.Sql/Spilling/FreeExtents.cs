namespace OrleansGeo.Sql;

/// <summary>The free parts of a file. Neighbours are joined, so that small pages leave room for larger ones.</summary>
internal sealed class FreeExtents
{
    private readonly SortedSet<(long Length, long Start)> _byLength = [];
    private readonly Dictionary<long, long> _endByStart = [];
    private readonly Dictionary<long, long> _startByEnd = [];

    public void Add(long start, long end)
    {
        if (_startByEnd.TryGetValue(start, out var before))
        {
            Remove(before, start);
            start = before;
        }

        if (_endByStart.TryGetValue(end, out var after))
        {
            Remove(end, after);
            end = after;
        }

        _byLength.Add((end - start, start));
        (_endByStart[start], _startByEnd[end]) = (end, start);
    }

    /// <summary>Takes bytes from the smallest part that has them, and returns their offset; null if there is none.</summary>
    public long? TryTake(int bytes)
    {
        if (_byLength.Max.Length < bytes)
        {
            return null;
        }

        var (length, start) = _byLength.GetViewBetween((bytes, 0), _byLength.Max).Min;
        Remove(start, start + length);
        if (length > bytes)
        {
            Add(start + bytes, start + length);
        }

        return start;
    }

    private void Remove(long start, long end)
    {
        _byLength.Remove((end - start, start));
        _endByStart.Remove(start);
        _startByEnd.Remove(end);
    }
}
