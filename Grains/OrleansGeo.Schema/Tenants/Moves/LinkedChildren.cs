namespace OrleansGeo.Schema.Tenants;

/// <summary>
/// Examines the children of the watched keys whose parent has joined or left a tenant during its move. Such a child need not have changed:
/// its parent may have come from another region, or another row may have taken the referenced value.
/// </summary>
internal sealed class LinkedChildren(MoveCalls calls, MovedTables tables)
{
    /// <summary>Test builds only: the unchanged children of a parent that joins the tenant are not examined.</summary>
    public const string BugIgnoresChildren = "large-moves.ignores-children";

    private const int ParentsPerCall = 256;
    private const int ChildrenMax = 1_000;
    private const int BytesMax = 64 << 10;

    private readonly List<(ForeignKey Key, Datum[] Values)> _parents = [];

    /// <summary>Notes a changed row, as it was and is in the tenant. Each is null if the row did not belong to it then.</summary>
    public void Note(TableDescriptor table, FoundValue? before, Datum[]? after)
    {
        foreach (var key in tables.Watched.Where(key => key.Parent.Table.Id == table.Id && key.Child.PartitionIn(tables.From) is not null))
        {
            var old = RowReferences.ValuesOf(before is null ? null : RowLayout.Of(table).Decode(before), key.ParentColumns);
            var now = RowReferences.ValuesOf(after, key.ParentColumns);
            if (old is null || now is null || RowReferences.NameOf(old) != RowReferences.NameOf(now))
            {
                _parents.AddRange(new[] { old, now }.OfType<Datum[]>().Select(values => (key, values)));
            }
        }
    }

    /// <summary>Marks the keys that the children of the noted rows cross. Call it when all rows of the tenant are known.</summary>
    public async Task ExamineAsync(TenantMembers members, HlcTimestamp at)
    {
        var open = _parents.Where(one => !members.IsCrossed(one.Key) && !PlantedBug.Is(BugIgnoresChildren));
        foreach (var parents in open.Chunk(ParentsPerCall))
        {
            await calls.RepeatAsync(async scope => Array.Find(
                await scope.InParallelAsync(parents, (part, parent) => ExamineAsync(part, members, parent.Key, parent.Values, at)),
                static error => error is not null));
        }

        _parents.Clear();
    }

    // Without an index, or with very many children, the key counts as crossed.
    private async Task<GeoError?> ExamineAsync(RequestState scope, TenantMembers members, ForeignKey key, Datum[] values, HlcTimestamp at)
    {
        var ((index, prefix), partition) = (key.FindIndex(at), key.Child.PartitionIn(tables.From)!.Id);
        if (prefix.Length < key.Columns.Length || key.MayBePadded.Contains(true))
        {
            members.NoteCrossed(key);
            return null;
        }

        var first = Array.ConvertAll(prefix, column => values[column]);
        var start = index?.KeyWith(partition, first) ?? TableKeys.Row(partition, TableKeys.PrimaryIndex, first);
        var scan = new RangeOperation.Scan(new(start, start.PrefixEnd), at, Descending: false, ChildrenMax, BytesMax);
        var end = await calls.Core.AskAsync(scope, start, scan);
        var belongs = members.Has(tables.PlaceOf(key, values));
        if (end.Outcome is RangeOutcome.Scanned page && (page.Resume is { IsEmpty: false }
            || page.Rows.Any(row => members.Has(index?.RowOf(row.Key, row.Value) ?? row.Key) != belongs)))
        {
            members.NoteCrossed(key);
        }

        return end.Error ?? MoveCalls.ErrorOfScan(end.Outcome);
    }
}
