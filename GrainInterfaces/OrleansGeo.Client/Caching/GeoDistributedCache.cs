using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.Caching.Distributed;
using OrleansGeo.Tables;

namespace OrleansGeo.Client;

/// <summary>The row of an entry of the cache.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The value.</param>
/// <param name="ExpiresAt">When the row expires unless it is used; null for never.</param>
/// <param name="Sliding">How long a use keeps the entry; null if a use changes nothing.</param>
/// <param name="Until">The time beyond which no use keeps it; null if there is none.</param>
internal sealed record CacheRow(
    [property: Key] string Key, byte[] Value, DateTimeOffset? ExpiresAt, TimeSpan? Sliding, DateTimeOffset? Until);

/// <summary>A cache in a table whose rows expire. Reads are strong, so no region sees an entry after its removal.</summary>
internal sealed class GeoDistributedCache(GeoDatabase database, GeoCacheOptions settings) : IDistributedCache
{
    // Most reads of a sliding entry write nothing. In return, it may expire a tenth of its window early.
    private const int RefreshesPerWindow = 10;

    private static readonly TableExpiry s_expiry = TableExpiry.At("expiresAt");

    private readonly LazyTable<CacheRow> _table = new(database.Client, async () =>
    {
        var table = await database.EnsureTableAsync<CacheRow>(settings.Table, settings.Locality);
        if (await database.GetExpiryAsync(settings.Table) != s_expiry)
        {
            await database.SetExpiryAsync(settings.Table, s_expiry);
        }

        return table;
    });

    private DateTimeOffset Now => database.Client.Options.Time.GetUtcNow();

    // The value is right also if its life could not be extended. The next read tries that again.
    public Task<byte[]?> GetAsync(string key, CancellationToken token = default) => ReadAsync(key, mustExtend: false, token);

    public async Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(value);
        var until = options.AbsoluteExpirationRelativeToNow is { } life ? EndOf(life, null) : options.AbsoluteExpiration;
        var end = options.SlidingExpiration is { } sliding ? EndOf(sliding, until) : until;
        await (await _table.OpenAsync(token)).PutAsync(new(key, value, end, options.SlidingExpiration, until), cancellation: token);
    }

    public Task RefreshAsync(string key, CancellationToken token = default) => ReadAsync(key, mustExtend: true, token);

    public async Task RemoveAsync(string key, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        await GeoConditionException.TryAsync((await _table.OpenAsync(token)).DeleteAsync(key, cancellation: token));
    }

    // The thread pool keeps the continuations away from the scheduler of the caller, which is blocked.
    public byte[]? Get(string key) => Task.Run(() => GetAsync(key)).GetAwaiter().GetResult();

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) =>
        Task.Run(() => SetAsync(key, value, options)).GetAwaiter().GetResult();

    public void Refresh(string key) => Task.Run(() => RefreshAsync(key)).GetAwaiter().GetResult();

    public void Remove(string key) => Task.Run(() => RemoveAsync(key)).GetAwaiter().GetResult();

    private async Task<byte[]?> ReadAsync(string key, bool mustExtend, CancellationToken token)
    {
        ArgumentNullException.ThrowIfNull(key);
        var table = await _table.OpenAsync(token);
        var read = await table.GetAsync(key, ReadBound.Strong, token);
        if (read.Value is { Sliding: { } sliding } row && EndOf(sliding, row.Until) is var end
            && (end - row.ExpiresAt >= sliding / RefreshesPerWindow || (end == row.Until && end != row.ExpiresAt)))
        {
            try
            {
                var patch = new Patch<CacheRow>().Set(static one => one.ExpiresAt, end);
                await GeoConditionException.TryAsync(table.PatchAsync(key, patch, Precondition.VersionIs(read.Version), token));
            }
            catch (GeoException failure) when (!mustExtend && GeoException.IsTransient(failure))
            {
                // The write requires the version that was read, so it does no harm if it arrives later.
            }
        }

        return read.Value?.Value;
    }

    private DateTimeOffset EndOf(TimeSpan life, DateTimeOffset? until)
    {
        var (now, limit) = (Now, until ?? DateTimeOffset.MaxValue);
        return life < limit - now ? now + life : limit;
    }
}
