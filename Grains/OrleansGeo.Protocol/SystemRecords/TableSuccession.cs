namespace OrleansGeo.Protocol;

/// <summary>
/// The rules for tables that replace each other. The predecessor is kept like a dropped table, and has the rows of all timestamps before
/// the replacement. The successor has those from then on; its earlier versions mean nothing. Pure. See docs/adr/0053.
/// </summary>
internal static class TableSuccession
{
    /// <summary>The most predecessors of one table that are kept.</summary>
    public const int KeptMax = 32;

    /// <summary>Test builds only: a predecessor is removed although a retry may need an outcome that is recorded in it.</summary>
    public const string BugRemovesOutcomes = "rewrites.removes-outcomes";

    // Each searched predecessor costs a write with an idempotency key one more round trip. Nearly all retries come within minutes.
    private const int SearchedLongMax = 4;
    private const long SearchedMsMin = 3_600_000;

    // No publication takes as long, so this is after the replacement.
    private const long PublicationMsMax = 60_000;

    /// <summary>Returns the first timestamp at which a table has the rows of its line; zero if it has replaced none.</summary>
    public static HlcTimestamp BeganAt(SystemView view, TableDescriptor table) => table.Lineage is not { } lineage ? HlcTimestamp.Zero
        : view.Dropped.TryGetValue(lineage.Predecessor, out var former) ? RemovedTable.Of(view, former).DroppedAt
        : view.Removed.GetValueOrDefault(lineage.Predecessor)?.DroppedAt ?? lineage.FilledAt.AddMillis(PublicationMsMax);

    /// <summary>Returns the table that a table has replaced; null if there is none, or if its ranges are gone.</summary>
    public static TableRecord? PredecessorOf(SystemView view, TableDescriptor table) =>
        table.Lineage is { } lineage ? view.Dropped.GetValueOrDefault(lineage.Predecessor) : null;

    /// <summary>Returns a table, and then its predecessors for as long as they can be read.</summary>
    public static IEnumerable<TableRecord> LineOf(SystemView view, TableRecord table, Func<TableRecord, bool> isReadable)
    {
        for (var one = table; one is not null && (ReferenceEquals(one, table) || isReadable(one)); one = PredecessorOf(view, one.Info))
        {
            yield return one;
        }
    }

    /// <summary>Returns the id of the newest table that has replaced a table, or of that itself.</summary>
    public static long NewestOf(SystemView view, long table)
    {
        while (view.TableOf(table)?.Info.Successor is > 0 and var next)
        {
            table = next;
        }

        return table;
    }

    /// <summary>Returns the newest table of a table's line, also if the records between them are gone; null if all are.</summary>
    public static TableDescriptor? TodayOf(SystemView view, TableDescriptor table) => view.TableOf(NewestOf(view, table.Id))?.Info
        ?? view.Tables.Values.Concat(view.Dropped.Values).Select(static record => record.Info)
            .FirstOrDefault(one => one.Identity == table.Identity && one.Successor == 0);

    /// <summary>
    /// False for a predecessor that must go: its line was purged, many later ones are kept, or its rows may have to be elsewhere by now.
    /// </summary>
    public static bool HasLine(SystemView view, TableDescriptor table)
    {
        var newest = table;
        for (var later = 0; newest.Successor != 0; later++)
        {
            if (later == KeptMax || view.TableOf(newest.Successor)?.Info is not { } next
                || (view.Dropped.ContainsKey(next.Id) && !DroppedTables.IsKeptName(next.Spec.Name)))
            {
                return false;
            }

            newest = next;
        }

        return HomeOf(newest) == HomeOf(table) || view.DatabaseOrDropped(table.Database)?.Spec
            is not ({ SuperRegions.IsEmpty: false } or { Placement: PlacementPolicy.Restricted });

        static (Type Kind, string? Region) HomeOf(TableDescriptor one) =>
            (one.Spec.Locality.GetType(), (one.Spec.Locality as TableLocality.Regional)?.Region);
    }

    /// <summary>True if a key of one table names the same row in another of its line.</summary>
    public static bool HaveSameKey(TableDescriptor a, TableDescriptor b)
    {
        return KeyOf(a).SequenceEqual(KeyOf(b));

        static IEnumerable<(int Id, DatumType Type)> KeyOf(TableDescriptor table) =>
            table.Spec.PrimaryKey.Select(table.IndexOf).Select(position => (table.ColumnIds[position], table.Spec.Columns[position].Type));
    }

    /// <summary>Returns a table whose foreign keys refer to another parent instead of one.</summary>
    public static TableDescriptor Relinked(TableDescriptor child, long former, long successor) => ForeignKeyStates.Change(
        child, key => key.Link!.Parent == former, key => key with { Link = key.Link! with { Parent = successor } });

    /// <summary>Returns the predecessors in which the outcomes of requests may be recorded, each with its last definition.</summary>
    public static IEnumerable<TableDescriptor> WithOutcomes(TableDescriptor table) => table.Earlier.Select(static earlier => earlier.Table)
        .Where(then => then.Id != table.Id).Reverse().DistinctBy(static then => then.Id);

    /// <summary>True for a predecessor in which the outcomes of requests are still looked up.</summary>
    public static bool IsSearched(SystemView view, TableDescriptor table) => table.Successor != 0 && !PlantedBug.Is(BugRemovesOutcomes)
        && TodayOf(view, table) is { } today && WithOutcomes(today).Any(then => then.Id == table.Id);

    /// <summary>Returns the <see cref="TableDescriptor.Earlier"/> of a successor. Its predecessor must be closed.</summary>
    public static ImmutableArray<EarlierDescriptor> EarlierAfter(TableDescriptor predecessor, HlcTimestamp now)
    {
        ImmutableArray<EarlierDescriptor> all =
        [
            .. predecessor.Earlier.Select(earlier => earlier.LeftAt == HlcTimestamp.Zero ? earlier with { LeftAt = now } : earlier),
            new(predecessor with { Earlier = [] }, now),
        ];
        return StillSearched(all, today: 0, now);
    }

    /// <summary>Returns the earlier versions of a table, without the predecessors that are too many and too old to be searched.</summary>
    public static ImmutableArray<EarlierDescriptor> StillSearched(ImmutableArray<EarlierDescriptor> earlier, long today, HlcTimestamp now)
    {
        var predecessors = earlier.Where(one => one.Table.Id != today).Reverse().DistinctBy(static one => one.Table.Id).Take(KeptMax);
        var searched = predecessors.Where((one, later) => later < SearchedLongMax || now <= one.LeftAt.AddMillis(SearchedMsMin))
            .Select(static one => one.Table.Id).Append(today).ToHashSet();
        return earlier.RemoveAll(one => !searched.Contains(one.Table.Id));
    }
}
