namespace OrleansGeo.Sql.Planning.Catalog;

/// <summary>The tables that a statement can name.</summary>
internal interface ISqlCatalog
{
    /// <summary>Returns the table with exactly this name, or null.</summary>
    SqlTable? FindTable(string name);

    /// <summary>The names of all tables, for suggestions in error messages.</summary>
    IEnumerable<string> TableNames => [];
}

internal sealed record SqlColumn(string Name, SqlType Type, bool IsNullable);

/// <summary>A column of a key or index.</summary>
/// <param name="Column">The position of the column in its table.</param>
/// <param name="IsLower">Whether the index holds <c>lower(column)</c>. Such a column serves only equality, and gives no order.</param>
internal readonly record struct SqlIndexColumn(int Column, bool IsLower = false);

/// <summary>A primary key or a secondary index. Its entries ascend, with nulls first.</summary>
internal sealed record SqlIndex(string Name, ImmutableArray<SqlIndexColumn> Columns, bool IsUnique)
{
    /// <summary>The row source's own description of the index.</summary>
    public object? Tag { get; init; }
}

/// <summary>A table as the binder and the optimiser see it.</summary>
/// <param name="PrimaryKey">The positions of the columns of the primary key. It is empty if the table has none.</param>
/// <param name="Indexes">The secondary indexes that can be read.</param>
internal sealed record SqlTable(
    string Name, ImmutableArray<SqlColumn> Columns, ImmutableArray<int> PrimaryKey, ImmutableArray<SqlIndex> Indexes)
{
    /// <summary>The row source's own description of the table.</summary>
    public object? Tag { get; init; }

    /// <summary>Returns the columns of an index, or of the primary key for null.</summary>
    public ImmutableArray<SqlIndexColumn> KeyOf(SqlIndex? index) =>
        index?.Columns ?? [.. PrimaryKey.Select(column => new SqlIndexColumn(column))];
}
