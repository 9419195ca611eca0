namespace OrleansGeo.Files.Ordering;

/// <summary>
/// The order in which the rows of a file are written. It is that of the file, but in a table that refers to itself a parent comes before
/// its first child. If rows refer to each other in a cycle, one is written without its reference and is completed after all others.
/// The same rows always get the same order, and memory does not grow with their number.
/// </summary>
internal sealed class WriteOrder : IDisposable
{
    private const long NoRow = -1;

    private readonly FileTable _table;
    private readonly IEnumerable<FileRow> _rows;
    private readonly ScratchSpace _space;
    private RowGraph _graph = null!;
    private long _placesStart;
    private long _placed;
    private long _incomplete;
    private bool _isMoved;

    // In the second search, no reference is followed that can be null instead.
    private int _search;
    private bool _hasRequiredCycle;

    private WriteOrder(FileTable table, IEnumerable<FileRow> rows, ImportOptions options) =>
        (_table, _rows, _space) = (table, rows, new(options));

    /// <summary>True if the rows are written otherwise than the file has them.</summary>
    public bool IsChanged => _isMoved || _incomplete > 0;

    /// <summary>True if rows must be completed.</summary>
    public bool HasIncompleteRows => _incomplete > 0;

    /// <summary>A sentence about the rows that must be completed; null if there are none.</summary>
    public string? Note => _incomplete == 0 ? null
        : $"Rows refer to each other in cycles. So {_incomplete} of them get a reference only in a second write, after all other rows.";

    /// <summary>Orders some rows of a file. Throws <see cref="FileRefusedException"/> if the disk has no room for them.</summary>
    public static WriteOrder Of(RowFile file, IEnumerable<FileRow> rows, ImportOptions options, CancellationToken cancellation)
    {
        var order = new WriteOrder(file.Table, rows, options);
        try
        {
            // Merges and increments create no parents.
            if (!file.Table.SelfReferences.IsEmpty && options.Mode is "upsert" or "put" or "insert")
            {
                order.Plan(file, cancellation);
            }

            return order;
        }
        catch
        {
            order.Dispose();
            throw;
        }
    }

    /// <summary>Returns all rows. If the order is changed, those that cannot be read come first.</summary>
    public IEnumerable<FileRow> Read()
    {
        if (!IsChanged)
        {
            return _rows;
        }

        var wrong = _graph.HasWrongRows ? _rows.Where(static row => row.Error is not null) : [];
        return wrong.Concat(PlacedIds().Select(id => WithoutPostponed(id, _graph[id])));
    }

    /// <summary>Notes that the store has refused a row, by its <see cref="FileRow.IncompleteId"/>. It is not completed.</summary>
    public void NoteRefused(long id) => _graph[id] = _graph[id] with { IsRefused = true };

    /// <summary>Returns the merges that complete rows. All results of <see cref="Read"/> must be known.</summary>
    public IEnumerable<FileRow> ReadCompletions()
    {
        foreach (var id in HasIncompleteRows ? PlacedIds() : [])
        {
            if (_graph[id] is { Postponed: not 0, IsRefused: false } node)
            {
                var row = _graph.RowOf(id, node);
                var columns = PostponedOf(node).SelectMany(static reference => reference.Columns).Concat(_table.Key).ToArray();
                yield return row with { Values = row.Values.RemoveAll(one => !columns.Contains(one.Position)) };
            }
        }
    }

    /// <summary>Returns the reason why a completion has failed, for the user.</summary>
    public static string DescribeFailedCompletion(string reason) =>
        $"the row is written, but without a reference to another row: {reason}";

    public void Dispose() => _space.Dispose();

    private void Plan(RowFile file, CancellationToken cancellation)
    {
        _graph = new(_space, file, _rows, cancellation);
        _placesStart = _space.Reserve(_graph.Count * sizeof(long));
        do
        {
            (_search, _placed, _incomplete, _isMoved) = (_search + 1, 0, 0, false);
            foreach (var id in _graph.Ids().Where(id => _graph[id].Search != _search))
            {
                PlaceWithParents(id, cancellation);
            }
        }
        while (_search == 1 && _hasRequiredCycle);
    }

    // A depth-first search. Its stack is a list through the nodes, because a chain of parents can be as long as the file.
    private void PlaceWithParents(long first, CancellationToken cancellation)
    {
        Reach(first, NoRow);
        for (var id = first; id != NoRow;)
        {
            cancellation.ThrowIfCancellationRequested();
            var node = _graph[id];
            var row = _graph.RowOf(id, node);
            var parents = FindUnplacedParents(id, row);
            var next = parents.FindIndex(one => !one.IsReached && (_search == 1 || !CanBeNull(one.Reference)));
            if (next >= 0)
            {
                Reach(parents[next].Id, id);
                (id, _isMoved) = (parents[next].Id, true);
            }
            else
            {
                Place(id, node, row, parents);
                id = node.Child;
            }
        }
    }

    private void Reach(long id, long child) => _graph[id] = _graph[id] with { Search = _search, Child = child, IsPlaced = false };

    private List<Parent> FindUnplacedParents(long id, FileRow row)
    {
        var parents = new List<Parent>();
        for (var reference = 0; reference < _table.SelfReferences.Length; reference++)
        {
            if (_graph.FindParent(row, reference) is { } parent && parent != id && _graph[parent] is var node
                && !(node.Search == _search && node.IsPlaced))
            {
                parents.Add(new(parent, reference, IsReached: node.Search == _search));
            }
        }

        return parents;
    }

    // A reference that cannot be postponed is written as it is. The store accepts it if one transaction gets the whole cycle.
    private void Place(long id, RowNode node, FileRow row, List<Parent> later)
    {
        // A completion must find its row, and must not change a later row with the same key.
        var canComplete = !node.IsRepeated && FileRow.EncodeKey(row.ValuesAt(_table.Key)) is not null;
        var postponed = later.Where(one => canComplete && one.Reference < sizeof(ulong) * 8)
            .Where(one => CanBeNull(one.Reference) || !_table.HasConstraints)
            .Aggregate(0UL, static (bits, one) => bits | (1UL << one.Reference));
        _hasRequiredCycle |= later.Exists(one => !CanBeNull(one.Reference));
        _incomplete += postponed == 0 ? 0 : 1;
        _graph[id] = node with { IsPlaced = true, Postponed = postponed };
        _space.Write(_placesStart + (_placed++ * sizeof(long)), id);
    }

    private IEnumerable<long> PlacedIds()
    {
        for (var place = 0L; place < _placed; place++)
        {
            yield return _space.Read<long>(_placesStart + (place * sizeof(long)));
        }
    }

    // Until it is completed, the reference is null, or else names the row itself.
    private FileRow WithoutPostponed(long id, RowNode node)
    {
        var row = _graph.RowOf(id, node);
        if (node.Postponed == 0)
        {
            return row;
        }

        var others = new Dictionary<int, Datum>();
        foreach (var reference in PostponedOf(node))
        {
            var own = row.ValuesAt(reference.Referenced);
            var isNull = reference.Columns.Any(CanBeCleared);
            foreach (var (at, column) in reference.Columns.Index().Where(one => isNull ? CanBeCleared(one.Item) : !IsReferenced(one.Item)))
            {
                others[column] = isNull ? Datum.Null : own[at];
            }
        }

        return new(row.Line, [.. row.Values.Select(one => one with { Value = others.GetValueOrDefault(one.Position, one.Value) })])
        {
            IncompleteId = id,
        };
    }

    private IEnumerable<SelfReference> PostponedOf(RowNode node) =>
        _table.SelfReferences.Take(sizeof(ulong) * 8).Where((_, reference) => ((node.Postponed >> reference) & 1) == 1);

    private bool CanBeNull(int reference) => _table.SelfReferences[reference].Columns.Any(CanBeCleared);

    private bool CanBeCleared(int column) => _table.Columns[column].IsNullable && !IsReferenced(column);

    private bool IsReferenced(int column) =>
        _table.Key.Contains(column) || _table.SelfReferences.Any(reference => reference.Referenced.Contains(column));

    /// <summary>A parent that has no place yet. If the search has reached it, it is a descendant of the row too.</summary>
    private readonly record struct Parent(long Id, int Reference, bool IsReached);
}
