using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Reading;

/// <summary>
/// Reads the rows of a following table that have some parents, only in the region of these parents. A row with a given primary key is first
/// sought in the region of this node, so that the parent is read only if the row is not there.
/// </summary>
internal sealed class TenantCursor(
    TableRead read, NamedParents parents, bool isOnly, QueryThread thread, IStoreReads reads, EvaluationContext context) : IRowCursor
{
    private readonly TableDescriptor _table = StoreCatalog.InfoOf(read.Table);
    private StoreCursor? _rows;

    /// <summary>The region of this node.</summary>
    public required string Near { get; init; }

    public async ValueTask<IReadOnlyList<SqlValue[]>?> NextAsync()
    {
        if (_rows is not null)
        {
            return await _rows.NextAsync();
        }

        if (IsOfOneKey() && await FindNearAsync() is { } row)
        {
            return row;
        }

        var region = await thread.ReadAsync(() => reads.FindRegionAsync(_table, parents));
        _rows = new(read, isOnly: false, thread, reads, context, region);
        return await _rows.NextAsync();
    }

    public IReadOnlyList<PartialGroup> TakeGroups() => _rows?.TakeGroups() ?? [];

    public void Abandon(int span) => _rows?.Abandon(span);

    public ValueTask DisposeAsync() => _rows?.DisposeAsync() ?? default;

    private bool IsOfOneKey() => read is { Index: null, Spans: [var span], Fragment: not { Reduces: true } }
        && span.Prefix.Length == _table.Spec.PrimaryKey.Length && _table.PartitionIn(Near) is not null;

    private async Task<IReadOnlyList<SqlValue[]>?> FindNearAsync()
    {
        var near = new StoreCursor(read with { Fragment = null }, isOnly, thread, reads, context, Near);
        while (await near.NextAsync() is { } rows)
        {
            if (rows.Count > 0)
            {
                _rows = near;
                return rows;
            }
        }

        return null;
    }
}
