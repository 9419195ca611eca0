namespace OrleansGeo;

/// <summary>A dropped database that can still be brought back.</summary>
/// <param name="Name">The name that it had.</param>
/// <param name="Database">The database with the tables that it had. Its name is now the former one, '@' and its id.</param>
/// <param name="DroppedAt">When it was dropped.</param>
/// <param name="KeptUntil">When it will be removed permanently.</param>
[Encoded]
public sealed record DroppedDatabase(string Name, DatabaseInfo Database, HlcTimestamp DroppedAt, HlcTimestamp KeptUntil);

/// <summary>A table that was brought back.</summary>
/// <param name="Table">The table.</param>
/// <param name="ForeignKeys">The foreign keys that it had, and those of other tables that its drop removed.</param>
[Encoded]
public sealed record UndroppedTable([EncodedAs("TableWithHistory")] TableInfo Table, ImmutableArray<UndroppedForeignKey> ForeignKeys)
{
    /// <summary>
    /// The triggers, checks and defaults that could not come back with it, such as "trigger audit". Also "survival goal region", if its
    /// database no longer has the regions for that.
    /// </summary>
    [Since(4)]
    public ImmutableArray<string> LeftOut { get; init; } = [];
}

/// <summary>A foreign key from or to a table that was brought back.</summary>
/// <param name="Table">The table of the key.</param>
/// <param name="Key">The key. One that is restored holds for new writes, and becomes valid when the rows were read.</param>
/// <param name="Outcome">Whether it is restored.</param>
[Encoded]
public sealed record UndroppedForeignKey(string Table, ForeignKeySpec Key, ForeignKeyOutcome Outcome);

/// <summary>The effect of the undo of a drop on a foreign key.</summary>
public enum ForeignKeyOutcome : byte
{
    /// <summary>The key is back.</summary>
    Restored = 1,

    /// <summary>The key is lost, because its other table is dropped.</summary>
    TableDropped = 2,

    /// <summary>The key is lost, because another constraint of its table has its name.</summary>
    NameTaken = 3,

    /// <summary>The key is lost, because its other table was changed so that the key no longer fits.</summary>
    TableChanged = 4,

    /// <summary>The key is lost, because the table has come back under another name, and so must not act on the tables in use.</summary>
    OtherName = 5,
}

/// <summary>A foreign key that was removed so that its referenced table could be dropped.</summary>
/// <param name="Table">The id of the table of the key.</param>
/// <param name="TableName">The name that this table had.</param>
/// <param name="Key">The key, with its link.</param>
internal sealed record RemovedForeignKey(long Table, string TableName, ForeignKeySpec Key);

/// <summary>Whether a node has an open transaction in a database.</summary>
[Encoded]
internal sealed record DatabaseUsage(bool IsInUse);
