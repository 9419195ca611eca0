namespace OrleansGeo.Ranges;

/// <summary>
/// The parts of a range's log for whose grants of row locks this node would know, as the leaseholder, every later grant. Pure.
/// <para>
/// A node knows its own grants. Of another leader it knows none. But that leader gives a lock to a second transaction only after the first
/// has released it, or after an entry that says that locks were dropped. So a new leader can answer for the grants since the last such
/// entry of its predecessor, or since its first. Every replica follows these entries, in memory.
/// </para>
/// </summary>
/// <param name="Periods">The parts, the newest last.</param>
/// <param name="IsOwn">True if this node has begun the last term that the replica has applied.</param>
internal sealed record LockHistory(ImmutableArray<LockPeriod> Periods, bool IsOwn)
{
    private const int PeriodsMax = 32;

    public static LockHistory Empty { get; } = new([], IsOwn: false);

    /// <summary>Returns the history of a follower that knows nothing about the time before an entry.</summary>
    public static LockHistory Since(RangeDescriptor range, LogIndex index) => new([new(range.Id, index, range.Span)], IsOwn: false);

    /// <summary>Returns the period of the grant of a key; null if this node cannot answer for it.</summary>
    public LockPeriod? Find(LockGrant grant, Key key)
    {
        for (var i = Periods.Length - 1; i >= 0; i--)
        {
            if (Periods[i] is var period && period.Range == grant.Range && period.From <= grant.Index && period.Span.Contains(key))
            {
                return period;
            }
        }

        return null;
    }

    /// <summary>Returns the history after the first entry of a term of this node, whose latest grant has a number.</summary>
    public LockHistory Lead(RangeDescriptor range, LogIndex index, long number) =>
        Of([.. TakenOver(number), new(range.Id, index, range.Span)], isOwn: true);

    /// <summary>Returns the history of one half of a split.</summary>
    public LockHistory Within(KeySpan span) => Of(
        [.. Periods.Select(period => period with { Span = period.Span.Intersect(span) }).Where(static period => !period.Span.IsEmpty)],
        IsOwn);

    /// <summary>Returns the history after a merge. Only its leader knows the next grants of the absorbed keys.</summary>
    public LockHistory Absorb(LockHistory right, RangeDescriptor merged, LogIndex index, long number) =>
        Of([.. Periods, .. IsOwn ? right.TakenOver(number) : [], new(merged.Id, index, merged.Span)], IsOwn);

    private static LockHistory Of(ImmutableArray<LockPeriod> periods, bool isOwn) =>
        new(periods[Math.Max(0, periods.Length - PeriodsMax)..], isOwn);

    private IEnumerable<LockPeriod> TakenOver(long number) =>
        IsOwn ? Periods : Periods.Select(period => period with { TakenOverAt = number });
}

/// <summary>The grants of the keys in a span, from an entry of a range on.</summary>
internal sealed record LockPeriod(RangeId Range, LogIndex From, KeySpan Span)
{
    /// <summary>For the grants of another node, the number of this node's latest grant when it took over; else null.</summary>
    public long? TakenOverAt { get; init; }
}
