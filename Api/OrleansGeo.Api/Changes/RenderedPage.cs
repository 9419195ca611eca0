namespace OrleansGeo.Api.Changes;

/// <summary>
/// The events of a page in one format, which all its readers share. They get it one after the other. If a hundred readers were served at
/// once, every other request of the node would wait behind them.
/// </summary>
/// <param name="parts">The events, in parts that are each sent with one write.</param>
/// <param name="time">The clock.</param>
internal sealed class RenderedPage(Task<List<byte[]>> parts, TimeProvider time)
{
    /// <summary>A part ends after the event that makes it this large.</summary>
    public const int PartBytes = 56 << 10;

    /// <summary>With the framing of HTTP, a part fits a pooled buffer of 64 KiB. It also stays out of the large object heap.</summary>
    public const int PartBytesMax = 63 << 10;

    // The turns are a millisecond apart, and end before the next page is due. Further readers share them.
    private const int Turns = 150;
    private readonly long _began = time.GetTimestamp();
    private int _readers;

    /// <summary>Waits for the turn of a reader, and returns the parts. The first reader and a reader that is late do not wait.</summary>
    public async Task<List<byte[]>> TakeAsync(CancellationToken cancellation)
    {
        var turn = TimeSpan.FromMilliseconds((Interlocked.Increment(ref _readers) - 1) % Turns);
        if (turn - time.GetElapsedTime(_began) is { Ticks: > 0 } wait)
        {
            await Task.Delay(wait, time, cancellation);
        }

        return await parts;
    }
}
