using OrleansGeo.Expressions;
using OrleansGeo.Sql.Planning.Binding;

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
            index.Columns, element => BindPart(element, table) is { } part ? new RowExpression(part, table, StoredWorkBytesMax) : null);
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

    /// <summary>Binds an element of <see cref="IndexSpec.Columns"/>. Returns null for a column.</summary>
    /// <exception cref="SqlException">It is not valid for the columns of the table.</exception>
    public static StoredExpression? BindPart(string element, TableSpec table)
    {
        // REST can fold any column that is stored as a string, such as a time.
        var column = IndexSpec.IsLower(element) ? table.Columns.First(one => one.Name == IndexSpec.ColumnOf(element)) : null;
        var text = column is null || RowLayout.TypeOf(column).Sql.IsString ? TextOf(element)
            : $"lower({Identifiers.Quote(column.Name)}::text)";
        return Bind(text, isPredicate: false, table);
    }

    /// <summary>Binds the predicate of an index. Returns null if it has none.</summary>
    /// <exception cref="SqlException">It is not valid for the columns of the table.</exception>
    public static StoredExpression? BindPredicate(IndexSpec index, TableSpec table) => Bind(index.Predicate, isPredicate: true, table);

    /// <summary>Returns an index whose expressions and predicate have the exact names of their columns, with its inputs.</summary>
    /// <param name="index">The index.</param>
    /// <param name="table">The table, whose columns have the names that the index uses so far.</param>
    /// <param name="rename">Returns the new name of a column.</param>
    /// <exception cref="SqlException">One is not valid for the columns of the table.</exception>
    public static IndexSpec WithColumnNames(IndexSpec index, TableSpec table, Func<string, string> rename)
    {
        var parts = index.Columns.Select(element => IndexSpec.IsExpression(element) ? BindPart(element, table) : null).ToList();
        var predicate = BindPredicate(index, table);
        return index with
        {
            Columns = [.. index.Columns.Zip(parts, ElementOf)],
            Predicate = predicate?.WithColumnNames(rename),
            Inputs = [.. parts.Append(predicate).SelectMany(static one => one?.Columns ?? []).Distinct().Select(rename)],
        };

        string ElementOf(string element, StoredExpression? part) => part is null
            ? IndexSpec.WithColumn(element, rename(IndexSpec.ColumnOf(element)))
            : IndexSpec.Expression(part.WithColumnNames(rename));
    }

    private static StoredExpression? Bind(string? text, bool isPredicate, TableSpec table) =>
        text is null ? null : StoredExpression.OfIndex(text, isPredicate, table.Name, RowExpression.ColumnsOf(table));
}
