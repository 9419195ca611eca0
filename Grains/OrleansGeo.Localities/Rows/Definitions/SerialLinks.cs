using OrleansGeo.Expressions;

namespace OrleansGeo.Localities;

/// <summary>The links to the sequence of a serial or identity column. Such a link has the ids of the table and the column. Pure.</summary>
internal static class SerialLinks
{
    public static ObjectLink To(TableDescriptor table, string column)
    {
        var position = table.IndexOf(column);
        var name = QualifiedNames.Beside(table.Spec.Name, SerialNames.Of(table.Spec, table.Spec.Columns[position]));
        return new(LinkKind.Sequence, table.Identity, table.ColumnIds[position], name);
    }

    /// <summary>
    /// Returns a link to a sequence as it must be now: with its present name, and with its own record if the serial was detached. Returns
    /// null if the database lacks the sequence, and for other links.
    /// </summary>
    public static ObjectLink? Find(ObjectLink link, ObjectGraph objects)
    {
        if (link.Kind != LinkKind.Sequence || objects.FindRecord(link.Record) is not { } record)
        {
            return null;
        }

        return record.Spec.Columns.ElementAtOrDefault(record.ColumnIds.IndexOf(link.Part)) switch
        {
            _ when link.Part == ObjectUse.Whole => link with { Name = record.Spec.Name },
            { Sequence: not null } column => To(record, column.Name),
            { } column when objects.FindSequence(column.OwnedSequence) is { } owned => new(link.Kind, owned.Id, Part: 0, owned.Spec.Name),
            _ => null,
        };
    }
}
