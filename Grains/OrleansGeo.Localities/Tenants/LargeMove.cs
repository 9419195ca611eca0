namespace OrleansGeo.Localities;

/// <summary>The move of the first row of a tenant.</summary>
/// <param name="Table">The id of its table.</param>
/// <param name="From">Its stored key before the move.</param>
/// <param name="To">Its new region.</param>
internal sealed record TenantMove(long Table, Key From, string To);

/// <summary>
/// Tells an attempt of a statement how it may move a tenant that has many rows. Its transaction then writes only the first row, and a
/// switch moves the followers; see <see cref="SwitchState"/>. Pure.
/// </summary>
/// <param name="table">The id of the table of tenants that the statement updates.</param>
/// <param name="rowsMax">The transaction itself moves up to so many followers.</param>
internal sealed class LargeMove(long table, int rowsMax)
{
    /// <summary>The move for which a switch is prepared; null for none.</summary>
    public TenantMove? Prepared { get; init; }

    /// <summary>The reason why the statement cannot use a switch; null if it can.</summary>
    public string? Obstacle { get; init; }

    /// <summary>
    /// The moves whose followers the transaction has left where they are. It can commit only with the prepared one. With others, it still
    /// runs to its end, so that no row is copied for a statement that fails.
    /// </summary>
    public HashSet<TenantMove> Left { get; } = [];

    public int RowsMax => rowsMax;

    /// <summary>Returns true if the transaction must leave the followers of a tenant where they are.</summary>
    public bool TryLeave(TenantMove move) => (move == Prepared && Left.Add(move)) || Left.Contains(move);

    /// <summary>Returns the only tenant that some written rows move, if a switch could move it; else null.</summary>
    public (TenantWrite Row, TenantMove Move)? FindIn(TenantWrite[][] tables, WriteBuffer writes)
    {
        var moved = tables.Where(rows => rows[0].Table.Id == table).SelectMany(static rows => rows).Where(static row => row.HasMoved);
        if (Obstacle is not null || moved.Take(2).ToList() is not [{ Effect.Before: not null } only])
        {
            return null;
        }

        var (row, to) = (only.Effect.Row, only.RegionIn(writes));
        return row.Places.Where(place => writes.ContainsKey(place) && row.Table.HomeOf(place) != to).ToList() is [var from]
            ? (only, new(table, from, to))
            : null;
    }
}

/// <summary>A switch that takes effect with the commit of a transaction.</summary>
internal interface ICommittedSwitch
{
    /// <summary>The writes that lock it in all its ranges.</summary>
    ImmutableArray<KeyWrite> Locks { get; }

    /// <summary>True if it moves the parent with a stored key. That parent then exists when the transaction commits.</summary>
    bool Moves(Key parent);

    /// <summary>Call it after the locks are written. Returns null if its prepared writes are the right ones at a timestamp.</summary>
    Task<GeoError?> ConfirmAsync(RequestState scope, HlcTimestamp at);
}
