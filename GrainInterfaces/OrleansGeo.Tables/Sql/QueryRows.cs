using System.Collections;

namespace OrleansGeo.Tables;

/// <summary>The rows of a query, and its cost.</summary>
/// <typeparam name="T">The type of the rows.</typeparam>
public sealed class QueryRows<T> : IReadOnlyList<T>
{
    private readonly IReadOnlyList<T> _rows;

    internal QueryRows(IReadOnlyList<T> rows, ResponseMeta meta) => (_rows, Meta) = (rows, meta);

    /// <summary>The cost of the call.</summary>
    public ResponseMeta Meta { get; }

    /// <inheritdoc />
    public int Count => _rows.Count;

    /// <inheritdoc />
    public T this[int index] => _rows[index];

    /// <inheritdoc />
    public IEnumerator<T> GetEnumerator() => _rows.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
