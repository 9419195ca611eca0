namespace OrleansGeo.Cli.Moving.Proposing;

/// <summary>The use of a table, from the source's catalog and statistics.</summary>
/// <param name="Reads">Its scans, since the statistics were reset.</param>
/// <param name="Changes">Its updated and deleted rows in that time.</param>
/// <param name="Rows">Its estimated rows.</param>
/// <param name="HasUuidKey">True if its only unique key is a UUID.</param>
/// <param name="RegionColumn">A column that could be the region column, and whose common values are all names of regions; or null.</param>
internal sealed record TableUse(long Reads = 0, long Changes = 0, long Rows = 0, bool HasUuidKey = false, string? RegionColumn = null);

/// <summary>A column of a <see cref="TableShape"/>.</summary>
/// <param name="Name">Its name, with quotes where PostgreSQL needs them.</param>
/// <param name="Kind">
/// Columns of one kind can refer to each other on the target. Null if <c>FOLLOWS</c> cannot use the column, such as one of <c>citext</c>.
/// </param>
/// <param name="IsNullable">True if it allows nulls.</param>
internal sealed record ColumnShape(string Name, string? Kind, bool IsNullable);

/// <summary>A foreign key of a <see cref="TableShape"/>.</summary>
/// <param name="Columns">Its columns.</param>
/// <param name="Parent">The table that it refers to.</param>
/// <param name="Referenced">The columns there.</param>
/// <param name="Cascades">True if it has <c>ON DELETE CASCADE</c>.</param>
internal sealed record ForeignKeyShape(ImmutableArray<string> Columns, string Parent, ImmutableArray<string> Referenced, bool Cascades);

/// <summary>The columns, keys and use of a table. All names have quotes where PostgreSQL needs them.</summary>
/// <param name="Schema">Its schema.</param>
/// <param name="Table">Its name.</param>
/// <param name="Columns">The columns that arrive.</param>
/// <param name="PrimaryKey">Its primary key; empty if none arrives, or if it is deferrable.</param>
/// <param name="Indexes">The columns of each index that has all rows, and whether it is unique.</param>
/// <param name="ForeignKeys">Its foreign keys.</param>
/// <param name="Use">Its use.</param>
internal sealed record TableShape(
    string Schema, string Table, ImmutableArray<ColumnShape> Columns, ImmutableArray<string> PrimaryKey,
    ImmutableArray<(ImmutableArray<string> Columns, bool IsUnique)> Indexes, ImmutableArray<ForeignKeyShape> ForeignKeys, TableUse Use)
{
    /// <summary>Its name with its schema.</summary>
    public string Name { get; } = $"{Schema}.{Table}";

    /// <summary>Returns a column; null if it does not arrive.</summary>
    public ColumnShape? ColumnOf(string name) => Columns.FirstOrDefault(column => column.Name == name);

    /// <summary>Returns whether an index begins with some columns, in any order.</summary>
    public bool HasIndexOn(ImmutableArray<string> columns, bool mustBeUnique = false) => Indexes.Any(index =>
        (index.IsUnique || !mustBeUnique) && !columns.Except(index.Columns.Take(columns.Length), StringComparer.Ordinal).Any());
}
