using System.Runtime.CompilerServices;
using OrleansGeo.Tables.Mapping;

namespace OrleansGeo.Tables;

/// <summary>A committed change of a row.</summary>
/// <typeparam name="TRow">The type of the rows.</typeparam>
/// <param name="Kind">What happened.</param>
/// <param name="Key">The key of the row.</param>
/// <param name="Version">The commit timestamp. All changes of a transaction have the same one.</param>
/// <param name="Value">The row after the change; null if it was removed.</param>
/// <param name="Before">The row before the change, if there was one and the feed asked for it.</param>
/// <param name="Cursor">The position after this change. Store it to continue with <see cref="ChangeStart.After"/>.</param>
public sealed record RowChange<TRow>(ChangeKind Kind, RowKey Key, HlcTimestamp Version, TRow? Value, TRow? Before, string Cursor)
    where TRow : class
{
    internal static RowChange<TRow> Of(CommittedChange change) => new(
        change.Kind, RowKey.OfValues(change.Key), change.Version, change.Row is { } row ? RowMap<TRow>.Instance.Read(row) : null,
        change.Before is { } before ? RowMap<TRow>.Instance.Read(before) : null, change.Cursor);
}

/// <summary>A page of a change feed.</summary>
/// <typeparam name="TRow">The type of the rows.</typeparam>
/// <param name="Changes">The changes; possibly none.</param>
/// <param name="Resolved">No change with a version at or below this follows the page. Zero until all initial rows were returned.</param>
/// <param name="Cursor">The position after the page. It advances also while the table does not change.</param>
/// <param name="Meta">The cost of the page.</param>
public sealed record ChangePage<TRow>(ImmutableArray<RowChange<TRow>> Changes, HlcTimestamp Resolved, string Cursor, ResponseMeta Meta)
    where TRow : class;

/// <summary>
/// The changes of a table. An enumeration returns every committed change once, and the changes of one key in order. It does not end, and
/// waits while the cluster is unavailable. A page is read only when it is needed, so a slow reader falls behind and buffers nothing.
/// </summary>
/// <typeparam name="TRow">The type of the rows.</typeparam>
public sealed class ChangeFeed<TRow> : IAsyncEnumerable<RowChange<TRow>>
    where TRow : class
{
    private readonly GeoTable<TRow> _table;
    private readonly GeoClient _client;
    private readonly ChangeRequest _first;

    internal ChangeFeed(GeoTable<TRow> table, GeoClient client, ChangeRequest first) => (_table, _client, _first) = (table, client, first);

    /// <summary>The changes.</summary>
    /// <exception cref="GeoException">The table was dropped, the cursor is invalid, or the changes are no longer kept.</exception>
    public async IAsyncEnumerator<RowChange<TRow>> GetAsyncEnumerator(CancellationToken cancellationToken = default)
    {
        await foreach (var page in Pages(cancellationToken))
        {
            foreach (var change in page.Changes)
            {
                yield return change;
            }
        }
    }

    /// <summary>Returns the changes in pages, about five a second. The first page of a new feed is empty, and marks its start.</summary>
    /// <exception cref="GeoException">The table was dropped, the cursor is invalid, or the changes are no longer kept.</exception>
    public async IAsyncEnumerable<ChangePage<TRow>> Pages([EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var request = _first;
        while (true)
        {
            var (page, meta) = await ReadAsync(request, cancellation);
            yield return new([.. page.Changes.Select(RowChange<TRow>.Of)], page.Resolved, page.Cursor, meta);
            request = request with { Start = new ChangeStart.After(page.Cursor) };
        }
    }

    private async Task<(ChangePage Page, ResponseMeta Meta)> ReadAsync(ChangeRequest request, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                // With a cursor, the table may have been dropped, and its last changes are still to be read.
                if (request.Start is not ChangeStart.After)
                {
                    await _table.CheckAsync(cancellation);
                }

                var read = await _client.Requests.RunAsync(
                    (store, options, token) => store.ReadChangesAsync(request, options, token), null, null, cancellation);
                return (RequestLoop.ValueOf(read, null), read.Meta);
            }
            catch (GeoUnavailableException)
            {
                await Task.Delay(_client.Options.PauseMax, _client.Options.Time, cancellation);
            }
        }
    }
}
