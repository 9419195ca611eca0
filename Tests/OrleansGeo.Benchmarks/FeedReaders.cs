using System.Diagnostics;

namespace OrleansGeo.Benchmarks;

/// <summary>Readers of the table's change feed, which count the changes that they receive.</summary>
internal sealed class FeedReaders : IDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _readers = [];
    private readonly long[] _changes;

    private FeedReaders(int count) => _changes = new long[count];

    private static ReadOnlySpan<byte> ChangeLine => "event: change\n"u8;

    /// <summary>Starts readers that call a store. They receive every put that begins afterwards.</summary>
    public static async Task<FeedReaders> StartAsync(IGeoStore store, int count)
    {
        var readers = new FeedReaders(count);
        var request = new ChangeRequest(BenchCluster.Database, BenchCluster.Table.Table, ChangeStart.Now);
        for (var reader = 0; reader < count; reader++)
        {
            var first = await store.ReadChangesAsync(request, RequestOptions.Default, default);
            readers._readers.Add(readers.FollowAsync(reader, store, request, first));
        }

        return readers;
    }

    /// <summary>Starts readers of server-sent events, each with a connection. They receive every put that begins afterwards.</summary>
    public static async Task<FeedReaders> StartAsync(HttpClient client, Uri feed, int count)
    {
        var readers = new FeedReaders(count);
        for (var reader = 0; reader < count; reader++)
        {
            readers._readers.Add(readers.FollowAsync(reader, await client.GetStreamAsync(feed)));
        }

        return readers;
    }

    /// <summary>Waits until each reader has exactly so many changes, and stops them.</summary>
    public async Task FinishAsync(long changes)
    {
        var began = Stopwatch.GetTimestamp();
        while (_changes.Min() < changes && Stopwatch.GetElapsedTime(began) < s_patience)
        {
            await await Task.WhenAny([Task.Delay(20), .. _readers]);
        }

        await _stop.CancelAsync();
        await Task.WhenAll(_readers).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_changes.Any(received => received != changes))
        {
            throw new BenchFailedException($"readers received {_changes.Min()} to {_changes.Max()} changes of {changes} puts");
        }
    }

    public void Dispose() => _stop.Dispose();

    private async Task FollowAsync(int reader, IGeoStore store, ChangeRequest request, GeoResult<ChangePage> page)
    {
        while (!_stop.IsCancellationRequested)
        {
            KvBench.Check(page);
            _changes[reader] += page.Value!.Changes.Length;
            page = await store.ReadChangesAsync(
                request with { Start = new ChangeStart.After(page.Value.Cursor) }, RequestOptions.Default, default);
        }
    }

    // The last bytes of a read are kept, because a line can continue in the next one.
    private async Task FollowAsync(int reader, Stream events)
    {
        await using var _ = events;
        var (buffer, kept) = (new byte[64 << 10], 0);
        while (await events.ReadAsync(buffer.AsMemory(kept), _stop.Token) is > 0 and var read)
        {
            var bytes = buffer.AsSpan(0, kept + read);
            _changes[reader] += bytes.Count(ChangeLine);
            kept = Math.Min(bytes.Length, ChangeLine.Length - 1);
            bytes[^kept..].CopyTo(buffer);
        }

        throw new BenchFailedException("a change feed has ended");
    }
}
