using OrleansGeo.Sql.Planning.Binding;

namespace OrleansGeo.Sql.Catalog;

/// <summary>Writes indexes and their expressions as PostgreSQL does. The pretty form has fewer parentheses.</summary>
internal static class IndexTexts
{
    private const string NullsNotDistinct = " NULLS NOT DISTINCT";

    /// <summary>Returns the text after USING btree.</summary>
    public static string OfIndex(CatalogIndex index, bool isPretty, CatalogSnapshot catalog) =>
        ListsOf(index, isPretty, catalog) + (index.Spec.NullsNotDistinct ? NullsNotDistinct : "")
        + (index.Spec.Predicate is null ? ""
            : $" WHERE {(catalog.IsForDump ? Export(index.Spec.Predicate, index, catalog) : OfPredicate(index, isPretty, catalog))}");

    /// <summary>Returns the text after the keywords of a primary key or unique constraint, with the space before it.</summary>
    public static string OfConstraint(CatalogIndex index, CatalogSnapshot catalog) =>
        $"{(index.Spec.NullsNotDistinct ? NullsNotDistinct : "")} {ListsOf(index, isPretty: false, catalog)}";

    /// <summary>Returns an element of <see cref="IndexSpec.Columns"/> as a statement writes it.</summary>
    public static string OfElement(string element, CatalogIndex index, bool isPretty, CatalogSnapshot catalog) =>
        OfComputed(element, index.Spec, index.Table.Spec, catalog.PrinterOf(index.Table.Spec, isPretty))
        ?? Identifiers.Quote(IndexSpec.ColumnOf(element));

    /// <summary>Does the same for a message, but returns null for a column.</summary>
    public static string? OfComputed(string element, TableSpec table) =>
        table.Indexes.FirstOrDefault(index => index.Columns.Contains(element)) is not { } owner ? null
        : OfComputed(element, owner, table, new(position => Identifiers.Quote(table.Columns[position].Name), PrintStyle.Pretty));

    /// <summary>Returns the parts of an index that are not columns; null if there are none.</summary>
    public static string? OfExpressions(CatalogIndex index, CatalogSnapshot catalog)
    {
        var parts = index.Spec.Columns.Select(element => IndexExpressions.BindPart(element, index.Spec, index.Table.Spec));
        var texts = parts.OfType<Expression>().Select(catalog.PrinterOf(index.Table.Spec, isPretty: false).Print).ToList();
        return texts.Count == 0 ? null : string.Join(", ", texts);
    }

    /// <summary>Returns the predicate of an index; null if it has none.</summary>
    public static string? OfPredicate(CatalogIndex index, bool isPretty, CatalogSnapshot catalog) =>
        IndexExpressions.BindPredicate(index.Spec, index.Table.Spec) is { } predicate
            ? catalog.PrinterOf(index.Table.Spec, isPretty).Print(predicate)
            : null;

    // Only a call of a function needs no parentheses.
    private static string? OfComputed(string element, IndexSpec index, TableSpec table, DefinitionPrinter printer) =>
        IndexExpressions.BindPart(element, index, table) switch
        {
            null => null,
            Call { Function.Name: "subscript" or "slice" or "field" or "timezone" } other => $"({printer.Print(other)})",
            (Call { Function.IsOperator: false } or Coalesce) and var call => printer.Print(call),
            var other => $"({printer.Print(other)})",
        };

    private static string Export(string text, CatalogIndex index, CatalogSnapshot catalog)
    {
        var (table, expression) = (index.Table.Spec, TableExpression.Of(index.Spec).Find(one => one.Text == text)!);
        return $"({catalog.InWritten(DefinitionTexts.Of(expression, expression.Bind(table), catalog.PrinterOf(table, true), catalog))})";
    }

    private static string ListsOf(CatalogIndex index, bool isPretty, CatalogSnapshot catalog)
    {
        var keys = index.Spec.Columns.Select((one, i) => TextOf(one) + TablePrinter.OrderOf(index.Spec.OrderAt(i)));
        var stored = IndexSpec.ElementsOf(index.Spec.Storing);
        return ListOf(keys) + (stored.IsEmpty ? "" : $" INCLUDE {ListOf(stored.Select(TextOf))}");

        string TextOf(string element) => catalog.IsForDump && IndexSpec.IsExpression(element)
            ? Export(IndexExpressions.TextOf(element)!, index, catalog)
            : catalog.InGenerated(OfElement(element, index, isPretty, catalog));

        static string ListOf(IEnumerable<string> all) => $"({string.Join(", ", all)})";
    }
}
