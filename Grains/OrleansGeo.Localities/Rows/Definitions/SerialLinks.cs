using OrleansGeo.Expressions;

namespace OrleansGeo.Localities;

/// <summary>The links to the sequence of a serial or identity column. Such a link has the ids of the table and the column. Pure.</summary>
internal static class SerialLinks
{
    public static ObjectLink To(TableInfo table, string column)
    {
        var position = table.IndexOf(column);
        var name = QualifiedNames.Beside(table.Spec.Name, SerialNames.Of(table.Spec, table.Spec.Columns[position]));
        return new(LinkKind.Sequence, table.Identity, table.ColumnIds[position], name);
    }
}
