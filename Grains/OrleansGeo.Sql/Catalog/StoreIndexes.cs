using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Catalog;

/// <summary>The primary key and the indexes of a table as the planner sees them. Pure.</summary>
internal static class StoreIndexes
{
    public static SqlIndex KeyOf(RowLayout layout, string name) =>
        new(name, [.. layout.KeyPositions.Select(position => PartOf(layout, position))], IsUnique: true);

    public static SqlIndex Of(RowLayout layout, RowIndex index)
    {
        var (spec, expressions) = (index.Spec, index.Expressions);
        return new(spec.Name, [.. spec.Columns.Zip(expressions.Parts, Describe)], spec.Unique)
        {
            Predicate = expressions.Predicate?.Bound,
            Orders = index.Orders,
            NullsNotDistinct = spec.NullsNotDistinct,
        };

        SqlIndexColumn Describe(string element, RowExpression? part) => part is null
            ? PartOf(layout, layout.PositionOf(IndexSpec.ColumnOf(element)))
            : SqlIndexColumn.Of(part.Bound, IsFolded(element) ? TextCase.Folded : TextCase.Kept);
    }

    /// <summary>Returns the type in which the values of a part are sought.</summary>
    public static StoredType TypeOf(RowLayout layout, SqlIndexColumn part) =>
        part.Computed is { Type: var type } ? StoredType.Declared(type) : layout.Types[part.Column];

    /// <summary>
    /// Returns the first parts of an index, as far as a query can read them. Stored times that SQL sees as equal can differ in their
    /// nanoseconds. So the parts after a time have no order, and the index is not unique for SQL. JSON has another order in keys than in
    /// SQL. So may a label or a text with a collation, but the planner knows that.
    /// </summary>
    public static SqlIndex Readable(RowLayout layout, SqlIndex index)
    {
        foreach (var (position, part) in index.Columns.Index())
        {
            var type = TypeOf(layout, part);
            var isUsable = type.Sql.Collation is { } collation ? collation.KeyRefusal is null
                : type.KeepsOrder || type.Sql.Behavior.HasUnorderedKeys;
            if (!isUsable || type.HasNanoseconds)
            {
                return index with { Columns = index.Columns[..(isUsable ? position + 1 : position)], IsUnique = false };
            }
        }

        return index;
    }

    private static bool IsFolded(string element) => IndexSpec.IsLower(element) && !IndexSpec.IsLowerCase(element);

    private static SqlIndexColumn PartOf(RowLayout layout, int position) =>
        new(position, layout.Types[position].Sql.HasLooseEquality ? TextCase.Collated : TextCase.Kept);
}
