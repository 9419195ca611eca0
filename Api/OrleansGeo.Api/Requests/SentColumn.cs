using System.Text.Json;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Requests;

/// <summary>
/// A column that a write names. A request must reach the store unchanged when it is repeated after a change of the column, so that the
/// store recognises it: with the name that was sent, with values of the former type, and even if the column was dropped.
/// </summary>
/// <param name="Spec">The column as the table has or had it.</param>
/// <param name="Position">Its position in the table; -1 if the table no longer has it under this name.</param>
/// <param name="History">Its history, or null.</param>
internal readonly record struct SentColumn(ColumnSpec Spec, int Position, ColumnHistory? History)
{
    /// <summary>Returns the column with a name; null if the table has none, and had none while outcomes of requests are kept.</summary>
    public static SentColumn? Find(TableInfo table, string name)
    {
        if (table.IndexOf(name) is >= 0 and var position)
        {
            return new(table.Spec.Columns[position], position, table.HistoryOf(position));
        }

        foreach (var (earlier, _) in table.Earlier)
        {
            if (earlier.IndexOf(name) is >= 0 and var then)
            {
                return new(earlier.Spec.Columns[then], -1, earlier.HistoryOf(then));
            }
        }

        return null;
    }

    /// <summary>Reads a value of the column, which may be null.</summary>
    public bool TryRead(JsonElement element, out Datum value, out string why)
    {
        var isRead = DatumJson.TryRead(Spec.Type, element, Spec.Form, out value, out why);
        value = History?.FormerType is { } former ? DatumWidening.Back(former, value) : value;
        return isRead;
    }
}
