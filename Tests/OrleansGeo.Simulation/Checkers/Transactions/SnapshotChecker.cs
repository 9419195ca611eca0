namespace OrleansGeo.Simulation.Checkers.Transactions;

/// <summary>A transaction that has read lists, and has appended its id to some of them.</summary>
/// <param name="Id">A positive number.</param>
/// <param name="BeganMicros">The time before its first statement.</param>
internal sealed record ListTransaction(int Id, long BeganMicros)
{
    /// <summary>The lists that it has seen, without its own id.</summary>
    public List<(int Key, int[] List)> Reads { get; } = [];

    public SortedSet<int> Appended { get; } = [];

    /// <summary>The time after its commit was acknowledged; null if it was not.</summary>
    public long? AcknowledgedMicros { get; set; }

    /// <summary>True if it has sent a commit whose outcome is not known.</summary>
    public bool IsInDoubt { get; set; }
}

/// <summary>
/// Checks snapshot isolation (Adya, 1999; Cerone and Gotsman, 2018). Each transaction has a start and a commit. A commit precedes the start
/// of each transaction that sees it or writes the same list later. A start precedes each commit that it misses. This order must have no
/// cycle, which allows write skew and nothing else. Transactions that fail must have seen a snapshot too.
/// </summary>
internal static class SnapshotChecker
{
    /// <summary>Returns the first violation, or null.</summary>
    /// <param name="history">All transactions.</param>
    /// <param name="lists">The final list of each key.</param>
    public static string? Check(IReadOnlyList<ListTransaction> history, IReadOnlyList<int[]> lists)
    {
        var byId = history.ToDictionary(static one => one.Id);
        return history.Select(one => CheckWrites(one, lists) ?? CheckReads(one, lists, byId))
            .FirstOrDefault(static found => found is not null) ?? FindCycle(history, lists);
    }

    /// <summary>True if a transaction has committed a write although another, which it has missed, had changed what it had read.</summary>
    public static bool HasOutdatedRead(ListTransaction one, IReadOnlyList<ListTransaction> history, IReadOnlyList<int[]> lists) =>
        one.Appended.Count > 0 && one.Reads.Exists(read => lists[read.Key].ElementAtOrDefault(read.List.Length) is var missed
            && missed != one.Id && history.Any(other => other.Id == missed && other.AcknowledgedMicros < one.AcknowledgedMicros));

    private static string? CheckWrites(ListTransaction one, IReadOnlyList<int[]> lists)
    {
        var stored = one.Appended.Sum(key => lists[key].Count(id => id == one.Id));
        var isRight = stored == 0 ? one.AcknowledgedMicros is null || one.Appended.Count == 0
            : stored == one.Appended.Count && (one.AcknowledgedMicros is not null || one.IsInDoubt);
        return isRight ? null : $"an update was lost or has appeared: transaction {one.Id} has {stored} of {one.Appended.Count} writes";
    }

    private static string? CheckReads(ListTransaction one, IReadOnlyList<int[]> lists, Dictionary<int, ListTransaction> byId)
    {
        foreach (var (key, seen) in one.Reads)
        {
            if (!lists[key].AsSpan().StartsWith(seen))
            {
                return $"transaction {one.Id} has seen a list of key {key} that did not stay: {string.Join(' ', seen)}";
            }

            if (lists[key].Skip(seen.Length).FirstOrDefault(id => byId[id].AcknowledgedMicros < one.BeganMicros) is > 0 and var missed)
            {
                return $"transaction {one.Id} has missed {missed} in key {key}, which was acknowledged before it began";
            }
        }

        return null;
    }

    // The start of a transaction is its negative id, and its commit the positive one.
    private static string? FindCycle(IReadOnlyList<ListTransaction> history, IReadOnlyList<int[]> lists)
    {
        var edges = lists.SelectMany(static list => list.Zip(list.Skip(1), static (first, next) => (From: first, To: -next))).ToList();
        foreach (var one in history)
        {
            edges.Add((-one.Id, one.Id));
            foreach (var (key, seen) in one.Reads)
            {
                edges.AddRange(seen.TakeLast(1).Select(writer => (writer, -one.Id)));
                edges.AddRange(lists[key].Skip(seen.Length).Take(1).Select(missed => (-one.Id, missed)));
            }
        }

        for (var before = int.MaxValue; edges.Count < before;)
        {
            before = edges.Count;
            var (sources, targets) = (edges.Select(static one => one.From).ToHashSet(), edges.Select(static one => one.To).ToHashSet());
            edges.RemoveAll(edge => !targets.Contains(edge.From) || !sources.Contains(edge.To));
        }

        var members = edges.Select(static edge => Math.Abs(edge.From)).Distinct().Order();
        return edges.Count == 0 ? null : $"these transactions have no snapshots: {string.Join(' ', members)}";
    }
}
