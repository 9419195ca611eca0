using OrleansGeo.Descriptions;

namespace OrleansGeo.Protocol;

/// <summary>Says whose data a range holds. Users know their tables and regions, but not the ids of ranges. Pure.</summary>
internal static class RangeNames
{
    /// <summary>Returns the table of a range.</summary>
    public static RangeOwner OwnerOf(this SystemView view, RangeDescriptor range) => range.PartitionId == 0 ? new(RangeOwnerKind.System)
        : view.TableOf(range.PartitionId)?.Info is not { } table ? new(RangeOwnerKind.DroppedTable)
        : view.Dropped.ContainsKey(table.Id) ? new(RangeOwnerKind.DroppedTable, table.Database, table.Spec.Name)
        : new(RangeOwnerKind.Table, table.Database, table.Spec.Name);

    /// <summary>Returns the text for <see cref="RangeInfo.Table"/>.</summary>
    public static string OwnerNameOf(this SystemView view, RangeDescriptor range) => view.OwnerOf(range).Format(range.PartitionId);

    /// <summary>Returns the home region of the rows of a range; null for system data, and if the table is not known.</summary>
    public static string? HomeOf(this SystemView view, RangeDescriptor range) =>
        view.TableOf(range.PartitionId)?.Info.HomeOf(range.PartitionId);

    /// <summary>Names a range in a message, for example "range r7 of shop.orders in us-east1".</summary>
    public static string Describe(this SystemView view, RangeDescriptor range) =>
        range.PartitionId == 0 ? $"range {range.Id} of the system data"
        : view.HomeOf(range) is [_, ..] home ? $"range {range.Id} of {OwnerInMessage(view, range)} in {home}"
        : $"range {range.Id} of {OwnerInMessage(view, range)}";

    /// <summary>Returns the same as the facts of an error.</summary>
    public static ImmutableSortedDictionary<string, string> FactsOf(this SystemView view, RangeDescriptor range)
    {
        var facts = ImmutableSortedDictionary<string, string>.Empty.Add("range", range.Id.Value.ToString());
        facts = view.OwnerOf(range).TableInUse() is { } table ? facts.Add("database", table.Database).Add("table", table.Table) : facts;
        return view.HomeOf(range) is [_, ..] home ? facts.Add("homeRegion", home) : facts;
    }

    // Until its transaction commits, a new table is stored like a dropped one.
    private static string OwnerInMessage(SystemView view, RangeDescriptor range) =>
        view.TableOf(range.PartitionId)?.Info is { Hold: not null } table && HeldTables.IsHidden(table)
            ? $"a new table of {table.Database}"
            : view.OwnerNameOf(range);
}
