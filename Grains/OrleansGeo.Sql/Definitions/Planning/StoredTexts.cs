using OrleansGeo.Sql.Planning.Binding;

namespace OrleansGeo.Sql;

/// <summary>Changes the expressions that the definition of a table has as text.</summary>
internal static class StoredTexts
{
    /// <summary>Returns the next text of an expression, given the function that binds a text in its place.</summary>
    public delegate string Change(string text, Func<string, StoredExpression> bind);

    /// <summary>Returns a definition with other checks, and with other expressions and predicates in its indexes.</summary>
    /// <param name="table">The definition.</param>
    /// <param name="before">The definition that has the columns for which the texts were written.</param>
    /// <param name="change">Changes one text.</param>
    public static TableSpec InConstraints(TableSpec table, TableSpec before, Change change)
    {
        var columns = RowExpression.ColumnsOf(before);
        return table with
        {
            Checks = [.. table.Checks.Select(check => check with { Expression = change(check.Expression, BindCheck) })],
            Indexes =
            [
                .. table.Indexes.Select(index => index with
                {
                    Columns = [.. index.Columns.Select(part => IndexSpec.IsExpression(part) ? OfPart(part) : part)],
                    Predicate = index.Predicate is { } predicate ? OfIndex(predicate, isPredicate: true) : null,
                }),
            ],
        };

        StoredExpression BindCheck(string text) => StoredExpression.OfCheck(text, table.Name, columns);

        string OfPart(string part) => IndexSpec.Expression(OfIndex(IndexExpressions.TextOf(part)!, isPredicate: false));

        string OfIndex(string text, bool isPredicate) =>
            change(text, next => StoredExpression.OfIndex(next, isPredicate, table.Name, columns));
    }

    /// <summary>Returns a definition with other expressions for the defaults and the generated values of its columns.</summary>
    public static TableSpec InColumns(TableSpec table, Change change) => table with
    {
        Columns =
        [
            .. table.Columns.Select(column => column with
            {
                DefaultFunction = column.DefaultFunction is not { } value ? null
                    : change(value, text => StoredExpression.OfDefault(text, RowLayout.TypeOf(column).Sql)),
                GeneratedAs = column.GeneratedAs is not { } computed ? null
                    : change(computed, text => GeneratedColumns.Bind(column with { GeneratedAs = text }, table)),
            }),
        ],
    };
}
