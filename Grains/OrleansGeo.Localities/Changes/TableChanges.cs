namespace OrleansGeo.Localities;

/// <summary>
/// A position among the changes of a table within a window, which are ordered by row and then by version. It is the same in all partitions.
/// </summary>
/// <param name="Row">The encoded key columns of a row. All changes of earlier rows are before the position.</param>
/// <param name="Version">The changes of this row up to this version are before the position too; zero for none.</param>
internal readonly record struct ChangePosition(Key Row, HlcTimestamp Version) : IComparable<ChangePosition>
{
    /// <summary>The position before all changes.</summary>
    public static ChangePosition First => new(Key.Min, HlcTimestamp.Zero);

    public int CompareTo(ChangePosition other) => (Row, Version).CompareTo((other.Row, other.Version));
}

/// <summary>A change of a row, as stored.</summary>
/// <param name="Position">The row and the version of the change.</param>
/// <param name="After">The stored row after the change; null if it was deleted.</param>
/// <param name="Before">The stored row before the change; null if there was none.</param>
internal readonly record struct StoredChange(ChangePosition Position, FoundValue? After, FoundValue? Before);

/// <summary>The changes that follow a position, or why there are none.</summary>
/// <param name="Changes">The changes in order; possibly none.</param>
/// <param name="Next">The position from which to continue; null at the end of the table.</param>
/// <param name="Error">The reason why nothing was read.</param>
internal readonly record struct StoredChangePage(List<StoredChange> Changes, ChangePosition? Next, GeoError? Error);

/// <summary>
/// Reads the changes of a table. A row that moves to another region is deleted in one partition and written in another, at one timestamp.
/// So the partitions are merged by row and version: the move is one change, and the changes of a row stay in order.
/// </summary>
internal static class TableChanges
{
    /// <summary>Test builds only: the changes of a partition are returned although another partition was not read as far.</summary>
    public const string BugIgnoresSlowPartition = "changes.ignores-slow-partition";

    /// <summary>Returns the stored spans of the rows of a table, without its indexes.</summary>
    public static IEnumerable<KeySpan> SpansOf(TableDescriptor table) =>
        table.Partitions.Select(static partition => TableKeys.Span(partition.Id, TableKeys.PrimaryIndex));

    /// <summary>Reads the changes that follow a position. The table must have all partitions that the window has.</summary>
    public static async Task<StoredChangePage> ReadAsync(
        VersionScans scans, RequestState scope, TableDescriptor table, ChangeWindow window, ChangePosition from)
    {
        // Within a row, only that row is read, from the version of the position on.
        var isWithinRow = from.Version > HlcTimestamp.Zero;
        if (isWithinRow && window.After is null)
        {
            return new([], new(from.Row.Successor, HlcTimestamp.Zero), null);
        }

        window = isWithinRow ? window with { After = from.Version } : window;
        KeySpan[] spans = [.. SpansOf(table)];
        var pages = await scope.InParallelAsync(spans, (fork, span) =>
        {
            var start = new Key([.. span.Start.Span, .. from.Row.Span]);
            return scans.ReadAsync(fork, isWithinRow ? KeySpan.Of(start) : new(start, span.End), window);
        });
        if (pages.Select(static page => page.Error).FirstOrDefault(static error => error is not null) is { } failed)
        {
            return new([], null, failed);
        }

        var next = pages.Select((page, i) => EndOf(page, spans[i].Start.Length)).Min();
        var last = PlantedBug.Is(BugIgnoresSlowPartition) ? null : next;
        var changes = Merge(pages.SelectMany((page, i) => ChangesOf(page.Versions, spans[i].Start.Length, window.After))
            .Where(change => last is not { } end || change.Position.CompareTo(end) <= 0), isSorted: pages.Length == 1);
        return new(changes, next ?? (isWithinRow ? new(from.Row.Successor, HlcTimestamp.Zero) : null), null);
    }

    /// <summary>
    /// Does the same for the moment at which a table is replaced. Each row of the predecessor is deleted then, and each of the successor
    /// is written. Rows of both with the same key are one change.
    /// </summary>
    public static async Task<StoredChangePage> ReadReplacementAsync(
        VersionScans scans, RequestState scope, (TableDescriptor Former, TableDescriptor Next) tables, HlcTimestamp at, ChangePosition from)
    {
        var first = from.Version > HlcTimestamp.Zero ? from.Row.Successor : from.Row;
        (KeySpan Span, bool IsFormer)[] parts =
            [.. SpansOf(tables.Former).Select(static span => (span, true)), .. SpansOf(tables.Next).Select(static span => (span, false))];
        var pages = await scope.InParallelAsync(parts, (fork, part) => scans.ReadAsync(
            fork, new(new([.. part.Span.Start.Span, .. first.Span]), part.Span.End), new(null, part.IsFormer ? at.Previous : at)));
        if (pages.Select(static page => page.Error).FirstOrDefault(static error => error is not null) is { } failed)
        {
            return new([], null, failed);
        }

        var next = pages.Zip(parts, static (page, part) => EndOf(page with { Versions = [] }, part.Span.Start.Length)).Min();
        var changes = pages.Zip(parts, (page, part) => page.Versions.Where(static row => row.Value is not null).Select(row =>
            new StoredChange(new(RowOf(row.Key, part.Span.Start.Length), at), part.IsFormer ? null : row, part.IsFormer ? row : null)));
        var complete = changes.SelectMany(static some => some).Where(change => next is not { } end || change.Position.CompareTo(end) <= 0);
        return new(Merge(complete, isSorted: false), next, null);
    }

    // The position up to which a page has all changes of its partition; null if it has all.
    private static ChangePosition? EndOf(VersionPage page, int prefixLength) => page.Next is not { } next ? null
        : new(RowOf(next, prefixLength), page.Versions is [.., var last] && last.Key == next ? last.Version : HlcTimestamp.Zero);

    private static Key RowOf(Key stored, int prefixLength) => new(stored.Array[prefixLength..]);

    private static IEnumerable<StoredChange> ChangesOf(List<FoundValue> versions, int prefixLength, HlcTimestamp? after)
    {
        FoundValue? previous = null;
        foreach (var version in versions)
        {
            var before = previous is { Value: not null } && previous.Key == version.Key ? previous : null;
            if (!(version.Version <= after) && (version.Value is not null || before is not null))
            {
                yield return new(new(RowOf(version.Key, prefixLength), version.Version), version.Value is null ? null : version, before);
            }

            previous = version;
        }
    }

    private static List<StoredChange> Merge(IEnumerable<StoredChange> changes, bool isSorted)
    {
        var merged = new List<StoredChange>();
        foreach (var change in isSorted ? changes : changes.OrderBy(static change => change.Position))
        {
            if (merged is [.., var last] && last.Position == change.Position)
            {
                merged[^1] = new(last.Position, last.After ?? change.After, last.Before ?? change.Before);
            }
            else
            {
                merged.Add(change);
            }
        }

        return merged;
    }
}
