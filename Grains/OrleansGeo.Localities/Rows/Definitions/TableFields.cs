namespace OrleansGeo.Localities;

/// <summary>The fields of the row type of a table or view, which are its visible columns. Pure.</summary>
internal static class TableFields
{
    public static IEnumerable<ColumnAlias> Of(TableDescriptor record) => record.Spec.View is { } view
        ? view.Columns.Select(static (column, i) => new ColumnAlias(i + 1, column.Name))
        : record.Spec.Columns.Zip(record.ColumnIds).Where(static one => !one.First.Hidden)
            .Select(static one => new ColumnAlias(one.Second, one.First.Name));

    /// <summary>Returns the field with the id of a column, or null.</summary>
    public static (int Position, string Name)? Find(TableDescriptor? record, int id) =>
        record is not null && Of(record).Index().FirstOrDefault(one => one.Item.Id == id) is (var position, { } column)
            ? (position, column.Name)
            : null;
}
