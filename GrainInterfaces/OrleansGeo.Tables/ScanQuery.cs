using System.Linq.Expressions;
using OrleansGeo.Tables.Predicates;

namespace OrleansGeo.Tables;

/// <summary>The parameters of a scan, which returns rows in the order of the key or of an index.</summary>
/// <typeparam name="TRow">The type of the rows.</typeparam>
public sealed record ScanQuery<TRow>
    where TRow : class
{
    /// <summary>
    /// The secondary index to use; null for the key. <see cref="Prefix"/>, <see cref="From"/> and <see cref="To"/> are then values of its
    /// columns.
    /// </summary>
    public string? Index { get; init; }

    /// <summary>The first key values of all rows to return.</summary>
    public RowKey Prefix { get; init; }

    /// <summary>The first key to return, or its first values.</summary>
    public RowKey? From { get; init; }

    /// <summary>The key before which to stop, or its first values.</summary>
    public RowKey? To { get; init; }

    /// <summary>True to return the rows in descending key order.</summary>
    public bool Descending { get; init; }

    /// <summary>The maximum number of rows of the whole scan; null for all.</summary>
    public long? Take { get; init; }

    /// <summary>The maximum number of rows per request to the cluster, 1 to 10,000.</summary>
    public int PageRows { get; init; } = 1_000;

    internal ImmutableArray<ScanCondition> Conditions { get; init; } = [];

    /// <summary>The columns that the nodes send; empty for all.</summary>
    internal ImmutableArray<string> Columns { get; init; } = [];

    /// <summary>
    /// Adds a predicate, which the nodes evaluate: <c>order => order.Total > 5 &amp;&amp; order.PaidAt == null</c>. Null behaves as in C#.
    /// </summary>
    /// <exception cref="GeoMappingException">The nodes cannot evaluate a part of the predicate. The message names it.</exception>
    public ScanQuery<TRow> Where(Expression<Func<TRow, bool>> predicate)
    {
        var condition = PredicateTranslator<TRow>.Translate(predicate);
        return this with { Conditions = Conditions.AddRange(condition.Operator == ScanOperator.And ? condition.Operands : [condition]) };
    }

    /// <summary>Adds a condition, which the nodes that store the rows evaluate. A null column satisfies no comparison.</summary>
    /// <exception cref="GeoMappingException">The lambda does not name a column, or the literal does not have its type.</exception>
    public ScanQuery<TRow> Where<TValue>(Expression<Func<TRow, TValue>> property, ScanOperator comparison, TValue literal) =>
        Where(row => row.Compare(property, comparison, literal));

    /// <summary>Adds a condition that may test for null, combine comparisons, or look into a json column.</summary>
    /// <exception cref="GeoMappingException">A lambda does not name a column, or a literal does not have its type.</exception>
    public ScanQuery<TRow> Where(Func<ConditionBuilder<TRow>, ScanCondition> condition) =>
        this with { Conditions = Conditions.Add(condition(new())) };

    /// <summary>Creates the request for a page.</summary>
    /// <param name="left">The number of rows that are still to be returned.</param>
    /// <param name="page">The token for the next page; null for the first page.</param>
    internal ScanRequest ToRequest(long left, string? page) => new(
        Prefix.Values, From?.Values, To?.Values, Conditions, Descending, (int)Math.Min(PageRows, left), page)
    {
        Index = Index,
        Columns = Columns,
    };
}
