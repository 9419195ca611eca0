namespace OrleansGeo.Grains;

/// <summary>
/// Tells if the live objects nearly fill the heap of this process. The shares of a <see cref="NodeMemory"/> are estimates, so this catches
/// what they miss. Any thread may use it.
/// </summary>
/// <param name="heapBytes">The size at which allocations fail.</param>
/// <param name="time">The clock.</param>
internal sealed class HeapWatch(long heapBytes, TimeProvider time)
{
    // While the heap stays full, collections take at most this part of the time.
    private const int PausesBetweenCollections = 10;

    // The gap between the two sizes is the garbage that must arise before the next collection.
    private readonly long _fullBytes = heapBytes / 16 * 11;
    private readonly long _suspectBytes = heapBytes / 16 * 13;
    private readonly Lock _lock = new();
    private volatile bool _isFull;
    private long _collectAt;

    public bool IsFull()
    {
        if (!_isFull && GC.GetTotalMemory(forceFullCollection: false) < _suspectBytes)
        {
            return false;
        }

        lock (_lock)
        {
            // Only a collection tells live objects from garbage. The runtime may not begin one before an allocation fails.
            var (bytes, began) = (GC.GetTotalMemory(forceFullCollection: false), time.GetTimestamp());
            if (_isFull ? bytes > _fullBytes && began >= _collectAt : bytes >= _suspectBytes)
            {
                GC.Collect();
                _collectAt = began + (PausesBetweenCollections * (time.GetTimestamp() - began));
                _isFull = true;
            }

            _isFull = _isFull && GC.GetTotalMemory(forceFullCollection: false) > _fullBytes;
            return _isFull;
        }
    }
}
