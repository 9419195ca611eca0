namespace OrleansGeo.Localities;

/// <summary>
/// The pages of change feeds that are being read or were read a moment ago. Readers that are up to date have the same cursor, so a node
/// reads each page once, however many readers it has.
/// </summary>
internal sealed class SharedPages(TimeProvider time)
{
    private const int PagesMax = 64;
    private static readonly TimeSpan s_kept = TimeSpan.FromSeconds(2);
    private readonly Dictionary<(ChangeCursor, bool), Task<GeoResult<ChangePage>>> _pages = [];
    private readonly List<(ChangeCursor, bool)> _order = [];

    /// <summary>Returns the page that follows a cursor, and starts to read it if it is not known.</summary>
    public Task<GeoResult<ChangePage>> Get(ChangeCursor cursor, bool withBefore, Func<Task<GeoResult<ChangePage>>> read)
    {
        if (!_pages.TryGetValue((cursor, withBefore), out var page))
        {
            if (_order.Count == PagesMax)
            {
                Remove(_order[0]);
            }

            _pages[(cursor, withBefore)] = page = read();
            _order.Add((cursor, withBefore));
            _ = RemoveLaterAsync((cursor, withBefore), page);
        }

        return page;
    }

    // A failure, or a page that ends where it began, must not be the answer to the next request.
    private async Task RemoveLaterAsync((ChangeCursor Cursor, bool WithBefore) key, Task<GeoResult<ChangePage>> page)
    {
        await Task.WhenAny(page);
        if (page.IsCompletedSuccessfully && (await page).Value is { } read && ChangeCursor.Parse(read.Cursor) != key.Cursor)
        {
            // Does not hold the page, which may be removed earlier.
            _ = RemoveAfterAsync(key);
        }
        else if (_pages.GetValueOrDefault(key) == page)
        {
            Remove(key);
        }
    }

    private async Task RemoveAfterAsync((ChangeCursor, bool) key)
    {
        await Task.Delay(s_kept, time);
        Remove(key);
    }

    private void Remove((ChangeCursor, bool) key)
    {
        _pages.Remove(key);
        _order.Remove(key);
    }
}
