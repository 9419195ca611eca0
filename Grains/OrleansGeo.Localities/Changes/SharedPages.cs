namespace OrleansGeo.Localities;

/// <summary>A page of a change feed or an error, and whether the page ends at another cursor than the one at which it began.</summary>
internal readonly record struct SharedPage(GeoResult<ChangePage> Result, bool HasAdvanced);

/// <summary>
/// The pages of change feeds that are being read or were read a moment ago. Readers that are up to date have the same cursor, so a node
/// reads each page once, however many readers it has.
/// </summary>
internal sealed class SharedPages(TimeProvider time)
{
    private const int PagesMax = 64;
    private static readonly TimeSpan s_kept = TimeSpan.FromSeconds(2);
    private readonly Dictionary<(ChangeCursor, PageContent), Task<SharedPage>> _pages = [];

    // The pages that were read, oldest first. Those that are being read take no memory yet, and readers wait for them.
    private readonly List<(ChangeCursor, PageContent)> _kept = [];

    public bool Has(ChangeCursor cursor, PageContent content) => _pages.ContainsKey((cursor, content));

    /// <summary>Returns the page that follows a cursor, and starts to read it if it is not known.</summary>
    public Task<SharedPage> Get(ChangeCursor cursor, PageContent content, Func<Task<SharedPage>> read)
    {
        if (!_pages.TryGetValue((cursor, content), out var page))
        {
            _pages[(cursor, content)] = page = read();
            _ = KeepAsync((cursor, content), page);
        }

        return page;
    }

    // A failure, or a page that ends where it began, must not be the answer to the next request.
    private async Task KeepAsync((ChangeCursor, PageContent) key, Task<SharedPage> page)
    {
        await Task.WhenAny(page);
        if (!page.IsCompletedSuccessfully || !(await page).HasAdvanced)
        {
            _pages.Remove(key);
            return;
        }

        if (_kept.Count == PagesMax)
        {
            Remove(_kept[0]);
        }

        // Does not hold the page, which may be removed earlier.
        _kept.Add(key);
        _ = RemoveLaterAsync(key);
    }

    private async Task RemoveLaterAsync((ChangeCursor, PageContent) key)
    {
        await Task.Delay(s_kept, time);
        Remove(key);
    }

    private void Remove((ChangeCursor, PageContent) key)
    {
        if (_kept.Remove(key))
        {
            _pages.Remove(key);
        }
    }
}
