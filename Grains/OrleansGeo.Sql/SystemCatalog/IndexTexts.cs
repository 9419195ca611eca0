using OrleansGeo.Sql.Planning.Binding;

namespace OrleansGeo.Sql;

/// <summary>Writes indexes and their expressions as PostgreSQL does. The pretty form has fewer parentheses.</summary>
internal static class IndexTexts
{
    private const string NullsNotDistinct = " NULLS NOT DISTINCT";

    /// <summary>Returns the text after USING btree.</summary>
    public static string OfIndex(CatalogIndex index, bool isPretty, CatalogSnapshot catalog) =>
        ListsOf(index, isPretty, catalog) + (index.Spec.NullsNotDistinct ? NullsNotDistinct : "")
        + (index.Spec.Predicate is not { } predicate ? ""
            : $" WHERE {(catalog.IsForDump ? Export(predicate, isPredicate: true, index, catalog) : OfPredicate(index, isPretty))}");

    /// <summary>Returns the text after the keywords of a primary key or unique constraint, with the space before it.</summary>
    public static string OfConstraint(CatalogIndex index, CatalogSnapshot catalog) =>
        $"{(index.Spec.NullsNotDistinct ? NullsNotDistinct : "")} {ListsOf(index, isPretty: false, catalog)}";

    /// <summary>Returns an element of <see cref="IndexSpec.Columns"/> as a statement writes it.</summary>
    public static string OfElement(string element, TableSpec table, bool isPretty) =>
        OfComputed(element, table, isPretty) ?? Identifiers.Quote(IndexSpec.ColumnOf(element));

    /// <summary>Does the same, but returns null for a column. Only a call of a function needs no parentheses.</summary>
    public static string? OfComputed(string element, TableSpec table, bool isPretty) =>
        IndexExpressions.BindPart(element, table)?.Bound is not { } bound ? null
        : TryPrint(bound, table, isPretty) is not { } text ? element
        : bound is Call { Function.IsOperator: false } or Coalesce ? text
        : $"({text})";

    /// <summary>Returns the parts of an index that are not columns; null if there are none.</summary>
    public static string? OfExpressions(CatalogIndex index)
    {
        var texts = index.Spec.Columns.Select(element => IndexExpressions.BindPart(element, index.Table.Spec) is { } part
            ? TryPrint(part.Bound, index.Table.Spec, isPretty: false) ?? element
            : null);
        return texts.OfType<string>().ToList() is [_, ..] all ? string.Join(", ", all) : null;
    }

    /// <summary>Returns the predicate of an index; null if it has none.</summary>
    public static string? OfPredicate(CatalogIndex index, bool isPretty) =>
        IndexExpressions.BindPredicate(index.Spec, index.Table.Spec) is not { } predicate ? null
        : TryPrint(predicate.Bound, index.Table.Spec, isPretty) ?? (isPretty ? index.Spec.Predicate : $"({index.Spec.Predicate})");

    private static string? TryPrint(Expression bound, TableSpec table, bool isPretty) =>
        new ExpressionTexts([.. table.Columns.Select(static column => column.Name)], isPretty).TryPrint(bound);

    // A dump has the written text, because only that is sure to have the same meaning again.
    private static string Export(string text, bool isPredicate, CatalogIndex index, CatalogSnapshot catalog)
    {
        var table = index.Table.Spec;
        var exported = StoredLiterals.Export(text, (syntax, context) => SchemaExpressions.BindIndexed(
            syntax, isPredicate, table.Name, RowExpression.ColumnsOf(table), new(catalog: null, [], context)));
        return $"({catalog.InWritten(DumpCatalog.Qualified(exported, catalog.Objects.ExtensionSchema))})";
    }

    private static string ListsOf(CatalogIndex index, bool isPretty, CatalogSnapshot catalog)
    {
        var keys = index.Spec.Columns.Select((one, i) => TextOf(one) + TablePrinter.OrderOf(index.Spec.OrderAt(i)));
        var stored = IndexSpec.ElementsOf(index.Spec.Storing);
        return ListOf(keys) + (stored.IsEmpty ? "" : $" INCLUDE {ListOf(stored.Select(TextOf))}");

        string TextOf(string element) => catalog.IsForDump && IndexSpec.IsExpression(element)
            ? Export(IndexExpressions.TextOf(element)!, isPredicate: false, index, catalog)
            : catalog.InGenerated(OfElement(element, index.Table.Spec, isPretty));

        static string ListOf(IEnumerable<string> all) => $"({string.Join(", ", all)})";
    }
}
