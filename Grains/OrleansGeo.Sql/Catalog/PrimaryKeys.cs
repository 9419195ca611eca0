namespace OrleansGeo.Sql.Catalog;

/// <summary>
/// Tells the key under which rows are stored from the primary key that SQL sees. They differ if a table has no primary key, and while
/// its transaction has dropped that. A key by which rows cannot be stored is an index. Before cluster version 3, so was every added key,
/// and a dropped one stayed the stored key.
/// </summary>
internal static class PrimaryKeys
{
    private const string RowIdName = "rowid";

    /// <summary>Returns the column that is the stored key of a table without a primary key.</summary>
    public static ColumnSpec NewRowId(Func<string, bool> isTaken) => new(
        DefinitionNames.Numbered(static number => RowIdName + number, isTaken), DatumType.Uuid, Nullable: false,
        DefaultFunction: ColumnSpec.RandomUuid)
    {
        SqlType = SqlType.Uuid.ToString(),
        Hidden = true,
    };

    public static bool IsRowId(ColumnSpec column) => column is { Hidden: true, HasRandomUuid: true }
        && column.Name.StartsWith(RowIdName, StringComparison.Ordinal);

    public static bool HasRowId(TableSpec table) =>
        table.PrimaryKey is [var key] && table.Columns.Any(one => one.Name == key && IsRowId(one));

    /// <summary>False if equal values of a column can differ, or if a write has one only when its row is complete.</summary>
    public static bool CanStoreBy(TableSpec table, IEnumerable<string> key) => !table.Columns.Any(column => key.Contains(column.Name)
        && (column.GeneratedAs is not null || RowLayout.TypeOf(column).Sql.Kind == TypeKind.Citext));

    /// <summary>Returns the notice for a table whose primary key is an index for that reason.</summary>
    public static string RowIdNotice(TableSpec table) => $"the primary key of \"{table.Name}\" has citext or a generated column, "
        + $"so clients of REST and .NET name its rows by {table.PrimaryKey[0]}";

    /// <summary>True if the rows are stored by a key that was dropped.</summary>
    public static bool IsDropped(TableSpec table) => table.PrimaryKeyName is "" && !HasRowId(table);

    /// <summary>True for a primary key that is not the stored key.</summary>
    public static bool IsAdded(IndexSpec index) => index.Role == IndexRole.PrimaryKey;

    /// <summary>Returns the name of the stored key as a constraint; null if it is not one.</summary>
    public static string? NameOfStored(TableSpec table) =>
        table.PrimaryKeyName is "" || table.PrimaryKey.IsEmpty || HasRowId(table) ? null : table.KeyName();

    /// <summary>Returns the columns of the primary key that SQL sees; none if there is none.</summary>
    public static ImmutableArray<string> ColumnsOf(TableSpec table) => NameOfStored(table) is not null ? table.PrimaryKey
        : table.Indexes.FirstOrDefault(IsAdded)?.ColumnNames() ?? [];

    /// <summary>Returns the names of the indexes and of the primary key.</summary>
    public static IEnumerable<string> IndexNamesOf(TableSpec table) =>
        table.Indexes.Select(static index => index.Name).Union(NameOfStored(table) is { } key ? [key] : [], StringComparer.Ordinal);
}
