using OrleansGeo.Primitives;

namespace OrleansGeo.WebConsole.Parts;

/// <summary>The key of a row in the address of a page, and on the page.</summary>
internal static class RowKeys
{
    /// <summary>Returns the key as a choice of the page. It is empty for a key that is the empty string.</summary>
    public static string TextOf(VersionedRow row) =>
        string.Join('/', row.Key.Select(static value => Uri.EscapeDataString(DatumText.Format(value))));

    /// <summary>Reads the result of <see cref="TextOf"/>; null if it is not a key of the table.</summary>
    public static ImmutableArray<Datum>? Parse(TableInfo table, string text)
    {
        var (literals, key) = (text.Split('/'), ImmutableArray.CreateBuilder<Datum>());
        foreach (var (name, literal) in table.Spec.PrimaryKey.Zip(literals))
        {
            var column = table.Spec.Columns[table.IndexOf(name)];
            if (!DatumText.TryParse(column.Type, Uri.UnescapeDataString(literal), column.Form, out var value, out _))
            {
                return null;
            }

            key.Add(value);
        }

        return literals.Length == table.Spec.PrimaryKey.Length ? key.ToImmutable() : null;
    }

    /// <summary>Puts quotes around a value of a key that could be neither seen nor clicked without them.</summary>
    public static string Visible(string value) => string.IsNullOrWhiteSpace(value) ? $"\"{value}\"" : value;
}
