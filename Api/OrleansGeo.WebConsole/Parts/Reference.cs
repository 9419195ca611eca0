namespace OrleansGeo.WebConsole.Parts;

/// <summary>A foreign key with the table that has it.</summary>
internal sealed record Reference(TableSpec Child, ForeignKeySpec Key)
{
    /// <summary>Returns the foreign keys of some tables, by the tables to which they refer.</summary>
    public static ILookup<string, Reference> ByParent(IEnumerable<TableSpec> tables) =>
        tables.SelectMany(static table => table.ForeignKeys, static (table, key) => new Reference(table, key))
            .ToLookup(static one => one.Key.ReferencedTable, StringComparer.Ordinal);

    /// <summary>Returns the columns of the parent to which it refers.</summary>
    public ImmutableArray<string> ColumnsOf(TableSpec? parent) =>
        Key.ReferencedColumns.IsEmpty && parent is not null ? parent.PrimaryKey : Key.ReferencedColumns;
}
