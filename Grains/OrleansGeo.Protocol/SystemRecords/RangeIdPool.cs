namespace OrleansGeo.Protocol;

/// <summary>
/// The ids that a node has reserved for the ranges of its splits. They come from the same counter as the ids of tables, and a change of the
/// catalog succeeds only if the counter stays the same while it is planned. So a node that splits often reserves more and more ids at a
/// time, and rarely writes the counter. Use it on the scheduler of the node.
/// </summary>
/// <param name="time">Measures the time between two reservations.</param>
internal sealed class RangeIdPool(TimeProvider time)
{
    /// <summary>Test builds only: every split writes the counter.</summary>
    public const string BugReservesOne = "splits.reserve-one-id";

    private const int Growth = 4;
    private const int IdsMax = 1_024;
    private static readonly TimeSpan s_often = TimeSpan.FromSeconds(10);
    private Task _reserving = Task.CompletedTask;
    private (long At, int Count)? _last;
    private long _next;
    private long _end;

    /// <summary>Returns an id; null if this call has tried to reserve some and failed. Concurrent calls share a reservation.</summary>
    /// <param name="reserve">Takes a number of consecutive ids from the counter. Returns the first, or null.</param>
    public async Task<RangeId?> TakeAsync(Func<int, Task<long?>> reserve)
    {
        while (!_reserving.IsCompleted)
        {
            await Task.WhenAny(_reserving);
        }

        if (_next < _end)
        {
            return new(_next++);
        }

        var reserving = ReserveAsync(reserve);
        _reserving = reserving;
        return await reserving;
    }

    private async Task<RangeId?> ReserveAsync(Func<int, Task<long?>> reserve)
    {
        var count = _last is { } last && time.GetElapsedTime(last.At) < s_often && !PlantedBug.Is(BugReservesOne)
            ? Math.Min(Growth * last.Count, IdsMax) : 1;
        if (await reserve(count) is not { } first)
        {
            return null;
        }

        (_next, _end, _last) = (first + 1, first + count, (time.GetTimestamp(), count));
        return new(first);
    }
}
