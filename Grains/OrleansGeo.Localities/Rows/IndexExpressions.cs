using OrleansGeo.Expressions;

namespace OrleansGeo.Localities;

/// <summary>The predicate of an index, and those of its parts that are not columns. Pure, and any thread may use it.</summary>
internal sealed class IndexExpressions
{
    /// <summary>
    /// The work for the entry of an existing row. That for one row varies a little, and an entry that was written must always be found
    /// again. So this is above the limit for a new entry.
    /// </summary>
    public const long StoredWorkBytesMax = 4 * CompiledCheck.WorkBytesMax;

    private const int CheapCharsMax = 400;

    /// <summary>Binds and compiles them.</summary>
    /// <exception cref="SqlException">One is not valid for the columns of the table.</exception>
    public IndexExpressions(IndexSpec index, TableSpec table)
    {
        Predicate = BindPredicate(index, table) is { } predicate ? new(predicate, table, StoredWorkBytesMax) : null;
        Parts = ImmutableArray.CreateRange(
            index.Columns, one => BindPart(one, index, table) is { } part ? new RowExpression(part, table, StoredWorkBytesMax) : null);
        Types = [.. Parts.Select(static part => part is null ? null : StoredType.Declared(part.Bound.Type))];
        AreCostly = Parts.Append(Predicate).Any(static one => one is { HasFixedCost: false })
            || index.Columns.Append(index.Predicate).Sum(static text => text?.Length ?? 0) > CheapCharsMax;
    }

    /// <summary>Null if all rows have an entry.</summary>
    public RowExpression? Predicate { get; }

    /// <summary>The expression of each part; null for a column.</summary>
    public ImmutableArray<RowExpression?> Parts { get; }

    /// <summary>The type in which each of <see cref="Parts"/> is stored.</summary>
    public ImmutableArray<StoredType?> Types { get; }

    /// <summary>True if they can take milliseconds for one row.</summary>
    public bool AreCostly { get; }

    /// <summary>Returns the text of SQL for an element of <see cref="IndexSpec.Columns"/>; null for a column.</summary>
    public static string? TextOf(string element) => IndexSpec.IsExpression(element) ? element[1..^1]
        : IndexSpec.IsLower(element) ? $"lower({Identifiers.Quote(IndexSpec.ColumnOf(element))})"
        : null;

    /// <summary>Returns the tree of an element of <see cref="IndexSpec.Columns"/>; null for a column.</summary>
    /// <exception cref="SqlException">It is not valid for the columns of the table.</exception>
    public static Expression? BindPart(string element, IndexSpec index, TableSpec table)
    {
        if (!IndexSpec.IsLower(element))
        {
            return IndexSpec.IsExpression(element) ? TableExpression.Of(index).Find(one => one.Text == TextOf(element))!.Bind(table) : null;
        }

        // REST can fold any column that is stored as a string, such as a time.
        var (position, column) = table.Columns.Index().First(one => one.Item.Name == IndexSpec.ColumnOf(element));
        var (resolver, value) = (new Resolver(new()), new ColumnRef(position, RowLayout.TypeOf(column).Sql));
        return resolver.Function("lower", value.Type.IsString ? value : resolver.Convert(value, SqlType.Text, CastContext.Explicit));
    }

    /// <summary>Returns the tree of the predicate of an index; null if it has none.</summary>
    /// <exception cref="SqlException">It is not valid for the columns of the table.</exception>
    public static Expression? BindPredicate(IndexSpec index, TableSpec table) =>
        index.Predicate is null ? null : TableExpression.Of(index)[^1].Bind(table);
}
