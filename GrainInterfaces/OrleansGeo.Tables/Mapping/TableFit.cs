namespace OrleansGeo.Tables.Mapping;

/// <summary>Maps objects of a row type to an existing table, after checking once that they match.</summary>
internal sealed class TableFit<TRow>(RowMap<TRow> map, TableInfo table, int[] keyPositions, int[] otherPositions)
    where TRow : class
{
    /// <summary>The table, as it was when it was checked.</summary>
    public TableInfo Table { get; } = table;

    /// <summary>Creates the map. Throws <see cref="GeoMappingException"/> if the type does not match the table.</summary>
    public static TableFit<TRow> Of(RowMap<TRow> map, TableInfo table)
    {
        var spec = table.Spec;
        foreach (var column in map.Columns)
        {
            var at = table.IndexOf(column.Column);
            if (at < 0)
            {
                throw column.Wrong(
                    $"does not exist in the table {spec.Name}, which has {string.Join(", ", spec.Columns.Select(one => one.Name))}");
            }

            if (!HasType(table, at, column.Type))
            {
                throw column.Wrong(
                    $"has the type {column.Property.PropertyType.Name}, which is stored as {ColumnType.NameOf(column.Type)}, "
                    + $"but the column has the type {ColumnType.NameOf(spec.Columns[at].Type)} in the table {spec.Name}");
            }
        }

        var key = new int[spec.PrimaryKey.Length];
        for (var i = 0; i < key.Length; i++)
        {
            key[i] = NamesOf(table, spec.PrimaryKey[i]).Max(map.PositionOf);
            if (key[i] < 0)
            {
                throw new GeoMappingException(
                    typeof(TRow), null, spec.PrimaryKey[i],
                    $"{typeof(TRow).Name} has no property for the key column {spec.PrimaryKey[i]} of the table {spec.Name}");
            }
        }

        return new(map, table, key, [.. Enumerable.Range(0, map.Columns.Length).Except(key)]);
    }

    /// <summary>True when a table has a column of the right type for every property.</summary>
    public static bool HasColumns(RowMap<TRow> map, TableInfo table) =>
        map.Columns.All(column => table.IndexOf(column.Column) is >= 0 and var at && HasType(table, at, column.Type));

    /// <summary>Returns the key of a row. A null in it is kept, so that an insert uses the default.</summary>
    public ImmutableArray<Datum> KeyOf(TRow row)
    {
        var key = ImmutableArray.CreateBuilder<Datum>(keyPositions.Length);
        foreach (var position in keyPositions)
        {
            key.Add(map.Write(row, position));
        }

        return key.MoveToImmutable();
    }

    /// <summary>Returns the other columns of a row.</summary>
    public ImmutableArray<KeyValuePair<string, Datum>> ValuesOf(TRow row, bool withNulls)
    {
        var values = ImmutableArray.CreateBuilder<KeyValuePair<string, Datum>>(otherPositions.Length);
        foreach (var position in otherPositions)
        {
            var value = map.Write(row, position);
            if (withNulls || !value.IsNull)
            {
                values.Add(new(map.Columns[position].Column, value));
            }
        }

        return values.DrainToImmutable();
    }

    private static bool HasType(TableInfo table, int position, DatumType type) =>
        table.Spec.Columns[position].Type == type
        || (table.HistoryOf(position) is { ReturnsFormerType: true } history && history.FormerType == type);

    private static ImmutableArray<string> NamesOf(TableInfo table, string column) =>
        [column, .. table.HistoryOf(table.IndexOf(column))?.FormerNames ?? []];
}
