namespace OrleansGeo.Localities;

/// <summary>
/// A time in the order in which PostgreSQL enforces foreign keys. It queues the rows that a statement changes. For each, it runs the keys
/// that refer to its table, and then checks its own. It appends the rows that an action changes to the queue. This type does no I/O.
/// </summary>
/// <param name="cause">For a key, the turn of the row. For a row, that of the key whose action has changed it, or null.</param>
/// <param name="index">The position among the turns with the same cause.</param>
internal sealed class Turn(Turn? cause, long index)
{
    private const int BitsWithinRank = 40;

    private readonly int _depth = cause is null ? 0 : cause._depth + 1;

    public Turn? Cause { get; } = cause;

    public long Index => index;

    /// <summary>Returns the time at which the row of this turn is checked for its parents.</summary>
    public Turn OfOwnKeys() => new(this, long.MaxValue);

    /// <summary>Returns the time at which a key acts for the row of this turn. Older keys come first.</summary>
    public Turn Of(ForeignKey key)
    {
        var withinRank = (key.Child.Identity * GeoLimits.ForeignKeysMax) + key.Child.Spec.ForeignKeys.IndexOf(key.Spec);
        return new(this, ((long)key.Spec.Rank << BitsWithinRank) + withinRank);
    }

    public bool IsBefore(Turn other)
    {
        if (_depth != other._depth)
        {
            return _depth < other._depth;
        }

        // The difference that is nearest to the statement decides.
        var isBefore = false;
        for (Turn? own = this, theirs = other; own != theirs; own = own.Cause, theirs = theirs.Cause)
        {
            isBefore = own!.Index == theirs!.Index ? isBefore : own.Index < theirs.Index;
        }

        return isBefore;
    }
}
