using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>A column that a name can mean. A column of USING can be computed from both sides of its join.</summary>
internal sealed record NamedValue(string Name, Expression Value)
{
    /// <summary>Whether only its name finds the column: a star and the columns of an alias leave it out.</summary>
    public bool IsHidden { get; init; }

    /// <summary>Whether the whole row has the column although it is hidden.</summary>
    public bool IsInWholeRow { get; init; }

    /// <summary>Whether the whole row has the column, and a natural join compares it.</summary>
    public bool IsPartOfRow => !IsHidden || IsInWholeRow;

    /// <summary>See <see cref="SqlColumn.IsImplicit"/>.</summary>
    public bool IsImplicit { get; init; }

    /// <summary>The name before an alias has renamed the column, or null.</summary>
    public string? DeclaredName { get; init; }

    public static NamedValue Of(SqlColumn column, Expression value) =>
        new(column.Name, value) { IsHidden = column.IsHidden, IsImplicit = column.IsImplicit };
}

/// <summary>An item of FROM as names see it.</summary>
/// <param name="Name">Null for the columns of a join without an alias.</param>
internal sealed record Relation(string? Name, ImmutableArray<NamedValue> Columns)
{
    private readonly ILookup<string, NamedValue> _byName = Columns.ToLookup(column => column.Name, StringComparer.OrdinalIgnoreCase);

    /// <summary>The schema that may qualify the name; null unless the relation is a table under its own name.</summary>
    public string? Schema { get; init; }

    /// <summary>The name of the table whose rows these are, which is that of their type; null for other relations.</summary>
    public string? Table { get; init; }

    /// <inheritdoc cref="RecordShape.Source"/>
    public string? Source { get; init; }

    /// <summary>The offset of its item of FROM, if that item is not a join and can be given a <see cref="NotNull"/>.</summary>
    public int? ItemOffset { get; init; }

    /// <summary>Whether its columns need its name, because a join with USING offers them instead.</summary>
    public bool NeedsQualifier { get; init; }

    /// <summary>Whether this is the left side of a right or full join as the right side sees it: it may not refer to it.</summary>
    public bool IsForbidden { get; init; }

    /// <summary>Whether this is a function with one column. Then the relation's name also means that column.</summary>
    public bool IsScalar { get; init; }

    /// <summary>Whether an outer join can put nulls in the place of its row.</summary>
    public bool IsOptional { get; init; }

    /// <summary>A column that is null only where an outer join has found no row; null if none is known.</summary>
    public Expression? NotNull { get; init; }

    /// <summary>Whether these are all columns of a stored row, which then also has a <see cref="RowVersion"/>.</summary>
    public bool IsStored { get; init; }

    public bool IsView { get; init; }

    /// <summary>The version of the stored row; null if it is computed from the columns.</summary>
    public Expression? Version { get; init; }

    /// <summary>Returns the one or two columns that match a name best, or none.</summary>
    public List<NamedValue> FindBest(Identifier name) => NameMatch.FindBest(name, match => Find(name.Text, match));

    public IEnumerable<NamedValue> Find(string name, NameMatch match) =>
        IsStored && Version is not null && name == RowVersion.ColumnName && !Columns.Any(column => column.Name == name)
            ? [new(name, Version)]
            : _byName[name].Where(column => match.Accepts(name, column.Name, column.IsImplicit));
}
