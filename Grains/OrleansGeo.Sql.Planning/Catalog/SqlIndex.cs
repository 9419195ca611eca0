using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Catalog;

/// <summary>A primary key or a secondary index.</summary>
/// <param name="IsUnique">Whether no two of the rows that it has are equal in all parts.</param>
internal sealed record SqlIndex(string Name, ImmutableArray<SqlIndexColumn> Columns, bool IsUnique)
{
    /// <summary>The row source's own description of the index.</summary>
    public object? Tag { get; init; }

    /// <summary>It has only the rows for which this is true; null for all. The id of each column is its position in the table.</summary>
    public Expression? Predicate { get; init; }

    /// <summary>The order of the first parts. The others ascend, with nulls first.</summary>
    public ImmutableArray<PartOrder> Orders { get; init; } = [];

    /// <summary>Whether a null equals a null for <see cref="IsUnique"/>.</summary>
    public bool NullsNotDistinct { get; init; }

    public PartOrder OrderAt(int part) => part < Orders.Length ? Orders[part] : default;

    /// <summary>Returns the positions of the columns that its parts and its predicate read. One may occur several times.</summary>
    public IEnumerable<int> InputsIn(SqlTable table) => Columns.Select(part => part.ValueIn(table)).Append(Predicate ?? Constant.True)
        .SelectMany(static value => value.FindColumns()).Select(static column => column.Column);
}
