namespace OrleansGeo.Localities;

/// <summary>Decides which written rows of one table must move to the regions of their parents. Pure.</summary>
internal sealed class FollowerPlacement
{
    private readonly ForeignKey _key;
    private readonly List<(TenantWrite Row, WantedParent Parent)> _rows = [];

    /// <summary>Chooses the rows that have got another parent or another region. A row with a null has no parent.</summary>
    public FollowerPlacement(ForeignKey key, TenantWrite[] rows)
    {
        var parents = new OrderedDictionary<Key, WantedParent>();

        // While existing rows are gathered, one that gets another key would be missed.
        var chosen = rows.Where(row => row.Effect.HasNew(key.Columns) || row.HasMoved || (!key.Spec.Valid && row.Effect.Before is null));
        foreach (var row in chosen)
        {
            if (key.ParentOf(row.Effect.After) is { } values)
            {
                var name = RowReferences.NameOf(values);
                _rows.Add((row, parents.GetValueOrDefault(name) ?? (parents[name] = new(key, values, row.Effect.Cause))));
            }
        }

        (_key, Parents) = (key, [.. parents.Values]);
    }

    /// <summary>The parents that the transaction must locate before <see cref="Decide"/>.</summary>
    public List<WantedParent> Parents { get; }

    /// <summary>True if a row whose parent is missing stays where it is, because a later check follows.</summary>
    public bool MayLackParents { get; init; }

    /// <summary>Returns the moves, or the fault of the first row that is refused.</summary>
    public (List<FollowerMove> Moves, ForeignKeyFault? Fault) Decide(TransactionState transaction)
    {
        // A foreign key reports a missing parent itself, at the time that PostgreSQL would.
        var mayLackParents = MayLackParents || FollowingKeys.TwinsIn(_key.Child.Spec).Any();
        var moves = new List<FollowerMove>();
        foreach (var (row, parent) in _rows)
        {
            var (region, hasNewParent) = (RowFollowing.RegionOf(transaction, parent), row.Effect.HasNew(_key.Columns));
            if (region is null && hasNewParent && !mayLackParents)
            {
                return ([], ForeignKeyFault.NoParent(_key, parent.Values, row.Effect.Cause));
            }

            if (region is null || region == row.RegionIn(transaction.Writes))
            {
                continue;
            }

            if (row is { NamesRegion: true, HasMoved: true } && !hasNewParent)
            {
                return ([], ForeignKeyFault.LeavesParent(_key, row.Effect.Cause));
            }

            moves.Add(new(row.Effect.Row.Key, region, row.Effect.Cause));
        }

        return (moves, null);
    }
}
