using System.Linq.Expressions;

namespace OrleansGeo.Tables;

/// <summary>
/// The rows of a table that satisfy predicates, in key order. The nodes evaluate the predicates. They read the whole table for that;
/// <see cref="ScanQuery{TRow}"/> takes the same predicates, and can limit the keys or use an index.
/// </summary>
/// <typeparam name="TRow">The type of the rows.</typeparam>
public sealed class TableQuery<TRow> : IAsyncEnumerable<TRow>
    where TRow : class
{
    private readonly GeoTable<TRow> _table;
    private readonly ScanQuery<TRow> _query;

    internal TableQuery(GeoTable<TRow> table, ScanQuery<TRow> query) => (_table, _query) = (table, query);

    /// <inheritdoc cref="ScanQuery{TRow}.Where(Expression{Func{TRow, bool}})" />
    public TableQuery<TRow> Where(Expression<Func<TRow, bool>> predicate) => new(_table, _query.Where(predicate));

    /// <summary>Counts the rows on the nodes.</summary>
    /// <exception cref="GeoException">The rows could not be counted.</exception>
    public Task<long> CountAsync(CancellationToken cancellation = default) => _table.CountAsync(_query, null, cancellation);

    /// <summary>Reads the rows with a strong scan.</summary>
    public IAsyncEnumerator<TRow> GetAsyncEnumerator(CancellationToken cancellationToken = default) =>
        _table.Scan(_query).GetAsyncEnumerator(cancellationToken);
}
