using OrleansGeo.Primitives;

namespace OrleansGeo;

/// <summary>Requires that each row names a row of another table, its parent. A row with a null in one of the columns passes.</summary>
/// <param name="Name">The name, with the rules of column names. It is unique among the constraints of the table.</param>
/// <param name="Columns">The columns that name the parent.</param>
/// <param name="ReferencedTable">The table of the parents, in the same database. It may be the table itself.</param>
/// <param name="ReferencedColumns">
/// The columns of its primary key or of a unique index, in the order of <paramref name="Columns"/>. Empty for the primary key.
/// </param>
/// <param name="OnDelete">The effect on the children when their parent is deleted.</param>
/// <param name="OnUpdate">The effect on the children when the referenced columns of their parent change.</param>
[Encoded]
public sealed record ForeignKeySpec(
    string Name,
    ImmutableArray<string> Columns,
    string ReferencedTable,
    ImmutableArray<string> ReferencedColumns,
    ForeignKeyAction OnDelete = ForeignKeyAction.NoAction,
    ForeignKeyAction OnUpdate = ForeignKeyAction.NoAction)
{
    /// <summary>
    /// True if every row is known to have its parent. New writes must meet the key in either case. A key that is added with false leaves
    /// the existing rows untested.
    /// </summary>
    public bool Valid { get; init; } = true;

    /// <summary>The ids from which the names follow. Null until the catalog has resolved the names; it is not sent to clients.</summary>
    internal ForeignKeyLink? Link { get; init; }

    /// <summary>The id of the operation that tests the rows; null if there is none.</summary>
    internal string? Validation { get; init; }

    /// <summary>True if the key is removed again unless its <see cref="Validation"/> succeeds.</summary>
    internal bool IsTentative { get; init; }

    /// <summary>Its comment of SQL, or null.</summary>
    [StoredSince(3)]
    internal string? Comment { get; init; }

    /// <summary>True if a transaction may put its checks off until the commit.</summary>
    [StoredSince(3)]
    internal bool IsDeferrable { get; init; }

    /// <summary>True if a transaction does so unless it asks otherwise.</summary>
    [StoredSince(3)]
    internal bool IsInitiallyDeferred { get; init; }

    /// <summary>True after DISABLE TRIGGER ALL of its table. New children are then checked at the commit.</summary>
    [StoredSince(3)]
    internal bool IsChildDisabled { get; init; }

    /// <summary>True after the same of the referenced table. No action runs, and the commit seeks the children of lost parents.</summary>
    [StoredSince(3)]
    internal bool IsParentDisabled { get; init; }

    /// <summary>Orders the keys that refer to one table by their age. Among keys of one rank, those of older tables are older.</summary>
    [StoredSince(4)]
    internal int Rank { get; init; }

    /// <summary>
    /// True if this is the stored form of <see cref="TableLocality.RegionalByRow.Follows"/>. Such a key only places rows: it has no
    /// actions, and lets a parent be deleted. It is <see cref="Valid"/> if every row is known to be in the region of its parent.
    /// </summary>
    [StoredSince(4)]
    internal bool IsFollowing { get; init; }

    /// <summary>
    /// For a key between two tables that follow: the schema version of its table since which every write has looked for references between
    /// regions. What was known about these before is void. See docs/adr/0097.
    /// </summary>
    [StoredSince(4)]
    internal int WatchedSince { get; init; }
}

/// <summary>The effect on a child when its parent is deleted, or gets other values in the referenced columns.</summary>
public enum ForeignKeyAction : byte
{
    /// <summary>The change is refused, unless the same statement gives the values to another parent.</summary>
    NoAction = 1,

    /// <summary>The change is refused.</summary>
    Restrict = 2,

    /// <summary>The child is deleted too, or gets the new values.</summary>
    Cascade = 3,

    /// <summary>The columns of the child become null.</summary>
    SetNull = 4,
}

/// <summary>The columns of a foreign key, its referenced table and the columns of that, by their ids.</summary>
[Encoded]
internal sealed record ForeignKeyLink(ImmutableArray<int> ColumnIds, long Parent, ImmutableArray<int> ParentColumnIds);
