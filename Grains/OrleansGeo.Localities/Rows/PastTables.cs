using System.Runtime.CompilerServices;

namespace OrleansGeo.Localities;

/// <summary>
/// Finds the definition by which the rows of a table are read at an earlier timestamp: the columns and indexes of today, in the partitions
/// of that time. When a table stops being regional by row, its old versions stay in the partitions that it has left. Pure.
/// </summary>
internal static class PastTables
{
    /// <summary>Test builds only: earlier timestamps are read in the partitions of today.</summary>
    public const string BugCurrentPartitions = "locality.reads-past-with-current-partitions";

    // An entry stays in TableDescriptor.Earlier for at least this long after its end.
    private const long EarlierKeptMs = 25 * 3600 * 1000;

    private static readonly ConditionalWeakTable<TableDescriptor, TableDescriptor[]> s_former = [];

    /// <summary>Returns the definition for a timestamp that is not before <see cref="KnownFrom"/>. Mostly it is the table itself.</summary>
    public static TableDescriptor At(TableDescriptor table, HlcTimestamp at)
    {
        for (var i = 0; i < table.FormerLayouts.Length && !PlantedBug.Is(BugCurrentPartitions); i++)
        {
            if (at <= table.FormerLayouts[i].Until)
            {
                return s_former.GetValue(table, static table => [.. table.FormerLayouts.Select(layout => With(table, layout))])[i];
            }
        }

        return table;
    }

    /// <summary>
    /// Returns the oldest timestamp whose partitions are known. It is zero unless the table stopped being regional by row, and its old
    /// record does not have the time of that change.
    /// </summary>
    public static HlcTimestamp KnownFrom(TableRecord table)
    {
        var from = HlcTimestamp.Zero;
        foreach (var partition in table.Info.Partitions)
        {
            if (IsUnrecorded(table.Info, partition.Id))
            {
                var left = LastWithRegion(table.Info, partition.Id)?.LeftAt ?? table.Version.AddMillis(-EarlierKeptMs);
                from = HlcTimestamp.Later(from, left == HlcTimestamp.Zero ? table.Version : left);
            }
        }

        return from;
    }

    /// <summary>Returns the definition for a stored row at a timestamp; null if the region that it had is not known any more.</summary>
    public static TableDescriptor? OfRow(TableDescriptor table, Key stored, HlcTimestamp at)
    {
        var partition = table.Partitions.Length == 1 ? table.Id : TableKeys.TableOf(stored.Span);
        return !IsUnrecorded(table, partition) ? At(table, at)
            : LastWithRegion(table, partition) is { } earlier ? With(table, LayoutOf(earlier.Table, at))
            : null;
    }

    /// <summary>Returns the layout that a table that is regional by row has now.</summary>
    public static FormerLayout LayoutOf(TableDescriptor table, HlcTimestamp until) => new(
        until,
        table.ColumnIds[table.IndexOf(((TableLocality.RegionalByRow)table.Spec.Locality).Column)],
        [.. table.Partitions.Where(static one => one.Region.Length > 0).Select(static one => new TablePartition(one.Id, one.Region))]);

    private static bool IsUnrecorded(TableDescriptor table, long partition) =>
        table.HomeOf(partition) is { Length: 0 } && table.FormerHomeOf(partition) is null;

    private static EarlierDescriptor? LastWithRegion(TableDescriptor table, long partition) =>
        table.Earlier.LastOrDefault(earlier => earlier.Table.HomeOf(partition) is { Length: > 0 });

    // A region column that was added later has the value that it gave to the existing rows, like any added column.
    private static TableDescriptor With(TableDescriptor table, FormerLayout layout)
    {
        var position = table.ColumnIds.IndexOf(layout.RegionColumnId);
        var then = position >= 0 ? table.Spec.Columns[position].Name : string.Empty;
        var now = (table.Spec.Locality as TableLocality.RegionalByRow)?.Column;
        var home = Datum.FromString(table.HomeOf(table.Id)!);
        return table with
        {
            Spec = table.Spec with
            {
                Locality = new TableLocality.RegionalByRow(then),
                Columns = [.. table.Spec.Columns.Select(one => one.Name == now && now != then ? one with { Default = home } : one)],
            },
            Partitions = layout.Partitions,
            Becomes = null,
            GatherRegion = null,
        };
    }
}
