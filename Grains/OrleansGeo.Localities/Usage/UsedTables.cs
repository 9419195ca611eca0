using OrleansGeo.Reports;

namespace OrleansGeo.Localities;

/// <summary>The ids of the tables that a statement or request only reads, and of those that it writes. Both lists are sorted.</summary>
internal sealed record UsedTables(ImmutableArray<long> Read, ImmutableArray<long> Written)
{
    public static UsedTables Of(IEnumerable<long> read, IEnumerable<long> written)
    {
        ImmutableArray<long> changed = [.. written.Distinct().Order()];
        return new([.. read.Except(changed).Order()], changed);
    }

    public void AddTo(TableUsage usage, string database, string region, int roundTrips, TableCallKind kind = TableCallKind.Whole)
    {
        if (Read.Length + Written.Length > 0)
        {
            usage.AddCall(database, region, Read.AsSpan(), Written.AsSpan(), roundTrips, kind);
        }
    }
}

/// <summary>Collects the tables that reads and writes use, with those that their foreign keys check or change. Pure.</summary>
internal sealed class UsedTablesBuilder(SystemView view)
{
    private readonly List<long> _read = [];
    private readonly List<long> _written = [];

    public void AddRead(TableDescriptor table) => _read.Add(table.Id);

    /// <summary>Counts as a write, because the locks of rows are at their leaseholder, also in a global table.</summary>
    public void AddLock(TableDescriptor table) => _written.Add(table.Id);

    public void AddInsert(TableDescriptor table)
    {
        _written.Add(table.Id);
        _read.AddRange(table.Spec.ForeignKeys.Select(static key => key.Link!.Parent));
    }

    /// <summary>Adds a change of the columns at some positions.</summary>
    public void AddUpdate(TableDescriptor table, IEnumerable<int> columns) => AddChange(new(table, [.. columns]));

    public void AddDelete(TableDescriptor table) => AddChange(new(table, Columns: null));

    public UsedTables Build() => UsedTables.Of(_read, _written);

    private void AddChange(Change first)
    {
        // Cascades may form a cycle.
        var followed = new HashSet<(long Child, string Key, bool Deletes)>();
        var changes = new Queue<Change>([first]);
        while (changes.TryDequeue(out var change))
        {
            var (table, columns) = change;
            _written.Add(table.Id);
            _read.AddRange(table.Spec.ForeignKeys.Where(key => columns?.Intersect(key.Columns.Select(table.IndexOf)).Any() == true)
                .Select(static key => key.Link!.Parent));
            foreach (var key in ForeignKey.To(view, table).Where(key => columns?.Intersect(key.ParentColumns).Any() != false))
            {
                var action = columns is null ? key.Spec.OnDelete : key.Spec.OnUpdate;
                var deletes = columns is null && action == ForeignKeyAction.Cascade;
                _read.Add(key.Child.Id);
                if (action is ForeignKeyAction.Cascade or ForeignKeyAction.SetNull && followed.Add((key.Child.Id, key.Spec.Name, deletes)))
                {
                    changes.Enqueue(new(key.Child, deletes ? null : key.Columns));
                }
            }
        }
    }

    // A deletion has no columns.
    private readonly record struct Change(TableDescriptor Table, int[]? Columns);
}
