namespace OrleansGeo.Localities;

/// <summary>A table whose changes a feed reads.</summary>
/// <param name="Table">The table.</param>
/// <param name="DroppedAt">When it was dropped; null if it is in use.</param>
internal readonly record struct FeedTable(TableDescriptor Table, HlcTimestamp? DroppedAt);

/// <summary>The stored tables that have the changes of one table in one window. They differ from it if it was replaced since.</summary>
/// <param name="Name">The name that it has now.</param>
/// <param name="Table">The table that has its rows at the end of the window.</param>
/// <param name="Replaced">Null unless the window has only the moment at which that has replaced this one.</param>
internal sealed record WindowTables(string Name, TableDescriptor Table, TableDescriptor? Replaced)
{
    /// <summary>Returns the table of a stored row.</summary>
    public TableDescriptor Of(FoundValue row) => Replaced?.HomeOf(row.Key) is null ? Table : Replaced;
}

/// <summary>The tables of a change feed, as a view of the catalog has them.</summary>
/// <param name="Database">The database.</param>
/// <param name="Table">The <see cref="TableDescriptor.Identity"/> of the table; zero for the feed of the whole database.</param>
/// <param name="EndsAtDrops">
/// True if a window ends at each drop, and has all remaining changes of the dropped table, also those with later versions. So the drop
/// follows them, and precedes the later changes of a table that takes the name. Otherwise each change is in the window of its version.
/// </param>
internal sealed record ChangeSource(DatabaseRecord Database, long Table, bool EndsAtDrops)
{
    /// <summary>Test builds only: a feed continues although a table with unread changes was removed.</summary>
    public const string BugSkipsRemoved = "changes.skips-removed-table";

    /// <summary>Test builds only: a feed reads all changes of a table in its newest successor.</summary>
    public const string BugSkipsReplacements = "rewrites.feed-skips-replacement";

    // A reader has all changes of a table when it is this far past the drop.
    private long DelayMs => EndsAtDrops ? 0 : RemovedTable.DropDelayMs;

    /// <summary>Returns the identity of the feed in new cursors.</summary>
    public ulong IdOn(IGatewayHost host) => ChangeCursor.FeedOf(TokenKeys.Current(host), Database.Id, Table);

    /// <summary>True if a cursor names this feed, and is not bound to an installation of the cluster.</summary>
    public bool IsUnboundIn(IGatewayHost host, ChangeCursor cursor) =>
        cursor.Feed == ChangeCursor.FeedOf(host.TokenSecret.Span, Database.Id, Table);

    /// <summary>True if a cursor names this feed.</summary>
    public bool IsNamedIn(IGatewayHost host, ChangeCursor cursor) =>
        cursor.Feed == ChangeCursor.FeedOf(TokenKeys.Bound(host), Database.Id, Table) || IsUnboundIn(host, cursor);

    /// <summary>Returns the tables that are in use.</summary>
    public IEnumerable<TableDescriptor> TablesInUse(SystemView view) => view.TableOf(Table) is { } table && !view.Dropped.ContainsKey(Table)
        ? [table.Info]
        : view.Tables.Values.Select(static table => table.Info).Where(Has);

    /// <summary>Returns the tables that a reader has yet to read in its window, in the order of their identities.</summary>
    public FeedTable[] TablesFor(IGatewayHost host, ChangeCursor cursor) =>
    [
        .. TablesInUse(host.System).Select(static table => new FeedTable(table, null)).Concat(DroppedAfter(host, cursor))
            .Where(one => one.Table.Identity >= cursor.Table).OrderBy(static one => one.Table.Identity),
    ];

    /// <summary>Returns the dropped tables that can still be read, and whose last changes a reader does not have yet.</summary>
    public IEnumerable<FeedTable> DroppedAfter(IGatewayHost host, ChangeCursor cursor) => host.System.Dropped.Values
        .Where(table => Has(table.Info) && table.Info.Successor == 0 && IsReadable(host, table))
        .Select(table => new FeedTable(table.Info, RemovedTable.Of(host.System, table).DroppedAt))
        .Where(one => one.DroppedAt > (cursor.Resolved?.AddMillis(-DelayMs) ?? cursor.UpTo));

    /// <summary>
    /// Returns the end of a new window, given the latest possible one. The catalog must be complete up to that. The moment at which a
    /// table is replaced is a window of its own.
    /// </summary>
    public HlcTimestamp EndOfWindow(IGatewayHost host, ChangeCursor latest)
    {
        var dropped = DroppedAfter(host, latest).ToList();
        var replacements = TablesInUse(host.System).Concat(dropped.Select(static one => one.Table))
            .Where(static table => table.Lineage is not null && !PlantedBug.Is(BugSkipsReplacements))
            .SelectMany(table => LineOf(host, table).Select(one => TableSuccession.BeganAt(host.System, one)).TakeWhile(IsAhead));
        return replacements.Select(at => IsAhead(at.Previous) ? at.Previous : at)
            .Concat(EndsAtDrops ? dropped.Select(static one => one.DroppedAt!.Value) : []).Append(latest.UpTo).Min();

        bool IsAhead(HlcTimestamp at) => at > latest.Resolved;
    }

    /// <summary>Returns the stored tables for the window of a reader, or the error if one of them was removed.</summary>
    public static (WindowTables? Tables, GeoError? Error) InWindow(IGatewayHost host, TableDescriptor table, ChangeCursor cursor)
    {
        var (name, began) = (DroppedTables.PlainName(table.Spec.Name), HlcTimestamp.Zero);
        foreach (var one in LineOf(host, table))
        {
            began = PlantedBug.Is(BugSkipsReplacements) ? HlcTimestamp.Zero : TableSuccession.BeganAt(host.System, one);
            if (began <= (cursor.Resolved ?? cursor.UpTo))
            {
                return (new(name, one, Replaced: null), null);
            }

            if (began <= cursor.UpTo && LineOf(host, one).ElementAtOrDefault(1) is { } former)
            {
                return (new(name, one, former), null);
            }
        }

        return (null, Missed(began));
    }

    /// <summary>Returns the tables that cannot be read any more, and whose changes end after the position of a reader.</summary>
    public IEnumerable<(long Table, HlcTimestamp End)> MissedBy(IGatewayHost host, ChangeCursor cursor)
    {
        var (view, from) = (host.System, cursor.Resolved ?? cursor.UpTo);
        var gone = view.Removed.Where(one => Has(one.Key, one.Value.Database) && !view.Dropped.ContainsKey(one.Key))
            .Select(static one => (Table: one.Key, one.Value.DroppedAt));
        var going = view.Dropped.Values.Where(table => Has(table.Info) && !IsReadable(host, table))
            .Select(table => (Table: table.Info.Identity, RemovedTable.Of(view, table).DroppedAt));

        // The trace of a table stands for older ones too, once these are as old as versions are kept.
        var isRecent = cursor.Resolved?.AddMillis(host.VersionRetentionMs) > host.Clock;
        return gone.Concat(going).Select(one => (one.Table, End: one.DroppedAt.AddMillis(DelayMs)))
            .Where(one => one.End > from && !PlantedBug.Is(BugSkipsRemoved)
                && !(isRecent && one.Table < cursor.Table && one.End <= cursor.UpTo));
    }

    /// <summary>Returns the error for a reader that has missed changes of a removed table; null if it has missed none.</summary>
    public GeoError? CheckMissed(IGatewayHost host, ChangeCursor cursor) =>
        MissedBy(host, cursor).Max(static one => (HlcTimestamp?)one.End) is { } oldest ? Missed(oldest) : null;

    private static GeoError Missed(HlcTimestamp oldest) => TooOldErrors.Of(oldest) with
    {
        Detail = $"a table was removed before its last changes were read; the oldest timestamp that can be read is {oldest}",
    };

    private static IEnumerable<TableDescriptor> LineOf(IGatewayHost host, TableDescriptor table) =>
        TableSuccession.LineOf(host.System, new(table, default), former => IsReadable(host, former)).Select(static one => one.Info);

    private static bool IsReadable(IGatewayHost host, TableRecord dropped) => DroppedTables.MayBeKept(host.System, dropped.Info)
        || host.Clock < RemovedTable.Of(host.System, dropped).DroppedAt.AddMillis(RemovedTable.GraceMs);

    private bool Has(TableDescriptor table) =>
        Has(table.Identity, table.Database) && table.Spec.Kind == RecordKind.Table && !UnfinishedTables.IsUnlisted(table.Spec.Name);

    // A table with a lower id belonged to an earlier database of this name.
    private bool Has(long table, string database) => Table != 0 ? table == Table : database == Database.Spec.Name && table > Database.Id;
}
