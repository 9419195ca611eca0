namespace OrleansGeo.Localities;

/// <summary>The reads that deferred checks need, given the writes that their transaction has by now. Pure.</summary>
/// <param name="Losses">The values that must have no children.</param>
/// <param name="Wanted">The parents that must exist, in the order of their checks.</param>
internal sealed record DueChecks(List<(ForeignKey Key, LostParent[] Parents)> Losses, List<WantedParent> Wanted)
{
    /// <summary>Returns null if another transaction has changed one of the keys.</summary>
    public static DueChecks? Of(SystemView view, TransactionState transaction, IEnumerable<PendingChecks> due)
    {
        var checks = new DueChecks([], []);
        foreach (var pending in due)
        {
            if (pending.Key.In(view) is not { } key)
            {
                return null;
            }

            LostParent[] lost =
            [
                .. pending.Parents.DistinctBy(static parent => RowReferences.NameOf(parent.Values))
                    .Where(parent => !parent.IsReplaced(transaction, key)),
            ];
            if (lost.Length > 0)
            {
                checks.Losses.Add((key, lost));
            }

            checks.Wanted.AddRange(pending.Children.OrderBy(static child => child.Value.Order)
                .Select(child => (Values: ParentOf(key, new(key.Child, child.Value.Key, child.Key)), child.Value.Order))
                .Where(static child => child.Values is not null).DistinctBy(static child => RowReferences.NameOf(child.Values))
                .Select(child => new WantedParent(key, child.Values!, child.Order)));
        }

        checks.Wanted.Sort(static (one, other) => one.Cause.CompareTo(other.Cause));
        return checks;

        Datum[]? ParentOf(ForeignKey key, RowLocations row) => key.ParentOf(RowEffect.Current(transaction.Writes, row));
    }
}
