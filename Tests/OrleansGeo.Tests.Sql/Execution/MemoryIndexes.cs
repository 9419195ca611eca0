using OrleansGeo.Primitives;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>Defines the indexes of <see cref="MemoryTables"/>, and computes their entries.</summary>
internal static class MemoryIndexes
{
    /// <summary>Returns a table with the indexes of some statements CREATE INDEX, which must name them.</summary>
    public static SqlTable WithIndexes(this SqlTable table, params IEnumerable<string> statements) =>
        table with { Indexes = [.. table.Indexes, .. statements.Select(one => Parse(one, table))] };

    /// <summary>Returns the part for an expression.</summary>
    public static SqlIndexColumn PartOf(string expression, IReadOnlyList<SqlColumn> columns) =>
        SqlIndexColumn.Of(TextExpression.Read(expression, new(PlaceKind.IndexPart, "t", columns)).Bound);

    /// <summary>Returns the function that gives the key of a row in an index, or null if the index lacks the row.</summary>
    /// <param name="table">The table.</param>
    /// <param name="index">The index, or null for the primary key.</param>
    public static Func<SqlValue[], SqlValue[]?> KeysOf(SqlTable table, SqlIndex? index)
    {
        var (context, isIndexed) = (new EvaluationContext(), Compile(index?.Predicate ?? Constant.True));
        Evaluator[] parts = [.. table.KeyOf(index).Select(part => Compile(part.ValueIn(table)))];
        return row => isIndexed(row, context) == SqlValue.True ? Array.ConvertAll(parts, part => part(row, context)) : null;
    }

    /// <summary>Returns a function that takes one row after the other, and tells whether a unique key allows it.</summary>
    public static Func<SqlValue[], bool> UniquenessOf(SqlTable table, SqlIndex? index)
    {
        var (keyOf, types) = (KeysOf(table, index), table.KeyOf(index).Select(part => part.TypeIn(table)));
        var seen = new HashSet<SqlValue[]>(new KeyComparer(types));
        return row => keyOf(row) is not [_, ..] key || (key.Contains(SqlValue.Null) && index?.NullsNotDistinct != true) || seen.Add(key);
    }

    private static Evaluator Compile(Expression value) => ExpressionCompiler.Compile(value, position => position);

    // As in the store, an index without declared orders and expressions has its nulls first.
    private static SqlIndex Parse(string statement, SqlTable table)
    {
        var syntax = ((CreateIndexStatement)SqlParser.Parse(statement)[0]).Index;
        var parts = syntax.Columns.Select(part => part.Expression is { } value ? PartOf(value.Text, table.Columns)
            : new(table.Columns.Index().Single(column => column.Item.Name == part.Name.Text).Index));
        var isOrdered = syntax.Predicate is not null || syntax.Columns.Any(part =>
            part.IsDescending || part.HasNullsFirst || part.Expression?.Syntax is not (null or CallSyntax { Name: "lower" }));
        return new(syntax.Name!.Value.Text, [.. parts], syntax.Form == IndexForm.UniqueIndex)
        {
            Predicate = syntax.Predicate is { Text: var text }
                ? TextExpression.Read(text, new(PlaceKind.IndexPredicate, "t", table.Columns)).Bound
                : null,
            Orders = isOrdered ? [.. syntax.Columns.Select(part => new PartOrder(part.IsDescending, !part.HasNullsFirst))] : [],
            NullsNotDistinct = syntax.NullsNotDistinct,
        };
    }
}
