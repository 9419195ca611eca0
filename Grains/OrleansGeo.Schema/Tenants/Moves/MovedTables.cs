namespace OrleansGeo.Schema.Tenants;

/// <summary>The tables that the move of a tenant reads and writes, as they were when it began. Pure.</summary>
internal sealed class MovedTables
{
    private readonly List<TableDescriptor> _records;

    public MovedTables(SystemView view, TableDescriptor root, TenantMove move)
    {
        var tables = new TenantTables(view, root);
        (Move, From, Tenant) = (move, root.HomeOf(move.From) ?? "", new(tables, TenantTables.Locate(root, RowMapper.KeyOf(move.From))));
        Watched =
        [
            .. tables.All.SelectMany(table => LocalChildren.KeysOf(view, table).Concat(ForeignKey.To(view, table)))
                .Where(LocalChildren.AreWatched).DistinctBy(static key => (key.Child.Id, key.Spec.Name)),
        ];
        var linked = Watched.SelectMany(static key => new[] { key.Child, key.Parent.Table });
        _records = [.. tables.All.Concat(linked).DistinctBy(static table => table.Id)];
        Obstacle = tables.Keys.Select(FindObstacle).FirstOrDefault(static reason => reason is not null);
        Followers = Obstacle is null ? tables.Keys.ConvertAll(key => new MovedTable(view, key, From, move.To)) : [];
    }

    public TenantMove Move { get; }

    /// <summary>The region that the tenant leaves.</summary>
    public string From { get; }

    public Tenant Tenant { get; }

    /// <summary>The tables whose rows move, each after its parent.</summary>
    public List<MovedTable> Followers { get; }

    /// <summary>The keys of <see cref="LocalChildren"/> from or to these tables.</summary>
    public List<ForeignKey> Watched { get; }

    /// <summary>The reason why no switch can move the tenant; null without one.</summary>
    public string? Obstacle { get; }

    /// <summary>The partitions that the switch writes.</summary>
    public KeySpan[] Written =>
        [.. Followers.SelectMany(static table => new[] { TableKeys.Span(table.Source), TableKeys.Span(table.Target) })];

    /// <summary>The tables whose rows in the former region decide what the move writes.</summary>
    public IEnumerable<TableDescriptor> Read => Followers.Select(static one => one.Table)
        .Concat(Watched.Select(static key => key.Child).Where(table => table.PartitionIn(From) is not null)).DistinctBy(one => one.Id);

    public KeySpan RowsOf(TableDescriptor table) => TableKeys.Span(table.PartitionIn(From)!.Id, TableKeys.PrimaryIndex);

    /// <summary>Returns the stored key that the parent of a row has in the former region; null if it names none.</summary>
    public Key? ParentOf(ForeignKey key, Datum[] row) => key.ParentOf(row) is { } values ? PlaceOf(key, values) : null;

    /// <summary>Does the same for the values of the parent. If its table is not in that region, any of its places will do.</summary>
    public Key PlaceOf(ForeignKey key, Datum[] values)
    {
        var places = key.Parent.PlacesOf(values);
        return places.FirstOrDefault(place => key.Parent.Table.HomeOf(place) == From, places.FirstOrDefault(Key.Min));
    }

    /// <summary>
    /// True if a transaction that has not seen the prepared writes may commit with them. It must have moved the first row. It may add
    /// followers, unless their unique values were checked only in the new region.
    /// </summary>
    public bool AllowBeside(TransactionState transaction)
    {
        var writes = transaction.Writes;
        return transaction.ChildSearches.IsEmpty && writes.Find(Move.From) is { Value: null }
            && Tenant.Root.In(Move.To) is { } place && writes.Find(place)?.Value is not null
            && Read.All(table => writes.CountIn(RowsOf(table)) == 0)
            && Followers.TrueForAll(table => writes.CountIn(TableKeys.Span(table.Source)) == 0
                && (writes.CountIn(TableKeys.Span(table.Target)) == 0
                    || !RowLayout.Of(table.Table).Indexes.Any(static index => index is { Spec.Unique: true, IsUniqueInTenant: true })));
    }

    public bool AreCurrent(SystemView view) => _records.TrueForAll(table => view.TableOf(table.Id)?.Info is { } now
        && now.SchemaVersion == table.SchemaVersion && now.Referrers.SequenceEqual(table.Referrers) && !view.Dropped.ContainsKey(table.Id));

    /// <summary>Lets the ranges refuse a request if one of the records is too old.</summary>
    public void AddTo(RequestState scope)
    {
        scope.Schema.IsReliedOn = true;
        _records.ForEach(scope.AddTable);
    }

    private string? FindObstacle(ForeignKey key)
    {
        var (table, layout) = (key.Child, RowLayout.Of(key.Child));
        var isChanging = !key.Spec.Valid || table.Hold is not null || table.Partitions.Any(table.SharesRegion)
            || table.PartitionIn(From) is null || table.OpenIn(Move.To) is null
            || layout.Indexes.Any(static index => index.State.Phase != IndexPhase.Ready);

        // Such a value may be taken in the new region.
        return isChanging ? $"the table {table.Spec.Name} is being changed"
            : layout.Indexes.FirstOrDefault(index => index.Spec.Unique && index.HasColumn(layout.Regions!.Position)) is { } unique
                ? $"the unique index {unique.Spec.Name} depends on the region"
            : null;
    }
}
