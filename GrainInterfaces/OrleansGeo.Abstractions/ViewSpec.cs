namespace OrleansGeo;

/// <summary>The definition of a view. See docs/adr/0077.</summary>
/// <param name="Query">Its query, without stars. The names of other records are cut out, because they may change.</param>
/// <param name="Names">The places of these names, in their order.</param>
/// <param name="Columns">The columns. The id of each is its number, from 1.</param>
/// <param name="CheckOption">The conditions that written rows must meet.</param>
[Encoded]
internal sealed record ViewSpec(
    string Query, ImmutableArray<ViewName> Names, ImmutableArray<ViewColumn> Columns, ViewCheckOption CheckOption)
{
    /// <summary>Copies of the collations of CREATE COLLATION that the query names.</summary>
    [StoredSince(4)]
    internal ImmutableArray<CollationSpec> Collations { get; init; } = [];

    /// <summary>True if the query locks rows or uses a sequence.</summary>
    [StoredSince(4)]
    internal bool HasEffects { get; init; }
}

/// <summary>The place of the name of another object in the query of a view.</summary>
/// <param name="Offset">The index in <see cref="ViewSpec.Query"/>.</param>
/// <param name="Record">The identity of its record.</param>
/// <param name="Alias">The name by which the query refers to a table or view, or the name of an index; otherwise null.</param>
/// <param name="Columns">The names by which the query refers to the visible columns that it had then.</param>
[Encoded]
internal sealed record ViewName(int Offset, long Record, string? Alias, ImmutableArray<ColumnAlias> Columns)
{
    [StoredSince(4)]
    internal ViewGap Gap { get; init; } = ViewGap.Name;

    /// <summary>The <see cref="ObjectUse.Part"/> of a field, serial or primary key. A function has it once one was renamed.</summary>
    [StoredSince(4)]
    internal int Part { get; init; }
}

/// <summary>The name of a column with an id in the query of a view.</summary>
[Encoded]
internal sealed record ColumnAlias(int Id, string Name);

/// <summary>A column of a view.</summary>
/// <param name="Name">Its name.</param>
/// <param name="NameInQuery">The name that the query gives to it.</param>
/// <param name="Comment">Its comment, or null.</param>
[Encoded]
internal sealed record ViewColumn(string Name, string NameInQuery, string? Comment);

/// <summary>The clause WITH CHECK OPTION of a view.</summary>
internal enum ViewCheckOption : byte
{
    None = 1,
    Local,
    Cascaded,
}
