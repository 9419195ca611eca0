namespace OrleansGeo.Localities;

/// <summary>
/// Converts CASCADE and SET NULL to writes of the children of one foreign key. It orders them so that keys and unique values are given up
/// before they are taken. Pure.
/// </summary>
/// <param name="key">The foreign key.</param>
/// <param name="caller">The region of new rows that name none.</param>
internal sealed class ChildActions(ForeignKey key, string caller)
{
    private readonly RowLayout _layout = RowLayout.Of(key.Child);
    private readonly List<StepWrite> _removals = [];
    private readonly List<StepWrite> _rows = [];

    /// <summary>True if some children are deleted and inserted again, because they get another key or other unique values.</summary>
    public bool NeedsWholeRows(LostParent[] parents) => IsUnique && Array.Exists(parents, IsFollowed);

    private bool IsUnique => key.Spec.Columns.Any(column => key.Child.IsKey(column)
        || key.Child.Spec.Indexes.Any(index => index.Unique && index.IsDefinedOn(column)));

    /// <summary>Adds the writes of some children. Returns null, or the reason why one is impossible.</summary>
    public ForeignKeyFault? Add(List<FoundChild> children)
    {
        var isUnique = IsUnique;
        foreach (var child in children)
        {
            var isDeleted = child.Parent.Next is null && key.Spec.OnDelete == ForeignKeyAction.Cascade;
            if ((isDeleted ? Remove(child) : Change(child, isUnique)) is { } error)
            {
                return ForeignKeyFault.Of(key, error, child.Parent.Cause);
            }
        }

        return null;
    }

    public IEnumerable<StepWrite> InOrder() => _removals.Concat(_rows);

    private bool IsFollowed(LostParent parent) => parent.Next is not null && key.Spec.OnUpdate == ForeignKeyAction.Cascade;

    private GeoError? Remove(FoundChild child) => Map(_removals, child, WriteKind.Delete, []);

    private GeoError? Change(FoundChild child, bool isUnique)
    {
        Datum[] row = [.. child.Columns];
        foreach (var (i, position) in key.Columns.Index())
        {
            row[position] = IsFollowed(child.Parent) ? child.Parent.Next![i] : Datum.Null;

            // A write would take a null in a key or in the region as a request for the default.
            if (row[position].IsNull && (!_layout.AcceptsNull(position) || position == _layout.Regions?.Position))
            {
                return RowMapper.NullError(key.Child, _layout.Column(position).Name);
            }
        }

        if (!isUnique || !IsFollowed(child.Parent))
        {
            var values = key.Columns.Select(position => KeyValuePair.Create(_layout.Column(position).Name, row[position]));
            return Map(_rows, child, WriteKind.Merge, [.. values]);
        }

        if (_layout.Regions is { IsComputed: true, IsInKey: true } rule)
        {
            row[rule.Position] = Datum.FromString(rule.Compute(row)!);
        }

        StepWrite insert = null!;
        var error = Remove(child) ?? StepWrite.TryMapRow(_layout, WriteKind.Insert, row, namesRegion: true, out insert);
        if (error is null)
        {
            _rows.Add(insert with { Cause = child.Parent.Cause, Replaces = _removals[^1].Row.Name });
        }

        return error;
    }

    private GeoError? Map(List<StepWrite> writes, FoundChild child, WriteKind kind, ImmutableArray<KeyValuePair<string, Datum>> values)
    {
        var given = new RowWrite(kind, child.Key, values, Precondition.None) { HasCheckedValues = true };
        var error = StepWrite.TryMap(key.Child, given, id: [], caller, out var write);
        if (error is null)
        {
            writes.Add(write with { Cause = child.Parent.Cause });
        }

        return error;
    }
}
