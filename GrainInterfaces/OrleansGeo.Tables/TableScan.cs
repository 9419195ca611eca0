using System.Runtime.CompilerServices;

namespace OrleansGeo.Tables;

/// <summary>
/// A scan of a table. Each enumeration reads the rows again, and shows them at one timestamp, however many pages and ranges it covers. The
/// first page sets the timestamp: a strong scan sees every write that was acknowledged before it began. Pages are read when they are
/// needed, and each is retried like any read.
/// </summary>
/// <typeparam name="TRow">The type of the rows.</typeparam>
public sealed class TableScan<TRow> : IAsyncEnumerable<TRow>
    where TRow : class
{
    private readonly GeoTable<TRow> _table;
    private readonly ScanQuery<TRow> _query;
    private readonly ReadBound _bound;

    internal TableScan(GeoTable<TRow> table, ScanQuery<TRow> query, ReadBound bound) => (_table, _query, _bound) = (table, query, bound);

    /// <summary>The rows.</summary>
    public async IAsyncEnumerator<TRow> GetAsyncEnumerator(CancellationToken cancellationToken = default)
    {
        await foreach (var row in WithVersions(cancellationToken))
        {
            yield return row.Value!;
        }
    }

    /// <summary>Returns the rows with their versions, and the cost of their page.</summary>
    public async IAsyncEnumerable<RowRead<TRow>> WithVersions([EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var left = _query.Take ?? long.MaxValue;
        string? page = null;
        while (left > 0)
        {
            var scan = _query.ToRequest(left, page);
            var (answer, meta) = await _table.ReadAsync(
                (store, options, token) => store.ScanAsync(_table.Reference, scan, _bound, options, token), cancellation);
            foreach (var row in answer.Rows)
            {
                left--;
                yield return _table.ToRead(row, meta);
            }

            page = answer.Next;
            if (page is null)
            {
                yield break;
            }
        }
    }
}
