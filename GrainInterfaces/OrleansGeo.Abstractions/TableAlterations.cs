namespace OrleansGeo;

/// <summary>A change of a column, name or setting of a table. It rewrites no rows, and the table stays in use. Closed.</summary>
[Encoded]
public abstract record TableAlteration
{
    private TableAlteration()
    {
    }

    /// <summary>Drops a column with its checks and foreign keys. A later column with the same name does not have its values.</summary>
    [Encoded(1)]
    public sealed record DropColumn(string Column) : TableAlteration;

    /// <summary>Renames a column. Requests may still use the former name, and rows have both names, until it is removed.</summary>
    [Encoded(2)]
    public sealed record RenameColumn(string Column, string Name) : TableAlteration;

    /// <summary>Removes a former name of a column.</summary>
    [Encoded(3)]
    public sealed record DropFormerColumnName(string Name) : TableAlteration;

    /// <summary>Sets the default of a column for later writes. Existing rows keep their values.</summary>
    /// <param name="Column">The column.</param>
    /// <param name="Value">The default; <see cref="Datum.Null"/> for none.</param>
    /// <param name="Function">A function that generates the default, or null. See <see cref="ColumnSpec.DefaultFunction"/>.</param>
    [Encoded(4)]
    public sealed record SetDefault(string Column, Datum Value, string? Function = null) : TableAlteration
    {
        /// <summary>The tree of a default that SQL has bound, or null. No message has it.</summary>
        internal ExpressionTree? Tree { get; init; }
    }

    /// <summary>Makes a column nullable.</summary>
    [Encoded(5)]
    public sealed record AllowNull(string Column) : TableAlteration;

    /// <summary>
    /// Gives a column a type that holds all values of its type: decimal instead of int64. Values that fit the former type are still
    /// returned in it, until it is removed.
    /// </summary>
    [Encoded(6)]
    public sealed record WidenColumn(string Column, DatumType Type) : TableAlteration;

    /// <summary>Lets a widened column return all values in its new type.</summary>
    [Encoded(8)]
    public sealed record DropFormerType(string Column) : TableAlteration;

    /// <summary>Renames the table. Reads and writes may still use the former name, until it is removed.</summary>
    [Encoded(7)]
    public sealed record Rename(string Name) : TableAlteration;

    /// <summary>Removes a former name of the table.</summary>
    [Encoded(9)]
    public sealed record DropFormerName(string Name) : TableAlteration;

    /// <summary>
    /// Sets <see cref="TableSpec.KeepVersions"/>. A shorter time removes older versions permanently; a longer one brings none back.
    /// </summary>
    [Encoded(10)]
    public sealed record KeepVersions(TimeSpan? Time) : TableAlteration;

    /// <summary>Drops a check, even while it is being added.</summary>
    [Encoded(11)]
    public sealed record DropCheck(string Name) : TableAlteration;

    /// <summary>
    /// Gives a column a sequence, changes it, or removes it if it is null. A new sequence begins at its start; a changed one continues.
    /// </summary>
    [Encoded(12)]
    public sealed record SetSequence(string Column, ColumnSequence? Sequence) : TableAlteration;

    /// <summary>Renames an index. Requests cannot use its former name.</summary>
    [Encoded(13)]
    internal sealed record RenameIndex(string Index, string Name) : TableAlteration;

    /// <summary>Renames a check.</summary>
    [Encoded(14)]
    internal sealed record RenameCheck(string Check, string Name) : TableAlteration;

    /// <summary>Sets <see cref="TableSpec.PrimaryKeyName"/>.</summary>
    [Encoded(15)]
    internal sealed record NamePrimaryKey(string Name) : TableAlteration;

    /// <summary>Sets <see cref="ColumnSpec.Hidden"/>.</summary>
    [Encoded(16)]
    internal sealed record SetHidden(string Column, bool IsHidden) : TableAlteration;

    /// <summary>Makes the sequence of a column continue at a value. Its start stays, and all nodes drop their cached values.</summary>
    [Encoded(17)]
    internal sealed record RestartSequence(string Column, long Value) : TableAlteration;

    /// <summary>Drops a foreign key, even while it is being added.</summary>
    [Encoded(20)]
    public sealed record DropForeignKey(string Name) : TableAlteration;

    /// <summary>Renames a foreign key.</summary>
    [Encoded(21)]
    internal sealed record RenameForeignKey(string Key, string Name) : TableAlteration;
}

/// <summary>The effects of earlier and running changes of a column.</summary>
/// <param name="ColumnId">The column.</param>
[Encoded]
public sealed record ColumnHistory(int ColumnId)
{
    /// <summary>Earlier names that requests may still use, oldest first.</summary>
    public ImmutableArray<string> FormerNames { get; init; } = [];

    /// <summary>The name before the first rename; null if the column was never renamed. Generated values are derived from it.</summary>
    public string? FirstName { get; init; }

    /// <summary>The type before the column was widened, which stored rows and requests may still have; otherwise null.</summary>
    [EncodedAs("TypeOrZero")]
    public DatumType? FormerType { get; init; }

    /// <summary>True while values that fit <see cref="FormerType"/> are returned in that type.</summary>
    public bool ReturnsFormerType { get; init; }

    /// <summary>The id of the operation that checks the rows for nulls; null if there is none. Meanwhile no null can be written.</summary>
    public string? NullCheck { get; init; }
}

/// <summary>A dropped table that can still be read and brought back.</summary>
/// <param name="Name">The name that it had.</param>
/// <param name="Table">The table. Its name is now the former one, '@' and its id; reads use that name.</param>
/// <param name="DroppedAt">When it was dropped.</param>
/// <param name="KeptUntil">When it will be removed permanently.</param>
[Encoded]
public sealed record DroppedTable(
    string Name, [EncodedAs("TableWithHistory")] TableInfo Table, HlcTimestamp DroppedAt, HlcTimestamp KeptUntil);
