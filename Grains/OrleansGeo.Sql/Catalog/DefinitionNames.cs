using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Catalog;

/// <summary>Checks the names of columns, and generates those of constraints and indexes as PostgreSQL does.</summary>
internal static class DefinitionNames
{
    /// <summary>Returns the name that a part of a stored index gives to its column of that index.</summary>
    public static string OfIndexPart(string element, TableSpec table) =>
        IndexExpressions.TextOf(element) is { } text ? OfIndexExpression(text, table) : IndexSpec.ColumnOf(element);

    public static string OfIndexExpression(string text, TableSpec table) =>
        SchemaExpressions.NameOfIndexPart(text, [.. table.Columns.Select(static column => column.Name)]);

    public static string CheckedColumn(Identifier name)
    {
        if (name.Text is "ctid" or "xmin" or "xmax" or "cmin" or "cmax" or "tableoid")
        {
            throw new SqlException(
                SqlStates.DuplicateColumn, $"column name \"{name.Text}\" conflicts with a system column name", name.Offset);
        }

        return name.Text;
    }

    /// <summary>Returns a name such as <c>orders_customer_id_idx</c> that is not taken.</summary>
    public static string Generated(string table, IEnumerable<string> columns, string label, Func<string, bool> isTaken)
    {
        var distinct = new List<string>();
        foreach (var column in columns)
        {
            distinct.Add(Numbered(
                number => NameLength.Truncate(column, NameLength.BytesMax - number.Length) + number, distinct.Contains));
        }

        var middle = string.Join('_', distinct);
        return Numbered(number => Joined(table, middle, label + number), isTaken);
    }

    /// <summary>Returns the first name that is not taken, of those with no number, with 1, with 2 and so on.</summary>
    public static string Numbered(Func<string, string> nameWith, Func<string, bool> isTaken) =>
        Enumerable.Range(0, int.MaxValue).Select(number => nameWith(number == 0 ? "" : $"{number}")).First(name => !isTaken(name));

    // The longer part is cut until the whole fits.
    private static string Joined(string table, string middle, string label)
    {
        var (first, second) = (NameLength.Of(table), NameLength.Of(middle));
        while (first + second > NameLength.BytesMax - label.Length - (middle.Length == 0 ? 1 : 2))
        {
            (first, second) = first > second ? (first - 1, second) : (first, second - 1);
        }

        var start = NameLength.Truncate(table, first);
        return middle.Length == 0 ? $"{start}_{label}" : $"{start}_{NameLength.Truncate(middle, second)}_{label}";
    }
}
